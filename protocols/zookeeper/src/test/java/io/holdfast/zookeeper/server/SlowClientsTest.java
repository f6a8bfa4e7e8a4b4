package io.holdfast.zookeeper.server;

import static org.apache.zookeeper.CreateMode.EPHEMERAL;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import java.time.Duration;
import org.apache.zookeeper.ZooDefs.OpCode;
import org.apache.zookeeper.proto.ExistsRequest;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A holder whose output is full, because it receives more slowly than the node replies. */
class SlowClientsTest {
    private static final Duration TIMEOUT = Duration.ofMillis(WireClient.TIMEOUT_MILLIS);

    private final MemoryNode node = new MemoryNode();
    private final EmbeddedChannel channel = node.connect();
    private final WireClient client = new WireClient(WireClient.wire(node, channel)).open(node);

    @BeforeEach
    void takeLock() {
        client.create("/job", EPHEMERAL);
    }

    private void setWritable(boolean isWritable) {
        channel.unsafe().outboundBuffer().setUserDefinedWritability(1, isWritable);
        node.settle();
    }

    @Test
    void its_pings_renew_the_session_also_behind_requests_that_wait() {
        setWritable(false);
        client.send(OpCode.exists, new ExistsRequest("/", false));

        for (int i = 0; i < 8; i++) {
            node.pass(TIMEOUT.dividedBy(4));
            client.send(OpCode.ping);
        }

        assertThat(node.store.holders("job")).hasSize(1);
        setWritable(true);
        assertThat(client.receive().orElseThrow().xid()).isPositive();
    }

    @Test
    void it_keeps_its_session_while_it_receives() {
        for (int i = 0; i < 8; i++) {
            setWritable(false);
            node.pass(TIMEOUT.dividedBy(4));
            setWritable(true);
        }

        assertThat(node.store.holders("job")).hasSize(1);
    }

    @Test
    void without_renewals_it_is_closed_in_time_for_a_reconnect_and_gets_no_old_frame() {
        client.watch("/a");
        setWritable(false);
        WireClient.of(node).create("/a", EPHEMERAL);

        node.pass(TIMEOUT.dividedBy(3).multipliedBy(2));

        assertThat(client.isOpen()).isFalse();
        assertThat(client.takeEvents()).isEmpty();
        assertThat(client.resume(node).exists("/job")).isTrue();
    }

    @Test
    void a_large_reply_arrives_whole_and_frees_its_memory() {
        String data = "0123456789".repeat(6_000);
        client.create("/large", EPHEMERAL, data);

        assertThat(client.data("/large")).isEqualTo(data);
        assertThat(node.buffers.bytes()).isZero();
    }
}
