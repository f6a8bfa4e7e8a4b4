package io.holdfast.cli.setup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.cli.CommandLineRun;
import io.holdfast.protocol.Pem;
import io.holdfast.server.access.AccessTokens;
import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.config.ConfigKeys;
import io.holdfast.statemachine.disk.Folders;
import io.holdfast.statemachine.port.Ports;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.PublicKey;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs {@code init} and {@code setup} for loopback addresses. {@code HostsIT} runs them on hosts with systemd. */
class SetupIT {
    private static final String NET = "127." + (ProcessHandle.current().pid() % 200 + 1) + ".7.";
    private static final int PORT = Math.min(Ports.free(), 65_000);
    private static final String NEW_TOKEN = "0123456789abcdef".repeat(4) + "\n";

    @TempDir
    static Path made;

    @TempDir
    Path folder;

    private final Map<Integer, Process> nodes = new HashMap<>();

    @BeforeAll
    static void makeCluster() {
        succeeds(init(made, "--client-port", "" + PORT, "--data", "data", "--redis", NET + 1, NET + 2, NET + 3));
    }

    @BeforeEach
    void copyFolder() throws IOException {
        try (Stream<Path> all = Files.walk(made)) {
            for (Path it : all.toList()) {
                Files.copy(it, operator().resolve(made.relativize(it)), StandardCopyOption.COPY_ATTRIBUTES);
            }
        }
    }

    @AfterEach
    void stopNodes() throws InterruptedException {
        for (Process node : nodes.values()) {
            node.destroyForcibly().waitFor();
        }
    }

    private Path operator() {
        return folder.resolve("operator");
    }

    private Path host(int number) {
        return folder.resolve("host-" + number);
    }

    private Path fileOf(int number) {
        return operator().resolve(NET + number + ".holdfast");
    }

    private static CommandLineRun run(List<String> first, String... more) {
        return CommandLineRun.of(Stream.concat(first.stream(), Stream.of(more)).toArray(String[]::new));
    }

    private static CommandLineRun init(Path folder, String... more) {
        return run(List.of("init", "--dir", folder.toString()), more);
    }

    private CommandLineRun setup(Path file, int host, String... more) {
        return run(List.of("setup", file.toString(), "--dir", host(host).toString()), more);
    }

    private static CommandLineRun succeeds(CommandLineRun run) {
        assertThat(run.code()).as("%s", run).isZero();
        return run;
    }

    private Map<Path, String> contents() throws IOException {
        Map<Path, String> contents = new TreeMap<>();
        try (Stream<Path> all = Files.walk(folder)) {
            for (Path it : all.toList()) {
                contents.put(it, Files.isDirectory(it) ? "" : HexFormat.of().formatHex(Files.readAllBytes(it)));
            }
        }
        return contents;
    }

    private void assertRefused(Callable<CommandLineRun> command, String cause) throws Exception {
        Map<Path, String> before = contents();

        CommandLineRun run = command.call();

        assertThat(run.code()).as("%s", run).isEqualTo(2);
        assertThat(run.err()).contains(cause);
        assertThat(contents()).isEqualTo(before);
    }

    private static HostFile read(Path file) throws IOException {
        return HostFile.read(new ByteArrayInputStream(Files.readAllBytes(file)), "");
    }

    private Path changed(int host, String name, String text) throws IOException {
        Map<String, byte[]> files = new TreeMap<>(read(fileOf(host)).files());
        files.put(name, text.getBytes(UTF_8));
        return Files.write(folder.resolve("changed.holdfast"), new HostFile(files).toBytes());
    }

    private String configuration(int node) throws IOException {
        return Files.readString(operator().resolve("n" + node + ".yaml"));
    }

    @Test
    void a_host_gets_only_its_own_key_and_secrets_are_private() throws IOException {
        assertThat(new String(Objects.requireNonNull(read(fileOf(2)).files().get(FirstAccess.FILE)), UTF_8))
                .doesNotContain(Files.readString(made.resolve("ops-token")).strip());
        assertThat(read(fileOf(2)).files())
                .containsOnlyKeys("node.yaml", "ca.pem", NET + "2.pem", NET + "2.key", FirstAccess.FILE);
        for (String secret : List.of(NET + "2.holdfast", "tls/ca.key", "ops-token", FirstAccess.FILE)) {
            assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(made.resolve(secret))))
                    .isEqualTo("rw-------");
        }
    }

    @Test
    void the_audit_log_moves_with_the_data() throws Exception {
        Files.writeString(operator().resolve("n1.yaml"), configuration(1).replace("data: data", "data: moved"));
        succeeds(init(operator()));
        succeeds(setup(fileOf(1), 1));

        assertThat(ConfigFile.load(host(1).resolve("node.yaml")).get(ConfigKeys.AUDIT_FILE))
                .hasValue(host(1).resolve("moved/audit.log"));
    }

    @Test
    void both_commands_change_nothing_when_they_are_repeated() throws IOException {
        succeeds(init(operator()));
        assertThat(succeeds(setup(fileOf(1), 1)).out())
                .contains("holdfast server --config " + host(1).resolve("node.yaml"));
        Map<Path, String> before = contents();

        succeeds(init(operator(), "--redis", NET + 3, NET + 1 + "\u00a0", NET + 2));
        assertThat(succeeds(setup(fileOf(1), 1)).err()).contains("unchanged");

        assertThat(contents()).isEqualTo(before);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            a,b,c | put spaces between hosts
            root@a b c | without a user or port
            a:7401 b c | without a user or port
            10.0.0.300 b c | is not a host
            ../a b c | is not a host
            a b A | does not name a further host
            a b 127.0.0.1 | cannot reach a loopback address
            a b c d e f g h i j | it must have 1 to 9
            --cluster a/b 127.0.0.1 | cluster
            --client-port 80 127.0.0.1 | --client-port is 80
            --add a | has no cluster yet
            """)
    void init_refuses_wrong_hosts_and_options(String words, String cause) throws Exception {
        assertRefused(() -> init(folder.resolve("new"), words.split(" ", -1)), cause);
    }

    @Test
    void init_replaces_neither_a_cluster_nor_its_authority() throws Exception {
        assertRefused(() -> init(operator(), NET + 1, NET + 2, NET + 4), "belongs to a cluster on");
        assertRefused(() -> init(operator(), "--etcd"), "exists with other settings");
        assertRefused(() -> init(operator(), "--remove", NET + 9), "it must be one of");
        Files.delete(operator().resolve("tls/ca.key"));
        assertRefused(() -> init(operator(), "--renew"), "ca.key is missing");
        Files.delete(operator().resolve("tls/ca.pem"));
        assertRefused(() -> init(operator()), "ca.pem is missing");
    }

    @Test
    void init_warns_of_an_even_number_of_hosts_and_keeps_the_edits_of_the_operator() throws IOException {
        String edited = "\ufeff"
                + configuration(1).replace("bind:", "\n# our ports\nbind:").replace("\n", "\r\n")
                + "disk: { reserve: 1MiB }";
        Files.writeString(operator().resolve("n1.yaml"), edited);

        assertThat(succeeds(init(operator(), "--files-only", "--remove", NET + 3))
                        .err())
                .contains("a cluster of 2 stops if one host fails");
        succeeds(init(operator(), "--files-only", "--remove", NET + 3, "--add", NET + 4));
        assertThat(succeeds(init(operator(), "--files-only", "--add", NET + 5)).err())
                .contains("no more failures than one of 3");

        assertThat(configuration(5))
                .contains("node: n5", "# our ports", "reserve: 1MiB", "http: '" + NET + "5:", "id: n4")
                .doesNotContain("id: n3");
        assertThat(fileOf(3)).doesNotExist();
    }

    @Test
    void init_keeps_a_host_that_has_the_data() throws Exception {
        succeeds(init(operator(), "--files-only", "--remove", NET + 2, "--remove", NET + 3));

        assertRefused(
                () -> init(operator(), "--files-only", "--remove", NET + 1, "--add", NET + 4),
                "a second, empty cluster");
    }

    @Test
    void setup_does_not_let_added_hosts_begin_a_second_cluster() throws Exception {
        succeeds(init(operator(), "--files-only", "--remove", NET + 1, "--add", NET + 4));

        assertRefused(() -> setup(fileOf(4), 4), "a second, empty cluster");
        assertThat(succeeds(setup(fileOf(4), 4, "--no-start")).err()).contains("a second, empty cluster");
        assertThat(succeeds(setup(fileOf(2), 2, "--new-cluster")).err()).doesNotContain("a second, empty cluster");
    }

    @Test
    void setup_does_not_let_the_rest_of_the_first_hosts_begin_a_second_cluster() throws Exception {
        succeeds(init(operator(), "--files-only", "--remove", NET + 2, NET + 3));

        assertRefused(() -> setup(fileOf(1), 1), "a second, empty cluster");
    }

    @Test
    void setup_does_not_let_renamed_hosts_begin_a_second_cluster() throws Exception {
        for (int node = 1; node <= 3; node++) {
            Files.writeString(
                    operator().resolve("n" + node + ".yaml"),
                    configuration(node).replace(NET, NET + 1));
        }
        succeeds(init(operator()));

        assertRefused(() -> setup(fileOf(11), 11), "a second, empty cluster");
    }

    /** {@return the file of a single node that is not only on loopback} It still listens only there. */
    private Path fileOfSingleNode() throws IOException {
        return changed(
                1,
                "node.yaml",
                configuration(1)
                        .replaceAll("(?m)^(  - \\{ id: n[23],|#.* first hosts).*\n", "")
                        .replaceFirst("raft: '[^']*' }", "raft: '192.0.2.1:7411' }"));
    }

    @Test
    void a_host_begins_a_cluster_only_on_request_also_with_a_fresh_file() throws Exception {
        Path file = fileOfSingleNode();
        Path mark = host(1).resolve("data/new-cluster");
        assertRefused(() -> setup(file, 1), "add --new-cluster");
        succeeds(setup(file, 1, "--new-cluster"));
        succeeds(setup(file, 1));
        assertThat(mark).exists();

        Folders.delete(host(1).resolve("data"));
        assertRefused(() -> setup(file, 1), "a second, empty cluster");
        succeeds(setup(file, 1, "--no-start"));
        assertThat(mark).doesNotExist();

        succeeds(CommandLineRun.of(
                "new-cluster", "--config", host(1).resolve("node.yaml").toString()));
        assertThat(mark).exists();
    }

    @Test
    void only_the_first_init_prints_the_option_that_begins_a_cluster() {
        Path other = folder.resolve("other");

        assertThat(succeeds(init(other, NET + 1)).out()).contains("holdfast setup --new-cluster - <");
        assertThat(succeeds(init(other, NET + 1)).out()).doesNotContain("--new-cluster");
    }

    @Test
    void the_script_for_an_installation_by_hand_and_a_later_init_give_hosts_only_hashes() throws Exception {
        Path bin = Files.createDirectory(folder.resolve("bin"));
        Map<String, String> fakes = Map.of(
                "ssh", "shift; sh -c \"$*\"",
                "scp", "shift; for it; do shift; set -- \"$@\" \"${it#*:}\"; done; cp \"$@\"",
                "sudo", "for it; do [ ! -f \"$it\" ] || cp \"$it\" \"$HOST_FOLDER\"; done");
        for (Map.Entry<String, String> fake : fakes.entrySet()) {
            Files.setPosixFilePermissions(
                    Files.writeString(bin.resolve(fake.getKey()), "#!/bin/sh\n" + fake.getValue() + "\n"),
                    PosixFilePermissions.fromString("rwx------"));
        }
        Files.writeString(operator().resolve("access-tokens"), "# ours\r\n" + NEW_TOKEN.strip() + " # of ops");
        ProcessBuilder script = new ProcessBuilder(
                        "sh",
                        Path.of("../config/three-hosts/configure.sh")
                                .toRealPath()
                                .toString(),
                        "n1.yaml")
                .directory(operator().toFile())
                .redirectErrorStream(true);
        script.environment().put("PATH", bin + ":" + System.getenv("PATH"));
        script.environment().put("HOST_FOLDER", Files.createDirectory(host(1)).toString());

        outputOf(script, 0);

        String hash = AccessTokens.hash(NEW_TOKEN.strip());
        assertThat(host(1).resolve("access-tokens")).hasContent("sha256 " + hash);

        Files.writeString(operator().resolve("access-tokens"), "# none\n");
        assertThat(outputOf(script, 2)).contains("no token");

        for (int node = 1; node <= 3; node++) {
            Files.writeString(
                    operator().resolve("n" + node + ".yaml"),
                    configuration(node).replace(FirstAccess.FILE, "access-tokens"));
        }
        Files.writeString(operator().resolve("access-tokens"), NEW_TOKEN);
        outputOf(script, 0);
        succeeds(init(operator()));
        succeeds(setup(fileOf(1), 1));
        assertThat(host(1).resolve("access-tokens")).content().contains(hash).doesNotContain(NEW_TOKEN.strip());

        Files.writeString(operator().resolve("access-tokens"), "the-next-token-of-the-operator");
        assertThat(init(operator()).err()).contains("a file no longer adds or revokes tokens");
    }

    private static String outputOf(ProcessBuilder script, int exitCode) throws Exception {
        Process run = script.start();
        String output = new String(run.getInputStream().readAllBytes(), UTF_8);
        assertThat(run.waitFor()).as(output).isEqualTo(exitCode);
        return output;
    }

    @Test
    @Tag("extended") // starts nodes
    void a_cluster_outlives_its_first_hosts() throws Exception {
        succeeds(init(operator(), "--files-only", "--remove", NET + 2, "--remove", NET + 3));
        start(1, "--new-cluster");
        Path token = operator().resolve("ops-token");
        succeeds(as(token, "acquire", "kept", "--ttl", "1h"));
        succeeds(init(operator(), "--add", NET + 2));
        succeeds(setup(fileOf(1), 1));
        assertThat(start(2).out()).contains("n4 serves");
        succeeds(init(operator(), "--remove", NET + 1));
        succeeds(as(token, "cluster", "remove", "n1"));
        assertThat(succeeds(setup(fileOf(2), 2)).out()).contains("n4 serves");

        succeeds(init(operator(), "--add", NET + 3));
        succeeds(setup(fileOf(2), 2));
        assertThat(start(3).out()).contains("n5 serves");
        assertThat(as(token, "acquire", "kept").code()).isEqualTo(1);

        stopNodes();
        succeeds(setup(fileOf(3), 3));
        assertRefused(() -> setup(fileOf(3), 4), "a second, empty cluster");
    }

    @Test
    void init_changes_no_member_of_a_cluster_that_does_not_answer() throws Exception {
        assertRefused(() -> init(operator(), "--remove", NET + 3), "add --files-only");
    }

    @Test
    void a_new_authority_keeps_the_shared_name_also_without_the_old_key() throws Exception {
        succeeds(init(operator(), "--shared-name", "locks.invalid"));
        Files.delete(operator().resolve("tls/ca.key"));
        Files.delete(operator().resolve("shared-name"));
        X509Certificate before = certificate(1);

        for (int step = 1; step <= 3; step++) {
            assertThat(succeeds(init(operator(), "--new-authority", "--files-only"))
                            .out())
                    .contains("Step " + step);
            succeeds(setup(fileOf(1), 1, "--no-start"));
        }

        assertThat(certificate(1).getSubjectAlternativeNames())
                .containsExactlyInAnyOrderElementsOf(before.getSubjectAlternativeNames());
        assertThat(certificate(1).getPublicKey()).isNotEqualTo(before.getPublicKey());
        assertThat(Pem.certificates(host(1).resolve("ca.pem")))
                .singleElement()
                .satisfies(it -> certificate(1).verify(it.getPublicKey()));
        succeeds(init(operator(), "--files-only", "--add", NET + 4));
    }

    @Test
    void init_adds_or_removes_several_hosts_with_one_option() {
        succeeds(init(operator(), "--files-only", "--add", NET + 4, NET + 5));
        succeeds(init(operator(), "--files-only", "--remove", NET + 1, NET + 2));

        assertThat(fileOf(5)).exists();
        assertThat(fileOf(2)).doesNotExist();
    }

    @Test
    void setup_keeps_a_node_without_tls_unless_the_file_can_join_it() throws Exception {
        Files.createDirectories(host(1).resolve("data"));
        Files.writeString(host(1).resolve("node.yaml"), configuration(1).replaceFirst("(?s)tls:.*", ""));

        assertRefused(() -> setup(fileOf(1), 1), "has a node without TLS");
        Files.writeString(operator().resolve("n1.yaml"), configuration(1).replace("raft: required", "raft: optional"));
        succeeds(init(operator()));
        succeeds(setup(fileOf(1), 1));
    }

    @Test
    void setup_keeps_another_authority_in_a_folder_without_a_node() throws Exception {
        succeeds(run(List.of("certs", "--dir", host(1).toString(), NET + 1)));

        assertRefused(() -> setup(fileOf(1), 1), "has another authority");
    }

    @Test
    @Tag("extended") // starts a node
    void setup_says_that_a_node_still_waits_for_a_mistyped_host() throws IOException {
        start(1);
        succeeds(init(operator(), "--files-only", "--remove", NET + 3, "--add", NET + 4));

        assertThat(succeeds(setup(fileOf(1), 1, "--new-cluster")).out()).contains(NET + "3:" + PORT, "restart");
    }

    @Test
    void setup_refuses_a_damaged_or_foreign_file() throws Exception {
        Path cut = Files.write(folder.resolve("cut"), Arrays.copyOf(Files.readAllBytes(fileOf(1)), 700));
        assertRefused(() -> setup(cut, 1), "so nothing was changed");
        assertRefused(() -> setup(operator().resolve("n1.yaml"), 1), "is not a host's file");
        Path extra = changed(1, "other", "text");
        assertRefused(() -> setup(extra, 1), "files that its configuration does not name");
        Path keyless = changed(1, NET + "1.key", "no key");
        assertRefused(() -> setup(keyless, 1), "is not valid");
    }

    @Test
    void a_shared_name_enters_old_and_new_certificates_and_makes_the_files_of_applications_outdated() throws Exception {
        Path shop = Files.createDirectory(operator().resolve("shop")).resolve("shop.env");
        Files.copy(operator().resolve("ops.env"), shop);
        assertThat(init(operator()).out()).doesNotContain("auth endpoints");
        assertRefused(() -> init(operator(), "--shared-name", NET + 9), "it must be a DNS name");
        PublicKey key = certificate(1).getPublicKey();

        assertThat(succeeds(init(operator(), "--shared-name", "Locks.invalid.")).out())
                .contains("auth endpoints " + shop);
        succeeds(init(operator(), "--files-only", "--add", NET + 4));

        for (int host : List.of(1, 4)) {
            assertThat(certificate(host).getSubjectAlternativeNames().stream()
                            .map(it -> it.get(1).toString()))
                    .contains(NET + host)
                    .containsOnlyOnce("locks.invalid");
        }
        assertThat(certificate(1).getPublicKey()).isEqualTo(key);
        assertThat(operator().resolve("ops.env"))
                .content()
                .contains("HOLDFAST_APPLICATION_ENDPOINTS=locks.invalid:" + PORT);
    }

    private X509Certificate certificate(int host) throws Exception {
        return (X509Certificate) CertificateFactory.getInstance("X.509")
                .generateCertificate(
                        new ByteArrayInputStream(read(fileOf(host)).files().get(NET + host + ".pem")));
    }

    @Test
    void setup_refuses_the_file_of_another_node_or_cluster() throws Exception {
        succeeds(setup(fileOf(1), 1));
        Path other = folder.resolve("other");
        succeeds(init(other, "--data", "data", NET + 1));

        assertRefused(() -> setup(fileOf(2), 1), "this host is n1 of cluster prod");
        assertRefused(() -> setup(other.resolve(NET + "1.holdfast"), 1), "has another authority");
    }

    @Test
    void setup_refuses_an_address_that_this_machine_lacks_or_cannot_resolve_or_use() throws Exception {
        // These are reserved for documentation. The check only tries to listen, and sends nothing.
        Path elsewhere = changed(
                1,
                "node.yaml",
                configuration(1).replace("client: '" + NET + "1:" + PORT + "',", "client: '192.0.2.1:7401',"));
        assertRefused(() -> setup(elsewhere, 1), "this machine does not have its address 192.0.2.1");
        Path unknown = changed(
                1,
                "node.yaml",
                configuration(1).replace("client: '" + NET + "1:" + PORT + "',", "client: 'lock.invalid:7401',"));
        assertRefused(() -> setup(unknown, 1), "cannot resolve that name");
        try (ServerSocket used = new ServerSocket(PORT + 20, 1, InetAddress.getByName(NET + 1))) {
            assertRefused(() -> setup(fileOf(1), 1), "port " + used.getLocalPort() + " (bind.redis");
        }
    }

    @Test
    @Tag("extended") // CI has the checks of both commands, and starts nodes with the same keys in ProductionSetupIT
    void a_cluster_forms_serves_an_application_and_replaces_a_dead_host() throws Exception {
        assertThat(start(1).out()).contains("n1 runs, and waits for " + NET + "2, " + NET + "3");
        start(2);
        assertThat(start(3).out()).contains("n3 serves. Cluster prod is complete.");
        Path shop = folder.resolve("shop");
        succeeds(as(
                operator().resolve("ops-token"),
                "auth",
                "create",
                "shop",
                "--allow",
                "acquire=orders/",
                "--dir",
                shop.toString()));
        succeeds(as(shop.resolve("token"), "acquire", "orders/1", "--ttl", "1h"));
        assertThat(as(shop.resolve("token"), "acquire", "payroll/1").code()).isEqualTo(5);

        Objects.requireNonNull(nodes.get(3)).destroyForcibly().waitFor();
        succeeds(init(operator(), "--remove", NET + 3, "--add", NET + 4));
        assertThat(start(4).out()).contains("n4 serves. Cluster prod is complete.");
        assertThat(as(shop.resolve("token"), "acquire", "orders/1").code()).isEqualTo(1);

        Path variables = shop.resolve("shop.env");
        String before = Files.readString(variables);
        succeeds(as(operator().resolve("ops-token"), "auth", "endpoints", variables.toString()));
        assertThat(variables)
                .hasContent(before.replace(NET + "3:", NET + "4:"))
                .content()
                .isNotEqualTo(before);
    }

    /** Starts a node as {@code setup} says, and returns what the next {@code setup} reports. */
    private CommandLineRun start(int host, String... options) throws IOException {
        succeeds(setup(fileOf(host), host, options));
        nodes.put(
                host,
                CommandLineRun.start(
                        "server", "--config", host(host).resolve("node.yaml").toString()));
        await().atMost(Duration.ofMinutes(2)).ignoreExceptions().until(() -> {
            try (Socket socket = new Socket(NET + host, PORT + 30)) {
                return socket.isConnected();
            }
        });
        return setup(fileOf(host), host, options);
    }

    private CommandLineRun as(Path token, String... words) {
        return run(
                List.of(words),
                "--endpoints",
                NET + "1:" + PORT + "," + NET + "2:" + PORT,
                "--timeout",
                "1m",
                "--tls-ca",
                operator().resolve("tls/ca.pem").toString(),
                "--access-token-file",
                token.toString());
    }
}
