package io.holdfast.server.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.port.NodeMemory;
import io.holdfast.port.NodeMemory.Counted;
import io.holdfast.port.NodeMemory.SharedBytes;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class NodeMemoryTest {
    private final NodeMemory buffers = new NodeMemory(100);
    private final List<String> closed = new ArrayList<>();

    private NodeMemory.Account open(String name) {
        return buffers.open(() -> closed.add(name));
    }

    @Test
    void above_the_limit_the_connection_that_holds_most_is_closed() {
        NodeMemory.Account large = open("large");
        NodeMemory.Account small = open("small");
        large.add(90);
        small.add(10);
        assertThat(closed).isEmpty();
        assertThat(small.exceedsFairShare()).isTrue();

        small.add(1);
        large.add(500); // arrives after the connection was closed

        assertThat(closed).containsExactly("large");
        assertThat(small.exceedsFairShare()).isFalse();
    }

    private static final int MIB = 1 << 20;

    private static void fill(NodeMemory.Account watcher) {
        while (!watcher.isClosed() && watcher.exceededCeiling(512).isEmpty()) {
            watcher.addLasting(512);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void watches_at_their_ceiling_do_not_look_like_load(boolean isPart) {
        NodeMemory node = new NodeMemory(96 * MIB);
        NodeMemory port = isPart ? node.part("etcd.max-buffer-bytes", 32 * MIB) : node;
        NodeMemory.Account watcher = port.open(() -> closed.add("watcher"));

        fill(watcher);

        assertThat(watcher.exceededCeiling(512).orElseThrow().refusal())
                .contains(
                        isPart
                                ? "32 MiB at this node (etcd.max-buffer-bytes)"
                                : "64 MiB at this node (waiting-memory)");
        assertThat(watcher.offer("answer", 4 * MIB).get()).isPresent();
        assertThat(watcher.exceedsFairShare()).isFalse();
        assertThat(watcher.roomForEvents()).isEqualTo(NodeMemory.LARGE_BYTES);
        assertThat(closed).isEmpty();
        watcher.close();
        assertThat(node.bytes()).isZero();
    }

    @Test
    void at_the_ceiling_only_the_client_that_holds_most_is_refused() {
        NodeMemory node = new NodeMemory(96 * MIB);
        NodeMemory.Account modest = node.open(() -> closed.add("modest"));
        NodeMemory.Account greedy = node.open(() -> closed.add("greedy"));
        modest.addLasting(MIB);
        fill(greedy);

        assertThat(greedy.makeRoom(512)).isPresent();
        assertThat(modest.makeRoom(8 * MIB)).isEmpty();
        modest.addLasting(8 * MIB);

        assertThat(closed).isEmpty();
        assertThat(node.bytes()).isEqualTo(72 * MIB);
        assertThat(node.passingBytes()).isZero();
    }

    @Test
    void when_the_reserve_is_used_up_the_connection_that_holds_most_makes_room() {
        NodeMemory node = new NodeMemory(96 * MIB);
        NodeMemory.Account greedy = node.open(() -> {}, ceiling -> closed.add("greedy at " + ceiling.name()));
        fill(greedy);
        fill(node.open(() -> closed.add("second")));
        NodeMemory.Account modest = node.open(() -> closed.add("modest"));
        assertThat(modest.exceededCeiling(MIB)).isPresent();

        assertThat(modest.makeRoom(MIB)).isEmpty();

        assertThat(closed).containsExactly("greedy at waiting-memory");
        assertThat(node.bytes()).isEqualTo(8 * MIB);
    }

    @Test
    void waiters_and_watches_compare_with_each_other_and_waiters_leave_half_of_the_reserve() {
        NodeMemory node = new NodeMemory(96 * MIB);
        node.add(70 * MIB);
        assertThat(node.makeLasting("greedy", 64 * MIB)).isEmpty();

        assertThat(node.makeLasting("greedy", 512)).isPresent();
        assertThat(node.makeLasting("modest", 4 * MIB)).isEmpty();
        assertThat(node.makeLasting("modest", 512)).isPresent();
        assertThat(node.makeLasting("new", 512)).isEmpty();
        for (int client = 0; client < 1_000; client++) {
            node.add(4_096);
            node.makeLasting(client, 4_096).ifPresent(refused -> node.add(-4_096));
        }
        NodeMemory.Account watcher = node.open(() -> closed.add("watcher"));
        assertThat(watcher.makeRoom(2 * MIB)).isEmpty();

        node.freeLasting("greedy", 64 * MIB);
        assertThat(node.makeLasting("modest", MIB)).isEmpty();
        assertThat(closed).isEmpty();
    }

    @Test
    void lasting_and_passing_memory_together_keep_the_limit_of_the_node() {
        NodeMemory node = new NodeMemory(96 * MIB);
        fill(node.open(() -> closed.add("watcher")));
        NodeMemory.Account slow = node.open(() -> closed.add("slow"));

        slow.add(32 * MIB);
        assertThat(closed).isEmpty();
        slow.add(1);

        assertThat(closed).containsExactly("slow");
    }

    @Test
    void watches_that_cannot_be_refused_count_as_passing_memory_above_the_ceiling() {
        NodeMemory node = new NodeMemory(96 * MIB);
        NodeMemory.Account restored = node.open(() -> closed.add("restored"));
        restored.addLasting(60 * MIB);

        restored.addLasting(10 * MIB);
        assertThat(restored.held()).isEqualTo(10 * MIB);
        assertThat(restored.exceededCeiling(512)).isPresent();

        restored.addLasting(-8 * MIB);
        assertThat(restored.held()).isZero();

        restored.addLasting(40 * MIB);
        assertThat(closed).containsExactly("restored");
        assertThat(node.bytes()).isZero();
    }

    @Test
    void freed_bytes_and_closed_connections_do_not_count() {
        NodeMemory.Account first = open("first");
        first.add(100);
        first.add(-60);
        open("second").add(60);
        first.close();
        open("third").add(40);

        assertThat(closed).isEmpty();
    }

    @Test
    void content_is_dropped_by_the_thread_that_exceeds_the_limit() {
        NodeMemory.Account slow = open("slow");
        List<Counted<String>> queue = List.of(slow.hold("a", 30), slow.hold("b", 30), slow.hold("c", 30));
        assertThat(queue.get(1).take()).contains("b");
        assertThat(buffers.bytes()).isEqualTo(60);

        Counted<String> other = open("other").hold("d", 50);

        assertThat(closed).containsExactly("slow");
        assertThat(queue).allSatisfy(it -> assertThat(it.take()).isEmpty());
        assertThat(slow.hold("later", 1).get()).isEmpty();
        assertThat(other.take()).contains("d");
        assertThat(buffers.bytes()).isZero();
    }

    @Test
    void an_event_counts_once_until_its_last_receiver_has_sent_it_or_is_closed() {
        SharedBytes event = new SharedBytes(60);
        NodeMemory.Account slow = open("slow");
        Counted<String> unsent = slow.hold("event", 1, event);
        Counted<String> sent = open("fast").hold("event", 1, event);
        assertThat(buffers.bytes()).isEqualTo(62);
        sent.free();
        sent.free();
        assertThat(buffers.bytes()).isEqualTo(61);

        open("other").add(50);

        assertThat(closed).containsExactly("slow");
        assertThat(unsent.get()).isEmpty();
        assertThat(buffers.bytes()).isEqualTo(50);
    }

    @Test
    void large_answers_are_refused_for_the_connection_that_holds_much_and_not_for_others() {
        NodeMemory port = new NodeMemory(1_000_000);
        NodeMemory.Account greedy = port.open(() -> closed.add("greedy"));
        NodeMemory.Account modest = port.open(() -> closed.add("modest"));
        assertThat(greedy.offer("first", 700_000).get()).isPresent();

        assertThat(greedy.offer("second", 10_000).get()).isEmpty();
        assertThat(greedy.offer("small", 100).get()).isPresent();
        assertThat(modest.offer("too large", 800_000).get()).isEmpty();
        assertThat(modest.offer("fits", 200_000).take()).isPresent();
        assertThat(closed).isEmpty();

        assertThat(modest.offer("needs room", 400_000).get()).isPresent();
        assertThat(closed).containsExactly("greedy");
    }

    @Test
    void a_port_has_its_own_limit_and_counts_for_the_node() {
        NodeMemory redis = buffers.part("redis", 50);
        NodeMemory etcd = buffers.part("etcd", 50);
        NodeMemory.Account grpc = open("grpc");
        grpc.add(45);

        redis.open(() -> closed.add("redis")).add(51);
        assertThat(closed).containsExactly("redis");

        redis.open(() -> closed.add("second redis")).add(30);
        etcd.open(() -> closed.add("etcd")).add(30);
        assertThat(closed).containsExactly("redis", "grpc");
        assertThat(buffers.bytes()).isEqualTo(60);
    }
}
