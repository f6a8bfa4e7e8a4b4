package io.holdfast.cli.setup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.cli.output.CommandFailure;
import io.holdfast.server.config.ConfigKeys;
import io.holdfast.server.config.HostPort;
import io.holdfast.server.config.MemberConfig;
import io.holdfast.server.config.ServerConfig;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.CRC32;

/** Writes the configuration of a node, and changes one without losing the other edits of the operator. */
final class ConfigurationText {
    static final String TOKENS = "access-tokens";

    private static final int USUAL_PORT = 7401;
    private static final int RAFT_OFFSET = 10;
    private static final Map<String, Integer> OFFSETS = Map.of("redis", 20, "http", 30, "etcd", 50, "zookeeper", 60);
    private static final int MAX_CLIENT_PORT = 65_535 - 60;

    /** The key, and all lines of its list. A comment or an empty line counts only if the list continues after it. */
    private static final Pattern MEMBERS = Pattern.compile("(?m)^members:.*\n(?:(?:[ \t]*(?:#.*)?\n)*+[ \t-].*\n)*+");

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
                "cluster: " + scalar(options.cluster().orElse("prod")),
                "node: " + members.getFirst().id(),
                "data: " + scalar(options.data().orElse("/var/lib/holdfast/data")),
                list(members).stripTrailing(),
                "bind:",
                "  client: " + quoted(new HostPort(listen, client.port())),
                "  raft: " + quoted(new HostPort(listen, client.port() + RAFT_OFFSET))));
        Stream.concat(Stream.of("http"), options.doors().stream())
                .forEach(key -> lines.add("  " + key + ": "
                        + quoted(new HostPort(listen, client.port() + Objects.requireNonNull(OFFSETS.get(key))))));
        lines.addAll(List.of(
                "tls:",
                "  certificate: " + files + ".pem",
                "  key: " + files + ".key",
                "  ca: ca.pem",
                "  raft: required"));
        lines.addAll(List.of("access:", "  tokens: " + TOKENS));
        if (options.isDistant()) {
            lines.addAll(List.of("raft:", "  election-timeout-min: 2s"));
        }
        return String.join("\n", lines) + "\n";
    }

    /** {@return a configuration with an audit log in its data folder, where the node can always write} */
    static String withAuditLog(String text) {
        if (Pattern.compile("(?m)^audit\\b").matcher(text).find()) {
            return text;
        }
        return text.replaceFirst("(?m)^members:", "audit:\n  file: " + ConfigKeys.IN_DATA_FOLDER + "\n$0");
    }

    /** {@return a configuration whose node makes backups, unless it already has keys for them} */
    static String withBackups(String text) {
        if (Pattern.compile("(?m)^backup\\b").matcher(text).find()) {
            return text;
        }
        return text.replaceFirst("(?m)^members:", "backup:\n  folder: " + ConfigKeys.BESIDE_DATA_FOLDER + "\n$0");
    }

    private static String scalar(String text) {
        return text.matches("[A-Za-z/][A-Za-z0-9._/-]*") && !text.matches("(?i)null|true|false|yes|no|on|off")
                ? text
                : quoted(text);
    }

    static String quoted(Object value) {
        return "'" + value.toString().replace("'", "''") + "'";
    }

    private static String list(List<MemberConfig> members) {
        return members.stream()
                .map(it -> "  - { id: " + scalar(it.id()) + ", client: " + quoted(it.client()) + ", raft: "
                        + quoted(it.raft()) + (it.priority() == 0 ? "" : ", priority: " + it.priority()) + " }\n")
                .collect(Collectors.joining("", "members:\n", ""));
    }

    /** {@return a configuration with other members} The caller must check that the result says what it should. */
    static String withMembers(String text, List<MemberConfig> members) {
        String lines = text.replace("\r\n", "\n");
        return MEMBERS.matcher(lines.endsWith("\n") ? lines : lines + "\n")
                .replaceFirst(Matcher.quoteReplacement(list(members)));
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
        String ownAddress = model.self().client().toString().replaceFirst("\\d+$", "");
        return text.replaceFirst("(?m)^node:.*", Matcher.quoteReplacement("node: " + scalar(member.id())))
                .replaceFirst("\\bcertificate: *[^\\s,}]+", "certificate: " + files + ".pem")
                .replaceFirst("\\bkey: *[^\\s,}]+", "key: " + files + ".key")
                .replaceAll(
                        "(?<![\\w.-])" + Pattern.quote(ownAddress),
                        member.client().toString().replaceFirst("\\d+$", ""));
    }
}
