package io.holdfast.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.core.keyspace.Budget;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.redis.keyspace.Keyspace;
import io.holdfast.redis.keyspace.KeyspaceLimits;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class KeyspaceSnapshotTest {
    private static final KeyspaceLimits LIMITS = new KeyspaceLimits(1 << 20, 5, 100_000, 100_000, 100);

    @Test
    @Tag("slow")
    void a_restored_keyspace_continues_like_the_original() throws IOException {
        List<String> scripts = RandomCommands.libraryScripts();
        for (int seed = 0; seed < 20; seed++) {
            RandomCommands commands = new RandomCommands(seed, scripts).withLaterCommands();
            Random random = new Random(seed);
            TokenCounter tokens = new TokenCounter(0);
            Keyspace original = new Keyspace(LIMITS, tokens);
            Map<String, String> snapshot = new TreeMap<>();
            long nowNanos = 0;
            for (int round = 0; round < 8; round++) {
                original.store().takeChanges().forEach((id, record) -> {
                    record.ifPresentOrElse(content -> snapshot.put(id, content), () -> snapshot.remove(id));
                });
                TokenCounter restoredTokens = new TokenCounter(tokens.last());
                Keyspace restored = restore(restoredTokens, snapshot);
                assertThat(restored.store().digest())
                        .as("seed %d, round %d", seed, round)
                        .isEqualTo(original.store().digest());
                for (int i = 0; i < 20; i++) {
                    nowNanos += random.nextInt(20) * 1_000_000_000L;
                    List<String> command = commands.next();
                    assertThat(restored.execute(nowNanos, command, Budget.strict()))
                            .as("seed %d, round %d, %s", seed, round, command)
                            .isEqualTo(original.execute(nowNanos, command, Budget.strict()));
                }
                assertThat(restored.store().digest())
                        .as("seed %d, round %d", seed, round)
                        .isEqualTo(original.store().digest());
            }
        }
    }

    /** The lock table has rules of its own for what it loads, and a transaction takes several locks at once. */
    @Test
    @Tag("slow")
    void the_whole_store_can_be_loaded_after_random_commands_and_transactions() throws IOException {
        RandomCommands commands = new RandomCommands(1, RandomCommands.libraryScripts()).withLaterCommands();
        RedisTable store = new RedisTable(FeatureLevel.NEWEST);
        Random random = new Random(1);
        for (int step = 0; step < 400; step++) {
            store.nowNanos += random.nextInt(3) * RedisTable.SECOND;
            List<String> command = random.nextBoolean()
                    ? commands.next()
                    : RedisTable.transaction(
                            Stream.generate(commands::next).limit(4).toList());
            store.apply(List.of(RedisTable.command(command)));

            assertThatCode(store::restart).as("step %d, %s", step, command).doesNotThrowAnyException();
        }
        assertThat(store.table.locks("", "", 10, 0)).isNotEmpty();
    }

    /** Existing clusters have such records on disk. */
    @Test
    void the_format_of_the_records_does_not_change() {
        Keyspace keyspace = new Keyspace(LIMITS, new TokenCounter(0));
        for (String command : List.of(
                "SET text v\u00ff PX 500",
                "HSET hash f 1 g 22",
                "RPUSH list a b",
                "ZADD zset 1.5 m",
                "SCRIPT LOAD return")) {
            keyspace.execute(0, List.of(command.split(" ", -1)), Budget.strict());
        }
        Map<String, String> records = new TreeMap<>();
        keyspace.store().takeChanges().forEach((id, record) -> records.put(id, record.orElseThrow()));

        String never = "19:" + Long.MAX_VALUE;
        assertThat(records)
                .isEqualTo(Map.of(
                        "key:text",
                        "1:13:5001:16:string2:v\u00ff",
                        "key:hash",
                        "1:2" + never + "1:24:hash1:f1:11:g2:22",
                        "key:list",
                        "1:3" + never + "1:34:list1:a1:b",
                        "key:zset",
                        "1:4" + never + "1:44:zset1:m3:1.5",
                        "revision",
                        "5",
                        "script:63143b6f8007b98c53ca2149822777b3566f9241",
                        "1:56:return"));
        assertThat(restore(new TokenCounter(0), records).store().digest())
                .isEqualTo(keyspace.store().digest());
    }

    @Test
    void a_damaged_record_is_refused() {
        for (Map<String, String> records :
                List.of(Map.of("key:a", "1:1"), Map.of("key:a", "9:1"), Map.of("other", ""), Map.of("revision", "x"))) {
            assertThatThrownBy(() -> restore(new TokenCounter(0), records))
                    .isInstanceOf(IllegalArgumentException.class);
        }
    }

    private static Keyspace restore(TokenCounter tokens, Map<String, String> records) {
        Keyspace keyspace = new Keyspace(LIMITS, tokens);
        records.forEach(keyspace.store()::load);

        return keyspace;
    }
}
