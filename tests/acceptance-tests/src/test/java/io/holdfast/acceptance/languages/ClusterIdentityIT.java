package io.holdfast.acceptance.languages;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.acceptance.languages.Driver.Kind;
import io.holdfast.acceptance.languages.SwitchedRelay.Link;
import io.holdfast.cli.CommandInThisJvm;
import io.holdfast.client.HoldfastClient;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.node.Node;
import io.holdfast.statemachine.port.Ports;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * All clients know which cluster they use. There are three clusters of one node with the same name, in this JVM: an
 * original, one that was restored from its backup, and a foreign one.
 */
@Tag("slow")
class ClusterIdentityIT {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    /** The tokens of a restored cluster have 19 digits. */
    private static final String RESTORED_TOKEN = "\\d{19}";

    private static final List<Node> NODES = new ArrayList<>();
    private static Host original;
    private static Host restored;
    private static Host foreign;
    private static Path variables;
    private static String identity;

    @TempDir
    static Path folder;

    private final List<Driver> drivers = new ArrayList<>();
    private final List<SwitchedRelay> relays = new ArrayList<>();
    private volatile Host behindEntrance = original;

    /** A node listens on 127.0.0.1, and announces 127.0.0.2, where nothing listens unless a test does. */
    private record Host(String name, int clientPort, int httpPort) {
        Host(String name) {
            this(name, Ports.free(), Ports.free());
        }

        String endpoint() {
            return "127.0.0.1:" + clientPort;
        }

        Path config(String cluster) throws IOException {
            return Files.writeString(folder.resolve(name + ".yaml"), """
                    cluster: %s
                    node: n1
                    data: %s
                    members: [{id: n1, client: '127.0.0.2:%d', raft: '127.0.0.1:%d'}]
                    bind: {client: '%s', http: '127.0.0.1:%d'}
                    """.formatted(
                            cluster, folder.resolve(name), clientPort, Ports.free(), endpoint(), httpPort));
        }

        void start(Path config) throws Exception {
            NODES.add(Node.start(ConfigFile.load(config), _ -> {}));
            try (HoldfastClient client = HoldfastClient.connect(endpoint())) {
                await().atMost(PATIENCE)
                        .until(() -> client.admin().nodes().nodes().stream()
                                .anyMatch(it -> it.health().isServing() && it.featureLevel() == FeatureLevel.NEWEST));
            }
        }
    }

    @BeforeAll
    static void start() throws Exception {
        Driver.build();
        original = new Host("original");
        restored = new Host("restored");
        foreign = new Host("foreign");
        original.start(original.config("prod"));
        foreign.start(foreign.config("prod"));
        succeed("auth create shop --allow acquire --dir " + folder.resolve("shop") + at(original));
        variables = folder.resolve("shop/shop.env");
        identity = Driver.shell(folder, ". " + variables + "; printenv HOLDFAST_CLUSTER_IDENTITY")
                .strip();
        succeed("backup " + folder.resolve("backup.zip") + at(original));
        Path config = restored.config("prod");
        assertThat(restore(config)).contains(identity + ", as before");
        restored.start(config);
    }

    private static String at(Host host) {
        return " --timeout 2m --endpoints " + host.endpoint();
    }

    private static String restore(Path config) {
        return succeed("restore " + folder.resolve("backup.zip") + " --force-new-epoch --trust-backup-access --config "
                + config);
    }

    private static String succeed(String command) {
        CommandInThisJvm run = CommandInThisJvm.of(List.of(command.split(" ", -1)));
        assertThat(run.code()).as(run.output()).isZero();
        return run.output();
    }

    @AfterEach
    void stopClients() throws IOException {
        drivers.forEach(Driver::close);
        for (SwitchedRelay relay : relays) {
            relay.close();
        }
    }

    @AfterAll
    static void stopNodes() {
        NODES.forEach(Node::close);
    }

    private void startClients(String endpoints, String httpEndpoints, Map<String, String> more) {
        drivers.forEach(Driver::close);
        drivers.clear();
        Map<String, String> all = new HashMap<>(more);
        all.putAll(Map.of("HOLDFAST_ENDPOINTS", endpoints, "HOLDFAST_HTTP_ENDPOINTS", httpEndpoints, "TIMEOUT", "3"));
        Stream.of(Kind.JAVA, Kind.THREADS, Kind.NODE, Kind.GO).forEach(kind -> drivers.add(new Driver(kind, all)));
    }

    /**
     * Repeats a command, because a busy machine can use up the timeout. No answer may be a grant that is unexpected.
     */
    private void all(String command, String expected) {
        drivers.parallelStream()
                .forEach(driver -> await(driver + ": " + command)
                        .atMost(PATIENCE)
                        .pollInSameThread()
                        .until(() -> {
                            String answer = driver.call(command.replace("*", "-" + System.nanoTime()));
                            assertThat(answer).as("%s in %s", command, driver).matches(expected + "|Unavailable .*");
                            return answer.matches(expected);
                        }));
    }

    /** {@return an address that leads to the present {@link #behindEntrance}} */
    private String entrance(boolean isHttp) throws IOException {
        int port = Ports.free();
        relays.add(new SwitchedRelay(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), _ -> {
            Host host = behindEntrance;
            return SwitchedRelay.to(
                    new InetSocketAddress(InetAddress.getLoopbackAddress(), isHttp ? host.httpPort : host.clientPort),
                    () -> host.equals(behindEntrance) ? Link.OPEN : Link.REJECTED);
        }));
        return "127.0.0.1:" + port;
    }

    @Test
    void a_running_client_follows_a_restore_and_never_another_cluster_or_a_lower_epoch() throws Exception {
        startClients(entrance(false), entrance(true), Map.of("HOLDFAST_CLUSTER_IDENTITY", identity));
        behindEntrance = foreign;
        all("try first*", "InvalidArgument false: .*not to " + identity + ".*");

        behindEntrance = original;
        all("try warm* ttl=600", "\\d{1,15}");
        drivers.forEach(it -> assertThat(it.call("lock held* ttl=600")).containsOnlyDigits());

        behindEntrance = foreign;
        all("try foreign*", "Unavailable .*(another cluster|not to " + identity + ").*restart this program.*");
        drivers.forEach(it -> assertThat(it.call("held held*")).isEqualTo("true"));

        behindEntrance = restored;
        all("try restored* ttl=600", RESTORED_TOKEN);
        drivers.forEach(it -> assertThat(it.call("release held*")).matches("LockLost .*restored from a backup.*"));

        behindEntrance = original;
        all("try older*", "Unavailable .*another (cluster|epoch).*");
    }

    /** A busy machine can hide the second answer from a new process, and the next process then tries again. */
    @Test
    void a_new_client_takes_no_lock_from_the_lower_epoch() {
        await().atMost(PATIENCE).pollInSameThread().untilAsserted(() -> {
            startClients(
                    original.endpoint() + "," + restored.endpoint(),
                    "127.0.0.1:" + original.httpPort + ",127.0.0.1:" + restored.httpPort,
                    Map.of());
            all("try new*", RESTORED_TOKEN);
        });
    }

    @Test
    void without_tls_a_client_with_a_token_opens_no_connection_to_an_announced_address() throws Exception {
        Host gone = new Host("gone");
        gone.start(gone.config("prod"));
        succeed("auth create shop --allow acquire --dir " + folder.resolve("other") + at(gone));
        for (int port : List.of(gone.clientPort, gone.httpPort)) {
            relays.add(new SwitchedRelay(
                    new InetSocketAddress("127.0.0.2", port),
                    _ -> SwitchedRelay.to(
                            new InetSocketAddress(InetAddress.getLoopbackAddress(), port), () -> Link.OPEN)));
        }
        startClients(
                gone.endpoint(),
                "127.0.0.1:" + gone.httpPort,
                Map.of(
                        "HOLDFAST_ACCESS_TOKEN_FILE",
                        folder.resolve("other/token").toString()));
        all("try before* ttl=600", "\\d+");

        NODES.removeLast().close();
        int before = relays.stream().mapToInt(SwitchedRelay::connections).sum(); // of the node itself

        all("try after*", "Unavailable .*");
        assertThat(relays.stream().mapToInt(SwitchedRelay::connections).sum()).isEqualTo(before);
    }

    @Test
    void a_restore_raises_the_epoch_and_keeps_the_identity_unless_the_name_changes() throws Exception {
        assertThat(succeed("cluster status" + at(original))).contains("identity " + identity + ", epoch 0");
        assertThat(succeed("cluster status" + at(restored)))
                .containsPattern("identity " + identity + ", epoch \\d{10}");
        assertThat(restore(new Host("copy").config("staging")))
                .contains("is new, because the backup has none, or another cluster name")
                .doesNotContain(identity);
    }

    @Test
    void auth_endpoints_adds_the_identity_to_a_file_of_an_earlier_version() throws Exception {
        String earlier = Files.readString(variables)
                .replaceAll("HOLDFAST_CLUSTER_IDENTITY=.*\\n| HOLDFAST_CLUSTER_IDENTITY", "");
        Path file = Files.writeString(folder.resolve("earlier.env"), earlier);

        for (Host host : List.of(foreign, original)) {
            succeed("auth endpoints " + file + at(host));
        }

        assertThat(Driver.shell(folder, ". " + file + "; printenv HOLDFAST_CLUSTER_IDENTITY"))
                .isEqualTo(identity + "\n");
    }

    @Test
    void auth_endpoints_names_the_identity_if_it_cannot_change_a_file() throws Exception {
        Path file =
                Files.writeString(folder.resolve("http.env"), "HOLDFAST_ENDPOINTS=a:1\nHOLDFAST_HTTP_ENDPOINTS=a:2\n");

        assertThat(CommandInThisJvm.of(
                                List.of("auth", "endpoints", file.toString(), "--endpoints", original.endpoint()))
                        .output())
                .contains("nothing was changed", "set HOLDFAST_CLUSTER_IDENTITY");
    }

    @Test
    void the_command_says_that_an_endpoint_is_the_http_port() {
        assertThat(CommandInThisJvm.of(
                                List.of("get", "a", "--timeout", "2m", "--endpoints", "127.0.0.1:" + original.httpPort))
                        .output())
                .contains("is an HTTP port");
    }
}
