package io.holdfast.guard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** With a real Redis, where one is installed. */
class RedisFenceIT {
    private static Optional<TestRedis> redis = Optional.empty();

    @BeforeAll
    static void start() throws IOException {
        redis = TestRedis.start();
        assumeThat(redis).as("redis-server is installed").isPresent();
    }

    @AfterAll
    static void stop() {
        redis.ifPresent(TestRedis::close);
    }

    @Test
    void an_older_token_is_refused_with_the_newest_and_changes_nothing() throws IOException {
        try (TestRedis.Connection connection = redis.orElseThrow().connect()) {
            assertThat(RedisFence.SET.execute(connection, "stock/7", 200, "0").isAccepted())
                    .isTrue();

            assertThat(RedisFence.SET.execute(connection, "stock/7", 100, "-1"))
                    .isEqualTo(new WriteResult.Stale("stock/7", 100, OptionalLong.of(200)));
            assertThat(RedisFence.SET
                            .allowing(WritesPerGrant.ONE)
                            .execute(connection, "stock/7", 200, "-1")
                            .isAccepted())
                    .isFalse();
            assertThat(connection.get("stock/7")).isEqualTo("0");
        }
    }

    @Test
    void tokens_are_compared_with_all_64_bits() throws IOException {
        try (TestRedis.Connection connection = redis.orElseThrow().connect()) {
            RedisFence many = RedisFence.SET;
            many.execute(connection, "big", Long.MAX_VALUE - 1, "a").orElseThrow();
            many.execute(connection, "big", Long.MAX_VALUE - 1, "b").orElseThrow();
            many.execute(connection, "big", Long.MAX_VALUE, "c").orElseThrow();

            assertThat(many.execute(connection, "big", Long.MAX_VALUE - 1, "d").isAccepted())
                    .isFalse();
            assertThat(many.execute(connection, "big", 99, "e").isAccepted()).isFalse();
            assertThat(connection.get("big")).isEqualTo("c");
        }
    }

    @Test
    void a_write_that_fails_half_way_has_stored_its_token() throws IOException {
        try (TestRedis.Connection connection = redis.orElseThrow().connect()) {
            RedisFence half = RedisFence.of("redis.call('SET', KEYS[1], ARGV[1]) redis.call('LPUSH', KEYS[1], 'x')");
            assertThatExceptionOfType(UncheckedIOException.class)
                    .isThrownBy(
                            () -> half.execute(connection, "half", 200, "new").orElseThrow());
            assertThat(RedisFence.SET.execute(connection, "half", 100, "late").isAccepted())
                    .isFalse();
            assertThat(connection.get("half")).isEqualTo("new");
        }
    }

    @Test
    void the_token_is_in_the_slot_of_its_key(@TempDir Path folder) throws IOException {
        try (TestRedis cluster = TestRedis.startCluster(folder).orElseThrow();
                TestRedis.Connection connection = cluster.connect()) {
            for (String key :
                    List.of("stock/7", "{user7}.stock", "stock.{user7}", "odd}key", "{}odd", "a{b", "{a}", "a")) {
                assertThat(RedisFence.SET.execute(connection, key, 200, key).isAccepted())
                        .isTrue();
                assertThat(RedisFence.SET.execute(connection, key, 100, "late").isAccepted())
                        .as(key)
                        .isFalse();
                assertThat(connection.get(key)).isEqualTo(key);
            }
        }
    }

    /** Earlier versions kept the token of {@code {user7}.stock} under {@code fencing:{{user7}.stock}}. */
    @Test
    void tokens_are_compatible_with_earlier_versions_in_both_directions() throws IOException {
        try (TestRedis.Connection connection = redis.orElseThrow().connect()) {
            String former = "fencing:{{user7}.stock}";
            connection.eval("return redis.call('SET', KEYS[1], ARGV[1])", List.of(former), List.of("1000"));
            assertThat(RedisFence.SET.execute(connection, "{user7}.stock", 999, "late"))
                    .isEqualTo(new WriteResult.Stale("{user7}.stock", 999, OptionalLong.of(1000)));
            RedisFence.SET.execute(connection, "{user7}.stock", 1001, "new").orElseThrow();
            assertThat(connection.get(former)).isEqualTo("1001");
        }
    }

    @Test
    void many_writers_write_in_the_order_of_their_tokens() throws Exception {
        RedisFence append = RedisFence.of("redis.call('APPEND', KEYS[1], ARGV[1])");
        List<Long> accepted = Crowd.write(16, 1_000, () -> {
            TestRedis.Connection connection = redis.orElseThrow().connect();
            return new Crowd.Writer() {
                @Override
                public boolean write(long token) {
                    return append.execute(connection, "log", token, token + " ").isAccepted();
                }

                @Override
                public void close() throws IOException {
                    connection.close();
                }
            };
        });

        try (TestRedis.Connection connection = redis.orElseThrow().connect()) {
            assertThat(connection.get("log").strip().split(" "))
                    .containsExactly(accepted.stream().map(String::valueOf).toArray(String[]::new));
        }
        assertThat(accepted).hasSizeBetween(100, 999);
    }
}
