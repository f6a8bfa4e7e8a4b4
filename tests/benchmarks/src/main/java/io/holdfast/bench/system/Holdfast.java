package io.holdfast.bench.system;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.holdfast.client.Acquisition;
import io.holdfast.client.ClusterStatus;
import io.holdfast.client.Grant;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.LockRequest;
import io.holdfast.client.Owner;
import io.holdfast.client.SessionInfo;
import io.holdfast.v1.ClusterServiceGrpc;
import io.holdfast.v1.GetNodeStatusRequest;
import io.holdfast.v1.GetNodeStatusResponse.Role;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;

/**
 * Holdfast as {@code holdfast up} starts it, and its Java client. Up to 2,000 callers share one client, as in an
 * application.
 */
final class Holdfast
        implements LockSystem,
                LockSystem.Reads,
                LockSystem.Listing,
                LockSystem.Leader,
                LockSystem.Replicated,
                LockSystem.Filling,
                LockSystem.Crowded {
    private static final List<String> NODES = List.of("n1", "n2", "n3");
    private static final String PORT = "17400";

    /** The ports of a node. {@code holdfast up} chooses them by their distance from the one for clients. */
    enum Port {
        CLIENT(0),
        RAFT(10),
        REDIS(20),
        HTTP(30),
        ETCD(50),
        ZOOKEEPER(60);

        private final int distance;

        Port(int distance) {
            this.distance = distance;
        }
    }

    private static final int CALLERS_PER_APPLICATION = 2_000;
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    private final Path folder;
    private final Path launcher;
    private final String settings;
    private @Nullable HoldfastClient client;

    /** The clients for further callers, by number from 1. */
    private final Map<Integer, HoldfastClient> others = new ConcurrentHashMap<>();

    /** The connections on which single nodes are asked for their role, by endpoint. */
    private final Map<String, ManagedChannel> channels = new ConcurrentHashMap<>();

    private String[] endpoints = {};

    /** Prepares a cluster that a {@code holdfast} command starts, with more lines in the configuration of each node. */
    Holdfast(Path folder, Path launcher, String settings) {
        this.folder = folder;
        this.launcher = launcher;
        this.settings = settings;
    }

    @Override
    public void start() throws IOException, InterruptedException {
        if (client != null) {
            return; // the clients of several ports share this cluster
        }
        makeCaches();
        var unusedFirst = up("--fresh");
        var unused = run(List.of("down"));
        for (String node : NODES) {
            Files.writeString(folder.resolve(node).resolve("config.yaml"), settings, StandardOpenOption.APPEND);
        }
        JsonNode cluster = up();
        endpoints = StreamSupport.stream(cluster.get("nodes").spliterator(), false)
                .map(node -> node.get("endpoint").asText())
                .toArray(String[]::new);
        client = HoldfastClient.connect(endpoints);
    }

    /** Nodes run as if they were installed. A checkout of version 0.8 lacks this command, and has the variable. */
    private void makeCaches() throws IOException, InterruptedException {
        var _ = new ProcessBuilder(launcher.toString(), "make-caches")
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start()
                .waitFor();
    }

    private JsonNode up(String... options) throws IOException, InterruptedException {
        List<String> words = new ArrayList<>(List.of("up", "--port", PORT, "-o", "json"));
        words.addAll(List.of(options));
        return new ObjectMapper().readTree(run(words));
    }

    private String run(List<String> words) throws IOException, InterruptedException {
        List<String> line = new ArrayList<>(List.of(launcher.toString()));
        line.addAll(words);
        line.addAll(List.of("--data", folder.toString()));
        ProcessBuilder command = new ProcessBuilder(line).redirectError(ProcessBuilder.Redirect.INHERIT);
        command.environment().put("HOLDFAST_WAIT_FOR_ARCHIVES", "true"); // see makeCaches
        Process process = command.start();
        String result = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (process.waitFor() != 0) {
            throw new IOException(String.join(" ", line) + " ended with " + process.exitValue());
        }
        return result;
    }

    HoldfastClient client() {
        return Objects.requireNonNull(client, "not started");
    }

    /** {@return the address of a port of the leader} */
    InetSocketAddress leader(Port port) {
        String endpoint = Awaitility.await("there is a leader")
                .atMost(TIMEOUT)
                .until(this::leaderEndpoint, Optional::isPresent)
                .orElseThrow();
        return address(endpoint, port);
    }

    /** {@return the addresses of a port of all nodes} */
    List<InetSocketAddress> all(Port port) {
        return Stream.of(endpoints).map(it -> address(it, port)).toList();
    }

    private static InetSocketAddress address(String endpoint, Port port) {
        int colon = endpoint.lastIndexOf(':');
        return new InetSocketAddress(
                endpoint.substring(0, colon), Integer.parseInt(endpoint.substring(colon + 1)) + port.distance);
    }

    @Override
    public List<CrowdedPort> ports() {
        return List.of(LargeRequests.grpc(leader(Port.CLIENT)), LargeRequests.raft(leader(Port.RAFT)));
    }

    private Optional<String> leaderEndpoint() {
        ClusterStatus status = client().admin().nodes();
        return status.nodes().stream()
                .filter(node -> status.leader().equals(Optional.of(node.id())))
                .map(ClusterStatus.Node::endpoint)
                .findFirst();
    }

    @Override
    public long entries() {
        // Under load, no node may answer the first question in time.
        return Awaitility.await("a node tells its log index")
                .pollDelay(Duration.ZERO)
                .atMost(TIMEOUT)
                .until(this::appliedIndex, index -> index > 0);
    }

    private long appliedIndex() {
        return client().admin().nodes().nodes().stream()
                .mapToLong(ClusterStatus.Node::appliedIndex)
                .max()
                .orElseThrow();
    }

    @Override
    public BenchCaller caller(int number) {
        int application = number / CALLERS_PER_APPLICATION;
        return new Caller(
                application == 0
                        ? client()
                        : others.computeIfAbsent(application, i -> HoldfastClient.connect(endpoints)));
    }

    /** A caller with a new random owner for each lock. */
    record Caller(HoldfastClient client) implements BenchCaller {
        @Override
        public Object acquire(String name) throws InterruptedException {
            return grant(client, LockRequest.of(name).withMaxWait(LockRequest.FOREVER));
        }

        @Override
        public void release(String name, Object hold) throws InterruptedException {
            var unused = client.release((Grant) hold);
        }
    }

    private static Grant grant(HoldfastClient client, LockRequest request) throws InterruptedException {
        return switch (client.acquire(request)) {
            case Acquisition.Granted granted -> granted.grant();
            case Acquisition.NotGranted no ->
                throw new IllegalStateException(request.name() + " not granted: " + no.reason());
        };
    }

    /** Each lock has its own session, as for a worker that holds a lock for a long time. */
    @Override
    public Lost keep(int count, int ttlSeconds) throws Exception {
        AtomicLong lost = new AtomicLong();
        HoldfastClient connected = client();
        CallerThreads.each(count, i -> {
            SessionInfo session = connected.sessions().open(Duration.ofSeconds(ttlSeconds), "");
            var kept = connected.sessions().keepAlive(session, (id, reason) -> lost.incrementAndGet());
            var unused = grant(connected, LockRequest.of("kept/" + i).withOwner(new Owner.Session(kept.id())));
        });
        return lost::get;
    }

    @Override
    public long abandon(String name, int ttlSeconds) throws InterruptedException {
        Duration ttl = Duration.ofSeconds(ttlSeconds);
        return grant(client(), LockRequest.of(name).withTtl(ttl)).ttl().toMillis();
    }

    @Override
    public void fill(String prefix, int count, long endNanos) throws Exception {
        HoldfastClient connected = client();
        CallerThreads.each(
                count,
                i -> grant(
                        connected, LockRequest.of(prefix + i).withTtl(Duration.ofNanos(endNanos - System.nanoTime()))));
    }

    @Override
    public void store(String prefix, int count) throws Exception {
        fill(prefix, count, System.nanoTime() + Duration.ofHours(1).toNanos());
    }

    @Override
    public int list(String prefix) throws InterruptedException {
        return client().list(prefix, false).size();
    }

    @Override
    public long leases() {
        return client().admin().nodes().nodes().stream()
                .filter(node -> node.role().equals("LEADER"))
                .mapToLong(ClusterStatus.Node::leases)
                .findFirst()
                .orElse(Long.MAX_VALUE);
    }

    @Override
    public double snapshot() throws InterruptedException {
        long slowest = 0;
        for (ClusterStatus.Node node : client().admin().nodes().nodes()) {
            long began = System.nanoTime();
            var unused = client().admin().takeSnapshot(node.id());
            slowest = Math.max(slowest, System.nanoTime() - began);
        }
        return slowest / 1e6;
    }

    @Override
    public void read(String name) throws InterruptedException {
        var unused = client().get(name, false);
    }

    @Override
    public void readStale(String name) throws InterruptedException {
        var unused = client().stale().get(name);
    }

    @Override
    public Leadership leadership() {
        ClusterStatus status = client().admin().nodes();
        String leader = status.leader().orElseThrow();
        List<ManagedChannel> followers = status.nodes().stream()
                .filter(node -> !node.id().equals(leader))
                .map(node -> channels.computeIfAbsent(
                        node.endpoint(),
                        it -> Grpc.newChannelBuilder(it, InsecureChannelCredentials.create())
                                .build()))
                .toList();
        followers.forEach(ManagedChannel::resetConnectBackoff);
        return new Leadership(
                process(folder.resolve(leader)).orElseThrow(),
                () -> followers.stream().anyMatch(Holdfast::leads));
    }

    private static boolean leads(ManagedChannel node) {
        return ClusterServiceGrpc.newBlockingStub(node)
                        .withDeadlineAfter(TIMEOUT)
                        .withWaitForReady()
                        .getNodeStatus(GetNodeStatusRequest.getDefaultInstance())
                        .getRole()
                == Role.LEADER;
    }

    @Override
    public Callable<Boolean> newLease(Duration ttl) throws InterruptedException {
        String session = client().sessions().open(ttl, "").id();
        return () -> client().sessions().renew(session);
    }

    @Override
    public void revive() throws IOException, InterruptedException {
        var unused = up();
    }

    @Override
    public List<ProcessHandle> servers() {
        return NODES.stream()
                .flatMap(id -> process(folder.resolve(id)).stream())
                .toList();
    }

    private static Optional<ProcessHandle> process(Path node) {
        try {
            Path file = node.resolve("node.pid");
            return Files.exists(file)
                    ? ProcessHandle.of(Long.parseLong(Files.readString(file).strip()))
                            .filter(ProcessHandle::isAlive)
                    : Optional.empty();
        } catch (IOException e) {
            return Optional.empty(); // it was deleted at this moment
        }
    }

    @Override
    public void stop() throws IOException, InterruptedException {
        if (client != null) {
            client.close();
            client = null;
        }
        others.values().forEach(HoldfastClient::close);
        others.clear();
        channels.values().forEach(ManagedChannel::shutdownNow);
        channels.clear();
        if (!servers().isEmpty()) {
            var unused = run(List.of("down"));
        }
    }
}
