package io.holdfast.cli.cluster;

import io.holdfast.cli.cluster.ClusterFolder.Shape;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.client.ClientBuilder;
import io.holdfast.client.ClusterStatus;
import io.holdfast.client.HoldfastClient;
import io.holdfast.server.config.ProtocolPorts;
import io.holdfast.server.node.PortChecks;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A cluster of real node processes on this machine. Node i has port + i for clients, port + 10 + i for Raft, port + 30
 * + i for browsers and HTTP clients, and one for each other protocol.
 */
public final class LocalCluster {
    private static final Shape DEFAULT = new Shape(3, 7400, false);
    private static final int MAX_NODES = 9;
    private static final int RAFT_OFFSET = 10;
    private static final int HTTP_OFFSET = 30;
    private static final int HIGHEST_PORT = 65_535 - 39; // ports up to port + 39 are reserved for the nodes
    private static final int TAIL_LINES = 20;
    private static final long POLL_MILLIS = 20;

    /** More than a node needs to transfer its leadership and stop. */
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(10);

    private final ClusterFolder folder;
    private final Consumer<String> messages;

    /**
     * What {@link #up} did.
     *
     * @param endpoints the endpoints of all nodes, separated by commas
     * @param started the ids of the nodes that were started; empty if all ran already
     * @param status the cluster
     * @param console the address of the console; empty if an earlier version made the cluster
     * @param isSecure whether clients need credentials
     * @param ports the addresses of the other ports of all nodes, by their name under {@code bind}
     */
    public record Up(
            String endpoints,
            List<String> started,
            ClusterStatus status,
            Optional<String> console,
            boolean isSecure,
            Map<String, List<String>> ports) {}

    /**
     * What {@link #down} did.
     *
     * @param stopped the ids of the nodes that stopped on SIGTERM
     * @param killed the ids of the nodes that had to be killed
     */
    public record Down(List<String> stopped, List<String> killed) {}

    /**
     * Opens the cluster in a folder. Starts nothing.
     *
     * @param root the folder, which need not exist
     * @param messages gets messages for people
     */
    public LocalCluster(Path root, Consumer<String> messages) {
        this.folder = new ClusterFolder(root.toAbsolutePath().normalize());
        this.messages = messages;
    }

    /** {@return the folder, as an absolute path} */
    public Path root() {
        return folder.root();
    }

    LocalCredentials credentials() {
        return new LocalCredentials(folder.root());
    }

    /**
     * Starts the nodes that do not run, and waits for a leader.
     *
     * @param nodes how many nodes; empty for the number that the folder has, or the default
     * @param port the port below that of the first node; empty for the same
     * @param isSecure whether the cluster must have TLS and permissions; an existing one keeps them in any case
     * @param isFresh whether to delete an existing cluster first
     * @param timeout how long to wait for a leader
     * @throws CommandFailure if the cluster cannot start. The nodes that this call has started are stopped then, unless
     *     only the leader is missing.
     */
    public Up up(Optional<Integer> nodes, Optional<Integer> port, boolean isSecure, boolean isFresh, Duration timeout)
            throws InterruptedException {
        return folder.locked(() -> {
            Optional<Shape> existing = folder.shape();
            if (isFresh && existing.isPresent()) {
                List<LocalNode> old = nodes(existing.get());
                stop(old);
                List<Path> parts =
                        new ArrayList<>(old.stream().map(LocalNode::folder).toList());
                if (existing.get().isSecure()) {
                    parts.addAll(credentials().files());
                }
                folder.delete(parts);
            }
            Shape shape = shape(nodes, port, isSecure);
            List<LocalNode> all = nodes(shape);
            String endpoints = all.stream().map(LocalNode::endpoint).collect(Collectors.joining(","));
            Map<LocalNode, Process> started = start(shape, all, endpoints);
            long end = System.nanoTime() + timeout.toNanos();
            // Wait for the ports first: gRPC waits a second after a refused connection before it tries again.
            await(end, started, () -> all.stream().allMatch(LocalNode::isListening));
            try (HoldfastClient client = client(shape, all, timeout)) {
                ClusterStatus status = awaitLeader(client, all.size(), started, end);
                if (shape.isSecure()) {
                    credentials().createPrincipals(client.admin().access(), endpoints);
                }
                return new Up(
                        endpoints,
                        started.keySet().stream().map(LocalNode::id).toList(),
                        status,
                        all.getFirst().console(),
                        shape.isSecure(),
                        ports(all));
            }
        });
    }

    private static Map<String, List<String>> ports(List<LocalNode> nodes) {
        List<String> names = new ArrayList<>(List.of("http"));
        ProtocolPorts.ALL.forEach(protocolPort -> names.add(protocolPort.name()));
        names.add("metrics");
        Map<String, List<String>> ports = new LinkedHashMap<>();
        for (String name : names) {
            nodes.forEach(node -> node.address(name)
                    .ifPresent(address ->
                            ports.computeIfAbsent(name, it -> new ArrayList<>()).add(address)));
        }
        return ports;
    }

    private HoldfastClient client(Shape shape, List<LocalNode> all, Duration timeout) {
        ClientBuilder client = HoldfastClient.builder()
                .endpoints(all.stream().map(LocalNode::endpoint).toList());
        if (shape.isSecure()) {
            client.tls(credentials().administrator());
        }
        return timeout.isPositive() ? client.timeout(timeout).build() : client.build();
    }

    /** {@return the cluster to start; options must agree with a cluster that exists} */
    private Shape shape(Optional<Integer> nodes, Optional<Integer> port, boolean isSecure) {
        Optional<Shape> existing = folder.shape();
        Shape usual = existing.orElse(DEFAULT);
        Shape wanted = new Shape(nodes.orElse(usual.nodes()), port.orElse(usual.port()), isSecure || usual.isSecure());
        if (wanted.nodes() < 1 || wanted.nodes() > MAX_NODES) {
            throw CommandFailure.usage("nodes", "--nodes is " + wanted.nodes() + "; it must be 1 to " + MAX_NODES);
        }
        int highest = wanted.isSecure() ? 65_535 - LocalNode.METRICS_OFFSET - MAX_NODES : HIGHEST_PORT;
        if (wanted.port() < 1 || wanted.port() > highest) {
            throw CommandFailure.usage("port", "--port is " + wanted.port() + "; it must be 1 to " + highest);
        }
        if (existing.isPresent() && wanted.isSecure() && !usual.isSecure()) {
            throw CommandFailure.usage(
                    "secure",
                    "the cluster in " + folder.root() + " has no TLS and no permissions; name another folder with"
                            + " --data, or delete that cluster with --fresh");
        }
        if (existing.isPresent() && !existing.get().equals(wanted)) {
            throw CommandFailure.usage(
                    nodes.isPresent() ? "nodes" : "port",
                    "the cluster in " + folder.root() + " has " + usual.nodes() + " nodes above port " + usual.port()
                            + "; name another folder with --data, or delete that cluster with --fresh");
        }
        return wanted;
    }

    private List<LocalNode> nodes(Shape shape) {
        return IntStream.rangeClosed(1, shape.nodes())
                .mapToObj(i -> new LocalNode(
                        folder.root().resolve("n" + i),
                        "n" + i,
                        shape.port() + i,
                        shape.port() + RAFT_OFFSET + i,
                        shape.port() + HTTP_OFFSET + i,
                        shape.isSecure()))
                .toList();
    }

    private Map<LocalNode, Process> start(Shape shape, List<LocalNode> all, String endpoints)
            throws InterruptedException {
        List<LocalNode> missing =
                all.stream().filter(node -> node.running().isEmpty()).toList();
        for (LocalNode node : missing) {
            node.portInUse().ifPresent(port -> {
                throw CommandFailure.usage(
                        "port",
                        "port " + port + ", which " + node.id() + " needs, is in use by another program. "
                                + PortChecks.howToFind(port)
                                + " Stop it, or choose other ports with --port. A local cluster"
                                + " uses ports up to 69 above its --port, so keep two of them 70 apart");
            });
        }
        folder.writeShape(shape);
        if (shape.isSecure() && !credentials().hasCertificates()) {
            messages.accept("making certificates");
            credentials().makeCertificates(all.stream().map(LocalNode::id).toList());
        }
        if (!missing.isEmpty()) {
            messages.accept("starting "
                    + missing.stream().map(LocalNode::id).collect(Collectors.joining(", "))
                    + ", which takes a few seconds");
        }
        Map<LocalNode, Process> started = new LinkedHashMap<>();
        for (LocalNode node : missing) {
            try {
                node.configure(all, messages);
                started.put(node, node.start());
            } catch (IOException e) {
                kill(started);
                throw nodeFailed(ExitCode.INTERNAL, "cannot start " + node.id() + ": " + e.getMessage());
            }
        }
        if (!started.isEmpty()) {
            folder.writeEndpoints(endpoints);
        }
        return started;
    }

    private static CommandFailure nodeFailed(ExitCode code, String message) {
        return new CommandFailure(code, code == ExitCode.USAGE ? "INVALID_ARGUMENT" : "NODE_FAILED", "", message);
    }

    private ClusterStatus awaitLeader(HoldfastClient client, int nodes, Map<LocalNode, Process> started, long end)
            throws InterruptedException {
        while (true) {
            ClusterStatus status = client.clusterStatus();
            boolean isLate = System.nanoTime() - end >= 0;
            if (status.leader().isPresent() && (isLate || isComplete(status, nodes))) {
                return status;
            }
            if (isLate) {
                throw new CommandFailure(
                        ExitCode.UNAVAILABLE,
                        "UNAVAILABLE",
                        "",
                        "the nodes run, but did not elect a leader in time; see the logs in " + folder.root()
                                + "/n*/node.log, and stop the nodes with 'holdfast down'");
            }
            requireAlive(started);
            Thread.sleep(POLL_MILLIS);
        }
    }

    /**
     * {@return whether all nodes serve and the leader has raised the feature level, which it does just after the start}
     */
    private static boolean isComplete(ClusterStatus status, int nodes) {
        int supported = status.nodes().stream()
                .mapToInt(ClusterStatus.Node::featureLevelKnown)
                .min()
                .orElse(0);
        return status.nodes().size() == nodes
                && status.nodes().stream().allMatch(node -> node.health().isServing())
                && status.nodes().stream().anyMatch(node -> node.featureLevel() >= supported);
    }

    private void await(long end, Map<LocalNode, Process> started, BooleanSupplier condition)
            throws InterruptedException {
        while (!condition.getAsBoolean() && System.nanoTime() - end < 0) {
            requireAlive(started);
            Thread.sleep(POLL_MILLIS);
        }
    }

    /** Fails if a node has ended during its start, and shows the end of its log, which contains the reason. */
    private void requireAlive(Map<LocalNode, Process> started) throws InterruptedException {
        for (Map.Entry<LocalNode, Process> entry : started.entrySet()) {
            if (entry.getValue().isAlive()) {
                continue;
            }
            LocalNode node = entry.getKey();
            int code = entry.getValue().exitValue();
            messages.accept("last lines of " + node.log() + ":\n" + node.logTail(TAIL_LINES));
            kill(started);
            throw nodeFailed(
                    code == ExitCode.USAGE.code() ? ExitCode.USAGE : ExitCode.INTERNAL,
                    node.id() + " ended during its start with exit code " + code + "; no node was left running");
        }
    }

    private static void kill(Map<LocalNode, Process> started) throws InterruptedException {
        started.values().forEach(Process::destroyForcibly);
        for (Map.Entry<LocalNode, Process> entry : started.entrySet()) {
            entry.getValue().waitFor();
            entry.getKey().removePidFile();
        }
    }

    /**
     * Stops the nodes that run.
     *
     * @throws CommandFailure if there is no cluster in the folder
     */
    public Down down() throws InterruptedException {
        Shape shape = folder.shape()
                .orElseThrow(() -> CommandFailure.usage("data", "there is no cluster in " + folder.root()));
        return folder.locked(() -> stop(nodes(shape)));
    }

    private Down stop(List<LocalNode> all) throws InterruptedException {
        List<LocalNode> running =
                all.stream().filter(node -> node.running().isPresent()).toList();
        running.forEach(node -> node.running().ifPresent(ProcessHandle::destroy));
        awaitStopped(running);
        List<String> stopped = new ArrayList<>();
        List<String> killed = new ArrayList<>();
        for (LocalNode node : running) {
            Optional<ProcessHandle> process = node.running();
            (process.isPresent() ? killed : stopped).add(node.id());
            process.ifPresent(it -> {
                messages.accept(node.id() + " did not stop within " + STOP_TIMEOUT.toSeconds() + " s; killed");
                it.destroyForcibly();
            });
        }
        awaitStopped(running);
        all.stream().filter(node -> node.running().isEmpty()).forEach(LocalNode::removePidFile);
        return new Down(stopped, killed);
    }

    private void awaitStopped(List<LocalNode> nodes) throws InterruptedException {
        await(
                System.nanoTime() + STOP_TIMEOUT.toNanos(),
                Map.of(),
                () -> nodes.stream().allMatch(node -> node.running().isEmpty()));
    }
}
