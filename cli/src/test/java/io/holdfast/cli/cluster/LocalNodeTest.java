package io.holdfast.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.cli.FreePort;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LocalNodeTest {
    @TempDir
    private Path folder;

    private final List<String> messages = new ArrayList<>();

    @Test
    void a_node_starts_without_a_port_while_its_port_is_taken() throws IOException {
        int port = FreePort.next().port();
        LocalNode node = new LocalNode(folder, "n1", port - 50, 1, 2, false);
        String line = "\n  etcd: '127.0.0.1:" + port + "'\n";

        assertThat(configure(node)).contains(line);
        try (ServerSocket taken = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            assertThat(configure(node)).doesNotContain(line).contains("\n  redis: ");
            assertThat(messages)
                    .contains("n1 starts without its port for etcd clients, because port " + taken.getLocalPort()
                            + " is in use by another program");
        }
        assertThat(configure(node)).contains(line);
    }

    @Test
    void a_node_starts_without_a_port_whose_port_does_not_exist() throws IOException {
        assertThat(configure(new LocalNode(folder, "n1", 65_497, 1, 2, false))).doesNotContain("\n  etcd: ");
        assertThat(messages).contains("n1 starts without its port for etcd clients, because port 65547 does not exist");
    }

    private String configure(LocalNode node) throws IOException {
        node.configure(List.of(node), messages::add);
        return Files.readString(folder.resolve("config.yaml"));
    }
}
