package io.holdfast.jepsen.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the network between two hosts. One is this JVM; the other echoes what it receives. */
class ProxyNetworkTest {
    private static final NetworkPath THERE = new NetworkPath("harness", "n1");

    /** No data may arrive during this time. */
    private static final int SILENCE_MILLIS = 200;

    private static final int PATIENCE_MILLIS = 20_000;

    private final ProxyNetwork network = new ProxyNetwork();
    private final Site site = network.site("n1");
    private ServerSocket listener;
    private Socket client;

    @BeforeEach
    void connect() throws IOException {
        listener = new ServerSocket(site.listens().clientPort(), 50, InetAddress.getLoopbackAddress());
        Thread.startVirtualThread(this::echoAll);
        client = opened();
        assertThat(echo(1)).isEqualTo(1);
    }

    @AfterEach
    void close() throws IOException {
        client.close();
        listener.close();
        network.close();
    }

    @Test
    void data_sent_while_a_direction_is_blocked_arrives_when_it_is_open_again() throws IOException {
        network.set(THERE, PathConditions.CUT);
        assertSilent(2);
        network.clear();

        assertThat(heard()).isEqualTo(2);
        assertThat(network.disturbed(THERE)).isPositive();
    }

    @Test
    void one_direction_can_be_blocked_while_the_other_is_open() throws IOException {
        network.set(THERE.back(), PathConditions.CUT);
        assertSilent(3);

        assertThat(network.disturbed(THERE)).isZero();
        assertThat(network.disturbed(THERE.back())).isPositive();
    }

    @Test
    void a_connection_opened_during_a_partition_is_silent_until_the_partition_ends() throws IOException {
        network.set(THERE, PathConditions.CUT);
        client.close();
        client = opened();
        assertSilent(4);
        network.clear();

        assertThat(heard()).isEqualTo(4);
    }

    @Test
    void other_hosts_are_not_affected() throws IOException {
        network.set(new NetworkPath("n2", "n1"), PathConditions.CUT);

        assertThat(echo(5)).isEqualTo(5);
    }

    @Test
    void a_delay_applies_to_all_data_in_both_directions() throws IOException {
        Duration delay = Duration.ofMillis(50);
        network.set(THERE, PathConditions.delayed(delay));
        network.set(THERE.back(), PathConditions.delayed(delay));
        long sent = System.nanoTime();

        assertThat(echo(6)).isEqualTo(6);
        assertThat(System.nanoTime() - sent).isGreaterThanOrEqualTo(2 * delay.toNanos());
    }

    @Test
    void a_reset_is_noticed_at_once() {
        network.reset(THERE);

        assertThatThrownBy(() -> echo(7)).isInstanceOf(SocketException.class);
    }

    @Test
    void a_lost_connection_stays_open_and_silent() throws IOException {
        network.lose(THERE);
        assertSilent(8);
        client.close();

        client = opened();
        assertThat(echo(9)).isEqualTo(9);
    }

    @Test
    void a_silent_connection_stays_open_on_both_sides_and_new_ones_work() throws IOException {
        network.silence(THERE);
        assertSilent(8);
        assertThat(network.disturbed(THERE)).isEqualTo(1);
        client.close();

        client = opened();
        assertThat(echo(9)).isEqualTo(9);
    }

    @Test
    void a_connection_to_a_port_without_a_listener_is_refused() throws IOException {
        listener.close(); // it may still accept the connection that comes at the same moment

        await().untilAsserted(() -> {
            client.close();
            client = opened();
            assertThatThrownBy(() -> echo(10)).isInstanceOf(IOException.class);
        });
    }

    @Test
    void a_filter_drops_present_and_new_connections_to_the_client_port_until_it_is_removed() throws IOException {
        network.filterClientPort(THERE, PortFilter.DROP);
        assertSilent(5);
        client.close();
        client = opened();
        assertSilent(6);
        await().until(() -> network.disturbed(THERE) == 2);

        network.clear();

        assertThatThrownBy(this::heard).isInstanceOf(SocketException.class);
        client = opened();
        assertThat(echo(7)).isEqualTo(7);
    }

    @Test
    void a_filter_rejects_present_and_new_connections_to_the_client_port() throws IOException {
        network.filterClientPort(THERE, PortFilter.REJECT);

        assertThatThrownBy(this::heard).isInstanceOf(SocketException.class);
        client = opened();
        assertThatThrownBy(this::heard).isInstanceOf(SocketException.class);
    }

    private Socket opened() throws IOException {
        Socket socket =
                new Socket(InetAddress.getLoopbackAddress(), site.reached().clientPort());
        socket.setTcpNoDelay(true);
        return socket;
    }

    private int echo(int value) throws IOException {
        client.getOutputStream().write(value);
        return heard();
    }

    private int heard() throws IOException {
        client.setSoTimeout(PATIENCE_MILLIS);
        int value = client.getInputStream().read();
        if (value < 0) {
            throw new SocketException("closed");
        }
        return value;
    }

    private void assertSilent(int value) throws IOException {
        client.getOutputStream().write(value);
        client.setSoTimeout(SILENCE_MILLIS);
        assertThatThrownBy(() -> client.getInputStream().read()).isInstanceOf(SocketTimeoutException.class);
    }

    private void echoAll() {
        while (!listener.isClosed()) {
            try {
                Socket socket = listener.accept();
                Thread.startVirtualThread(() -> echoOne(socket));
            } catch (IOException e) {
                return; // closed: the test is over
            }
        }
    }

    private static void echoOne(Socket socket) {
        try (socket) {
            socket.setTcpNoDelay(true);
            var unused = socket.getInputStream().transferTo(socket.getOutputStream());
        } catch (IOException e) {
            return; // the other side is gone
        }
    }
}
