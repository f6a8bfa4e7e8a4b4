package io.holdfast.cli.options;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.cli.output.CommandFailure;
import io.holdfast.client.ClusterStatus;
import io.holdfast.client.internal.shared.ClientVariables;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

class ClientOptionsTest {
    private static ClientOptions options(String... words) {
        return CommandLine.populateCommand(new ClientOptions(), words);
    }

    @Test
    void an_empty_option_does_not_select_the_cluster_on_this_machine() {
        assertThatThrownBy(options("--endpoints", "")::client)
                .isInstanceOf(CommandFailure.class)
                .hasMessageStartingWith("--endpoints is empty: ");
    }

    @Test
    void an_empty_file_option_is_refused_only_if_a_node_is_on_another_machine() {
        options("--endpoints", "127.0.0.1:1", "--tls-ca", "").client().close();

        assertThatThrownBy(options("--endpoints", "192.0.2.1:1", "--tls-ca", "")::client)
                .isInstanceOf(CommandFailure.class)
                .hasMessageStartingWith("--tls-ca is empty, and a node is on another machine: ");
    }

    @Test
    void a_cluster_with_another_name_was_not_started_by_up_although_it_has_the_default_addresses() {
        ClientOptions defaults = new ClientOptions();

        assertThat(defaults.isStartedByUp(new ClusterStatus("prod", Optional.empty(), 0, List.of(), "", 0)))
                .isFalse();
    }

    @Test
    void the_option_takes_precedence_over_the_variable() {
        ClientVariables variables = new ClientVariables(Map.of(ClientVariables.ENDPOINTS, "c:3"));

        assertThat(variables
                        .with(ClientVariables.ENDPOINTS, "--endpoints", "a:1, b:2")
                        .endpoints())
                .contains(List.of("a:1", "b:2"));
        assertThat(variables.endpoints()).contains(List.of("c:3"));
    }

    @Test
    void a_cluster_runs_if_one_of_its_ports_is_open() throws IOException {
        String closed;
        try (ServerSocket node = new ServerSocket(0, 8, InetAddress.getLoopbackAddress())) {
            closed = "127.0.0.1:" + node.getLocalPort();
        }
        try (ServerSocket node = new ServerSocket(0, 8, InetAddress.getLoopbackAddress())) {
            assertThat(ClientOptions.isStopped(List.of(closed, "127.0.0.1:" + node.getLocalPort())))
                    .isFalse();
        }
        assertThat(ClientOptions.isStopped(List.of(closed))).isTrue();
    }
}
