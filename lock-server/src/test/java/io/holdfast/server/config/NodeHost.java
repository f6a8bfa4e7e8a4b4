package io.holdfast.server.config;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import io.holdfast.server.node.DataFolder;
import io.holdfast.server.node.Node;
import io.holdfast.server.tls.CertificateAuthority;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** The host of the nodes in {@link ClosedPortsIT}. It starts one after the other, and lets {@link OtherHost} try it. */
final class NodeHost {
    static final String RESULTS = "results";
    static final String ADDRESS = "192.0.2.1";
    static final List<String> PORTS = List.of("client", "raft", "metrics", "redis", "etcd", "zookeeper", "http");

    private static final String LOOPBACK = "127.0.0.1";

    private final Path folder;
    private final Process other;

    private NodeHost(Path folder, Process other) {
        this.folder = folder;
        this.other = other;
    }

    static int number(String port) {
        return 7_401 + PORTS.indexOf(port);
    }

    static ProcessBuilder inNewNetwork(Class<?> main, Path folder) {
        return new ProcessBuilder(
                "unshare",
                "--net",
                System.getProperty("java.home") + "/bin/java",
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-cp",
                System.getProperty("java.class.path"),
                main.getName(),
                folder.toString());
    }

    public static void main(String[] arguments) throws Exception {
        Path folder = Path.of(arguments[0]);
        CertificateAuthority authority =
                CertificateAuthority.create(folder.resolve("ca.pem"), folder.resolve("ca.key"));
        authority.issue("n1", List.of(ADDRESS, LOOPBACK), folder.resolve("n1.pem"), folder.resolve("n1.key"));
        Files.writeString(folder.resolve("secret"), "0123456789abcdef\n");
        Process other = inNewNetwork(OtherHost.class, folder)
                .redirectOutput(ProcessBuilder.Redirect.INHERIT)
                .start();
        NodeHost host = new NodeHost(folder, other);
        host.connect();
        List<String> results = new ArrayList<>();
        for (String title : combinations()) {
            results.add(title + ": " + host.tryNode(title));
        }
        Files.write(folder.resolve(RESULTS), results);
        other.destroyForcibly();
        System.exit(0);
    }

    private static List<String> combinations() {
        List<String> all = new ArrayList<>();
        for (int bits = 0; bits < 16; bits++) {
            all.add(((bits & 8) == 0 ? "loopback" : "network")
                    + ((bits & 1) == 0 ? "" : " tls")
                    + ((bits & 2) == 0 ? "" : " tokens")
                    + ((bits & 4) == 0 ? "" : " password"));
        }
        all.addAll(List.of("network tls client-ca", "network open", "network tls open", "network tokens open"));
        return all;
    }

    private void connect() throws IOException, InterruptedException {
        var unused = answer(); // the other host has its namespace now
        String script = """
                ip link set lo up
                ip link add here type veth peer name there netns $1
                ip address add $0/24 dev here
                ip link set here up
                nsenter -t $1 -n sh -ec 'ip link set lo up; ip address add 192.0.2.2/24 dev there; ip link set there up'
                """;
        ProcessBuilder shell = new ProcessBuilder("sh", "-ec", script, ADDRESS, Long.toString(other.pid())).inheritIO();
        shell.environment().merge("PATH", ":/usr/sbin", String::concat);
        if (shell.start().waitFor() != 0) {
            throw new IOException("the two hosts were not connected");
        }
    }

    /** Libraries print other lines to the same stream. */
    private String answer() {
        return other.errorReader()
                .lines()
                .filter(it -> it.startsWith("serves"))
                .findFirst()
                .orElseThrow();
    }

    private String tryNode(String title) throws Exception {
        List<String> wanted = title.startsWith("network") ? PORTS : List.of();
        List<String> refused = new ArrayList<>();
        for (String port : wanted) {
            try {
                var unused = load(title, List.of(port));
            } catch (ConfigException e) {
                refused.add(port);
            }
        }
        ServerConfig config =
                load(title, wanted.stream().filter(it -> !refused.contains(it)).toList());
        var unusedMark = DataFolder.allowNewCluster(config);
        Node node = Node.start(config, reason -> {});
        try {
            URI ready =
                    URI.create("http://" + config.get(ConfigKeys.BIND_METRICS).orElseThrow() + "/readyz");
            await().atMost(Duration.ofMinutes(1)).ignoreExceptions().until(() -> {
                try (InputStream page =
                        ready.toURL().openConnection(Proxy.NO_PROXY).getInputStream()) {
                    return new String(page.readAllBytes(), UTF_8).contains("\"serving\":true");
                }
            });
            new PrintStream(other.getOutputStream(), true, UTF_8).println(title);
            return "refuses " + refused + ", " + answer();
        } finally {
            node.close();
        }
    }

    private ServerConfig load(String title, List<String> onNetwork) throws IOException, ConfigException {
        Set<String> words = Set.of(title.split(" ", -1));
        String text = """
                cluster: test
                node: n1
                data: %s
                members: [{id: n1, client: '127.0.0.1:7401', raft: '127.0.0.1:7402'}]
                raft: {election-timeout-min: 50ms, election-timeout-max: 500ms}
                bind: {%s}
                tls: {%s%s}
                access: {tokens: %s, open-to-everybody: %s}
                redis: {password-file: %s}
                """.formatted(
                        title,
                        PORTS.stream()
                                .map(it -> it + ": '" + (onNetwork.contains(it) ? "0.0.0.0" : LOOPBACK) + ":"
                                        + number(it) + "'")
                                .collect(Collectors.joining(", ")),
                        words.contains("tls") ? "certificate: n1.pem, key: n1.key, ca: ca.pem, raft: required" : "",
                        words.contains("client-ca") ? ", client-ca: ca.pem" : "",
                        words.contains("tokens") ? "secret" : "none",
                        words.contains("open") ? "all" : "none",
                        words.contains("password") ? "secret" : "none");
        return ConfigFile.load(Files.writeString(folder.resolve("node.yaml"), text));
    }
}
