package io.holdfast.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.v1.AcquireAllResponse;
import io.holdfast.v1.AcquireResponse;
import io.holdfast.v1.GiveUpAllResponse;
import io.holdfast.v1.GrantedAll;
import io.holdfast.v1.Lock;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Acquires of several locks, all or none. */
class LockSetTest {
    private static final LockSetRequest TRY =
            LockSetRequest.of("a", "b").withOwner(new Owner.OneShot("me")).withTtl(Duration.ofSeconds(9));
    private static final LockSetRequest WAIT = TRY.withMaxWait(Duration.ofSeconds(30));

    private final FakeClock clock = new FakeClock();
    private final FakeCluster cluster = new FakeCluster(UUID.randomUUID().toString());
    private final HoldfastClient client = FakeCluster.client(cluster, clock);

    @AfterEach
    void close() {
        client.close();
    }

    @Test
    void all_have_one_token_and_one_lease() throws InterruptedException {
        LockSetGrant set = granted(client.acquireAll(TRY.and("c", Terms.PLAIN.withMode(Mode.SHARED))));

        assertThat(set.names()).containsExactly("a", "b", "c");
        assertThat(set.token()).isEqualTo(65_536);
        assertThat(cluster.setAcquires.get(0).getWants(2).getTerms().getMode()).isEqualTo(Lock.Mode.SHARED);

        clock.passMillis(8_000);
        set.grants().get(1).lease().extend(clock.read());
        assertThat(set.grants())
                .allSatisfy(grant -> assertThat(grant.remaining()).isEqualTo(Duration.ofMillis(8_910)));
        assertThat(set.isHeld()).isTrue();
        clock.passMillis(8_910);
        assertThat(set.isHeld()).isFalse();
    }

    @Test
    void a_waiting_client_repeats_its_request_with_the_same_tag() throws InterruptedException {
        cluster.onAcquireAll = request -> {
            clock.passMillis(2_900);
            return cluster.setAcquires.size() < 4 ? waiting() : cluster.grantedAll(request, 131_072);
        };

        LockSetGrant set = granted(client.acquireAll(WAIT));

        assertThat(set.token()).isEqualTo(131_072);
        assertThat(cluster.setAcquires.stream().map(it -> it.getTag()).distinct())
                .hasSize(1);
        assertThat(set.grants().get(0).remaining()).isGreaterThan(Duration.ofSeconds(6));
    }

    @Test
    void after_its_wait_time_a_client_gives_up_all_places() throws InterruptedException {
        cluster.onAcquireAll = request -> {
            clock.passMillis(request.getBlockMs());
            return waiting();
        };

        LockSetAcquisition end = client.acquireAll(WAIT);

        assertThat(end)
                .isInstanceOfSatisfying(
                        LockSetAcquisition.NotGranted.class,
                        no -> assertThat(no.why().reason()).isEqualTo(Acquisition.Reason.TIMED_OUT));
        assertThat(cluster.setGiveUps)
                .singleElement()
                .satisfies(it -> assertThat(it.getNamesList()).containsExactly("a", "b"));
    }

    @Test
    void an_interrupted_client_gives_up_its_place_or_its_lock() {
        cluster.onAcquireAll = request -> {
            clock.passMillis(request.getBlockMs());
            return waiting();
        };
        cluster.onGiveUpAll = request -> GiveUpAllResponse.newBuilder()
                .setGranted(GrantedAll.newBuilder()
                        .setToken(65_536)
                        .addHolds(FakeCluster.hold("a", request.getOwner(), 65_536, 9_000)))
                .build();

        assertThatThrownBy(() ->
                        client.acquireAll(WAIT, holder -> Thread.currentThread().interrupt()))
                .isInstanceOf(InterruptedException.class);

        assertThat(cluster.setReleases)
                .singleElement()
                .satisfies(it -> assertThat(it.getToken()).isEqualTo(65_536));
    }

    @Test
    void all_are_released_at_once() throws InterruptedException {
        LockSetGrant set = granted(client.acquireAll(TRY));

        assertThat(client.releaseAll(set.names(), set.owner(), OptionalLong.of(set.token())))
                .isEqualTo(new ReleaseResult.Released(65_536));

        assertThat(cluster.setReleases.get(0).getNamesList()).containsExactly("a", "b");
    }

    @Test
    void text_that_is_not_utf8_is_refused_by_the_client() {
        assertThatThrownBy(() -> client.acquireAll(TRY.and("a\uD800b", Terms.PLAIN)))
                .isInstanceOf(HoldfastException.InvalidArgument.class);
        assertThat(cluster.setAcquires).isEmpty();
    }

    private static AcquireAllResponse waiting() {
        return AcquireAllResponse.newBuilder()
                .setWaiting(AcquireResponse.Waiting.newBuilder()
                        .setHolder(FakeCluster.hold("b", FakeCluster.owner("other"), 1, 10_000)))
                .build();
    }

    private static LockSetGrant granted(LockSetAcquisition acquisition) {
        return ((LockSetAcquisition.Granted) acquisition).grant();
    }
}
