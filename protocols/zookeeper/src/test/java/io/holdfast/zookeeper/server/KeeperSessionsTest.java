package io.holdfast.zookeeper.server;

import static io.holdfast.zookeeper.server.WireClient.creation;
import static org.apache.zookeeper.CreateMode.CONTAINER;
import static org.apache.zookeeper.CreateMode.EPHEMERAL;
import static org.apache.zookeeper.CreateMode.PERSISTENT;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.LockTable;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.support.client.JuteFrames;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.zookeeper.ZooDefs.OpCode;
import org.apache.zookeeper.proto.ConnectRequest;
import org.apache.zookeeper.proto.ExistsRequest;
import org.apache.zookeeper.proto.SetDataRequest;
import org.apache.zookeeper.proto.SetWatches;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Handshakes, expiry, and the order of commands and frames. */
class KeeperSessionsTest {
    private static final Duration TIMEOUT = Duration.ofMillis(WireClient.TIMEOUT_MILLIS);

    private final MemoryNode node = new MemoryNode();
    private final WireClient client = WireClient.of(node);

    @Test
    void a_session_expires_exactly_one_timeout_after_its_last_request_and_is_never_replaced() {
        node.pass(Duration.ofSeconds(5));
        client.create("/job", EPHEMERAL);
        client.disconnect();

        node.pass(TIMEOUT.minusNanos(1));
        assertThat(node.store.holders("job")).hasSize(1);
        assertThat(node.store.table.nextDeadlineNanos()).hasValue(node.store.table.clockNanos() + 1);
        node.pass(Duration.ofNanos(1));

        assertThat(node.store.holders("job")).isEmpty();
        WireClient late = client.resume(node);
        assertThat(late.session.getTimeOut()).isZero();
        assertThat(late.session.getSessionId()).isZero();
        assertThat(late.isOpen()).isFalse();
    }

    @Test
    void a_wrong_password_neither_resumes_nor_disturbs_a_session() {
        WireClient other = new WireClient(WireClient.wire(node));
        other.sendHandshake(client.session.getSessionId(), new byte[16], 0);

        assertThat(other.receiveHandshake()).isFalse();
        assertThat(client.tryCreate("/a", PERSISTENT)).isZero();
    }

    @Test
    void an_old_client_gets_no_read_only_flag() throws Exception {
        byte[] frame = JuteFrames.frame(new ConnectRequest(0, 0, 1, 0, new byte[16], false));
        frame[3]--;
        WireClient.Wire wire = WireClient.wire(node);
        wire.write(Arrays.copyOf(frame, frame.length - 1));

        assertThat(wire.read()).hasSize(36).startsWith(0, 0, 0, 0, 0, 0, 4_000 >> 8, 4_000 & 0xFF);
    }

    @ParameterizedTest
    @CsvSource({"2, 20, 20", "2, 90, 30", "60, 90, 60", "60, 20, 20"})
    void the_timeout_stays_within_the_settings(int min, int max, int seconds) {
        var settings = new KeeperSettings(1_024, Duration.ofSeconds(min), Duration.ofSeconds(max), false);

        WireClient asksFor30 = WireClient.of(new MemoryNode(FeatureLevel.NEWEST, settings));

        assertThat(asksFor30.session.getTimeOut()).isEqualTo(1_000 * seconds);
    }

    @Test
    void a_connection_is_closed_at_once_when_its_session_moves() {
        WireClient moved = client.resume(node);

        assertThat(client.isOpen()).isFalse();
        assertThat(moved.isOpen()).isTrue();
    }

    @Test
    void a_connection_is_closed_at_once_when_its_session_expires() {
        // The clock of the leader is ahead of this node's timer.
        node.applyAhead(TIMEOUT);

        assertThat(client.isOpen()).isFalse();
    }

    @Test
    void a_handshake_whose_session_ends_before_its_reply_is_not_answered() {
        node.isStopped = true;
        WireClient late = new WireClient(WireClient.wire(node));
        late.sendHandshake(client.session.getSessionId(), client.session.getPasswd(), 0);
        MemoryNode.Submitted handshake = node.log.remove();
        CompletableFuture<Bytes> delayed = new CompletableFuture<>();
        node.apply(new MemoryNode.Submitted(handshake.command(), delayed));
        node.isStopped = false;
        client.resume(node).call(OpCode.closeSession);

        handshake.reply().complete(delayed.join());

        assertThat(late.receiveHandshake()).isFalse();
        assertThat(late.isOpen()).isFalse();
    }

    @Test
    void a_late_command_of_an_old_connection_has_no_effect() {
        node.isStopped = true;
        client.send(OpCode.create, creation("/late", EPHEMERAL));
        MemoryNode.Submitted late = node.log.remove();
        node.isStopped = false;
        WireClient moved = client.resume(node);

        node.apply(late);

        assertThat(moved.watch("/late")).isFalse();
        assertThat(client.receive()).isEmpty();
        assertThat(client.isOpen()).isFalse();
    }

    @Test
    void after_a_refused_command_earlier_ones_are_answered_and_later_ones_have_no_effect() {
        node.isStopped = true;
        Stream.of("/a", "/b", "/c").forEach(path -> client.send(OpCode.create, creation(path, PERSISTENT)));
        MemoryNode.Submitted first = node.log.remove();
        node.log.remove().refuse();
        node.log.addFirst(first);
        node.isStopped = false;

        assertThat(client.receive().orElseThrow().xid()).isEqualTo(1);
        assertThat(client.receive()).isEmpty();
        assertThat(client.isOpen()).isFalse();
        assertThat(client.resume(node).children("/")).containsExactly("a", "zookeeper");
    }

    @Test
    void pings_share_one_command_and_are_answered_only_after_it() {
        client.call(OpCode.ping);
        List<WireClient> idle =
                Stream.generate(() -> WireClient.of(node)).limit(20).toList();
        int before = node.commands;

        idle.forEach(each -> each.send(OpCode.ping));
        assertThat(idle).allMatch(each -> each.receive().isEmpty());
        node.pass(SessionBatches.INTERVAL);

        assertThat(idle).allMatch(each -> each.receive().orElseThrow().xid() == -2);
        assertThat(node.commands - before).isOne();
        node.pass(TIMEOUT.minus(SessionBatches.INTERVAL));
        assertThat(node.keyspace().bytes())
                .as("the pings have renewed the sessions")
                .isPositive();
        node.pass(Duration.ofMillis(10));
        assertThat(node.keyspace().bytes()).as("their wait does not count").isZero();
    }

    @Test
    void no_frame_promises_more_time_than_the_session_has() {
        client.watch("/a");
        client.watch("/b");
        node.pass(TIMEOUT.dividedBy(3));
        WireClient.of(node).create("/b", PERSISTENT);
        assertThat(client.takeEvents()).containsExactly("NodeCreated /b");
        node.pass(Duration.ofNanos(1));
        WireClient.of(node).create("/a", PERSISTENT);
        assertThat(client.takeEvents()).isEmpty();

        client.call(OpCode.ping);

        assertThat(client.takeEvents()).containsExactly("NodeCreated /a");
    }

    @Test
    void a_slow_reply_is_sent_after_another_renewal() {
        node.isStopped = true;
        client.send(OpCode.create, creation("/a", PERSISTENT));
        node.pass(TIMEOUT.dividedBy(2));
        int before = node.commands;
        node.isStopped = false;

        assertThat(client.receive()).isPresent();
        assertThat(node.commands - before).isEqualTo(2);
    }

    @Test
    void a_slow_ping_is_answered_after_another_renewal() {
        node.isStopped = true;
        client.send(OpCode.ping);
        node.pass(TIMEOUT.dividedBy(2));
        node.isStopped = false;

        node.pass(SessionBatches.INTERVAL.multipliedBy(2));

        assertThat(client.receive().orElseThrow().xid()).isEqualTo(-2);
    }

    @Test
    void slow_renewals_do_not_keep_the_session_of_a_silent_client() {
        node.isStopped = true;
        client.send(OpCode.ping);

        int renewals = 0;
        for (int round = 0; round < 5; round++) {
            node.pass(TIMEOUT.multipliedBy(2).dividedBy(5));
            if (!node.log.isEmpty()) {
                node.apply(node.log.remove());
                node.settle();
                renewals++;
            }
        }

        assertThat(renewals).isEqualTo(2);
        assertThat(client.isOpen()).isFalse();
    }

    @Test
    void without_a_leader_nothing_is_answered_and_the_connection_is_closed() {
        node.isStopped = true;
        client.send(OpCode.ping);
        client.send(OpCode.exists, new ExistsRequest("/", false));

        node.pass(TIMEOUT);

        assertThat(client.receive()).isEmpty();
        assertThat(client.isOpen()).isFalse();
    }

    @Test
    void a_notification_comes_after_the_reply_that_set_its_watch_and_before_the_reply_with_the_change() {
        client.create("/a", PERSISTENT);
        node.isStopped = true;
        client.send(OpCode.exists, new ExistsRequest("/a", true));
        client.send(OpCode.setData, new SetDataRequest("/a", new byte[1], -1));
        node.isStopped = false;

        assertThat(client.receive()).isPresent();
        assertThat(client.events).isEmpty();
        assertThat(client.receive()).isPresent();
        assertThat(client.events).containsExactly("NodeDataChanged /a");
    }

    @Test
    void after_lost_messages_the_client_reconnects_and_its_watches_catch_up() {
        client.create("/a", PERSISTENT);
        client.watch("/a");
        node.port.onMessagesLost();
        assertThat(client.isOpen()).isFalse();
        WireClient.of(node).setData("/a", new byte[1]);

        WireClient again = client.resume(node);
        again.call(OpCode.setWatches, new SetWatches(client.lastZxid, List.of("/a"), List.of(), List.of()));

        assertThat(again.events).containsExactly("NodeDataChanged /a");
    }

    @Test
    void a_client_does_not_resume_a_session_from_a_backup_that_lacks_its_lock() {
        LockTable backup = node.store.copy();
        client.create("/job", EPHEMERAL);
        client.disconnect();
        node.restore(backup);
        Stream.of("a", "b", "c").forEach(name -> node.acquire(name, "java"));

        assertThat(client.resume(node).isOpen()).isFalse();
        node.pass(TIMEOUT);
        assertThat(client.resume(node).session.getTimeOut()).as("expired").isZero();
    }

    @ParameterizedTest
    @CsvSource({"9, 5", "10, 25"})
    void a_container_is_deleted_some_seconds_after_its_last_child(int featureLevel, int seconds) {
        MemoryNode ofLevel = new MemoryNode(featureLevel);
        WireClient user = WireClient.of(ofLevel);
        user.create("/unused", CONTAINER);
        user.create("/used", CONTAINER);
        user.delete(user.create("/used/a", EPHEMERAL));
        ofLevel.pass(Duration.ofSeconds(seconds - 1));
        user.delete(user.create("/used/a", EPHEMERAL));
        ofLevel.pass(Duration.ofSeconds(seconds - 1));
        assertThat(user.watch("/used")).isTrue();

        ofLevel.store.table = ofLevel.store.copy();
        ofLevel.pass(Duration.ofSeconds(1));

        assertThat(user.takeEvents()).containsExactly("NodeDeleted /used");
        assertThat(user.watch("/unused")).isTrue();
    }
}
