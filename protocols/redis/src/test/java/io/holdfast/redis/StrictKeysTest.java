package io.holdfast.redis;

import static io.holdfast.redis.RedisTable.command;
import static io.holdfast.redis.RedisTable.error;
import static io.holdfast.redis.RedisTable.reply;
import static io.holdfast.support.port.KeyspaceTable.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Command;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.Position;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.core.view.TokenStatus;
import io.holdfast.redis.keyspace.HolderCommands;
import io.holdfast.redis.value.RedisReply;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The rules of feature level 5 for keys. Each test also runs at level 4, where the result must stay that of the nodes
 * which do not know these rules.
 */
class StrictKeysTest {
    private static final List<String> ORDERS = List.of("orders/");

    private static RedisTable table(boolean isStrict) {
        return new RedisTable(isStrict ? ReplayLevels.STRICT_KEYS : ReplayLevels.KEYSPACES);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_takeover_by_another_value_is_a_new_grant(boolean isStrict) {
        RedisTable redis = table(isStrict);
        redis.run("SET", "job", "first-owner");
        for (String takeover : List.of("GETSET job b", "SET job c XX", "PSETEX job 9000 d", "MSET job e")) {
            long before = redis.number("HOLDFAST.TOKEN", "job");

            redis.run(takeover.split(" ", -1));

            assertThat(redis.number("HOLDFAST.TOKEN", "job") > before)
                    .as(takeover)
                    .isEqualTo(isStrict);
            assertThat(
                            redis.table.checkToken(new LockName("job"), new FencingToken(before))
                                    instanceof TokenStatus.Stale)
                    .isEqualTo(isStrict);
        }
        long token = redis.number("HOLDFAST.TOKEN", "job");
        redis.run("SET", "job", "e", "PX", "9000");
        assertThat(redis.number("HOLDFAST.TOKEN", "job")).as("after a renewal").isEqualTo(token);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_command_on_several_keys_changes_all_or_none(boolean isStrict) {
        RedisTable redis = table(isStrict);
        redis.acquire("taken", "java");
        redis.run("SET", "orders/old", "x");

        assertThat(error(redis.run("MSET", "free", "x", "taken", "x"))).contains("the lock is held");
        assertThat(error(redis.runAs("", ORDERS, "MSET", "orders/new", "x", "other", "x")))
                .startsWith("NOPERM");
        assertThat(error(redis.runAs("", ORDERS, "DEL", "orders/old", "other"))).startsWith("NOPERM");

        assertThat(redis.number("EXISTS", "free", "orders/new")).isEqualTo(isStrict ? 0 : 2);
        assertThat(redis.number("EXISTS", "orders/old")).isEqualTo(isStrict ? 1 : 0);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_key_that_is_no_lock_causes_ticks_and_expires_in_one(boolean isStrict) {
        RedisTable redis = table(isStrict);
        redis.run("SET", "lock:\0", "x", "PX", "3000");
        redis.restart();

        assertThat(redis.table.nextDeadlineNanos())
                .isEqualTo(isStrict ? OptionalLong.of(3 * SECOND + 1) : OptionalLong.empty());
        redis.nowNanos = 3 * SECOND + 1;
        redis.apply(List.of());

        assertThat(redis.keys()).hasSize(isStrict ? 0 : 1);
        assertThat(redis.table.nextDeadlineNanos()).isEmpty();
    }

    private static List<String> watch(RedisTable redis, String key) {
        RedisReply.Array revisions = (RedisReply.Array) redis.run("holdfast.revision", key);
        String revision = Long.toString(((RedisReply.Int) revisions.items().getFirst()).value());
        return List.of("holdfast.exec", "1", key, revision, "1", "PING");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_watch_notices_a_key_that_came_and_went(boolean isStrict) {
        RedisTable redis = table(isStrict);
        List<String> onJob = watch(redis, "job");
        List<String> onOther = watch(redis, "other");
        List<String> onNative = watch(redis, "native");
        redis.restart();

        redis.run("SET", "job", "x");
        redis.run("DEL", "job");
        watch(redis, "job"); // another client
        redis.acquire("native", "java");

        assertThat(redis.run(onJob).equals(RedisReply.NULL_ARRAY)).isEqualTo(isStrict);
        assertThat(redis.run(onNative).equals(RedisReply.NULL_ARRAY)).isEqualTo(isStrict);
        assertThat(redis.run(onOther)).isInstanceOf(RedisReply.Array.class);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_principal_sees_a_pseudonym_of_another_owner(boolean isStrict) {
        RedisTable redis = table(isStrict);
        redis.acquire("orders/1", "abc");
        String hidden = "hidden-ba7816bf8f01"; // the SHA-256 of "abc" begins like this

        assertThat(redis.runAs("", ORDERS, "GET", "orders/1")).isEqualTo(new RedisReply.Bulk("holdfast:" + hidden));
        assertThat(error(redis.runAs("", ORDERS, "SET", "orders/1", "x"))).contains("'" + hidden + "'");
        assertThat(redis.runAs("", ORDERS, "EVAL", "return redis.call('get', 'orders/1')", "0"))
                .isEqualTo(new RedisReply.Bulk("holdfast:" + (isStrict ? hidden : "abc")));
        assertThat(redis.run("GET", "orders/1")).isEqualTo(new RedisReply.Bulk("holdfast:abc"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void publishing_and_flushing_scripts_need_permissions(boolean isStrict) {
        RedisTable redis = table(isStrict);

        for (RedisReply reply : List.of(
                redis.runAs("orders/", List.of(), "PUBLISH", "orders/1", "x"),
                redis.runAs("", ORDERS, "PUBLISH", "redisson_lock__channel:{other}", "x"),
                redis.runAs("", ORDERS, "EVAL", "return redis.call('publish', 'other', 0)", "0"),
                redis.runAs("", ORDERS, "SCRIPT", "FLUSH"))) {
            assertThat(error(reply)).startsWith(isStrict ? "NOPERM" : "no error");
        }
        assertThat(redis.runAs("", ORDERS, "PUBLISH", "redisson_lock__channel:{orders/1}", "0"))
                .isEqualTo(new RedisReply.Int(0));
        assertThat(redis.runAs("", List.of(""), "SCRIPT", "FLUSH")).isEqualTo(RedisReply.OK);
    }

    @Test
    void renewals_and_releases_are_told_from_attempts_to_acquire() {
        RedisTable redis = table(true);
        redis.run("SET", "job", "me");
        redis.run("HSET", "hash", "me", "1");
        redis.run("SET", "data", "x".repeat(10_000));
        Predicate<String> isFromHolder =
                words -> redis.table.isFromHolder((Command.OnKeyspace) command(List.of(words.split(" ", -1))));

        assertThat(List.of(
                        "PEXPIRE job 1",
                        "PEXPIRE data 1",
                        "GETEX job PX 1",
                        "DEL job",
                        "EVALSHA 00 1 job me",
                        "EVAL x 2 hash channel 30000 me",
                        "SET job me XX PX 1",
                        "SET job me IFEQ me PX 1",
                        "DELEX job IFEQ me",
                        "DELIFEQ job me",
                        "HOLDFAST.LOCK job me PX 1",
                        "holdfast.exec 1 job 7 2 DEL job"))
                .allMatch(isFromHolder);
        assertThat(List.of(
                        "GET job",
                        "SET job me NX",
                        "SET job you",
                        "EVALSHA 00 1 job you",
                        "EVAL x 1 hash you",
                        "EVAL x 0",
                        "HOLDFAST.LOCK job you PX 1",
                        "holdfast.exec 0 2 DEL job 3 SET job you",
                        "holdfast.exec -9"))
                .noneMatch(isFromHolder);
    }

    @Test
    void only_a_change_of_an_expiry_is_a_renewal() {
        Predicate<String> isRenewal = words -> HolderCommands.isRenewal(List.of(words.split(" ", -1)));

        assertThat(List.of("PEXPIRE job 1", "expire job 1 GT", "EXPIREAT job 1", "pExpireAt job 1"))
                .allMatch(isRenewal);
        assertThat(List.of("DEL job", "GETEX job PX 1", "SET job me PX 1 XX", "EVALSHA 00 1 job me"))
                .noneMatch(isRenewal);
        assertThat(List.of("SET job me IFEQ me PX 1", "set job me ex 1 ifeq me"))
                .allMatch(isRenewal);
        assertThat(List.of("SET job you IFEQ me PX 1", "SET job me IFNE me PX 1", "SET job me IFEQ me GET KEEPTTL"))
                .noneMatch(isRenewal);
    }

    @Test
    void a_token_above_53_bits_passes_through_a_script_unchanged() {
        RedisTable redis = table(true);
        redis.table.apply(new Position(1L << 44, 0, 1), List.of()); // as after a restore
        String script = "local a = redis.call('holdfast.lock', 'a', 'me', 'px', 9000) redis.call('set', 'b', a)"
                + " local t = {redis.call('HOLDFAST.TOKEN', 'b')} return {t[1], 'x' .. t[1], a < t[1], redis.call('get', 'b')}";

        RedisReply reply = redis.run("EVAL", script, "0");

        long token = redis.number("HOLDFAST.TOKEN", "b");
        assertThat(token).isEqualTo((1L << 60) + 65_537);
        assertThat(reply)
                .isEqualTo(new RedisReply.Array(List.of(
                        new RedisReply.Int(token),
                        new RedisReply.Bulk("x" + token),
                        new RedisReply.Int(1),
                        new RedisReply.Bulk(Long.toString(token - 1)))));
    }
}
