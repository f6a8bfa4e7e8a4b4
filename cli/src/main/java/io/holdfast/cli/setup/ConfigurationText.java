package io.holdfast.cli.setup;

import static io.holdfast.server.config.ConfigText.scalar;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.cli.output.CommandFailure;
import io.holdfast.server.config.ConfigKeys;
import io.holdfast.server.config.ConfigText;
import io.holdfast.server.config.HostPort;
import io.holdfast.server.config.MemberConfig;
import io.holdfast.server.config.ServerConfig;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import java.util.zip.CRC32;

/** Writes the configuration of a node, and changes one without losing the other edits of the operator. */
final class ConfigurationText {

    private static final int USUAL_PORT = 7401;
    private static final int RAFT_OFFSET = 10;
    private static final Map<String, Integer> OFFSETS = Map.of("redis", 20, "http", 30, "etcd", 50, "zookeeper", 60);
    private static final int MAX_CLIENT_PORT = 65_535 - 60;

    /** It is a comment, because only {@code setup} reads it. */
    private static final String FIRST_HOSTS = "# Keep this line for 'holdfast setup'. A checksum of the first hosts: ";

    private ConfigurationText() {}

    /** {@return the members of a new cluster} */
    static List<MemberConfig> members(List<String> hosts, ClusterOptions options) {
        int port = options.clientPort().orElse(USUAL_PORT);
        if (port < 1_024 || port > MAX_CLIENT_PORT) {
            throw CommandFailure.usage(
                    "client-port", "--client-port is " + port + "; it must be 1024 to " + MAX_CLIENT_PORT);
        }
        List<MemberConfig> members = new ArrayList<>();
        for (String host : hosts) {
            members.add(new MemberConfig(
                    "n" + (members.size() + 1), new HostPort(host, port), new HostPort(host, port + RAFT_OFFSET)));
        }
        return members;
    }

    /** {@return the file of the first member of a new cluster} */
    static String create(List<MemberConfig> members, ClusterOptions options) {
        HostPort client = members.getFirst().client();
        // A host often resolves its own name to a loopback address, or lacks the address that others use.
        String listen = HostNames.isLoopback(client.host())
                ? client.host()
                : client.host().contains(":") ? "::" : "0.0.0.0";
        String files = HostNames.fileName(client.host());
        List<String> lines = new ArrayList<>(List.of(
                "# After a change, run 'holdfast init', and 'holdfast setup' on the host. holdfast.yaml explains all keys.",
                ConfigText.of(
                                options.cluster().orElse("prod"),
                                members.getFirst().id(),
                                Path.of(options.data().orElse("/var/lib/holdfast/data")),
                                members)
                        .stripTrailing(),
                "bind:",
                "  client: " + scalar(new HostPort(listen, client.port())),
                "  raft: " + scalar(new HostPort(listen, client.port() + RAFT_OFFSET))));
        Stream.concat(Stream.of("http"), options.protocolPorts().stream())
                .forEach(key -> lines.add("  " + key + ": "
                        + scalar(new HostPort(listen, client.port() + Objects.requireNonNull(OFFSETS.get(key))))));
        lines.addAll(List.of(
                "tls:",
                "  certificate: " + files + ".pem",
                "  key: " + files + ".key",
                "  ca: ca.pem",
                "  raft: required"));
        lines.addAll(List.of("access:", "  tokens: " + FirstAccess.FILE));
        if (options.isDistant()) {
            lines.addAll(List.of("raft:", "  election-timeout-min: 2s"));
        }
        lines.addAll(List.of("audit:", "  file: " + ConfigKeys.IN_DATA_FOLDER));
        lines.addAll(List.of("backup:", "  folder: " + ConfigKeys.BESIDE_DATA_FOLDER));
        return String.join("\n", lines) + "\n";
    }

    /** {@return whether a configuration still has the hosts that {@code init} first saw; true if it does not say} */
    static boolean hasFirstHosts(String text, List<MemberConfig> members) {
        return text.lines()
                .filter(it -> it.startsWith(FIRST_HOSTS))
                .allMatch(it -> it.substring(FIRST_HOSTS.length()).strip().equals(checksumOf(members)));
    }

    /** {@return a configuration that remembers these hosts as its first ones, unless it remembers others} */
    static String withFirstHosts(String text, List<MemberConfig> members) {
        return text.lines().anyMatch(it -> it.startsWith(FIRST_HOSTS))
                ? text
                : text + (text.endsWith("\n") ? "" : "\n") + FIRST_HOSTS + checksumOf(members) + "\n";
    }

    /** An operator who replaces a name in the whole file would also replace it in a list of names. */
    private static String checksumOf(List<MemberConfig> members) {
        CRC32 checksum = new CRC32();
        members.stream()
                .map(it -> it.client().host() + " ")
                .sorted()
                .forEach(it -> checksum.update(it.getBytes(UTF_8)));
        return HexFormat.of().toHexDigits((int) checksum.getValue());
    }

    /** {@return the configuration of one member, changed for another one} The caller must check the result. */
    static String forMember(String text, ServerConfig model, MemberConfig member) {
        String files = HostNames.fileName(member.client().host());
        String changed = ConfigText.withValue(text, ConfigKeys.NODE.name(), member.id());
        changed = ConfigText.withValue(changed, ConfigKeys.TLS_CERTIFICATE.name(), files + ".pem");
        changed = ConfigText.withValue(changed, ConfigKeys.TLS_KEY.name(), files + ".key");
        for (Map.Entry<String, Object> key : model.values().entrySet()) {
            Object value = key.getValue() instanceof Optional<?> optional ? optional.orElse(null) : key.getValue();
            if (value instanceof HostPort address
                    && address.host().equals(model.self().client().host())) {
                changed = ConfigText.withValue(
                        changed, key.getKey(), new HostPort(member.client().host(), address.port()));
            }
        }
        return changed;
    }
}
