package io.holdfast.server.ports;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.port.NodeMemory;
import io.holdfast.server.ports.EarlyRequests.Progress;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class EarlyRequestsTest {
    private static final Duration LEADER_WAIT = Duration.ofSeconds(2);

    private Progress progress = Progress.SEEKS_LEADER;
    private final NodeMemory buffers = new NodeMemory(Long.MAX_VALUE);
    private final NodeMemory.Account account = buffers.open(() -> {});
    private final EmbeddedChannel channel = new EmbeddedChannel();

    @BeforeEach
    void connect() {
        channel.freezeTime();
        channel.pipeline().addLast(new EarlyRequests(() -> progress, () -> account, LEADER_WAIT));
    }

    @Test
    void the_connection_is_closed_if_the_node_needs_long_to_catch_up_with_another_one() {
        ByteBuf request = send(1);
        pass(LEADER_WAIT.dividedBy(2));
        progress = Progress.CATCHES_UP;
        pass(LEADER_WAIT.minusMillis(EarlyRequests.POLL_MILLIS));
        assertThat(channel.isOpen()).isTrue();

        pass(Duration.ofMillis(EarlyRequests.POLL_MILLIS));

        assertThat(channel.isOpen()).isFalse();
        assertThat(channel.inboundMessages()).isEmpty();
        assertThat(request.refCnt()).isZero();
    }

    @Test
    void requests_wait_in_their_order_for_as_long_as_a_leader_applies_its_log() {
        progress = Progress.APPLIES_OWN_LOG;
        ByteBuf first = send(1);
        ByteBuf second = send(EarlyRequests.MAX_BYTES);

        pass(LEADER_WAIT.multipliedBy(10));
        assertThat(channel.inboundMessages()).isEmpty();
        assertThat(channel.config().isAutoRead()).isFalse();
        assertThat(buffers.bytes()).isEqualTo(1 + EarlyRequests.MAX_BYTES);

        progress = Progress.KNOWS_PERMISSIONS;
        ByteBuf third = send(3);
        pass(Duration.ofMillis(EarlyRequests.POLL_MILLIS));
        assertThat(channel.inboundMessages()).containsExactly(first, second, third);
        assertThat(channel.config().isAutoRead()).isTrue();
        assertThat(buffers.bytes()).isZero();
    }

    @Test
    void without_a_leader_the_port_gets_a_request_after_the_wait_for_a_leader() {
        send(1);

        pass(LEADER_WAIT.minusMillis(EarlyRequests.POLL_MILLIS));
        assertThat(channel.inboundMessages()).isEmpty();
        pass(Duration.ofMillis(EarlyRequests.POLL_MILLIS));
        assertThat(channel.inboundMessages()).hasSize(1);
    }

    @Test
    void a_connection_that_was_served_without_a_leader_waits_when_the_node_finds_one() {
        progress = Progress.KNOWS_PERMISSIONS;
        ByteBuf served = send(1);

        progress = Progress.CATCHES_UP;
        send(2);

        assertThat(channel.inboundMessages()).containsExactly(served);
    }

    @Test
    void the_requests_of_a_client_that_has_left_are_dropped() {
        ByteBuf request = send(1);

        channel.close().syncUninterruptibly();

        assertThat(request.refCnt()).isZero();
        assertThat(channel.inboundMessages()).isEmpty();
    }

    private ByteBuf send(int bytes) {
        ByteBuf request = Unpooled.wrappedBuffer(new byte[bytes]);
        channel.writeInbound(request);
        return request;
    }

    private void pass(Duration time) {
        for (long i = 0; i < time.toMillis() / EarlyRequests.POLL_MILLIS; i++) {
            channel.advanceTimeBy(EarlyRequests.POLL_MILLIS, TimeUnit.MILLISECONDS);
            channel.runPendingTasks();
        }
    }
}
