package io.holdfast.server.ports;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.holdfast.core.LockTable;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.Limit;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.Position;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.core.model.RequestId;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.view.LimitView;
import io.holdfast.etcd.v1.EtcdCommand;
import io.holdfast.etcd.v1.EtcdReply;
import io.holdfast.redis.keyspace.ReplicatedKeyspace;
import io.holdfast.redis.value.RedisReply;
import io.holdfast.zookeeper.protocol.JuteWriter;
import io.holdfast.zookeeper.protocol.OpCode;
import io.holdfast.zookeeper.tree.PathAccess;
import io.holdfast.zookeeper.tree.SessionStep;
import io.holdfast.zookeeper.tree.TreeCommand;
import io.holdfast.zookeeper.tree.TreeReply;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Data and principals can use only their shares of the store, by the same rules at every port. */
class StoreSharesTest {
    private static final int STORE_MIB = 2;
    private static final long STORE_BYTES = STORE_MIB << 20;
    private static final String NOBODY = "";
    private static final List<String> ALL_NAMES = List.of("");

    private LockTable table = new LockTable(Limits.DEFAULT, NodeKeyspaces.ALL);
    private long ids;

    /** The error of the last refused request. */
    private String refusal = "";

    enum Port {
        REDIS,
        ETCD,
        ZOOKEEPER
    }

    @ParameterizedTest
    @EnumSource
    void data_leaves_room_for_the_locks_of_all_ports(Port port) {
        start(FeatureLevel.NEWEST);
        DataClient writer = open(port, NOBODY);

        fillWithData(writer);

        assertThat(percentUsed()).isBetween(74.0, 75.1);
        assertThat(refusal).containsAnyOf("store-percent-for-data=75", "ZooKeeper error -1");
        assertThat(writer.lock("large", "v".repeat(6_000)))
                .as("a large value that expires")
                .isFalse();
        assertThat(clients(NOBODY)).allMatch(it -> it.lock(name(), "v"));
        fill(name -> writer.lock(name, "v"));
        assertThat(percentUsed()).isGreaterThan(99);
    }

    @ParameterizedTest
    @EnumSource
    void a_principal_has_one_share_for_all_ports(Port port) {
        start(FeatureLevel.NEWEST);
        List<Client> shop = clients("shop");
        List<String> held = shop.stream().map(it -> name()).toList();
        for (int i = 0; i < shop.size(); i++) {
            assertThat(shop.get(i).lock(held.get(i), "v")).isTrue();
        }
        DataClient writer = open(port, "shop");

        fillWithData(writer);
        shop.forEach(client -> fill(name -> client.lock(name, "v")));

        assertThat(percentUsed()).isBetween(49.0, 51.0);
        assertThat(table.limit(Limit.STORE_PERCENT_PER_PRINCIPAL).fullest()).contains("shop");
        assertThat(clients("mail")).allMatch(it -> it.lock(name(), "v"));
        assertThat(open(port, "mail").put(name(), "v".repeat(10_000))).isTrue();
        setLimit(Limit.STORE_PERCENT_PER_PRINCIPAL, 0);
        for (int i = 0; i < shop.size(); i++) {
            assertThat(shop.get(i).delete(held.get(i))).isTrue();
        }
    }

    @ParameterizedTest
    @EnumSource
    void the_account_of_a_principal_survives_a_snapshot_and_returns_to_its_start(Port port) {
        start(FeatureLevel.NEWEST);
        DataClient writer = open(port, "shop");
        String before = accountOf("shop");
        assertThat(writer.lock("lock", "v")).isTrue();
        List<String> names = fill(name -> writer.put(name, "v".repeat(9_000)));
        String full = accountOf("shop");

        table = LockTable.restore(Limits.DEFAULT, table.takeChanges().store(), table.images(), NodeKeyspaces.ALL);

        assertThat(accountOf("shop")).isEqualTo(full).isNotEqualTo(before);
        assertThat(writer.delete("lock")).isTrue();
        assertThat(names).allMatch(open(port, NOBODY)::delete);
        assertThat(accountOf("shop")).isEqualTo(before);
    }

    @ParameterizedTest
    @EnumSource
    void a_key_counts_for_the_principal_that_last_enlarged_it(Port port) {
        start(FeatureLevel.NEWEST);
        DataClient shop = open(port, "shop");
        DataClient mail = open(port, "mail");
        assertThat(shop.put("key", "v".repeat(20_000))).isTrue();

        assertThat(mail.put("key", "v".repeat(30_000))).isTrue();

        assertThat(table.limit(Limit.STORE_PERCENT_PER_PRINCIPAL).fullest()).contains("mail");
        setLimit(Limit.STORE_PERCENT_PER_PRINCIPAL, 0);
        setLimit(Limit.STORE_PERCENT_FOR_DATA, 0);
        assertThat(mail.put("key", "v".repeat(40_000))).isFalse();
        assertThat(mail.put("key", "w".repeat(30_000))).as("the same size").isTrue();
        assertThat(mail.put("key", "w")).as("a smaller value").isTrue();
    }

    @ParameterizedTest
    @EnumSource
    void there_are_no_shares_at_level_8_and_they_start_above_what_is_used(Port port) {
        start(ReplayLevels.ZOOKEEPER);
        DataClient writer = open(port, "shop");
        fill(name -> percentUsed() < 80 && writer.put(name, "v".repeat(2_000)));
        assertThat(percentUsed()).isGreaterThan(80);

        run(new Command.RaiseFeatureLevel(ReplayLevels.STORE_SHARES));

        assertThat(table.limit(Limit.STORE_PERCENT_PER_PRINCIPAL).most()).isEqualTo(91);
        assertThat(clients("shop")).allMatch(it -> it.lock(name(), "v"));
        fillWithData(writer);
        assertThat(percentUsed()).isBetween(90.0, 91.1);
    }

    @ParameterizedTest
    @EnumSource
    void after_an_upgrade_from_level_8_to_the_newest_one_a_principal_can_still_fill_the_store(Port port) {
        start(ReplayLevels.ZOOKEEPER);

        run(new Command.RaiseFeatureLevel(FeatureLevel.NEWEST));

        fillWithData(open(port, "shop"));
        assertThat(percentUsed()).isGreaterThan(98);
    }

    @Test
    void an_upgrade_changes_the_default_of_the_shares_so_that_only_set_limits_differ_from_theirs() {
        start(ReplayLevels.ZOOKEEPER);
        run(new Command.RaiseFeatureLevel(FeatureLevel.NEWEST));
        setLimit(Limit.STORE_PERCENT_FOR_DATA, 60);

        LockTable restored = LockTable.restore(
                Limits.DEFAULT, table.takeChanges().store().restored(), table.images(), NodeKeyspaces.ALL);

        assertThat(table.limits())
                .filteredOn(it -> it.most() != it.usual())
                .extracting(LimitView::limit)
                .containsExactly(Limit.STORE_MIB, Limit.STORE_PERCENT_FOR_DATA);
        assertThat(restored.limits()).isEqualTo(table.limits());
    }

    @ParameterizedTest
    @EnumSource
    void the_names_of_deleted_keys_are_counted_until_the_next_snapshot(Port port) {
        start(FeatureLevel.NEWEST);
        DataClient writer = open(port, NOBODY);
        String saved = "s".repeat(3_000);
        String unsaved = "u".repeat(3_000);
        writer.put(saved, "v");
        table.takeChanges();
        writer.put(unsaved, "v");

        assertThat(writer.delete(saved) && writer.delete(unsaved)).isTrue();
        assertThat(table.deletedBytes()).isBetween(3_000L, 3_100L);
        writer.put(saved, "v");
        assertThat(table.deletedBytes()).isZero();
        writer.delete(saved);
        table.takeChanges();
        assertThat(table.deletedBytes()).isZero();
    }

    @Test
    void a_redis_key_cannot_become_data_above_the_share_but_a_script_can_count_tokens() {
        start(FeatureLevel.NEWEST);
        Redis redis = new Redis(NOBODY);
        fillWithData(redis);

        assertThat(redis.lock("job", "v")).isTrue();
        assertThat(redis.call("PERSIST", "job")).isFalse();
        assertThat(redis.call("INCR", "counter")).isFalse();
        assertThat(redis.call("EVAL", "return redis.call('incr', 'counter')", "0"))
                .isTrue();
        fill(name -> redis.call("SETNX", name, "v"));
        assertThat(percentUsed()).isBetween(87.0, 87.6);
    }

    private void start(int featureLevel) {
        run(new Command.RaiseFeatureLevel(featureLevel));
        setLimit(Limit.STORE_MIB, STORE_MIB);
    }

    private void setLimit(Limit limit, int most) {
        run(new Command.SetLimit(limit, most, request()));
    }

    private RequestIdentity.Identified request() {
        return new RequestIdentity.Identified(new RequestId(0, ++ids), 0);
    }

    private Outcome run(Command command) {
        return table.apply(new Position(table.appliedIndex() + 1, 0, 1), List.of(command))
                .outcomes()
                .getFirst();
    }

    private Bytes run(String keyspace, Bytes command) {
        Outcome.KeyspaceReply outcome = (Outcome.KeyspaceReply) run(new Command.OnKeyspace(keyspace, command));
        assertThat(outcome.failure()).isEmpty();
        return outcome.reply();
    }

    private boolean isAccepted(boolean isRefused, Supplier<String> error) {
        refusal = isRefused ? error.get() : refusal;
        return !isRefused;
    }

    private double percentUsed() {
        return 100.0 * table.bytes() / STORE_BYTES;
    }

    /** Only a refusal shows the exact number of bytes. */
    private String accountOf(String principal) {
        String script = "redis.call('set', 'probe', string.rep('v', " + STORE_BYTES / 4 + "))";
        setLimit(Limit.STORE_MIB, 4 * STORE_MIB);
        setLimit(Limit.STORE_PERCENT_PER_PRINCIPAL, 0);
        assertThat(new Redis(principal).call("EVAL", script, "0")).isFalse();
        setLimit(Limit.STORE_MIB, STORE_MIB);
        setLimit(Limit.STORE_PERCENT_PER_PRINCIPAL, Limit.STORE_PERCENT_PER_PRINCIPAL.usual());
        assertThat(refusal).contains("the principal " + principal + " uses ");
        return refusal;
    }

    private String name() {
        return "n" + ++ids;
    }

    /** {@return the names that were accepted before the first refusal} */
    private List<String> fill(Predicate<String> request) {
        List<String> names =
                Stream.generate(this::name).limit(5_000).takeWhile(request).toList();
        assertThat(names).hasSizeLessThan(5_000);
        return names;
    }

    private void fillWithData(DataClient writer) {
        fill(name -> writer.put(name, "v".repeat(10_000)));
        fill(name -> writer.put(name, "v"));
    }

    private List<Client> clients(String principal) {
        return List.of(new Native(principal), new Redis(principal), new Etcd(principal), new Keeper(principal));
    }

    private DataClient open(Port port, String principal) {
        return switch (port) {
            case REDIS -> new Redis(principal);
            case ETCD -> new Etcd(principal);
            case ZOOKEEPER -> new Keeper(principal);
        };
    }

    /** Each method returns whether the request was accepted. */
    private interface Client {
        boolean lock(String name, String value);

        boolean delete(String name);
    }

    private interface DataClient extends Client {
        boolean put(String name, String value);
    }

    private final class Native implements Client {
        private final String principal;

        Native(String principal) {
            this.principal = principal;
        }

        @Override
        public boolean lock(String name, String value) {
            long ttl = Duration.ofHours(1).toNanos();
            LeaseOwner owner = new LeaseOwner.OneShot("owner");
            return run(new Command.Acquire(
                            owner, new LockName(name), request(), ttl, 0, "", HoldTerms.PLAIN, false, principal))
                    instanceof Outcome.Granted;
        }

        @Override
        public boolean delete(String name) {
            LeaseOwner owner = new LeaseOwner.OneShot("owner");
            return run(new Command.Release(owner, new LockName(name), request(), Optional.empty()))
                    instanceof Outcome.Released;
        }
    }

    private final class Redis implements DataClient {
        private final String principal;

        Redis(String principal) {
            this.principal = principal;
        }

        boolean call(String... words) {
            List<String> command = ReplicatedKeyspace.restrict(List.of(words), ALL_NAMES, ALL_NAMES, principal);
            RedisReply reply = ReplicatedKeyspace.decodeReply(run("redis", ReplicatedKeyspace.encode(command)));
            return isAccepted(reply instanceof RedisReply.ErrorReply, reply::toString);
        }

        @Override
        public boolean lock(String name, String value) {
            return call("SET", name, value, "NX", "EX", "3600");
        }

        @Override
        public boolean put(String name, String value) {
            return call("SET", name, value);
        }

        @Override
        public boolean delete(String name) {
            return call("DEL", name);
        }
    }

    private final class Etcd implements DataClient {
        private final String principal;
        private final long lease = ++ids;

        Etcd(String principal) {
            this.principal = principal;
            EtcdCommand.Builder command = EtcdCommand.newBuilder();
            command.getGrantBuilder().setID(lease).setTTL(3_600);
            assertThat(call(command)).isTrue();
        }

        private boolean call(EtcdCommand.Builder command) {
            if (!principal.isEmpty()) {
                command.getSenderBuilder()
                        .setName(principal)
                        .setPrincipal(principal)
                        .addReadable(ByteString.EMPTY)
                        .addWritable(ByteString.EMPTY);
            }
            try {
                EtcdReply reply = EtcdReply.parseFrom(
                        run("etcd", Bytes.of(command.build().toByteArray())).toArray());
                return isAccepted(reply.getCode() != 0, reply::getError);
            } catch (InvalidProtocolBufferException e) {
                throw new AssertionError(e);
            }
        }

        private boolean put(String name, String value, long leaseId) {
            EtcdCommand.Builder command = EtcdCommand.newBuilder();
            command.getPutBuilder()
                    .setKey(ByteString.copyFrom(name, ISO_8859_1))
                    .setValue(ByteString.copyFrom(value, ISO_8859_1))
                    .setLease(leaseId);
            return call(command);
        }

        @Override
        public boolean put(String name, String value) {
            return put(name, value, 0);
        }

        @Override
        public boolean lock(String name, String value) {
            return put(name, value, lease);
        }

        @Override
        public boolean delete(String name) {
            EtcdCommand.Builder command = EtcdCommand.newBuilder();
            command.getDeleteRangeBuilder().setKey(ByteString.copyFrom(name, ISO_8859_1));
            return call(command);
        }
    }

    private final class Keeper implements DataClient {
        private static final int PERSISTENT = 0;
        private static final int EPHEMERAL = 1;

        private final PathAccess access;
        private final long session = 100 + ++ids;
        private long commands;

        Keeper(String principal) {
            access = new PathAccess(principal, principal, principal.isEmpty(), ALL_NAMES, ALL_NAMES);
            SessionStep handshake = new SessionStep.Handshake(session, "", 40_000, 0, true, false);
            run("zookeeper", new TreeCommand.Steps(List.of(handshake)).encode());
        }

        private boolean call(JuteWriter request) {
            TreeCommand command = new TreeCommand.OfSession(session, 1, commands++, access, request.toString());
            TreeReply reply = TreeReply.decode(run("zookeeper", command.encode()));
            assertThat(reply.status()).isEqualTo(TreeReply.Status.EXECUTED);
            return isAccepted(reply.error() != 0, () -> "ZooKeeper error " + reply.error());
        }

        private static JuteWriter request(int opCode, String name) {
            return new JuteWriter().addInt(opCode).addString("/" + name);
        }

        private boolean create(String name, String value, int flags) {
            JuteWriter out = request(OpCode.CREATE, name).addString(value).addInt(1);
            return call(out.addInt(31).addString("world").addString("anyone").addInt(flags));
        }

        @Override
        public boolean put(String name, String value) {
            return call(request(OpCode.SET_DATA, name).addString(value).addInt(-1)) || create(name, value, PERSISTENT);
        }

        @Override
        public boolean lock(String name, String value) {
            return create(name, value, EPHEMERAL);
        }

        @Override
        public boolean delete(String name) {
            return call(request(OpCode.DELETE, name).addInt(-1));
        }
    }
}
