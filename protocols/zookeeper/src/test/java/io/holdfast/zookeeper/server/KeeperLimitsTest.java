package io.holdfast.zookeeper.server;

import static io.holdfast.zookeeper.protocol.KeeperError.BAD_ARGUMENTS;
import static io.holdfast.zookeeper.protocol.KeeperError.INVALID_ACL;
import static io.holdfast.zookeeper.protocol.KeeperError.NO_AUTH;
import static io.holdfast.zookeeper.protocol.KeeperError.SYSTEM_ERROR;
import static io.holdfast.zookeeper.protocol.KeeperError.UNIMPLEMENTED;
import static io.holdfast.zookeeper.server.WireClient.createOp;
import static org.apache.zookeeper.CreateMode.EPHEMERAL;
import static org.apache.zookeeper.CreateMode.EPHEMERAL_SEQUENTIAL;
import static org.apache.zookeeper.CreateMode.PERSISTENT;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Command;
import io.holdfast.core.model.Limit;
import io.holdfast.port.NodeMemory;
import io.holdfast.port.PortCaller;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooDefs.OpCode;
import org.apache.zookeeper.proto.CreateRequest;
import org.apache.zookeeper.proto.ExistsRequest;
import org.apache.zookeeper.proto.SetACLRequest;
import org.junit.jupiter.api.Test;

/** What the port refuses, and that no client makes it do unbounded work (invariant I8). */
class KeeperLimitsTest {
    private final MemoryNode node = new MemoryNode();
    private final WireClient client = WireClient.of(node);

    @Test
    void acls_ttl_nodes_and_quotas_are_refused_and_never_ignored() {
        assertThat(client.call(OpCode.create, new CreateRequest("/a", null, ZooDefs.Ids.READ_ACL_UNSAFE, 0))
                        .error())
                .isEqualTo(INVALID_ACL);
        assertThat(client.call(OpCode.setACL, new SetACLRequest("/", ZooDefs.Ids.CREATOR_ALL_ACL, -1))
                        .error())
                .isEqualTo(INVALID_ACL);
        assertThat(client.tryCreate("/a", CreateMode.PERSISTENT_WITH_TTL)).isEqualTo(UNIMPLEMENTED);
        assertThat(client.tryCreate("/zookeeper/quota/a", PERSISTENT)).isEqualTo(NO_AUTH);
        assertThat(client.children("/")).containsExactly("zookeeper");
    }

    @Test
    void a_large_request_or_path_gets_an_error_and_the_connection_stays() {
        assertThat(client.setData("/", new byte[MemoryNode.MAX_REQUEST_BYTES])).isEqualTo(BAD_ARGUMENTS);
        assertThat(client.tryCreate("/" + "x".repeat(4_096), PERSISTENT)).isEqualTo(BAD_ARGUMENTS);
        assertThat(client.tryCreate("/" + "x".repeat(4_095), PERSISTENT)).isZero();
    }

    @Test
    void in_a_full_store_a_multi_changes_nothing_and_a_client_can_connect_and_delete() {
        node.apply(new Command.SetLimit(Limit.STORE_MIB, 1, node.store.request()));
        int created = 0;
        while (client.tryCreate("/" + "x".repeat(4_000) + created, PERSISTENT) == 0) {
            created++;
        }
        assertThat(created).isBetween(35, 45);
        client.watch("/0");

        assertThat(client.multi(IntStream.range(0, 200)
                        .mapToObj(i -> createOp("/" + i, EPHEMERAL))
                        .toList()))
                .contains(SYSTEM_ERROR);

        assertThat(client.takeEvents()).isEmpty();
        assertThat(node.store.table.lockCount()).isZero();
        node.apply(new Command.SetLimit(Limit.STORE_MIB, 0, node.store.request()));
        assertThat(WireClient.of(node).delete("/" + "x".repeat(4_000) + 0)).isZero();
    }

    @Test
    void a_multi_that_exceeds_its_budget_changes_nothing() {
        List<String> prefixes =
                IntStream.range(0, 3_000).mapToObj(i -> i == 0 ? "" : "x" + i).toList();
        node.callers.put("token", new PortCaller("shop", "shop", false, prefixes, prefixes, false));
        client.auth("shop:token");

        assertThat(client.multi(Collections.nCopies(1_000, Op.setData("/", new byte[0], -1))))
                .startsWith(0)
                .contains(SYSTEM_ERROR);

        assertThat(client.stat("/").getVersion()).isZero();
    }

    @Test
    void the_limits_of_the_lock_table_apply() {
        node.apply(new Command.SetLimit(Limit.WAITERS_PER_LOCK, 1, node.store.request()));
        client.create("/job", PERSISTENT);

        assertThat(IntStream.range(0, 3).map(i -> client.tryCreate("/job/lock-", EPHEMERAL_SEQUENTIAL)))
                .containsExactly(0, 0, SYSTEM_ERROR);
    }

    @Test
    void a_session_has_a_limited_number_of_nodes_and_an_entry_ends_a_limited_number_of_sessions() {
        List<Op> hundred = Collections.nCopies(100, createOp("/job/lock-", EPHEMERAL_SEQUENTIAL));
        client.create("/job", PERSISTENT);
        IntStream.range(0, 100).forEach(i -> assertThat(client.multi(hundred)).containsOnly(0));
        assertThat(client.tryCreate("/more", EPHEMERAL)).isEqualTo(SYSTEM_ERROR);
        node.pass(Duration.ofMillis(1));
        WireClient.of(node).create("/other", EPHEMERAL);

        node.pass(Duration.ofMinutes(1));

        assertThat(node.store.holders("job")).isEmpty();
        assertThat(node.store.table.lockCount()).isOne();
        node.pass(Duration.ZERO);
        assertThat(node.store.table.lockCount()).isZero();
    }

    @Test
    void at_the_ceiling_the_client_with_most_watches_loses_its_connection_and_others_continue() {
        node.buffers = new NodeMemory(Long.MAX_VALUE).part("zookeeper.max-buffer-bytes", 305_000);
        WireClient modest = WireClient.of(node);
        WireClient greedy = WireClient.of(node);
        IntStream.range(1_000, 1_040).forEach(i -> modest.watch("/" + i));
        IntStream.range(2_000, 2_960).forEach(i -> greedy.watch("/" + i));

        assertThat(modest.watch("/1040")).isFalse();
        assertThat(greedy.isOpen()).isTrue();
        greedy.send(OpCode.exists, new ExistsRequest("/2960", true));

        assertThat(greedy.isOpen()).isFalse();
        client.create("/1040", PERSISTENT);
        assertThat(modest.takeEvents()).hasSize(1);
    }

    @Test
    void a_connection_stops_reading_while_many_requests_wait_and_frees_its_memory() {
        node.isStopped = true;
        int count = SessionRequests.MAX_PENDING + 10;
        IntStream.range(1, SessionRequests.MAX_PENDING)
                .forEach(i -> client.send(OpCode.exists, new ExistsRequest("/" + i, true)));
        // The first write takes the reads before it into the log.
        IntStream.rangeClosed(SessionRequests.MAX_PENDING, count)
                .forEach(i -> client.send(OpCode.create, WireClient.creation("/" + i, PERSISTENT)));
        assertThat(node.log).hasSize(SessionRequests.MAX_PENDING);

        node.isStopped = false;

        assertThat(IntStream.rangeClosed(1, count))
                .allMatch(xid -> client.receive().orElseThrow().xid() == xid);
        assertThat(node.buffers.bytes()).as("the watches").isGreaterThan(100L * count);
        client.disconnect();
        assertThat(node.buffers.bytes()).isZero();
        assertThat(node.port.watches.size()).isZero();
    }

    @Test
    void a_connection_without_a_handshake_is_closed() {
        WireClient silent = new WireClient(WireClient.wire(node));
        silent.write(new byte[] {0, 0});

        node.pass(KeeperConnection.HANDSHAKE_TIMEOUT);

        assertThat(silent.isOpen()).isFalse();
    }
}
