package io.holdfast.zookeeper.server;

import static io.holdfast.zookeeper.protocol.KeeperError.NODE_EXISTS;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.apache.zookeeper.CreateMode.EPHEMERAL;
import static org.apache.zookeeper.CreateMode.EPHEMERAL_SEQUENTIAL;
import static org.apache.zookeeper.CreateMode.PERSISTENT;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Command;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.Limit;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.core.model.RequestId;
import io.holdfast.core.model.RequestIdentity;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooDefs.OpCode;
import org.apache.zookeeper.proto.CreateRequest;
import org.apache.zookeeper.proto.SetWatches;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The value of a leader is the data of a node, and the other way round. */
class LeaderValuesTest {
    private static final String FIRST_GATE = "/job/n_0000000000";
    private static final String PSEUDONYM_OF_JAVA = "holdfast:hidden-38a0963a6364";

    private final MemoryNode node = new MemoryNode();
    private final WireClient client = WireClient.of(node);

    @BeforeEach
    void createParent() {
        client.create("/job", PERSISTENT);
    }

    private String value() {
        return node.store.holders("job").getFirst().terms().value();
    }

    private void campaign(String name, String owner, String value) {
        node.acquire(name, owner, HoldTerms.PLAIN.withValue(value));
    }

    private int tryPlain(String data) {
        var request =
                new CreateRequest("/plain", data.getBytes(UTF_8), ZooDefs.Ids.OPEN_ACL_UNSAFE, EPHEMERAL.toFlag());
        return client.call(OpCode.create, request).error();
    }

    @Test
    void the_upgrade_removes_the_ids_of_owners_from_gates() {
        MemoryNode old = new MemoryNode(ReplayLevels.ZOOKEEPER);
        WireClient waiter = WireClient.of(old);
        waiter.create("/job", PERSISTENT);
        old.acquire("job", "java");
        waiter.create("/job/n_", EPHEMERAL_SEQUENTIAL);
        waiter.create("/led", PERSISTENT);
        old.acquire("led", "java", HoldTerms.PLAIN.withValue("host-1"));
        waiter.create("/led/n_", EPHEMERAL_SEQUENTIAL);
        assertThat(waiter.data(FIRST_GATE)).isEqualTo("holdfast:java");

        old.apply(new Command.RaiseFeatureLevel(ReplayLevels.HIDDEN_OWNERS));

        assertThat(waiter.data(FIRST_GATE)).isEqualTo(PSEUDONYM_OF_JAVA);
        assertThat(waiter.data("/led/n_0000000000")).isEqualTo("host-1");
    }

    @Test
    void a_full_store_does_not_grow_by_the_value_of_the_next_leader() {
        node.acquire("job", "first");
        campaign("job", "java", "x".repeat(4_096));
        client.create("/job/n_", EPHEMERAL_SEQUENTIAL);
        IntStream.range(0, 150).forEach(i -> client.create("/large-" + i, PERSISTENT, "x".repeat(60_000)));
        node.apply(new Command.SetLimit(Limit.STORE_MIB, 16, new RequestIdentity.Identified(new RequestId(1, 1), 0)));

        node.release("job", "first");

        assertThat(client.data(FIRST_GATE)).isEqualTo(PSEUDONYM_OF_JAVA);
    }

    @Test
    void data_above_the_limit_of_values_is_no_value() {
        String first = client.create("/job/n_", EPHEMERAL_SEQUENTIAL, "x".repeat(4_096));
        client.create("/job/n_", EPHEMERAL_SEQUENTIAL, "x".repeat(4_097));
        assertThat(value()).hasSize(4_096);

        client.delete(first);

        assertThat(value()).isEmpty();
    }

    @Test
    void the_data_of_the_holder_is_its_value() {
        String first = client.create("/job/n_", EPHEMERAL_SEQUENTIAL, "größe:1");
        client.create("/job/n_", EPHEMERAL_SEQUENTIAL, "b:1");
        assertThat(value()).isEqualTo("größe:1");

        client.setData(first, "a:2".getBytes(UTF_8));
        assertThat(value()).isEqualTo("a:2");
        client.multi(List.of(Op.setData(first, new byte[] {'x'}, -1), Op.check("/missing", -1)));
        assertThat(value()).isEqualTo("a:2");
        client.setData(first, new byte[] {-1});
        assertThat(value()).as("no text").isEmpty();

        client.delete(first);
        assertThat(value()).isEqualTo("b:1");
    }

    @Test
    void the_first_gate_follows_the_leader() {
        campaign("job", "java", "a:1");
        campaign("job", "http", "b:1");
        String first = client.create("/job/n_", EPHEMERAL_SEQUENTIAL, "c:1");
        client.create("/job/n_", EPHEMERAL_SEQUENTIAL, "d:1");
        assertThat(client.data(FIRST_GATE)).isEqualTo("a:1");
        node.reload();

        node.proclaim("job", "java", "a:2");
        assertThat(client.data(FIRST_GATE)).isEqualTo("a:2");
        node.release("job", "java");
        assertThat(client.data(FIRST_GATE)).isEqualTo("b:1");
        client.delete(first);
        assertThat(client.data("/job/n_0000000002")).isEqualTo("b:1");
    }

    @Test
    void an_observer_learns_of_a_new_value_and_a_waiter_keeps_its_watch_for_the_deletion() {
        campaign("job", "java", "a:1");
        client.create("/job/n_", EPHEMERAL_SEQUENTIAL);
        WireClient observer = WireClient.of(node);
        observer.watch(FIRST_GATE);
        client.watch(FIRST_GATE);

        node.proclaim("job", "java", "a:2");

        assertThat(observer.takeEvents()).containsExactly("NodeDataChanged " + FIRST_GATE);
        assertThat(client.takeEvents()).isEmpty();
        WireClient moved = client.resume(node);
        moved.call(OpCode.setWatches, new SetWatches(client.lastZxid, List.of(FIRST_GATE), List.of(), List.of()));
        node.release("job", "java");
        assertThat(moved.takeEvents()).containsExactly("NodeDeleted " + FIRST_GATE);
    }

    @Test
    void a_gate_never_has_the_data_of_a_waiter() {
        campaign("job", "java", "a:1");
        client.create("/job/n_", EPHEMERAL_SEQUENTIAL, "b:1");
        String same = client.create("/job/n_", EPHEMERAL_SEQUENTIAL, "a:1");
        assertThat(client.data(FIRST_GATE)).isEqualTo(PSEUDONYM_OF_JAVA);

        client.delete(same);
        assertThat(client.data(FIRST_GATE)).isEqualTo("a:1");
        node.proclaim("job", "java", "b:1");
        assertThat(client.data(FIRST_GATE)).isEqualTo(PSEUDONYM_OF_JAVA);
    }

    @Test
    void a_gate_does_not_repeat_the_data_of_a_holder_in_the_tree() {
        client.create("/job/n_", EPHEMERAL_SEQUENTIAL, "a:1");
        campaign("job", "java", "b:1");
        client.create("/job/n_", EPHEMERAL_SEQUENTIAL, "c:1");

        assertThat(client.data("/job/n_0000000001")).startsWith("holdfast:hidden-");
    }

    @Test
    void a_gate_does_not_keep_the_data_of_a_part_of_a_multi_that_has_failed_earlier() {
        campaign("plain", "java", "a:1");
        assertThat(tryPlain("b:1")).isEqualTo(NODE_EXISTS);

        client.multi(List.of(
                WireClient.createOp("/job", EPHEMERAL),
                Op.create("/plain", "a:1".getBytes(UTF_8), ZooDefs.Ids.OPEN_ACL_UNSAFE, EPHEMERAL)));

        assertThat(client.data("/plain")).isEqualTo(PSEUDONYM_OF_JAVA);
    }

    @Test
    void the_gate_of_a_plain_node_is_created_again_for_a_new_value() {
        campaign("plain", "java", "a:1");
        assertThat(tryPlain("b:1")).isEqualTo(NODE_EXISTS);
        assertThat(client.data("/plain")).isEqualTo("a:1");
        client.watch("/plain");

        node.proclaim("plain", "java", "a:2");

        assertThat(client.takeEvents()).containsExactly("NodeDeleted /plain");
        assertThat(client.data("/plain")).isEqualTo("a:2");
        assertThat(tryPlain("a:2")).isEqualTo(NODE_EXISTS);
        assertThat(client.data("/plain")).isEqualTo(PSEUDONYM_OF_JAVA);
    }
}
