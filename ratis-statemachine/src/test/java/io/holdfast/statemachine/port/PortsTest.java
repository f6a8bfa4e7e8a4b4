package io.holdfast.statemachine.port;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class PortsTest {
    @Test
    void free_ports_differ_and_lie_below_those_of_outgoing_connections() {
        assertThat(Stream.generate(Ports::free).limit(500))
                .doesNotHaveDuplicates()
                .allMatch(port -> port < 32_768);
    }

    @Test
    void a_port_is_taken_while_a_server_listens_on_it() throws IOException {
        int port = Ports.free();
        try (ServerSocket server = new ServerSocket(port, 1, InetAddress.getByAddress(new byte[] {127, 0, 0, 1}))) {
            assertThat(Ports.tryToBind("127.0.0.1", port)).containsInstanceOf(BindException.class);
        }
    }
}
