package io.holdfast.redis.server;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.port.ConnectionLimits;
import io.holdfast.port.NodeMemory;
import io.holdfast.redis.value.RedisReply;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.util.concurrent.MockTicker;
import io.netty.util.concurrent.Ticker;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which slow and idle clients are disconnected, in virtual time. */
class InputGuardTest implements CommandSubmitter, ConnectionLimits {
    private final MockTicker time = Ticker.newMockTicker();
    private final EmbeddedChannel channel =
            EmbeddedChannel.builder().register(false).ticker(time).build();
    private CompletableFuture<RedisReply> reply = CompletableFuture.completedFuture(RedisReply.OK);
    private boolean isAuthenticated = true;
    private final NodeMemory.Account account = NodeMemory.unlimited();
    private int tooSlow;

    @Override
    public CompletionStage<RedisReply> submit(List<String> command) {
        return reply;
    }

    @Override
    public boolean isAuthenticated() {
        return isAuthenticated;
    }

    @Override
    public Login login(String user, String password) {
        isAuthenticated = true;
        return Login.ACCEPTED;
    }

    @Override
    public void tooSlow() {
        tooSlow++;
    }

    @Override
    public NodeMemory.Account buffers() {
        return account;
    }

    private void connect() throws Exception {
        RedisConnections.addHandlers(channel, 1_000, this, this, new Subscriptions());
        channel.register();
    }

    @AfterEach
    void close() {
        channel.finishAndReleaseAll();
    }

    private void send(String bytes) {
        channel.writeInbound(Unpooled.copiedBuffer(bytes, ISO_8859_1));
    }

    private void pass(int seconds) {
        for (int i = 0; i < seconds; i++) {
            time.advance(1, TimeUnit.SECONDS);
            channel.runPendingTasks();
        }
    }

    private String received() {
        StringBuilder text = new StringBuilder();
        for (ByteBuf part = channel.readOutbound(); part != null; part = channel.readOutbound()) {
            text.append(part.toString(ISO_8859_1));
            part.release();
        }
        return text.toString();
    }

    @ParameterizedTest
    @ValueSource(strings = {"GET ", "*2\r\n$3\r\nGET\r\n$900\r\n"})
    void a_client_that_sends_a_byte_a_second_is_disconnected(String beginning) throws Exception {
        connect();
        send(beginning);
        for (int i = 0; i < 29; i++) {
            pass(1);
            send("x");
        }
        assertThat(channel.isOpen()).isTrue();

        pass(1);

        assertThat(received()).isEqualTo("-ERR Protocol error: the command did not arrive within 30000 ms\r\n");
        assertThat(channel.isOpen()).isFalse();
        assertThat(tooSlow).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"PING\r\n", "*1\r\n$4\r\nPING\r\n", "\r\n"})
    void an_idle_client_stays_connected(String command) throws Exception {
        connect();
        pass(100);
        command.chars().forEach(it -> send(Character.toString(it)));

        pass(100);

        assertThat(channel.isOpen()).isTrue();
    }

    @Test
    void a_client_whose_packets_always_end_within_a_command_stays_connected() throws Exception {
        connect();
        send("*1\r\n$4\r\nPI");
        for (int i = 0; i < 10; i++) {
            pass(20);
            send("NG\r\n*1\r\n$4\r\nPI");
        }

        assertThat(received()).isEqualTo("+PONG\r\n".repeat(10));
    }

    @Test
    void the_time_in_which_the_server_does_not_read_does_not_count() throws Exception {
        reply = new CompletableFuture<>();
        connect();
        send("GET a\r\n".repeat(2_000) + "*2\r\n$3\r\nGET");

        pass(100);

        assertThat(tooSlow).isZero();
    }

    @Test
    void a_client_that_does_not_authenticate_is_disconnected() throws Exception {
        isAuthenticated = false;
        connect();

        pass(30);

        assertThat(received()).isEqualTo("-ERR Protocol error: the client did not authenticate within 30000 ms\r\n");
        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void a_client_that_authenticates_in_time_stays_connected() throws Exception {
        isAuthenticated = false;
        connect();
        pass(29);
        send("AUTH secret\r\n");

        pass(100);

        assertThat(received()).isEqualTo("+OK\r\n");
        assertThat(channel.isOpen()).isTrue();
    }
}
