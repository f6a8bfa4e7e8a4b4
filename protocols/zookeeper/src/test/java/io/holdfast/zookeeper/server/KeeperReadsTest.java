package io.holdfast.zookeeper.server;

import static org.apache.zookeeper.CreateMode.EPHEMERAL;
import static org.apache.zookeeper.CreateMode.PERSISTENT;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.LockTable;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.zookeeper.protocol.KeeperError;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Random;
import org.apache.zookeeper.ZooDefs.OpCode;
import org.apache.zookeeper.proto.DeleteRequest;
import org.apache.zookeeper.proto.ExistsRequest;
import org.apache.zookeeper.proto.ExistsResponse;
import org.apache.zookeeper.proto.SetDataRequest;
import org.apache.zookeeper.proto.SyncRequest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Reads outside the log: their order, the renewal of their session, and their zxids. */
class KeeperReadsTest {
    private static final Duration TIMEOUT = Duration.ofMillis(WireClient.TIMEOUT_MILLIS);

    private final MemoryNode node = new MemoryNode();
    private final WireClient client = WireClient.of(node);

    @Test
    void reads_after_the_first_command_write_nothing() {
        client.create("/a", PERSISTENT, "one");
        int before = node.commands;
        String digest = node.store.table.digest();

        assertThat(client.data("/a")).isEqualTo("one");
        assertThat(client.children("/")).contains("a");
        assertThat(client.exists("/b")).isFalse();

        assertThat(node.commands).isEqualTo(before);
        assertThat(node.store.table.digest()).isEqualTo(digest);
    }

    @Test
    void reads_and_writes_of_a_pipeline_keep_their_order() {
        client.create("/first", PERSISTENT);
        node.isStopped = true;
        client.send(OpCode.exists, new ExistsRequest("/a", false));
        client.send(OpCode.create, WireClient.creation("/a", PERSISTENT));
        client.send(OpCode.exists, new ExistsRequest("/a", false));

        node.isStopped = false;

        assertThat(client.receive().orElseThrow().error()).isEqualTo(KeeperError.NO_NODE);
        assertThat(client.receive().orElseThrow().error()).isZero();
        assertThat(client.receive().orElseThrow().error()).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void reads_after_a_pipeline_of_writes_need_no_log_entry(boolean hasLocalReads) {
        MemoryNode shared = hasLocalReads ? localNode() : node;
        WireClient threads = WireClient.of(shared);
        threads.create("/a", PERSISTENT);
        shared.isStopped = true;
        for (int i = 0; i < 5; i++) {
            threads.send(OpCode.create, WireClient.creation("/a/" + i, PERSISTENT));
        }
        shared.isStopped = false;
        for (int i = 0; i < 5; i++) {
            assertThat(threads.receive()).isPresent();
        }
        int before = shared.commands;

        for (int i = 0; i < 100; i++) {
            assertThat(threads.exists("/a/4")).isTrue();
        }

        assertThat(shared.commands).isEqualTo(before);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_read_behind_a_write_needs_no_entry_of_its_own_and_keeps_no_later_write_waiting(boolean hasLocalReads) {
        MemoryNode local = hasLocalReads ? localNode() : node;
        WireClient shared = WireClient.of(local);
        shared.create("/first", PERSISTENT);
        local.isStopped = true;
        shared.send(OpCode.create, WireClient.creation("/a", PERSISTENT));
        shared.send(OpCode.exists, new ExistsRequest("/a", false));
        assertThat(local.log).hasSize(1);
        shared.send(OpCode.delete, new DeleteRequest("/a", -1));
        assertThat(local.log).as("the two writes, and a copy of the read").hasSize(3);

        local.apply(local.log.remove());

        assertThat(shared.receive().orElseThrow().error()).isZero();
        if (!hasLocalReads) {
            assertThat(shared.receive()).as("before the leader has confirmed").isEmpty();
            local.apply(local.log.remove());
        }
        assertThat(shared.receive().orElseThrow().error())
                .as("the read, which must not see the deletion")
                .isZero();
        local.isStopped = false;
        assertThat(shared.receive().orElseThrow().error()).isZero();
        assertThat(shared.receive()).isEmpty();
    }

    /** The node applies commands and runs reads at random times. Each read must see exactly the writes before it. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void the_requests_of_a_shared_session_keep_their_order(boolean hasLocalReads) {
        MemoryNode shared = hasLocalReads ? localNode() : node;
        WireClient threads = WireClient.of(shared);
        threads.create("/a", PERSISTENT);
        Random random = new Random(1);
        int version = 0;
        for (int round = 0; round < 100; round++) {
            shared.isStopped = true;
            List<Integer> versions = new ArrayList<>();
            for (int step = 0; step < 20; step++) {
                int kind = random.nextInt(5);
                if (kind == 0) {
                    threads.send(OpCode.setData, new SetDataRequest("/a", new byte[0], -1));
                    versions.add(++version);
                } else if (kind <= 2) {
                    threads.send(OpCode.exists, new ExistsRequest("/a", false));
                    versions.add(version);
                } else if (kind == 3 && !shared.reads.isEmpty()) {
                    shared.reads.remove().run();
                }
                for (int count = kind == 4 ? random.nextInt(4) : 0; count > 0 && !shared.log.isEmpty(); count--) {
                    shared.apply(shared.log.remove());
                }
            }
            shared.isStopped = false;

            for (int expected : versions) {
                // The replies to both kinds of requests consist of the stat.
                assertThat(threads.receive()
                                .orElseThrow()
                                .as(new ExistsResponse())
                                .getStat()
                                .getVersion())
                        .isEqualTo(expected);
            }
            assertThat(threads.receive()).isEmpty();
        }
    }

    @Test
    void a_closed_connection_frees_the_reads_that_wait_for_a_write() {
        MemoryNode local = localNode();
        WireClient shared = WireClient.of(local);
        shared.create("/first", PERSISTENT);
        local.isStopped = true;
        for (String path : List.of("/a", "/b")) {
            shared.send(OpCode.create, WireClient.creation(path, PERSISTENT));
            shared.send(OpCode.exists, new ExistsRequest(path, false));
        }

        shared.disconnect();
        local.isStopped = false;
        local.settle();

        assertThat(local.buffers.bytes()).isZero();
    }

    @Test
    void a_waiting_read_is_freed_only_once_if_its_connection_closes_while_it_is_copied() {
        client.create("/first", PERSISTENT);
        node.isStopped = true;
        client.send(OpCode.create, WireClient.creation("/a", PERSISTENT));
        client.send(OpCode.exists, new ExistsRequest("/a", false));

        node.onSubmit = client::disconnect;
        client.send(OpCode.delete, new DeleteRequest("/a", -1));
        assertThat(node.log).as("the two writes, and a copy of the read").hasSize(3);
        node.isStopped = false;
        node.settle();

        assertThat(node.buffers.bytes()).isZero();
    }

    private static MemoryNode localNode() {
        return new MemoryNode(FeatureLevel.NEWEST, new KeeperSettings(1_024, TIMEOUT, TIMEOUT, true));
    }

    @Test
    void a_client_that_only_reads_keeps_its_session_with_few_commands() {
        client.create("/job", EPHEMERAL);
        int before = node.commands;

        for (int second = 0; second < 2 * TIMEOUT.toSeconds(); second++) {
            passInSteps(Duration.ofSeconds(1));
            assertThat(client.exists("/job")).isTrue();
        }

        assertThat(node.commands - before)
                .as("at most one for an eighth of the timeout")
                .isBetween(1, 20);
    }

    @Test
    void a_session_ends_one_timeout_after_its_last_read() {
        client.create("/job", EPHEMERAL);
        node.pass(Duration.ofSeconds(1));
        assertThat(client.exists("/job")).isTrue();
        client.disconnect();

        passInSteps(TIMEOUT.minusMillis(250));
        assertThat(node.store.holders("job")).hasSize(1);
        passInSteps(Duration.ofMillis(500));

        assertThat(node.store.holders("job")).isEmpty();
    }

    @Test
    void a_watch_of_a_late_read_fires_until_the_client_would_ping() {
        client.create("/a", PERSISTENT);
        passInSteps(TIMEOUT.dividedBy(10));
        assertThat(client.watch("/b")).isFalse();
        passInSteps(TIMEOUT.dividedBy(3).minusSeconds(1));

        WireClient.of(node).create("/b", PERSISTENT);

        assertThat(client.takeEvents()).containsExactly("NodeCreated /b");
    }

    @Test
    void a_client_resumes_its_session_after_a_read_has_shown_it_a_later_zxid() {
        client.create("/job", EPHEMERAL);
        long ofCommand = client.lastZxid;
        WireClient.of(node).create("/other", PERSISTENT);
        assertThat(client.exists("/other")).isTrue();
        assertThat(client.lastZxid).isGreaterThan(ofCommand);
        client.disconnect();

        assertThat(client.resume(node).exists("/job")).isTrue();
    }

    @Test
    void a_client_that_has_only_read_a_lost_history_does_not_resume_its_session() {
        WireClient holder = WireClient.of(node);
        holder.create("/holder", EPHEMERAL);
        client.create("/waiter", EPHEMERAL);
        LockTable backup = node.store.copy();
        holder.delete("/holder");
        assertThat(client.exists("/holder")).isFalse();
        client.disconnect();

        node.restore(backup);

        assertThat(client.resume(node).isOpen()).isFalse();
    }

    @Test
    void reads_are_commands_while_the_node_does_not_know_of_restores() {
        node.firstToken = OptionalLong.empty();
        client.create("/a", PERSISTENT);
        int before = node.commands;

        assertThat(client.exists("/a")).isTrue();

        assertThat(node.commands).isEqualTo(before + 1);
    }

    @Test
    void a_local_read_needs_no_leader_but_sync_does() {
        MemoryNode local = localNode();
        WireClient reader = WireClient.of(local);
        reader.create("/a", PERSISTENT);
        local.isStopped = true;

        assertThat(reader.exists("/a")).isTrue();
        reader.send(OpCode.sync, new SyncRequest("/a"));
        assertThat(reader.receive()).isEmpty();

        local.isStopped = false;
        assertThat(reader.receive()).isPresent();
    }

    @Test
    void a_node_without_a_leader_stops_its_local_reads_before_the_session_can_end() {
        MemoryNode local = localNode();
        WireClient reader = WireClient.of(local);
        reader.create("/job", EPHEMERAL);
        local.isStopped = true;
        local.pass(TIMEOUT.dividedBy(5));
        assertThat(reader.exists("/job")).isTrue();
        local.pass(TIMEOUT.dividedBy(7));

        reader.send(OpCode.exists, new ExistsRequest("/job", false));

        assertThat(reader.receive()).isEmpty();
    }

    private void passInSteps(Duration time) {
        for (long millis = 0; millis < time.toMillis(); millis += 50) {
            node.pass(Duration.ofMillis(50));
        }
    }
}
