package io.holdfast.guard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.holdfast.support.server.RedisServer;
import io.holdfast.support.server.Servers;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** With a real Redis, where one is installed. */
class RedisFenceIT {
    private static Optional<RedisServer> redis = Optional.empty();

    @BeforeAll
    static void start(@TempDir Path folder) throws IOException {
        assumeTrue(RedisServer.isInstalled(), "needs " + RedisServer.NEEDS);
        redis = Optional.of(new RedisServer(folder));
    }

    @AfterAll
    static void stop() {
        redis.ifPresent(RedisServer::close);
    }

    @Test
    void an_older_token_is_refused_with_the_newest_and_changes_nothing() throws IOException {
        try (EvalConnection connection = new EvalConnection(redis.orElseThrow())) {
            assertThat(Refusals.isAccepted(() -> RedisFence.SET.execute(connection, "stock/7", 200, "0")))
                    .isTrue();

            assertThat(Refusals.refusalOf(() -> RedisFence.SET.execute(connection, "stock/7", 100, "-1")))
                    .contains(new Refusals.Stale("stock/7", 100, OptionalLong.of(200)));
            assertThat(Refusals.isAccepted(() ->
                            RedisFence.SET.allowing(WritesPerGrant.ONE).execute(connection, "stock/7", 200, "-1")))
                    .isFalse();
            assertThat(connection.get("stock/7")).isEqualTo("0");
        }
    }

    @Test
    void tokens_are_compared_with_all_64_bits() throws IOException {
        try (EvalConnection connection = new EvalConnection(redis.orElseThrow())) {
            RedisFence many = RedisFence.SET;
            many.execute(connection, "big", Long.MAX_VALUE - 1, "a").orElseThrow();
            many.execute(connection, "big", Long.MAX_VALUE - 1, "b").orElseThrow();
            many.execute(connection, "big", Long.MAX_VALUE, "c").orElseThrow();

            assertThat(Refusals.isAccepted(() -> many.execute(connection, "big", Long.MAX_VALUE - 1, "d")))
                    .isFalse();
            assertThat(Refusals.isAccepted(() -> many.execute(connection, "big", 99, "e")))
                    .isFalse();
            assertThat(connection.get("big")).isEqualTo("c");
        }
    }

    @Test
    void a_write_that_fails_half_way_has_stored_its_token() throws IOException {
        try (EvalConnection connection = new EvalConnection(redis.orElseThrow())) {
            RedisFence half = RedisFence.of("redis.call('SET', KEYS[1], ARGV[1]) redis.call('LPUSH', KEYS[1], 'x')");
            assertThatExceptionOfType(UncheckedIOException.class)
                    .isThrownBy(
                            () -> half.execute(connection, "half", 200, "new").orElseThrow());
            assertThat(Refusals.isAccepted(() -> RedisFence.SET.execute(connection, "half", 100, "late")))
                    .isFalse();
            assertThat(connection.get("half")).isEqualTo("new");
        }
    }

    @Test
    void the_token_is_in_the_slot_of_its_key(@TempDir Path folder) throws IOException {
        try (RedisServer cluster = new RedisServer(
                        folder, "--cluster-enabled", "yes", "--cluster-port", Integer.toString(Servers.freePort()));
                EvalConnection connection = new EvalConnection(cluster)) {
            connection.call(List.of("CLUSTER", "ADDSLOTSRANGE", "0", "16383"));
            Awaitility.await()
                    .until(() -> connection.call(List.of("CLUSTER", "INFO")).contains("cluster_state:ok"));
            for (String key :
                    List.of("stock/7", "{user7}.stock", "stock.{user7}", "odd}key", "{}odd", "a{b", "{a}", "a")) {
                assertThat(Refusals.isAccepted(() -> RedisFence.SET.execute(connection, key, 200, key)))
                        .isTrue();
                assertThat(Refusals.isAccepted(() -> RedisFence.SET.execute(connection, key, 100, "late")))
                        .as(key)
                        .isFalse();
                assertThat(connection.get(key)).isEqualTo(key);
            }
        }
    }

    @Test
    void many_writers_write_in_the_order_of_their_tokens() throws Exception {
        RedisFence append = RedisFence.of("redis.call('APPEND', KEYS[1], ARGV[1])");
        List<Long> accepted = Crowd.write(16, 1_000, () -> {
            EvalConnection connection = new EvalConnection(redis.orElseThrow());
            return new Crowd.Writer() {
                @Override
                public boolean write(long token) {
                    return Refusals.isAccepted(() -> append.execute(connection, "log", token, token + " "));
                }

                @Override
                public void close() throws IOException {
                    connection.close();
                }
            };
        });

        try (EvalConnection connection = new EvalConnection(redis.orElseThrow())) {
            assertThat(connection.get("log").strip().split(" "))
                    .containsExactly(accepted.stream().map(String::valueOf).toArray(String[]::new));
        }
        assertThat(accepted).hasSizeBetween(100, 999);
    }
}
