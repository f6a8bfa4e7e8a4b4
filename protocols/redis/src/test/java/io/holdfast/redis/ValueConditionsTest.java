package io.holdfast.redis;

import static io.holdfast.redis.RedisTable.error;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.model.ReplayLevels;
import io.holdfast.redis.value.RedisReply;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The conditional forms of {@code SET} and of deleting, as locks. {@code RedisComparisonIT} checks their replies. */
class ValueConditionsTest {
    private final RedisTable redis = new RedisTable(ReplayLevels.REDIS_VALUE_CONDITIONS);

    private long token() {
        return redis.holders("job").getFirst().token().value();
    }

    @Test
    void only_the_owner_renews_and_releases_and_a_renewal_keeps_the_token() {
        redis.run("SET", "job", "me", "NX", "PX", "1000");
        long token = token();

        assertThat(redis.run("SET", "job", "you", "IFEQ", "you", "PX", "9000")).isEqualTo(RedisReply.NULL);
        assertThat(redis.run("SET", "job", "me", "IFEQ", "me", "PX", "5000")).isEqualTo(RedisReply.OK);
        redis.tick(4_000);
        assertThat(redis.number("DELEX", "job", "IFEQ", "you")).isZero();
        assertThat(redis.number("DELIFEQ", "job", "you")).isZero();
        assertThat(token()).isEqualTo(token);

        assertThat(redis.number("DELIFEQ", "job", "me")).isOne();
        assertThat(redis.holders("job")).isEmpty();
        assertThat(redis.run("SET", "job", "me", "IFEQ", "me", "PX", "5000")).isEqualTo(RedisReply.NULL);
    }

    @Test
    void a_takeover_gets_a_new_token_with_each_condition() {
        for (String comparison : List.of("IFEQ", "IFNE", "IFDEQ", "IFDNE")) {
            redis.run("SET", "job", "me");
            long before = token();
            String operand = switch (comparison) {
                case "IFEQ" -> "me";
                case "IFDEQ" -> ((RedisReply.Bulk) redis.run("DIGEST", "job")).value();
                default -> "0".repeat(16);
            };

            assertThat(redis.run("SET", "job", "you", comparison, operand)).isEqualTo(RedisReply.OK);
            assertThat(token()).as(comparison).isGreaterThan(before);
        }
    }

    @Test
    void no_condition_replaces_or_deletes_the_lock_of_another_protocol() {
        redis.acquire("job", "java");
        long token = token();

        assertThat(redis.run("SET", "job", "me", "IFEQ", "me")).isEqualTo(RedisReply.NULL);
        assertThat(error(redis.run("SET", "job", "me", "IFNE", "me"))).contains("the lock is held by");
        assertThat(error(redis.run("SET", "job", "me", "IFEQ", "holdfast:java")))
                .contains("the lock is held by");
        assertThat(redis.number("DELEX", "job")).isZero();
        assertThat(redis.number("DELEX", "job", "IFNE", "me")).isZero();
        assertThat(redis.number("DELIFEQ", "job", "holdfast:java")).isZero();
        assertThat(token()).isEqualTo(token);
    }

    @Test
    void a_condition_needs_the_permission_to_acquire_and_a_digest_that_to_read() {
        redis.run("SET", "job", "me");

        for (String command : List.of("SET job you IFEQ x", "DELEX job IFEQ x", "DELEX job", "DELIFEQ job x")) {
            assertThat(error(redis.runAs("job", List.of(), command.split(" ", -1))))
                    .as(command)
                    .startsWith("NOPERM");
        }
        assertThat(redis.runAs("job", List.of(), "DIGEST", "job")).isInstanceOf(RedisReply.Bulk.class);
        assertThat(error(redis.runAs("other", List.of(), "DIGEST", "job"))).startsWith("NOPERM");
    }

    @Test
    void feature_level_10_has_none_of_them() {
        RedisTable older = new RedisTable(10);
        older.run("SET", "job", "me");

        assertThat(error(older.run("SET", "job", "you", "IFEQ", "me"))).isEqualTo("ERR syntax error");
        for (String command : List.of("DELEX job", "DELIFEQ job me", "DIGEST job")) {
            assertThat(error(older.run(command.split(" ", -1)))).startsWith("ERR unknown command");
            assertThat(error(older.run(("EVAL redis.call(unpack(ARGV)) 0 " + command).split(" ", -1))))
                    .startsWith("ERR Unknown Redis command called from script");
        }
    }
}
