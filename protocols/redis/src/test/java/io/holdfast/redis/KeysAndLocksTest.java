package io.holdfast.redis;

import static io.holdfast.redis.RedisTable.error;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Command;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.core.view.TokenStatus;
import io.holdfast.redis.keyspace.KeyspaceMessage;
import io.holdfast.redis.keyspace.ReplicatedKeyspace;
import io.holdfast.redis.keyspace.RequestOptions;
import io.holdfast.redis.value.RedisReply;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Databases, times of day, watches and notifications, beside the locks of other clients. */
class KeysAndLocksTest {
    private final RedisTable redis = new RedisTable(ReplayLevels.REDIS_LIBRARIES);

    private static String[] inDatabase(int database, String... words) {
        return new RequestOptions(database, "", false).addTo(List.of(words)).toArray(String[]::new);
    }

    @Test
    void a_key_of_another_database_is_a_lock_with_a_suffix() {
        redis.acquire("orders/1@redis-db2", "java");

        assertThat(redis.run(inDatabase(2, "SET", "orders/1", "a", "NX"))).isEqualTo(RedisReply.NULL);
        assertThat(redis.run(inDatabase(12, "SET", "orders/1", "a", "NX"))).isEqualTo(RedisReply.OK);
        assertThat(redis.table.lock(new LockName("orders/1@redis-db12"), 0)).isPresent();
        assertThat(redis.table.lock(new LockName("orders/1"), 0)).isEmpty();

        redis.restart();
        assertThat(redis.run(inDatabase(12, "KEYS", "*1"))).isEqualTo(RedisReply.strings(List.of("orders/1")));
        assertThat(redis.number(inDatabase(12, "DBSIZE"))).isOne();
        assertThat(redis.number("DBSIZE")).isZero();
    }

    @Test
    void permissions_are_the_same_in_all_databases_and_for_all_new_commands() {
        List<String> orders = List.of("orders/");
        redis.run("SADD", "secret", "a");
        redis.run("SADD", "orders/set", "a");
        redis.run("RPUSH", "orders/list", "a");

        assertThat(redis.runAs("orders/", orders, inDatabase(3, "SET", "orders/1", "a")))
                .isEqualTo(RedisReply.OK);
        var before = redis.keys();
        for (String command : List.of(
                "select 3|get secret",
                "smembers secret",
                "sunionstore orders/x secret",
                "sinter orders/set secret",
                "smove orders/set secret a",
                "lmove orders/list other left left",
                "getex secret",
                "getrange secret 0 1",
                "pexpireat secret 1",
                "expiretime secret",
                "move secret 1",
                "sscan secret 0")) {
            StringBuilder script = new StringBuilder();
            for (String part : command.split("\\|", -1)) {
                script.append("redis.call('").append(part.replace(" ", "', '")).append("') ");
            }
            assertThat(error(redis.runAs("orders/", orders, "EVAL", script.toString(), "0")))
                    .as(command)
                    .startsWith("NOPERM");
        }
        assertThat(redis.keys()).isEqualTo(before);
        assertThat(redis.runAs(
                        "",
                        orders,
                        "EVAL",
                        "return {redis.acl_check_cmd('get', 'a'), redis.acl_check_cmd('del', 'a')}",
                        "0"))
                .isEqualTo(new RedisReply.Array(List.of(new RedisReply.Int(1), RedisReply.NULL)));
        assertThat(error(redis.runAs("", orders, "holdfast.notifications", "KEA")))
                .startsWith("NOPERM");
    }

    @Test
    void a_time_of_day_becomes_a_duration_once() {
        redis.wallMillis = 1_800_000_000_123L;
        assertThat(redis.run("EVAL", "return redis.call('time')", "0"))
                .isEqualTo(RedisReply.strings(List.of("1800000000", "123000")));
        redis.run("SET", "lock", "a", "PXAT", "1800000005123");

        redis.wallMillis += 3_600_000; // the next leader's clock is wrong
        redis.tick(1_000);
        redis.restart();

        assertThat(redis.number("PTTL", "lock")).isEqualTo(4_000);
        assertThat(redis.number("PEXPIRETIME", "lock")).isEqualTo(1_800_000_005_123L);
        redis.tick(4_001);
        assertThat(redis.table.lock(new LockName("lock"), 0)).isEmpty();
    }

    @Test
    void a_time_of_day_that_is_over_leaves_no_key() {
        redis.wallMillis = 5_000;
        redis.run("SET", "old", "a");

        assertThat(redis.run("SET", "new", "a", "NX", "PXAT", "4999")).isEqualTo(RedisReply.OK);
        assertThat(redis.number("EXPIREAT", "old", "4")).isOne();

        assertThat(redis.keys()).isEmpty();
        assertThat(redis.table.lock(new LockName("new"), 0)).isEmpty();
    }

    /** {@return whether a transaction runs after something has happened since its WATCH} */
    private boolean commitsAfter(Runnable change) {
        RedisReply revision = ((RedisReply.Array) redis.run("holdfast.revision", "lock"))
                .items()
                .getFirst();
        redis.restart();
        change.run();
        return redis.run("holdfast.exec", "1", "lock", Long.toString(((RedisReply.Int) revision).value()))
                instanceof RedisReply.Array;
    }

    @Test
    void watch_notices_the_holds_of_other_clients() {
        assertThat(commitsAfter(() -> redis.acquire("other", "A"))).isTrue();
        assertThat(commitsAfter(() -> {
                    redis.acquire("lock", "A");
                    redis.release("lock", "A");
                }))
                .as("taken and released")
                .isFalse();

        redis.acquire("lock", "A");
        assertThat(commitsAfter(() -> {})).isTrue();
        assertThat(commitsAfter(() -> {
                    redis.release("lock", "A");
                    redis.acquire("lock", "B");
                }))
                .as("another holder")
                .isFalse();
        assertThat(commitsAfter(() -> redis.tick(61_000))).as("expired").isFalse();
    }

    private static KeyspaceMessage event(String name, String key) {
        return new KeyspaceMessage.Published("__keyevent@0__:" + name, key);
    }

    @Test
    void each_end_of_a_lock_is_announced_once() {
        redis.run("SET", "brief", "a", "PX", "100");
        redis.run("SET", "\0 is no lock", "a", "PX", "200");
        redis.run("SET", "deleted", "a");
        redis.acquire("native", "A");
        assertThat(redis.takeMessages()).isEmpty();
        redis.run("holdfast.notifications", "Egx");
        redis.restart();

        redis.tick(101);
        redis.tick(100);
        redis.run("DEL", "deleted");
        redis.release("native", "A");

        assertThat(redis.takeMessages())
                .containsExactly(
                        event("expired", "brief"),
                        event("expired", "\0 is no lock"),
                        event("del", "deleted"),
                        event("del", "native"));
    }

    @Test
    void notifications_count_for_the_output_of_their_command() {
        redis.run("holdfast.notifications", "KEm");
        redis.run("SET", "first", "a");
        List<String> command = new ArrayList<>(List.of("EXISTS", "first"));
        IntStream.range(0, 40_000).forEach(i -> command.add("k" + i));

        assertThat(error(redis.run(command))).contains("its reply and messages have more than");
    }

    @Test
    void the_messages_about_locks_of_other_clients_that_end_together_are_limited() {
        redis.apply(IntStream.range(0, 4_000)
                .<Command>mapToObj(i -> new Command.Acquire(
                        new LeaseOwner.OneShot("A"),
                        new LockName("n".repeat(500) + i),
                        redis.request(),
                        RedisTable.SECOND,
                        0,
                        ""))
                .toList());
        redis.run("holdfast.notifications", "KEA");
        redis.run("holdfast.tracking");

        redis.tick(1_001);

        List<KeyspaceMessage> messages = redis.takeMessages();
        assertThat(messages.stream().mapToLong(KeyspaceMessage::bytes).sum()).isLessThan(5L << 20);
        assertThat(messages.getLast()).isEqualTo(new KeyspaceMessage.Lost());

        redis.acquire("later", "A");
        assertThat(redis.takeMessages()).containsExactly(new KeyspaceMessage.KeyChanged("later", ""));
    }

    @Test
    void the_permission_for_a_lock_does_not_allow_false_notifications_or_invalidations() {
        List<String> writable = List.of("orders/", "ex", "in");
        for (String channel :
                List.of("__keyevent@0__:expired", "__keyspace@0__:secret{orders/1}", "__redis__:invalidate")) {
            assertThat(error(redis.runAs("", writable, "PUBLISH", channel, "secret")))
                    .as(channel)
                    .startsWith("NOPERM");
        }
        assertThat(redis.takeMessages()).isEmpty();

        redis.runAs("", writable, "PUBLISH", "lock__channel:{orders/1}", "0");
        redis.runAs("", List.of(""), "PUBLISH", "__keyevent@0__:expired", "secret");
        assertThat(redis.takeMessages()).hasSize(2);
    }

    @Test
    void a_script_that_is_undone_announces_nothing() {
        redis.run("holdfast.notifications", "KEA");
        redis.run("holdfast.tracking");

        redis.run("EVAL", "redis.call('set', 'a', 1) while true do end", "0");

        assertThat(redis.takeMessages()).isEmpty();
    }

    @Test
    void tracking_reports_expiry_and_the_holds_of_other_clients() {
        redis.run("SET", "brief", "a", "PX", "100");
        redis.run("holdfast.tracking");

        redis.tick(101);
        redis.acquire("native", "A");
        redis.release("native", "A");

        KeyspaceMessage other = new KeyspaceMessage.KeyChanged("native", "");
        assertThat(redis.takeMessages()).containsExactly(new KeyspaceMessage.KeyChanged("brief", ""), other, other);
    }

    @Test
    void a_key_from_a_backup_gets_a_new_token_at_its_first_change() {
        RedisTable restored = new RedisTable(ReplayLevels.REFUSED_RENEWALS - 1); // a revoked key can still change
        var revoked = new FencingToken(restored.number("HOLDFAST.LOCK", "revoked", "me", "PX", "9000"));
        var taken = new FencingToken(restored.number("HOLDFAST.LOCK", "taken", "worker-1", "PX", "9000"));
        restored.run("SET", "locked", "me");
        restored.run("SET", "extended", "me");
        restored.run("HSET", "counted", "me", "1");
        long last = restored.number("HOLDFAST.TOKEN", "counted");
        restored.table = LockTable.restore(
                Limits.DEFAULT,
                restored.table.takeChanges().store().restored(),
                restored.table.images(),
                List.of(ReplicatedKeyspace.TYPE));

        for (String change :
                List.of("HOLDFAST.LOCK locked me PX 9000", "PEXPIRE extended 9000", "HINCRBY counted me 1")) {
            String[] words = change.split(" ");
            restored.run(words);
            long token = restored.number("HOLDFAST.TOKEN", words[1]);
            restored.restart();
            restored.run(words);

            assertThat(token).as(change).isGreaterThan(last);
            assertThat(restored.table.checkToken(new LockName(words[1]), new FencingToken(token)))
                    .isInstanceOf(TokenStatus.Current.class);
        }
        assertThat(restored.number("HINCRBY", "counted", "me", "1")).isEqualTo(4);

        restored.apply(List.of(new Command.Revoke(
                new LockName("revoked"), revoked, restored.request(), RedisTable.SECOND, "test", "")));
        restored.apply(List.of(
                new Command.Revoke(new LockName("taken"), taken, restored.request(), RedisTable.SECOND, "test", "")));
        restored.run("PEXPIRE", "revoked", "9000");
        restored.run("SET", "taken", "worker-2");
        restored.restart();
        restored.tick(1_000);
        assertThat(restored.number("EXISTS", "taken"))
                .as("a takeover inherits no revocation")
                .isOne();
        assertThat(restored.number("EXISTS", "revoked"))
                .as("the new token keeps a revocation")
                .isZero();
    }
}
