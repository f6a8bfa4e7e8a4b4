package io.holdfast.guard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class FencedResourceTest {
    @Test
    void a_late_write_changes_nothing() {
        FencedResource<Integer> stock = new FencedResource<>("stock/7", 1);
        assertThat(Refusals.isAccepted(() -> stock.write(200, it -> it - 1))).isTrue();
        assertThat(Refusals.refusalOf(() -> stock.write(100, it -> it - 1)))
                .contains(new Refusals.Stale("stock/7", 100, OptionalLong.of(200)));
        assertThat(stock.read()).isZero();
        assertThat(stock.newestToken()).hasValue(200);
    }

    @Test
    void a_token_writes_many_times_unless_the_policy_says_once() {
        FencedResource<Integer> once = new FencedResource<>("a", 0, WritesPerGrant.ONE);
        assertThat(Refusals.isAccepted(() -> once.write(5, it -> it + 1))).isTrue();
        assertThatExceptionOfType(StaleTokenException.class)
                .isThrownBy(() -> once.write(5, it -> it + 1).orElseThrow())
                .withMessageStartingWith("write to a refused: token 5 has claimed it or has written already");
        FencedResource<Integer> many = new FencedResource<>("b", 0);
        many.write(5, it -> it + 1).orElseThrow();
        many.write(5, it -> it + 1).orElseThrow();
        assertThat(Refusals.isAccepted(() -> many.write(4, it -> it + 1))).isFalse();
        assertThat(many.read()).isEqualTo(2);
    }

    @Test
    void a_read_with_a_newer_token_blocks_writes_with_an_older_one() {
        FencedResource<Integer> stock = new FencedResource<>("stock/7", 1);
        assertThat(stock.read(200)).isEqualTo(1);
        assertThat(Refusals.isAccepted(() -> stock.write(100, it -> it - 1))).isFalse();
        assertThatExceptionOfType(StaleTokenException.class).isThrownBy(() -> stock.read(100));
        assertThat(Refusals.isAccepted(() -> stock.write(200, it -> it - 1))).isTrue();
    }

    @Test
    void a_change_that_throws_has_no_effect() {
        FencedResource<Integer> stock = new FencedResource<>("stock/7", 1);
        assertThatExceptionOfType(IllegalStateException.class)
                .isThrownBy(() -> stock.write(200, it -> {
                            throw new IllegalStateException("out of order");
                        })
                        .orElseThrow());
        assertThat(stock.newestToken()).isEmpty();
        assertThat(Refusals.isAccepted(() -> stock.write(100, it -> it - 1))).isTrue();
    }

    @Test
    void many_threads_write_in_the_order_of_their_tokens() throws Exception {
        FencedResource<List<Long>> log = new FencedResource<>("log", List.of());
        List<Long> accepted = Crowd.write(8, 1_000, () -> new Crowd.Writer() {
            @Override
            public boolean write(long token) {
                return Refusals.isAccepted(() -> log.write(token, before -> {
                    List<Long> after = new ArrayList<>(before);
                    after.add(token);
                    return List.copyOf(after);
                }));
            }

            @Override
            public void close() {}
        });
        assertThat(log.read()).isSorted().isEqualTo(accepted).endsWith(1_000L);
    }

    @Test
    void an_unset_value_is_not_a_token() {
        FencedResource<String> resource = new FencedResource<>("r", "");
        assertThatExceptionOfType(IllegalArgumentException.class)
                .isThrownBy(() -> resource.write(0, it -> "x").orElseThrow());
    }
}
