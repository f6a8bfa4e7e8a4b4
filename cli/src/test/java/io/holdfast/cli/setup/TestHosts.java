package io.holdfast.cli.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.ClientInterceptors;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.TlsChannelCredentials;
import io.grpc.stub.MetadataUtils;
import io.holdfast.cli.CommandLineRun;
import io.holdfast.client.ClientTls;
import io.holdfast.client.ClusterStatus;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.MemberInfo;
import io.holdfast.server.access.AccessControl;
import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.node.Node;
import io.holdfast.statemachine.port.Ports;
import io.holdfast.v1.AccessServiceGrpc;
import io.holdfast.v1.GetCallerRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.core.ThrowingRunnable;

/**
 * An operator's folder and its hosts, whose nodes run in this JVM. Host 3 has the folder {@code host-3}, and an address
 * that ends with 3.
 */
final class TestHosts implements AutoCloseable {
    static final int DENIED = 5;

    final Path folder;
    final Path ops;

    private final String net;
    private final int port;
    private final Map<Integer, Node> nodes = new ConcurrentHashMap<>();
    private final Map<Integer, String> failures = new ConcurrentHashMap<>();

    /** Uses the folder {@code operator} below a folder, and addresses that begin with a text. */
    TestHosts(Path folder, String net, int port) {
        this.folder = folder;
        this.net = net;
        this.port = port;
        this.ops = folder.resolve("operator/ops-token");
    }

    /** {@return three running hosts of a new cluster} */
    static TestHosts ofInit(Path folder, int subnet) throws Exception {
        TestHosts hosts = new TestHosts(
                folder,
                "127." + (ProcessHandle.current().pid() % 200 + 1) + "." + subnet + ".",
                Math.min(Ports.free(), 65_000));
        hosts.init("--client-port", "" + hosts.port, "--data", "data", hosts.name(1), hosts.name(2), hosts.name(3));
        for (int host = 1; host <= 3; host++) {
            hosts.setUpAndStart(host);
        }
        hosts.awaitMembers("n1", "n2", "n3");
        return hosts;
    }

    String name(int host) {
        return net + host;
    }

    String endpoint(int host) {
        return name(host) + ":" + port;
    }

    Path home(int host) {
        return folder.resolve("host-" + host);
    }

    Path authority() {
        return folder.resolve("operator/tls/ca.pem");
    }

    String config(int host) {
        return home(host).resolve("node.yaml").toString();
    }

    List<Integer> running() {
        return nodes.keySet().stream().sorted().toList();
    }

    void start(int host) throws Exception {
        failures.remove(host);
        nodes.put(host, Node.start(ConfigFile.load(Path.of(config(host))), reason -> failures.put(host, reason)));
    }

    void stop(int host) {
        Objects.requireNonNull(nodes.remove(host)).close();
    }

    /** {@return why a node has stopped by itself} */
    String awaitEnd(int host) {
        String reason = await().atMost(Duration.ofMinutes(1)).until(() -> failures.get(host), Objects::nonNull);
        stop(host);
        return Objects.requireNonNull(reason);
    }

    CommandLineRun tryInit(String... words) {
        return run(List.of("init", "--dir", folder.resolve("operator").toString()), words);
    }

    CommandLineRun init(String... words) {
        return succeeds(tryInit(words));
    }

    CommandLineRun setup(int host, String... words) {
        String file = folder.resolve("operator/" + name(host) + ".holdfast").toString();
        return succeeds(run(List.of("setup", file, "--dir", home(host).toString()), words));
    }

    void setUpAndStart(int host) throws Exception {
        setup(host, "--no-start");
        start(host);
    }

    CommandLineRun restore(int host, String... words) {
        return run(List.of("restore", "--config", config(host)), words);
    }

    /** Waits until these are the members, and all of them serve. */
    void awaitMembers(String... ids) {
        eventually(() -> {
            try (HoldfastClient client = client(ops)) {
                assertThat(client.admin().members().members())
                        .map(MemberInfo::id)
                        .containsExactly(ids);
                assertThat(client.admin().nodes().nodes())
                        .filteredOn(it -> it.isReachable() && it.health().isServing())
                        .map(ClusterStatus.Node::id)
                        .contains(ids);
            }
        });
    }

    HoldfastClient client(Path token) {
        return HoldfastClient.builder()
                .endpoints(running().stream().map(this::endpoint).toList())
                .tls(ClientTls.trusting(authority()))
                .accessTokenFile(token)
                .timeout(Duration.ofMinutes(1))
                .build();
    }

    /** Runs a command with a token, at the nodes that run. */
    CommandLineRun as(Path token, String... words) {
        return run(
                List.of(words),
                "--endpoints",
                running().stream().map(this::endpoint).collect(Collectors.joining(",")),
                "--timeout",
                "1m",
                "--tls-ca",
                authority().toString(),
                "--access-token-file",
                token.toString());
    }

    /** {@return a file with the token that a command of the operator prints} */
    Path token(Path file, String... command) throws IOException {
        return Files.writeString(file, succeeds(as(ops, command)).out());
    }

    /** {@return whether a node takes the holder of the key in a host's folder for a member} */
    boolean takesForMember(int node, Path files, int host) throws IOException {
        ManagedChannel channel = Grpc.newChannelBuilder(
                        endpoint(node),
                        TlsChannelCredentials.newBuilder()
                                .trustManager(authority().toFile())
                                .keyManager(
                                        files.resolve(name(host) + ".pem").toFile(),
                                        files.resolve(name(host) + ".key").toFile())
                                .build())
                .proxyDetector(_ -> null)
                .build();
        try {
            Metadata headers = new Metadata();
            headers.put(AccessControl.FORWARDED_BY, "n" + host);
            return AccessServiceGrpc.newBlockingStub(ClientInterceptors.intercept(
                                    channel, MetadataUtils.newAttachHeadersInterceptor(headers)))
                            .withDeadlineAfter(1, TimeUnit.MINUTES)
                            .getCaller(GetCallerRequest.getDefaultInstance())
                            .getPermissionsCount()
                    > 0;
        } catch (StatusRuntimeException e) {
            assertThat(e).hasMessageContaining("without the certificate of a present member");
            return false;
        } finally {
            channel.shutdownNow();
        }
    }

    static CommandLineRun run(List<String> first, String... more) {
        return CommandLineRun.of(Stream.concat(first.stream(), Stream.of(more)).toArray(String[]::new));
    }

    static CommandLineRun succeeds(CommandLineRun run) {
        assertThat(run.code()).as("%s", run).isZero();
        return run;
    }

    static void eventually(ThrowingRunnable assertion) {
        await().atMost(Duration.ofMinutes(1))
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(300))
                .untilAsserted(assertion);
    }

    @Override
    public void close() {
        nodes.values().parallelStream().forEach(Node::close);
        nodes.clear();
    }
}
