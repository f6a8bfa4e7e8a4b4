package io.holdfast.zookeeper.server;

import static io.holdfast.zookeeper.protocol.KeeperError.BAD_ARGUMENTS;
import static io.holdfast.zookeeper.protocol.KeeperError.NODE_EXISTS;
import static io.holdfast.zookeeper.protocol.KeeperError.NO_AUTH;
import static io.holdfast.zookeeper.protocol.KeeperError.NO_NODE;
import static io.holdfast.zookeeper.server.WireClient.createOp;
import static org.apache.zookeeper.CreateMode.EPHEMERAL;
import static org.apache.zookeeper.CreateMode.EPHEMERAL_SEQUENTIAL;
import static org.apache.zookeeper.CreateMode.PERSISTENT;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Command;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LockName;
import io.holdfast.core.view.HoldView;
import io.holdfast.core.view.TokenStatus;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.ZooDefs.OpCode;
import org.apache.zookeeper.proto.Create2Response;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** One name is one lock: the nodes of ZooKeeper clients, and the clients of all other protocols. */
class LockGatesTest {
    private final MemoryNode node = new MemoryNode();
    private final WireClient client = WireClient.of(node);

    @BeforeEach
    void createParent() {
        client.create("/job", PERSISTENT);
    }

    private HoldView holder(String lock) {
        assertThat(node.store.holders(lock)).hasSize(1);
        return node.store.holders(lock).getFirst();
    }

    @Test
    void the_first_node_holds_the_lock_and_its_mzxid_is_the_token() {
        Create2Response first = client.call(OpCode.create2, WireClient.creation("/job/lock-", EPHEMERAL_SEQUENTIAL))
                .as(new Create2Response());
        String second = client.create("/job/lock-", EPHEMERAL_SEQUENTIAL);
        node.acquire("job", "java");

        assertThat(client.children("/job")).containsExactly("lock-0000000000", "lock-0000000001");
        assertThat(holder("job").token().value())
                .isEqualTo(first.getStat().getMzxid())
                .isEqualTo(first.getStat().getCzxid());
        assertThat(holder("job").ttlNanos())
                .isEqualTo(Duration.ofMillis(WireClient.TIMEOUT_MILLIS).toNanos());
        client.watch(second);
        client.delete(first.getPath());
        assertThat(client.stat(second).getMzxid())
                .isEqualTo(holder("job").token().value());
        assertThat(client.takeEvents()).as("a grant changes no data").isEmpty();
        client.delete(second);
        assertThat(holder("job").owner()).hasToString("java");
    }

    @ParameterizedTest
    @CsvSource({
        "_c_0a1b2c3d-0000-4000-8000-0123456789ab-lock-, _c_ffffffff-ffff-ffff-ffff-ffffffffffff-lock-",
        "_c_0a1b2c3d-0000-4000-8000-0123456789ab-__READ__, _c_ffffffff-ffff-ffff-ffff-ffffffffffff-__WRIT__",
        "0123456789abcdef0123456789abcdef__rlock__, ffffffffffffffffffffffffffffffff__lock__",
        "_c_0123456789abcdef0123456789abcdef-lock-, _c_ffffffffffffffffffffffffffffffff-lock-",
        "x-1234567890123456789-, x-fffffffffffffffffff-",
        "n_, n_",
        "guid-n_, guid-n_",
        "read-, write-",
        "Lock_, Lock_",
        "p_, p_",
        "child-, child-",
        "proc-, proc-",
        "request-, request-",
        "mutex-, mutex-",
        "'', ''"
    })
    void a_gate_stands_before_a_node_until_the_other_client_has_released(String prefix, String gatePrefix) {
        node.acquire("job", "java");
        long before = holder("job").token().value();
        String own = client.create("/job/" + prefix, EPHEMERAL_SEQUENTIAL);
        String gate = "/job/" + gatePrefix + "0000000000";

        assertThat(own).isEqualTo("/job/" + prefix + "0000000001");
        assertThat(client.data(gate)).isEqualTo("holdfast:hidden-38a0963a6364");
        assertThat(List.of(client.delete(gate), client.setData(gate, new byte[0])))
                .containsOnly(NO_AUTH);
        client.watch(gate);
        node.store.table = node.store.copy();
        node.release("job", "java");
        assertThat(client.takeEvents()).containsExactly("NodeDeleted " + gate);
        assertThat(client.stat(own).getMzxid())
                .isEqualTo(holder("job").token().value())
                .isGreaterThan(before);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "web7.41213-lock-",
                "a3f9c2-lock-",
                "01ARZ3NDEKTSV4RRFFQ69G5FAV-",
                "alpha-",
                "c-",
                "READ-",
                "rlock-"
            })
    void a_name_for_which_no_gate_is_safe_is_refused_only_while_another_protocol_is_ahead(String prefix) {
        node.acquire("job", "java");

        assertThat(client.tryCreate("/job/" + prefix, EPHEMERAL_SEQUENTIAL)).isEqualTo(BAD_ARGUMENTS);
        assertThat(client.multi(List.of(createOp("/job/" + prefix, EPHEMERAL_SEQUENTIAL))))
                .containsExactly(BAD_ARGUMENTS);
        assertThat(client.children("/job")).isEmpty();
        assertThat(node.store.table.waiterCount()).isZero();

        node.release("job", "java");
        client.create("/job/" + prefix, EPHEMERAL_SEQUENTIAL);
        client.create("/job/" + prefix, EPHEMERAL_SEQUENTIAL);
        assertThat(client.children("/job")).hasSize(2);
    }

    @Test
    void a_gate_is_also_the_first_by_czxid() {
        node.acquire("job", "java");
        String own = client.create("/job/lock-", EPHEMERAL_SEQUENTIAL);

        assertThat(client.stat("/job/lock-0000000000").getCzxid())
                .isLessThan(client.stat(own).getCzxid());
    }

    @Test
    void the_tokens_of_locks_that_share_a_parent_grow() {
        List<String> nodes = Stream.of("mail-", "bill-", "mail-", "bill-", "bill-")
                .map(name -> client.create("/job/" + name, EPHEMERAL_SEQUENTIAL))
                .toList();
        client.delete(nodes.get(0));
        assertThat(nodes.subList(1, 5).stream().map(it -> client.stat(it).getMzxid()))
                .isSorted();
        long first = client.stat(nodes.get(1)).getMzxid();
        assertThat(node.store.table.checkToken(new LockName("job"), new FencingToken(first)))
                .isInstanceOf(TokenStatus.Current.class);

        client.delete(nodes.get(1));
        long second = client.stat(nodes.get(3)).getMzxid();
        client.delete(nodes.get(3));

        assertThat(second)
                .isGreaterThan(first)
                .isLessThan(client.stat(nodes.get(4)).getMzxid());
    }

    @Test
    void a_revocation_does_not_use_up_the_watch_of_the_next_waiter() {
        String held = client.create("/job/latch-", EPHEMERAL_SEQUENTIAL);
        WireClient next = WireClient.of(node);
        next.create("/job/latch-", EPHEMERAL_SEQUENTIAL);
        next.watch(held);

        node.apply(
                new Command.Revoke(new LockName("job"), holder("job").token(), node.store.request(), 1, "test", "ops"));
        node.pass(Duration.ofNanos(1));

        assertThat(next.takeEvents()).containsExactly("NodeDeleted " + held);
    }

    @Test
    void a_revocation_does_not_use_up_the_watch_of_a_client_that_waits_for_a_plain_node() {
        client.create("/job/1", EPHEMERAL);
        WireClient next = WireClient.of(node);
        next.watch("/job/1");

        node.apply(new Command.Revoke(
                new LockName("job/1"), holder("job/1").token(), node.store.request(), 1, "test", "ops"));
        node.pass(Duration.ofNanos(1));

        assertThat(next.takeEvents()).containsExactly("NodeDeleted /job/1");
    }

    @Test
    void a_node_gets_a_gate_also_if_the_other_client_is_not_directly_before_it() {
        node.acquire("job", "java");
        String first = client.create("/job/lock-", EPHEMERAL_SEQUENTIAL);
        client.create("/job/lock-", EPHEMERAL_SEQUENTIAL);

        client.delete(first);

        assertThat(client.children("/job")).containsExactly("lock-0000000002", "lock-0000000003");
    }

    @Test
    void readers_of_all_protocols_share_the_lock() {
        node.acquire("job", "java", HoldTerms.SHARED);
        client.create("/job/a__READ__", EPHEMERAL_SEQUENTIAL);

        assertThat(client.children("/job")).hasSize(1);
        assertThat(node.store.holders("job")).hasSize(2);
    }

    @Test
    void a_writer_that_also_reads_keeps_a_shared_hold_without_a_gap() {
        String writer = client.create("/job/a-__WRIT__", EPHEMERAL_SEQUENTIAL);
        node.acquire("job", "java");
        String reader = client.create("/job/b-__READ__0000000000", EPHEMERAL);
        assertThat(client.stat(reader).getMzxid())
                .isEqualTo(holder("job").token().value());

        client.delete(writer);

        assertThat(holder("job").terms().mode()).isEqualTo(HoldMode.SHARED);
        assertThat(client.stat(reader).getMzxid())
                .isEqualTo(holder("job").token().value());
        client.delete(reader);
        assertThat(holder("job").owner()).hasToString("java");
    }

    @Test
    void a_writer_that_has_lost_its_lock_gets_no_read_lock_and_no_new_token() {
        client.create("/job/a-__WRIT__", EPHEMERAL_SEQUENTIAL);
        node.acquire("job", "java");
        node.apply(
                new Command.Revoke(new LockName("job"), holder("job").token(), node.store.request(), 0, "test", "ops"));

        assertThat(client.tryCreate("/job/b-__READ__0000000000", EPHEMERAL)).isEqualTo(NO_AUTH);

        assertThat(client.children("/job")).isEmpty();
        assertThat(holder("job").owner()).hasToString("java");
    }

    @Test
    void a_reader_does_not_join_the_hold_of_another_lock() {
        client.create("/job/a-__WRIT__0000000000", EPHEMERAL);

        assertThat(client.tryCreate("/job/b-__READ__0000000000", EPHEMERAL)).isEqualTo(NO_AUTH);
    }

    @Test
    void a_recipe_that_names_its_node_after_its_session_does_not_take_a_gate_for_its_own() {
        node.acquire("job", "java");
        for (int i = 0; i < 100; i++) {
            WireClient waiter = WireClient.of(node);
            String prefix = Long.toHexString(waiter.session.getSessionId()) + "-";
            String own = waiter.create("/job/" + prefix, EPHEMERAL_SEQUENTIAL);

            assertThat(waiter.children("/job"))
                    .filteredOn(it -> it.startsWith(prefix))
                    .hasSize(1);
            waiter.delete(own);
            waiter.disconnect();
        }
    }

    @Test
    void the_lease_of_a_semaphore_mutex_excludes_other_clients_including_readers() {
        client.create("/job/leases", PERSISTENT);
        node.acquire("job", "reader", HoldTerms.SHARED);
        client.create("/job/leases/lease-", EPHEMERAL_SEQUENTIAL);
        assertThat(client.children("/job/leases")).hasSize(2);

        node.release("job", "reader");
        node.acquire("job", "later", HoldTerms.SHARED);

        assertThat(client.children("/job/leases")).containsExactly("lease-0000000001");
        assertThat(holder("job").label()).isEqualTo("ZooKeeper client");
    }

    @Test
    void a_plain_ephemeral_node_exists_for_as_long_as_another_client_uses_its_lock() {
        node.acquire("job/1", "java");
        assertThat(client.tryCreate("/job/1", EPHEMERAL)).isEqualTo(NODE_EXISTS);
        assertThat(client.watch("/job/1")).isTrue();

        node.release("job/1", "java");

        assertThat(client.takeEvents()).containsExactly("NodeDeleted /job/1");
        client.create("/job/1", EPHEMERAL);
        assertThat(client.stat("/job/1").getMzxid())
                .isEqualTo(holder("job/1").token().value());
    }

    @Test
    void a_revocation_asks_the_holder_and_deletes_its_node_after_the_grace_period() {
        String own = client.create("/job/lock-", EPHEMERAL_SEQUENTIAL);
        client.watch(own);
        Duration grace = Duration.ofSeconds(2);

        node.apply(new Command.Revoke(
                new LockName("job"), holder("job").token(), node.store.request(), grace.toNanos(), "test", "ops"));

        assertThat(client.takeEvents()).containsExactly("NodeDataChanged " + own);
        assertThat(client.data(own)).isEqualTo("__REVOKE__");
        client.watch(own);
        node.pass(grace);
        assertThat(client.takeEvents()).containsExactly("NodeDeleted " + own);
        assertThat(node.store.table.lockCount()).isZero();
    }

    @Test
    void a_multi_that_fails_neither_takes_nor_releases_a_lock() {
        client.create("/held", EPHEMERAL);
        node.acquire("busy", "java");
        client.watch("/held");
        client.watch("/busy");

        assertThat(client.multi(List.of(
                        Op.delete("/held", -1),
                        createOp("/job/lock-", EPHEMERAL_SEQUENTIAL),
                        createOp("/busy", EPHEMERAL))))
                .containsExactly(0, 0, NODE_EXISTS);

        assertThat(node.store.holders("held")).hasSize(1);
        assertThat(node.store.holders("job")).isEmpty();
        assertThat(client.takeEvents()).as("a gate to wait for").containsExactly("NodeCreated /busy");
        node.release("busy", "java");
        assertThat(client.delete("/busy")).isEqualTo(NO_NODE);
    }

    @Test
    void a_later_part_of_a_multi_gets_a_gate_if_an_earlier_part_makes_it_wait() {
        node.acquire("job", "java", HoldTerms.SHARED);

        client.multi(List.of(
                createOp("/job/__WRIT__", EPHEMERAL_SEQUENTIAL), createOp("/job/__READ__", EPHEMERAL_SEQUENTIAL)));

        assertThat(client.children("/job"))
                .containsExactly(
                        "__READ__0000000003", "__WRIT__0000000000", "__WRIT__0000000001", "__WRIT__0000000002");
    }

    @Test
    void the_end_of_a_session_leaves_no_gate_and_no_request() {
        node.acquire("job", "java");
        client.create("/job/lock-", EPHEMERAL_SEQUENTIAL);

        node.pass(Duration.ofMillis(WireClient.TIMEOUT_MILLIS));

        assertThat(WireClient.of(node).children("/job")).isEmpty();
        assertThat(node.store.table.waiterCount()).isZero();
    }

    @Test
    void a_path_that_is_no_lock_name_works_without_a_lock() {
        client.create("/" + "x".repeat(513), EPHEMERAL);
        client.create("/lock-", EPHEMERAL_SEQUENTIAL);

        assertThat(node.store.table.lockCount()).isZero();
    }
}
