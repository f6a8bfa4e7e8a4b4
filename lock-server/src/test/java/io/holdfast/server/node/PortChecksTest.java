package io.holdfast.server.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.config.ConfigKeys;
import io.holdfast.server.config.ConfigText;
import io.holdfast.server.config.HostPort;
import io.holdfast.server.config.MemberConfig;
import io.holdfast.server.config.ServerConfig;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a node says of ports that it cannot use. */
class PortChecksTest {
    @TempDir
    Path root;

    @Test
    void a_node_whose_port_is_taken_names_port_and_key_and_how_to_find_the_other_program() throws Exception {
        ServerConfig config = TestNode.config(root, "n1", root.resolve("data"));
        int port = config.get(ConfigKeys.BIND_CLIENT).port();
        try (ServerSocket other = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            assertThat(other.isBound()).isTrue();
            assertThatThrownBy(() -> Node.start(config, reason -> {}))
                    .isInstanceOf(StartException.class)
                    .hasMessageStartingWith(config.file() + ": port " + port + " (client of member n1, 127.0.0.1:"
                            + port + ") is in use by another program. Find it with: ")
                    .hasMessageContaining(Integer.toString(port) + "'. Stop that program");
        }
        DataFolder.open(config).close(); // the failed start has released it
        assertThat(PortChecks.problems(config)).isEmpty();
    }

    @Test
    void an_address_that_is_not_of_this_machine_is_named() throws Exception {
        Path file = TestNode.file(root, "n1", root.resolve("data"));
        // A test network (RFC 5737), which no machine has.
        Files.writeString(file, "bind: {client: '192.0.2.1:7401'}\n", StandardOpenOption.APPEND);

        assertThat(PortChecks.problems(ConfigFile.loadWithoutNode(file)))
                .containsExactly("port 7401 (bind.client, 192.0.2.1:7401) cannot be used: this machine has no address"
                        + " 192.0.2.1. Use one of its own addresses, or set bind to 0.0.0.0:7401");
    }

    @Test
    void a_name_that_is_a_loopback_address_is_a_problem_only_if_other_members_are_elsewhere() throws Exception {
        assertThat(PortChecks.loopbackName(pair("192.0.2.2", "")))
                .get()
                .asString()
                .startsWith("localhost is a loopback address");
        assertThat(PortChecks.loopbackName(pair("127.0.0.1", ""))).isEmpty();
        assertThat(PortChecks.loopbackName(pair("192.0.2.2", "bind: {client: '0.0.0.0:7401', raft: '0.0.0.0:7411'}")))
                .isEmpty();
    }

    private ServerConfig pair(String otherHost, String more) throws Exception {
        List<MemberConfig> members = List.of(
                new MemberConfig("n1", new HostPort("localhost", 7401), new HostPort("localhost", 7411)),
                new MemberConfig("n2", new HostPort(otherHost, 7402), new HostPort(otherHost, 7412)));
        return ConfigFile.loadWithoutNode(Files.writeString(
                root.resolve("pair.yaml"), ConfigText.of("test", "n1", root.resolve("data"), members) + more));
    }
}
