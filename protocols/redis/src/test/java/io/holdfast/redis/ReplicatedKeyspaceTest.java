package io.holdfast.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.image.Changes;
import io.holdfast.core.image.Image;
import io.holdfast.core.image.ImageKey;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.Position;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.core.model.RequestId;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.view.LockView;
import io.holdfast.core.view.TokenStatus;
import io.holdfast.redis.keyspace.KeyspaceMessage;
import io.holdfast.redis.keyspace.ReplicatedKeyspace;
import io.holdfast.redis.value.RedisReply;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Redis clients and lock clients use one lock table. */
class ReplicatedKeyspaceTest {
    private static final long SECOND = 1_000_000_000L;
    private static final String RELEASE =
            "if redis.call('get',KEYS[1]) == ARGV[1] then return redis.call('del',KEYS[1]) else return 0 end";

    private LockTable table = new LockTable(Limits.DEFAULT, List.of(ReplicatedKeyspace.TYPE));
    private long index;
    private long nowNanos;
    private long requests;

    ReplicatedKeyspaceTest() {
        run(new Command.RaiseFeatureLevel(ReplayLevels.KEYSPACES));
    }

    private Outcome run(Command command) {
        return table.apply(new Position(++index, nowNanos, 1), List.of(command))
                .outcomes()
                .getFirst();
    }

    private RedisReply redis(String... command) {
        return redis(List.of(command));
    }

    private RedisReply redis(List<String> command) {
        return ReplicatedKeyspace.decodeReply(send(command).reply());
    }

    private Outcome.KeyspaceReply send(List<String> command) {
        return (Outcome.KeyspaceReply) run(new Command.OnKeyspace("redis", ReplicatedKeyspace.encode(command)));
    }

    private Command.Acquire acquiring(String name, String owner, long waitNanos) {
        RequestIdentity request = new RequestIdentity.Identified(new RequestId(0, ++requests), nowNanos);
        return new Command.Acquire(
                new LeaseOwner.OneShot(owner), new LockName(name), request, 10 * SECOND, waitNanos, "");
    }

    private Optional<LockView> lock(String name) {
        return table.lock(new LockName(name), 10);
    }

    private String holder(String name) {
        return lock(name).orElseThrow().holders().getFirst().owner().toString();
    }

    @Test
    void a_key_with_a_time_to_live_is_a_lock_with_a_lease() {
        redis("SET", "lock:order:89041", "uuid-a9b8-c7d6", "NX", "PX", "10000");

        assertThat(holder("lock:order:89041")).isEqualTo("redis:uuid-a9");
        assertThat(lock("lock:order:89041").orElseThrow().holders().getFirst().remainingNanos())
                .isEqualTo(10 * SECOND + 1);
        long token = ((RedisReply.Int) redis("HOLDFAST.TOKEN", "lock:order:89041")).value();
        assertThat(table.checkToken(new LockName("lock:order:89041"), new FencingToken(token)))
                .isInstanceOf(TokenStatus.Current.class);
        assertThat(run(acquiring("lock:order:89041", "java", 0))).isInstanceOf(Outcome.Held.class);
        assertThat(redis("EVAL", RELEASE, "1", "lock:order:89041", "other")).isEqualTo(new RedisReply.Int(0));
        assertThat(redis("EVAL", RELEASE, "1", "lock:order:89041", "uuid-a9b8-c7d6"))
                .isEqualTo(new RedisReply.Int(1));
        assertThat(lock("lock:order:89041")).isEmpty();
    }

    @Test
    void a_waiting_lock_client_is_next_when_the_key_expires() {
        redis("SET", "a", "uuid", "PX", "5000");
        run(acquiring("a", "java", 60 * SECOND));
        nowNanos = 5 * SECOND + 1;

        assertThat(redis("SET", "a", "uuid-2", "NX", "PX", "5000")).isEqualTo(RedisReply.NULL);
        assertThat(redis("GET", "a")).isEqualTo(new RedisReply.Bulk("holdfast:java"));
        assertThat(redis("PTTL", "a")).isEqualTo(new RedisReply.Int(5000));
        assertThat(holder("a")).isEqualTo("java");
    }

    @Test
    void a_script_that_replaces_a_key_does_not_let_a_waiting_client_in() {
        redis("SET", "a", "1234");
        run(acquiring("a", "java", 60 * SECOND));
        redis("EVAL", "redis.call('del', KEYS[1]) redis.call('hset', KEYS[1], 'abcd', 1)", "1", "a");
        assertThat(holder("a")).isEqualTo("redis:ab");
        redis("DEL", "a");
        assertThat(holder("a")).isEqualTo("java");
        redis("SET", "b", "1");
        assertThat(holder("b")).isEqualTo("redis");
    }

    @Test
    void a_name_that_no_lock_can_have_is_only_data() {
        String binary = "\u00ff\u0000";
        redis("SET", binary, "x", "PX", "10");
        redis("SET", "b".repeat(600), "x");
        assertThat(redis("GET", binary)).isEqualTo(new RedisReply.Bulk("x"));
        assertThat(table.locks("", "", 10, 0)).isEmpty();

        redis("SET", "\u00c3\u00bc", "x"); // ü in UTF-8
        assertThat(lock("ü")).isPresent();
        run(new Command.Revoke(
                new LockName("ü"),
                lock("ü").orElseThrow().holders().getFirst().token(),
                new RequestIdentity.Identified(new RequestId(1, 1), nowNanos),
                0,
                "test",
                ""));
        assertThat(redis("EXISTS", "\u00c3\u00bc")).isEqualTo(new RedisReply.Int(0));
    }

    @Test
    void messages_and_all_kinds_of_replies_reach_the_client() {
        Outcome.KeyspaceReply published = send(List.of("PUBLISH", "c:1", "\u00ff:"));
        assertThat(published.messages().stream().map(KeyspaceMessage::decode))
                .containsExactly(new KeyspaceMessage.Published("c:1", "\u00ff:"));
        redis("ZADD", "z", "1.5", "a");
        assertThat(redis("ZSCORE", "z", "a")).isEqualTo(new RedisReply.Decimal(1.5));
        assertThat(redis("EVAL", "return {1, {'a:', false}, redis.error_reply('ERR x')}", "0"))
                .isEqualTo(new RedisReply.Array(List.of(
                        new RedisReply.Int(1),
                        new RedisReply.Array(List.of(new RedisReply.Bulk("a:"), RedisReply.NULL)),
                        new RedisReply.ErrorReply("ERR x"))));
    }

    @Test
    void a_malformed_command_gets_an_error_and_stops_no_node() {
        for (String command : List.of("", "7:get", "x", "3:get2:", "-1:a")) {
            Outcome.KeyspaceReply reply =
                    (Outcome.KeyspaceReply) run(new Command.OnKeyspace("redis", new Bytes(command)));
            assertThat(reply.reply().latin1()).as(command).startsWith("-ERR internal error");
        }
    }

    @Test
    void a_restored_replica_has_the_same_state_as_the_others() throws Exception {
        RandomCommands commands = new RandomCommands(7, RandomCommands.libraryScripts());
        List<String> names = List.of("lock", "lock:2", "queue", "token");
        Random random = new Random(7);
        TreeMap<ImageKey, Image> snapshot = new TreeMap<>();
        for (int round = 0; round < 40; round++) {
            for (int i = 0; i < 25; i++) {
                nowNanos += random.nextInt(2_000) * 1_000_000L;
                if (random.nextInt(4) == 0) {
                    run(acquiring(
                            names.get(random.nextInt(4)), "java" + random.nextInt(9), random.nextInt(2) * SECOND));
                } else {
                    redis(commands.next());
                }
            }
            assertThat(redis("DBSIZE"))
                    .as("each key is the hold of a lock")
                    .isEqualTo(new RedisReply.Int(table.locks("", "", 1_000, 0).stream()
                            .flatMap(lock -> lock.holders().stream())
                            .filter(hold -> hold.owner().toString().startsWith("redis"))
                            .count()));
            Changes changes = table.takeChanges();
            changes.gone().forEach(snapshot::remove);
            changes.present().forEach(image -> snapshot.put(image.key(), image));
            changes.forgotten()
                    .forEach(it -> snapshot.subMap(it.from(), it.to()).clear());
            assertThat(snapshot.values()).containsExactlyElementsOf(table.images());
            LockTable restored = LockTable.restore(
                    Limits.DEFAULT, changes.store(), snapshot.values(), List.of(ReplicatedKeyspace.TYPE));
            assertThat(restored.digest()).as("round %d", round).isEqualTo(table.digest());
            table = restored;
        }
        assertThat(table.locks("", "", 100, 0)).isNotEmpty();
    }
}
