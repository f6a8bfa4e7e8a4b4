package io.holdfast.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The files in {@code config/} at the project's root. */
class ReadyConfigurationsTest {
    /** Explanations that belong to a whole group of keys, or to the list of members. */
    private static final Map<String, String> GROUPS = Map.of(
            "clients",
            """
            Limits for each client.""",
            ConfigKeys.MEMBERS,
            """
            The members of the cluster, 1 to 9. Three survive the loss of one, five the loss of two. A new cluster
            begins when all of them run, so the list must be the same on every node. Unless all addresses are on
            loopback, that needs 'holdfast setup' or 'holdfast new-cluster' on each host. Later the cluster stores its
            members itself (see 'holdfast cluster members'), but a node that has lost its data asks the nodes in this
            list. So update it before you start a node without data.""",
            "bind",
            """
            The addresses on which this node listens, if they differ from those above: behind a NAT, in a container, or
            to listen on all addresses of the machine (0.0.0.0:7401).""",
            "tls",
            """
            Encryption of all ports except bind.metrics. 'holdfast certs' makes the files. Their names are relative to
            the folder of this file. When they change, the node uses them for new connections within seconds.""",
            "http",
            """
            Settings of the port for HTTP clients (bind.http).""",
            "upgrade",
            """
            max-feature-level has no value here, because a number in a copy of this file would hold back the next upgrade.""",
            "requests",
            """
            Time limits for the requests of all ports.""");

    private static final Path CONFIG = Path.of("..", "config");

    private static final String HEAD = """
        # Every key of a node's configuration, with its default.
        #
        #   holdfast server --config holdfast.yaml
        #
        # Only the first four keys (cluster, node, data, members) are required. The node does not start if a key is unknown,
        # missing, of the wrong type or out of its range, and lists all such errors with their lines.
        #
        # Durations: 250ms, 10s, 15m, 2h. Sizes: 512B, 256KiB, 1MiB, 2GiB. "node", "data", "bind", "snapshot", "disk", "upgrade",
        # "grpc", "requests", "reads", "tls", "http" and the groups of the other protocols can differ from node to node. All
        # other values should be the same everywhere.
        """;

    /** Values of keys that have no default, or a default in words. */
    private static final Map<String, String> EXAMPLES = Map.of(
            "cluster",
            "example",
            "node",
            "n1",
            "data",
            "data/n1",
            "bind.client",
            "127.0.0.1:7401",
            "bind.raft",
            "127.0.0.1:7411",
            "tick.max-step",
            "2s");

    @Test
    void the_reference_contains_only_defaults(@TempDir Path folder) throws Exception {
        ServerConfig config = ConfigFile.load(CONFIG.resolve("holdfast.yaml"));
        Path minimal = folder.resolve("minimal.yaml");
        Files.writeString(minimal, ConfigText.of(config.cluster(), "n1", config.data(), config.members()));

        assertThat(config).usingRecursiveComparison().ignoringFields("file").isEqualTo(ConfigFile.load(minimal));
    }

    @Test
    void a_copy_of_the_reference_holds_back_no_upgrade() throws Exception {
        assertThat(Files.readAllLines(CONFIG.resolve("holdfast.yaml")))
                .filteredOn(line -> !line.strip().startsWith("#"))
                .noneMatch(line -> line.matches(" *max-feature-level:.+"));
    }

    @Test
    void the_reference_keeps_the_released_keys_for_scripts_that_edit_a_copy(@TempDir Path folder) throws Exception {
        String text = Files.readString(CONFIG.resolve("holdfast.yaml"))
                .replaceAll("(?m)^(  leader-wait:|  forward-timeout:).*", "$1 7s")
                .replaceAll("(?m)^(  max-feature-level:).*", "$1 13");

        ServerConfig config = ConfigFile.load(Files.writeString(folder.resolve("copy.yaml"), text));

        assertThat(config.get(ConfigKeys.LEADER_WAIT)).hasSeconds(7);
        assertThat(config.get(ConfigKeys.FORWARD_TIMEOUT)).hasSeconds(7);
        assertThat(config.get(ConfigKeys.MAX_FEATURE_LEVEL)).isEqualTo(13);
    }

    /**
     * If this fails after a change in {@link ConfigKeys}, copy {@code lock-server/target/holdfast.yaml} to
     * {@code config}.
     */
    @Test
    void the_reference_matches_the_declared_keys() throws Exception {
        String expected = reference();
        Files.writeString(Path.of("target", "holdfast.yaml"), expected);

        assertThat(Files.readString(CONFIG.resolve("holdfast.yaml"))).isEqualTo(expected);
    }

    private static String reference() {
        StringBuilder text = new StringBuilder(HEAD);
        String group = "";
        for (ConfigKey<?> key : ConfigKeys.all(ProtocolPorts.ALL)) {
            int dot = key.name().indexOf('.');
            if (dot < 0) {
                text.append('\n').append(comment("", explained(key)));
            } else if (!key.name().startsWith(group + ".")) {
                if (group.isEmpty()) {
                    text.append('\n').append(members());
                }
                group = key.name().substring(0, dot);
                text.append('\n')
                        .append(comment("", explanation(group)))
                        .append(group)
                        .append(":\n");
            }
            if (dot >= 0) {
                text.append(comment("  ", explained(key))).append("  ");
            }
            text.append(key.name().substring(dot + 1)).append(':');
            if (!key.equals(ConfigKeys.MAX_FEATURE_LEVEL)) {
                text.append(' ').append(EXAMPLES.getOrDefault(key.name(), key.defaultText()));
            }
            text.append('\n');
        }
        return text.toString();
    }

    private static String explanation(String group) {
        return ProtocolPorts.ALL.stream()
                .filter(port -> port.name().equals(group))
                .map(port -> "Settings of the port for " + port.protocol() + " clients (bind." + group + ").")
                .findFirst()
                .orElse(GROUPS.getOrDefault(group, ""));
    }

    private static String members() {
        StringBuilder text = new StringBuilder(comment("", GROUPS.getOrDefault(ConfigKeys.MEMBERS, "")));
        for (ConfigKey<?> key : ConfigKeys.OF_MEMBER) {
            text.append("#   %-8s ".formatted(key.name()))
                    .append(key.explanation())
                    .append(" Allowed: ")
                    .append(key.limit())
                    .append(".\n");
        }
        text.append("members:\n");
        for (int i = 1; i <= 3; i++) {
            text.append("  - id: n%d\n    client: 127.0.0.1:740%d\n    raft: 127.0.0.1:741%d\n".formatted(i, i, i));
        }
        return text.toString();
    }

    private static String explained(ConfigKey<?> key) {
        return key.explanation()
                + (key.defaultText().isEmpty() ? "" : "\nDefault: " + key.defaultText() + ".")
                + (key.explanation().contains(key.limit()) ? "" : " Allowed: " + key.limit() + ".");
    }

    /** Fills lines of up to 120 characters. A line that begins with "Default" stays a line. */
    private static String comment(String indent, String text) {
        StringBuilder comment = new StringBuilder();
        for (String paragraph : text.replaceAll("\\n(?!Default)", " ").lines().toList()) {
            String line = indent + "#";
            for (String word : paragraph.split(" ", -1)) {
                if (line.length() + 1 + word.length() > 120) {
                    comment.append(line).append('\n');
                    line = indent + "#";
                }
                line += " " + word;
            }
            comment.append(line).append('\n');
        }
        return comment.toString();
    }

    @ParameterizedTest
    @CsvSource({"one-machine, 3", "three-hosts, 3", "five-hosts, 5"})
    void the_nodes_of_a_deployment_agree_about_the_members(String name, int nodes, @TempDir Path folder)
            throws Exception {
        // The operator makes these files.
        Files.createFile(folder.resolve("ca.pem"));
        Files.createFile(folder.resolve("access-tokens"));
        for (int i = 1; i <= nodes; i++) {
            Files.copy(CONFIG.resolve(name).resolve("n" + i + ".yaml"), folder.resolve("n" + i + ".yaml"));
            Files.createFile(folder.resolve("lock-" + i + ".pem"));
            Files.createFile(folder.resolve("lock-" + i + ".key"));
        }

        ServerConfig first = ConfigFile.load(folder.resolve("n1.yaml"));
        assertThat(first.members()).hasSize(nodes);
        for (int i = 1; i <= nodes; i++) {
            ServerConfig config = ConfigFile.load(folder.resolve("n" + i + ".yaml"));
            assertThat(config.node()).isEqualTo("n" + i);
            assertThat(config.cluster()).isEqualTo(first.cluster());
            assertThat(config.members()).isEqualTo(first.members());
        }
    }
}
