package io.holdfast.distribution;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.holdfast.client.ClientTls;
import io.holdfast.client.HeldLock;
import io.holdfast.client.HoldfastClient;
import io.holdfast.jepsen.network.NamespaceNetwork;
import io.holdfast.jepsen.network.NodeAddress;
import io.holdfast.jepsen.network.Site;
import io.holdfast.support.server.SystemCommand;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three nodes from the Debian package, each in a network namespace with its own address, with TLS on all ports and
 * permissions.
 */
@Tag("nightly") // each run tries the packages, and TLS with permissions, on one host
class ThreeHostsIT {
    private static final Duration START = Duration.ofMinutes(2);
    private static final int CLIENTS = 4;

    @TempDir
    Path folder;

    private final Map<String, Site> hosts = new TreeMap<>();
    private final Map<String, Process> nodes = new HashMap<>();
    private String accessToken = "";

    @AfterEach
    void stop() {
        nodes.values().forEach(Process::destroyForcibly);
    }

    @Test
    void the_tour_of_the_readme_works_and_a_rolling_restart_loses_nothing() throws Exception {
        assumeTrue(NamespaceNetwork.isPossible(), "needs root and iptables");
        try (DirectoryStream<Path> packages = Files.newDirectoryStream(Path.of("target"), "holdfast_*.deb")) {
            SystemCommand.run("dpkg-deb", "-x", packages.iterator().next().toString(), folder.toString());
        }
        try (NamespaceNetwork network = new NamespaceNetwork()) {
            for (String name : List.of("n1", "n2", "n3")) {
                hosts.put(name, network.site(name));
            }
            makeCertificates();
            for (String name : hosts.keySet()) {
                Files.writeString(folder.resolve(name + ".yaml"), configuration(name));
                holdfast(
                        0,
                        "new-cluster",
                        "--config",
                        folder.resolve(name + ".yaml").toString());
                start(name);
            }
            awaitHealthyCluster();
            enablePermissions();

            takeTheTour();
            restartEachNodeUnderLoad();
        }
    }

    private void makeCertificates() throws IOException, InterruptedException {
        List<String> words = new ArrayList<>(List.of("certs", "--dir", folder.toString()));
        hosts.keySet().forEach(name -> words.add(name + "," + hostOf(name)));
        assertThat(holdfast(0, words.toArray(String[]::new))).contains("raft: required");
    }

    private String hostOf(String name) {
        String endpoint = address(name).endpoint();
        return endpoint.substring(0, endpoint.lastIndexOf(':'));
    }

    private void enablePermissions() throws IOException, InterruptedException {
        // Changes of permissions need the newest feature level, which the leader sets after the start.
        AtomicReference<String> created = new AtomicReference<>("");
        await().atMost(START)
                .untilAsserted(
                        () -> created.set(holdfast(0, "auth", "create", "ops", "--allow", "admin", "-o", "json")));
        String admin = token(created.get());
        String worker = token(holdfast(0, "auth", "create", "worker", "--allow", "acquire", "-o", "json"));
        holdfast(0, "auth", "enable");
        assertThat(holdfast(5, "list")).contains("access token");
        accessToken = admin;
        assertThat(holdfast(0, "auth", "list")).contains("ops", "worker");
        accessToken = worker;
        assertThat(holdfast(5, "auth", "list")).contains("worker");
    }

    private static String token(String created) throws IOException {
        return new ObjectMapper().readTree(created).get("token").asText();
    }

    private void takeTheTour() throws Exception {
        assertThat(holdfast(0, "acquire", "orders/42", "--ttl", "5m", "--owner", "worker-7"))
                .contains("token");
        // Only administrators see the ids of other owners.
        assertThat(holdfast(1, "acquire", "orders/42")).containsPattern("orders/42 is locked by hidden-[0-9a-f]+ ");
        assertThat(holdfast(0, "list")).contains("orders/42");
        assertThat(holdfast(0, "run", "nightly-report", "sh", "-c", "echo token $HOLDFAST_TOKEN"))
                .containsPattern("token \\d+");
        assertThat(holdfast(0, "release", "orders/42", "--owner", "worker-7")).contains("orders/42 released");
    }

    private void restartEachNodeUnderLoad() throws Exception {
        AtomicBoolean isStopped = new AtomicBoolean();
        ExecutorService threads = Executors.newCachedThreadPool();
        try (HoldfastClient client = HoldfastClient.builder()
                        .endpoints(List.of(endpoints().split(",")))
                        .tls(ClientTls.trusting(folder.resolve("ca.pem"))
                                .withCertificate(folder.resolve("client.pem"), folder.resolve("client.key")))
                        .accessToken(accessToken)
                        .timeout(Duration.ofSeconds(30))
                        .build();
                HeldLock held = requireNonNull(client.tryLock("held", Duration.ofSeconds(30)))) {
            List<Future<Integer>> loads = new ArrayList<>();
            for (int i = 0; i < CLIENTS; i++) {
                String name = "load/" + i % 2;
                loads.add(threads.submit(() -> lockAgainAndAgain(client, name, isStopped)));
            }
            for (String name : hosts.keySet()) {
                Process node = requireNonNull(nodes.get(name));
                node.destroy();
                assertThat(node.waitFor(30, TimeUnit.SECONDS)).isTrue();
                start(name);
                awaitHealthyCluster();
            }
            isStopped.set(true);

            for (Future<Integer> load : loads) {
                assertThat(load.get(1, TimeUnit.MINUTES)).isPositive();
            }
            held.check();
        } finally {
            isStopped.set(true);
            threads.shutdownNow();
        }
    }

    /**
     * {@return how often this client got the lock}. Fails if one request fails, or if a token is not greater than the
     * one before.
     */
    private static int lockAgainAndAgain(HoldfastClient client, String name, AtomicBoolean isStopped)
            throws InterruptedException {
        int count = 0;
        for (long last = 0; !isStopped.get(); count++) {
            try (HeldLock lock = requireNonNull(client.tryLock(name, Duration.ofSeconds(30)))) {
                assertThat(lock.token()).isGreaterThan(last);
                last = lock.token();
            }
            Thread.sleep(20); // the nodes need the processors too
        }
        return count;
    }

    private String configuration(String name) {
        String members = hosts.keySet().stream()
                .map(id -> "  - { id: " + id + ", client: \"" + address(id).endpoint() + "\", raft: \""
                        + address(id).raftAddress() + "\" }\n")
                .collect(Collectors.joining());
        return """
                cluster: prod
                node: %1$s
                data: %1$s
                members:
                %2$stls:
                  certificate: %1$s.pem
                  key: %1$s.key
                  ca: ca.pem
                  client-ca: ca.pem
                  raft: required
                """.formatted(name, members);
    }

    private NodeAddress address(String name) {
        return requireNonNull(hosts.get(name)).reached();
    }

    private String endpoints() {
        return hosts.keySet().stream().map(it -> address(it).endpoint()).collect(Collectors.joining(","));
    }

    private void start(String name) throws IOException {
        List<String> command =
                command("server", "--config", folder.resolve(name + ".yaml").toString());
        nodes.put(
                name,
                new ProcessBuilder(
                                requireNonNull(hosts.get(name)).host().inside().apply(command))
                        .redirectErrorStream(true)
                        .redirectOutput(ProcessBuilder.Redirect.appendTo(
                                folder.resolve(name + ".log").toFile()))
                        .start());
    }

    /** Waits until all nodes take part, and have caught up. */
    private void awaitHealthyCluster() {
        await().atMost(START)
                .pollInterval(Duration.ofSeconds(1))
                .untilAsserted(() -> assertThat(new ObjectMapper()
                                .readTree(holdfast(0, "cluster", "status", "-o", "json"))
                                .get("nodes")
                                .valueStream()
                                .filter(it -> it.path("serving").asBoolean()))
                        .hasSameSizeAs(hosts.keySet()));
    }

    private String holdfast(int code, String... words) throws IOException, InterruptedException {
        Process process =
                new ProcessBuilder(command(words)).redirectErrorStream(true).start();
        process.getOutputStream().close();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as(output).isEqualTo(code);
        return output;
    }

    /** {@return a command that uses nothing but the package} */
    private List<String> command(String... words) {
        Stream<String> command = Stream.of(
                "env",
                "-i",
                "PATH=/usr/bin:/bin",
                "HOME=" + folder,
                "HOLDFAST_ENDPOINTS=" + endpoints(),
                "HOLDFAST_TLS_CA=" + folder.resolve("ca.pem"),
                "HOLDFAST_TLS_CERTIFICATE=" + folder.resolve("client.pem"),
                "HOLDFAST_TLS_KEY=" + folder.resolve("client.key"),
                "HOLDFAST_ACCESS_TOKEN=" + accessToken,
                folder.resolve("usr/bin/holdfast").toString());
        return Stream.concat(command, Stream.of(words)).toList();
    }
}
