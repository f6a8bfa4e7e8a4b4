package io.holdfast.redis.keyspace;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.keyspace.Budget;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.redis.value.RedisReply;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class KeyspaceTest {
    private static final String RELEASE =
            "if redis.call('get',KEYS[1]) == ARGV[1] then return redis.call('del',KEYS[1]) else return 0 end";

    /** Records the calls to the lock table; the lock "java" is held by a client of another protocol. */
    private static final class RecordingHolds implements KeyHolds {
        final List<String> calls = new ArrayList<>();
        private long token = 100;
        int level = FeatureLevel.NEWEST;

        @Override
        public int featureLevel() {
            return level;
        }

        @Override
        public Optional<OtherHold> otherHold(String name) {
            return name.equals("java") ? Optional.of(new OtherHold("worker-7", 5000, false)) : Optional.empty();
        }

        @Override
        public long nextToken() {
            return ++token;
        }

        @Override
        public void acquired(String name, String owner, String principal, long newToken, long deadlineMillis) {
            calls.add("acquired " + name + " " + owner + " " + newToken + " " + deadlineMillis);
        }

        @Override
        public void renewed(String name, long deadlineMillis) {
            calls.add("renewed " + name + " " + deadlineMillis);
        }

        @Override
        public void released(String name, boolean expired) {
            calls.add((expired ? "expired " : "released ") + name);
        }
    }

    private final RecordingHolds holds = new RecordingHolds();
    private final Keyspace keyspace = new Keyspace(new KeyspaceLimits(100_000, 3, 10_000, 100_000, 5), holds);
    private long nowNanos;

    private RedisReply run(String... command) {
        return keyspace.execute(nowNanos, List.of(command), Budget.strict()).reply();
    }

    private static RedisReply integer(long value) {
        return new RedisReply.Int(value);
    }

    private static RedisReply text(String value) {
        return new RedisReply.Bulk(value);
    }

    private static RedisReply error(String text) {
        return new RedisReply.ErrorReply(text);
    }

    @Test
    void a_key_lives_for_its_whole_lifetime_and_ends_within_a_millisecond() {
        nowNanos = 300_000; // 0.3 ms
        run("SET", "lock", "a", "NX", "PX", "500");
        nowNanos = 500_300_000;
        assertThat(run("GET", "lock")).isEqualTo(text("a"));
        nowNanos = 501_000_001;
        assertThat(run("GET", "lock")).isEqualTo(RedisReply.NULL);
        assertThat(holds.calls).containsExactly("acquired lock a 101 501", "expired lock");
    }

    @Test
    void the_lock_table_learns_of_each_key() {
        run("SET", "lock", "a", "PX", "500");
        run("SET", "lock", "a", "XX", "PX", "900");
        run("EVAL", RELEASE, "1", "lock", "b");
        run("EVAL", RELEASE, "1", "lock", "a");
        run("HSET", "lock", "uuid:7", "1");
        run("SET", "counter", "1");
        run("INCR", "counter");
        assertThat(holds.calls)
                .containsExactly(
                        "acquired lock a 101 500",
                        "renewed lock 900",
                        "released lock",
                        "acquired lock uuid:7 102 " + KeyHolds.NO_DEADLINE,
                        "acquired counter 1 103 " + KeyHolds.NO_DEADLINE);
    }

    @Test
    void a_script_that_recreates_a_key_gives_it_a_new_token() {
        run("SET", "lock", "a");
        run("EVAL", "redis.call('del', 'lock') redis.call('set', 'lock', 'b')", "0");
        assertThat(holds.calls.subList(1, holds.calls.size()))
                .containsExactly("acquired lock b 102 " + KeyHolds.NO_DEADLINE);
        assertThat(run("HOLDFAST.TOKEN", "lock")).isEqualTo(integer(102));
        assertThat(run("HOLDFAST.TOKEN", "free")).isEqualTo(RedisReply.NULL);
    }

    @Test
    void a_lock_of_another_client_looks_like_a_key_of_another_owner() {
        assertThat(run("EXISTS", "java")).isEqualTo(integer(1));
        assertThat(run("TYPE", "java")).isEqualTo(new RedisReply.Status("string"));
        assertThat(run("GET", "java")).isEqualTo(text("holdfast:worker-7"));
        assertThat(run("PTTL", "java")).isEqualTo(integer(5000));
        assertThat(run("SET", "java", "mine", "NX", "PX", "500")).isEqualTo(RedisReply.NULL);
        assertThat(run("HOLDFAST.LOCK", "java", "mine", "PX", "500")).isEqualTo(RedisReply.NULL);
        assertThat(run("EVAL", RELEASE, "1", "java", "mine")).isEqualTo(integer(0));
        assertThat(run("HEXISTS", "java", "field")).isEqualTo(integer(0));
        assertThat(run("PEXPIRE", "java", "1")).isEqualTo(integer(0));
        assertThat(run("DEL", "java")).isEqualTo(integer(0));
        RedisReply held = error("ERR the lock is held by 'worker-7', which does not use the Redis protocol");
        assertThat(run("SET", "java", "mine")).isEqualTo(held);
        assertThat(run("HSET", "java", "field", "1")).isEqualTo(held);
        assertThat(run("INCR", "java")).isEqualTo(error("ERR value is not an integer or out of range"));
        assertThat(holds.calls).isEmpty();
    }

    @Test
    void a_lock_command_returns_the_fencing_token_and_renews_for_its_owner() {
        assertThat(run("HOLDFAST.LOCK", "lock", "a", "PX", "500")).isEqualTo(integer(101));
        assertThat(run("HOLDFAST.LOCK", "lock", "b", "PX", "500")).isEqualTo(RedisReply.NULL);
        assertThat(run("HOLDFAST.LOCK", "lock", "a", "PX", "900")).isEqualTo(integer(101));
        assertThat(run("PTTL", "lock")).isEqualTo(integer(900));
    }

    @Test
    void a_script_with_an_unsupported_function_or_command_changes_nothing() {
        holds.level = ReplayLevels.BUDGETS;
        run("SET", "lock", "a", "PX", "500");
        run("RPUSH", "queue", "1", "2");
        String changes = "redis.call('del', 'lock') redis.call('lpop', 'queue') redis.call('set', 'new', 1)"
                + " redis.call('publish', 'channel', 'x') redis.call('pexpire', 'queue', 5) ";
        String refused = "ERR script refused, nothing was changed: Holdfast does not support ";
        assertThat(run("EVAL", changes + "return cjson.encode({})", "0"))
                .isEqualTo(error(refused + "cjson in scripts"));
        assertThat(run("EVAL", changes + "return string.format('x')", "0"))
                .isEqualTo(error(refused + "string.format in scripts"));
        assertThat(run("EVAL", changes + "return redis.pcall(ARGV[1], 'set')", "0", "SMEMBERS"))
                .isEqualTo(error(refused + "the command 'smembers' in scripts"));
        Keyspace.Result endless =
                keyspace.execute(nowNanos, List.of("EVAL", changes + "while true do end", "0"), Budget.strict());
        assertThat(endless.messages()).isEmpty();
        assertThat(endless.reply())
                .isEqualTo(error("ERR script refused, nothing was changed: the script took more than 10000 steps"));
        assertThat(run("EVAL", "local function f() end", "0"))
                .isEqualTo(error("ERR Error compiling script (new function): user_script:1:"
                        + " Holdfast does not support function definitions in scripts"));
        assertThat(run("GET", "lock")).isEqualTo(text("a"));
        assertThat(run("PTTL", "lock")).isEqualTo(integer(500));
        assertThat(run("LRANGE", "queue", "0", "-1")).isEqualTo(RedisReply.strings(List.of("1", "2")));
        assertThat(run("PTTL", "queue")).isEqualTo(integer(-1));
        assertThat(run("EXISTS", "new")).isEqualTo(integer(0));
        assertThat(holds.calls).hasSize(2);
    }

    @Test
    void a_script_that_fails_keeps_its_changes_as_in_redis() {
        run("EVAL", "redis.call('set', 'a', 'x') redis.call('incr', 'a') redis.call('set', 'b', 'x')", "0");
        assertThat(run("EXISTS", "a", "b")).isEqualTo(integer(1));
    }

    @Test
    void a_script_cannot_make_endless_strings_or_results() {
        assertThat(run("EVAL", "local s = 'x' while true do s = s .. s end", "0")
                        .toString())
                .contains("script refused");
        assertThat(run("EVAL", "local t = {} for i = 1, 40 do t = {t, t} end return t", "0")
                        .toString())
                .contains("script refused");
        assertThat(run("EVAL", "local t = {} t[1] = t return t", "0").toString())
                .contains("reached lua stack limit");
    }

    @Test
    void a_transaction_runs_all_commands_unless_a_watched_key_changed() {
        run("SET", "lock", "a");
        RedisReply.Array revisions = (RedisReply.Array) run("HOLDFAST.REVISION", "lock", "free");
        String revision = Long.toString(((RedisReply.Int) revisions.items().getFirst()).value());
        String missing = Long.toString(((RedisReply.Int) revisions.items().getLast()).value());
        String[] exec = {
            "HOLDFAST.EXEC", "2", "lock", revision, "free", missing, "3", "SET", "lock", "b", "2", "INCR", "lock"
        };
        assertThat(run(exec))
                .isEqualTo(new RedisReply.Array(
                        List.of(RedisReply.OK, error("ERR value is not an integer or out of range"))));
        assertThat(run(exec)).isEqualTo(RedisReply.NULL_ARRAY);
    }

    @Test
    void commands_that_need_memory_are_refused_above_the_limit_of_an_older_cluster() {
        holds.level = ReplayLevels.KEYSPACES;
        run("SET", "big", "x".repeat(100_000));
        assertThat(run("SET", "more", "x")).isEqualTo(error(CommandTable.OUT_OF_MEMORY));
        assertThat(run("EVAL", "return redis.call('set', 'more', 'x')", "0").toString())
                .contains("limit of 100000 bytes");
        run("DEL", "big");
        assertThat(run("SET", "more", "x")).isEqualTo(RedisReply.OK);
    }

    @Test
    void scan_lists_each_key_once_and_keys_has_a_limit() {
        for (int i = 0; i < 7; i++) {
            run("SET", "key:" + i, "x");
        }
        RedisReply.Array first = (RedisReply.Array) run("SCAN", "0", "COUNT", "4");
        String cursor = ((RedisReply.Bulk) first.items().getFirst()).value();
        assertThat(first.items().get(1)).isEqualTo(RedisReply.strings(List.of("key:0", "key:1", "key:2", "key:3")));
        run("DEL", "key:4");
        run("SET", "new", "x");
        assertThat(run("SCAN", cursor, "MATCH", "key*", "COUNT", "4"))
                .isEqualTo(new RedisReply.Array(List.of(text("0"), RedisReply.strings(List.of("key:5", "key:6")))));
        assertThat(run("KEYS", "key:[0-2]")).isEqualTo(RedisReply.strings(List.of("key:0", "key:1", "key:2")));
        assertThat(run("KEYS", "*")).isEqualTo(error("ERR more than 5 keys match; use SCAN instead of KEYS"));
    }

    @Test
    void the_oldest_script_is_forgotten_when_there_are_too_many() {
        List<String> hashes = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            hashes.add(((RedisReply.Bulk) run("SCRIPT", "LOAD", "return " + i)).value());
        }
        assertThat(run("EVALSHA", hashes.get(0), "0"))
                .isEqualTo(error("NOSCRIPT No matching script. Please use EVAL."));
        assertThat(run("EVALSHA", hashes.get(3).toUpperCase(Locale.ROOT), "0")).isEqualTo(integer(3));
    }

    @Test
    void published_messages_are_part_of_the_result() {
        assertThat(keyspace.execute(0, List.of("EVAL", "redis.call('publish', 'c', 'free')", "0"), Budget.strict())
                        .messages())
                .containsExactly(new KeyspaceMessage.Published("c", "free"));
    }

    @Test
    void a_key_that_lives_only_between_two_snapshots_has_no_record() {
        run("SET", "brief", "a");
        run("SET", "brief", "b");
        run("DEL", "brief");

        assertThat(keyspace.store().takeChanges().keySet()).noneMatch(id -> id.endsWith("brief"));
    }

    @Test
    void the_record_of_a_saved_key_is_deleted_although_the_key_was_created_again_meanwhile() {
        run("SET", "saved", "a");
        keyspace.store().takeChanges();
        run("DEL", "saved");
        run("SET", "saved", "b");
        run("DEL", "saved");

        assertThat(keyspace.store().takeChanges().entrySet())
                .anyMatch(it -> it.getKey().endsWith("saved") && it.getValue().isEmpty());
    }

    @Test
    void records_are_sorted_by_name_and_not_by_age() {
        run("SET", "b", "1");
        run("SET", "a", "1");

        assertThat(keyspace.store().records())
                .extracting(Map.Entry::getKey)
                .hasSize(3)
                .isSorted();
    }
}
