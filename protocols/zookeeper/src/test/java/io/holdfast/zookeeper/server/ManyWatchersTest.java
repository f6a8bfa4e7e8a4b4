package io.holdfast.zookeeper.server;

import static org.apache.zookeeper.CreateMode.EPHEMERAL;
import static org.apache.zookeeper.CreateMode.PERSISTENT;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.port.NodeMemory;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import org.apache.zookeeper.AddWatchMode;
import org.apache.zookeeper.ZooDefs.OpCode;
import org.apache.zookeeper.proto.AddWatchRequest;
import org.apache.zookeeper.proto.GetChildrenRequest;
import org.junit.jupiter.api.Test;

/** One log entry with many events, for many connections (invariant I8). */
class ManyWatchersTest {
    private static final String FOLDER = "/" + "f".repeat(150);
    private static final int NODES = 300; // with the events of their parent, more than one slice

    private final MemoryNode node = new MemoryNode();
    private final List<EmbeddedChannel> channels = new ArrayList<>();

    private static String path(int number) {
        return FOLDER + "/node-" + (1_000 + number);
    }

    private WireClient owner() {
        WireClient owner = WireClient.of(node);
        owner.create(FOLDER, PERSISTENT);
        IntStream.range(0, NODES).forEach(i -> owner.create(path(i), EPHEMERAL));
        return owner;
    }

    private WireClient watcher(AddWatchMode mode) {
        channels.add(node.connect());
        WireClient watcher = new WireClient(WireClient.wire(node, channels.getLast())).open(node);
        assertThat(watcher.call(OpCode.addWatch, new AddWatchRequest(FOLDER, mode.getMode()))
                        .error())
                .isZero();
        return watcher;
    }

    private void setWritable(boolean isWritable) {
        channels.forEach(it -> it.unsafe().outboundBuffer().setUserDefinedWritability(1, isWritable));
        node.settle();
    }

    private static List<String> deletions() {
        return IntStream.range(0, NODES).mapToObj(i -> "NodeDeleted " + path(i)).toList();
    }

    @Test
    void connections_share_the_bytes_of_notifications() {
        node.buffers = new NodeMemory(400_000); // a tenth of what they receive
        WireClient owner = owner();
        List<WireClient> watchers = IntStream.range(0, 70)
                .mapToObj(i -> watcher(AddWatchMode.PERSISTENT_RECURSIVE))
                .toList();
        setWritable(false);

        owner.call(OpCode.closeSession);

        setWritable(true);
        assertThat(watchers).allSatisfy(it -> assertThat(it.takeEvents()).isEqualTo(deletions()));
        watchers.forEach(WireClient::disconnect);
        assertThat(node.buffers.bytes()).isZero();
    }

    @Test
    void connections_with_a_request_under_way_share_the_bytes_of_notifications_too() {
        node.buffers = new NodeMemory(400_000);
        node.firstToken = OptionalLong.empty(); // puts the reads directly behind the deletions in the log
        WireClient owner = owner();
        List<WireClient> watchers = IntStream.range(0, 70)
                .mapToObj(i -> watcher(AddWatchMode.PERSISTENT_RECURSIVE))
                .toList();
        node.isStopped = true;
        owner.send(OpCode.closeSession);
        watchers.forEach(it -> it.send(OpCode.getChildren, new GetChildrenRequest(FOLDER, false)));
        setWritable(false);
        node.isStopped = false;
        node.settle();

        setWritable(true);

        assertThat(watchers).allSatisfy(it -> {
            assertThat(it.receive()).isPresent();
            assertThat(it.events).containsExactlyElementsOf(deletions());
        });
    }

    @Test
    void changes_that_wait_for_the_thread_share_a_slice() {
        node.buffers = new NodeMemory(1_000_000); // half of what a slice for each change needs
        WireClient owner = WireClient.of(node);
        owner.create(FOLDER, PERSISTENT);
        List<WireClient> watchers = IntStream.range(0, 70)
                .mapToObj(i -> watcher(AddWatchMode.PERSISTENT_RECURSIVE))
                .toList();
        setWritable(false);
        for (int i = 0; i < NODES; i++) {
            node.isStopped = i % 30 < 29;
            owner.send(OpCode.create, WireClient.creation(path(i), EPHEMERAL));
        }

        setWritable(true);

        assertThat(watchers).allSatisfy(it -> assertThat(it.takeEvents()).hasSize(NODES));
    }

    @Test
    void a_reply_in_the_middle_of_a_slice_follows_earlier_notifications_and_its_watch_gets_only_later_ones() {
        node.firstToken = OptionalLong.empty(); // puts the read between the two changes in the log
        WireClient owner = WireClient.of(node);
        owner.create(FOLDER, PERSISTENT);
        WireClient early = watcher(AddWatchMode.PERSISTENT_RECURSIVE);
        WireClient late = WireClient.of(node);
        node.isStopped = true;
        owner.send(OpCode.create, WireClient.creation(path(0), EPHEMERAL));
        early.send(OpCode.getChildren, new GetChildrenRequest(FOLDER, false));
        late.send(OpCode.addWatch, new AddWatchRequest(FOLDER, AddWatchMode.PERSISTENT_RECURSIVE.getMode()));
        owner.send(OpCode.create, WireClient.creation(path(1), EPHEMERAL));

        node.isStopped = false;

        assertThat(early.receive()).isPresent();
        assertThat(early.events).containsExactly("NodeCreated " + path(0));
        assertThat(early.takeEvents()).containsExactly("NodeCreated " + path(0), "NodeCreated " + path(1));
        assertThat(late.receive()).isPresent();
        assertThat(late.takeEvents()).containsExactly("NodeCreated " + path(1));
    }

    @Test
    void each_kind_of_watch_gets_its_notifications_once_and_in_their_order() {
        WireClient owner = owner();
        WireClient overlapping = watcher(AddWatchMode.PERSISTENT_RECURSIVE);
        overlapping.watch(path(7));
        WireClient ofFolder = watcher(AddWatchMode.PERSISTENT);
        WireClient once = WireClient.of(node);
        once.watch(path(200));
        once.watch(path(0));
        once.call(OpCode.getChildren, new GetChildrenRequest(FOLDER, true));

        owner.call(OpCode.closeSession);

        assertThat(overlapping.takeEvents()).isEqualTo(deletions());
        assertThat(ofFolder.takeEvents()).hasSize(NODES).containsOnly("NodeChildrenChanged " + FOLDER);
        assertThat(once.takeEvents())
                .containsExactly("NodeDeleted " + path(0), "NodeChildrenChanged " + FOLDER, "NodeDeleted " + path(200));
    }

    @Test
    void a_connection_whose_notifications_were_dropped_gets_no_later_frame() {
        WireClient owner = owner();
        node.buffers = new NodeMemory(50_000);
        WireClient slow = watcher(AddWatchMode.PERSISTENT_RECURSIVE);
        setWritable(false);

        owner.call(OpCode.closeSession);

        assertThat(slow.isOpen()).isFalse();
        assertThat(slow.takeEvents()).isEmpty();
        assertThat(node.buffers.bytes()).isZero();
        assertThat(node.port.watches.size()).isZero();
    }
}
