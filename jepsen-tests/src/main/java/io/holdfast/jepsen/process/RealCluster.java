package io.holdfast.jepsen.process;

import io.grpc.ChannelCredentials;
import io.grpc.InsecureChannelCredentials;
import io.holdfast.client.internal.shared.EndpointList;
import io.holdfast.jepsen.network.Hosts;
import io.holdfast.jepsen.network.NodeAddress;
import io.holdfast.jepsen.network.OpenNetwork;
import io.holdfast.jepsen.network.Site;
import io.holdfast.port.ProtocolPort;
import io.holdfast.server.config.ConfigException;
import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.config.ProtocolPorts;
import io.holdfast.server.node.DataFolder;
import io.holdfast.server.node.StartException;
import io.holdfast.statemachine.disk.Folders;
import io.holdfast.statemachine.port.Ports;
import io.holdfast.v1.GetNodeStatusResponse;
import io.holdfast.v1.GetNodeStatusResponse.Role;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.awaitility.core.ConditionTimeoutException;

/**
 * Real nodes on this machine, each in a folder of its own, and the faults that can happen to them.
 *
 * <p>Owned by one thread. Any thread may use the connections and {@link #leader()}.
 */
public final class RealCluster implements AutoCloseable {
    /** In the settings, makes each node listen on {@link NodeProcess#httpAddress()}. */
    public static final String WITH_HTTP_PORT = "# with an HTTP port\n";

    /** In the settings, makes each node listen on {@link NodeProcess#metricsAddress()}. */
    public static final String WITH_METRICS_PORT = "# with a port for metrics\n";

    /** In the settings, makes each node write its output to a {@link NodeProcess#logPipe()}. */
    public static final String WITH_LOG_PIPE = "# with a pipe for the log\n";

    /** In the settings, makes each node use TLS at all ports, with a certificate of {@link #authority()}. */
    public static final String WITH_TLS = "# with TLS\n";

    /** Like {@link #WITH_TLS}. Each client must also show a certificate, which names its principal at all ports. */
    public static final String WITH_CLIENT_CERTIFICATES = WITH_TLS + "# with client certificates\n";

    /** The name in the client certificate of the harness, and of its files in {@link #folder()}. It is no principal. */
    public static final String CLIENT_NAME = "harness-0000";

    /** The main class of the command {@code holdfast}. */
    public static final String MAIN = "io.holdfast.cli.Main";

    /** A JVM starts slowly if others use the same processors. */
    private static final Duration START_TIMEOUT = Duration.ofMinutes(3);

    private static final Duration POLL = Duration.ofMillis(20);
    private static final int MAX_STARTS = 5;

    private final Path folder;
    private JavaCommand java;
    private final String settings;
    private final Hosts network;
    private final List<NodeProcess> nodes = new CopyOnWriteArrayList<>();

    /** A new node gets a new name, so that no removed node seems to have returned. */
    private int lastNumber;

    /** Closed with this cluster at the latest. */
    private final List<RealCluster> twins = new ArrayList<>();

    private boolean keepFolder;

    private RealCluster(Path folder, int count, JavaCommand java, String settings, Hosts network) {
        this.folder = folder;
        this.java = java;
        this.settings = settings;
        this.network = network;
        this.lastNumber = count;
        List<Site> sites = IntStream.rangeClosed(1, count)
                .mapToObj(i -> network.site("n" + i))
                .toList();
        List<NodeAddress> all = sites.stream().map(Site::reached).toList();
        sites.forEach(site -> nodes.add(prepareNode(site, all, settings)));
        if (!EndpointList.areLoopback(
                sites.stream().map(site -> site.listens().endpoint()).toList())) {
            nodes.forEach(RealCluster::allowNewCluster);
        }
    }

    private static void allowNewCluster(NodeProcess node) {
        try {
            var unused = DataFolder.allowNewCluster(ConfigFile.load(node.config()));
        } catch (ConfigException | StartException e) {
            throw new IllegalStateException("cannot prepare " + node.id(), e);
        }
    }

    /**
     * Starts nodes n1, n2, … and waits until one is the leader and the others know it.
     *
     * @param folder for the folders of the nodes; created here, and removed by {@link #close()}
     * @param count the number of nodes
     * @param java how each is started
     */
    public static RealCluster start(Path folder, int count, JavaCommand java) {
        return start(folder, count, java, "");
    }

    /**
     * Starts nodes with settings of their own.
     *
     * @param folder for the folders of the nodes
     * @param count the number of nodes
     * @param java how each is started
     * @param settings lines of the configuration file, the same for all nodes
     */
    public static RealCluster start(Path folder, int count, JavaCommand java, String settings) {
        return start(folder, count, java, settings, new OpenNetwork());
    }

    /**
     * Starts nodes on a network that can be disturbed.
     *
     * @param folder for the folders of the nodes
     * @param count the number of nodes
     * @param java how each is started
     * @param settings lines of the configuration file, the same for all nodes
     * @param network connects the nodes; not closed here
     */
    public static RealCluster start(Path folder, int count, JavaCommand java, String settings, Hosts network) {
        for (int tries = 1; ; tries++) {
            RealCluster cluster = new RealCluster(folder, count, java, settings, network);
            try {
                cluster.heal();
                return cluster;
            } catch (RuntimeException e) {
                boolean wasPortTaken = cluster.wasPortTaken();
                String report = cluster.report();
                cluster.keepFolder = !wasPortTaken;
                cluster.close();
                if (!wasPortTaken || tries == MAX_STARTS) {
                    throw new IllegalStateException("the cluster does not start\n" + report, e);
                }
            }
        }
    }

    /** Installs another program on all nodes, which runs from their next start. */
    public void install(JavaCommand program) {
        java = program;
        nodes.forEach(node -> node.install(program));
    }

    /** {@return nodes that have not been started yet; {@link #heal} starts them} */
    public static RealCluster prepare(Path folder, int count, JavaCommand java) {
        return new RealCluster(folder, count, java, "", new OpenNetwork());
    }

    /** Writes the configuration. Everything that is not given has its default. */
    private NodeProcess prepareNode(Site site, List<NodeAddress> all, String nodeSettings) {
        Path home = folder.resolve(site.host().name());
        Path file = home.resolve("config.yaml");
        StringBuilder config = new StringBuilder(
                "cluster: harness\nnode: " + site.listens().id() + "\ndata: " + home.resolve("data") + "\nmembers:\n");
        all.forEach(node -> config.append("  - id: " + node.id() + "\n    client: " + yaml(node.endpoint())
                + "\n    raft: " + yaml(node.raftAddress()) + "\n"));
        config.append("bind:\n  client: " + yaml(site.listens().endpoint()) + "\n  raft: "
                + yaml(site.listens().raftAddress()) + "\n");
        site.listens()
                .otherPorts()
                .keySet()
                .forEach(port ->
                        config.append("  " + port + ": " + yaml(site.listens().portAddress(port)) + "\n"));
        Optional<String> http = freeAddress(site, nodeSettings.contains(WITH_HTTP_PORT));
        http.ifPresent(address -> config.append("  http: " + yaml(address) + "\n"));
        Optional<String> metrics = freeAddress(site, nodeSettings.contains(WITH_METRICS_PORT));
        metrics.ifPresent(address -> config.append("  metrics: " + yaml(address) + "\n"));
        if (!EndpointList.areLoopback(List.of(site.listens().endpoint()))) {
            config.append("access:\n  open-to-everybody: all\n"); // only this machine reaches its network namespaces
        }
        ChannelCredentials credentials = InsecureChannelCredentials.create();
        try {
            Files.createDirectories(home);
            if (authority().isPresent()) {
                NodeCertificateFiles files = new NodeCertificateFiles(folder);
                config.append(
                        files.issue(site.listens().id(), site.listens().host().replaceAll("[\\[\\]]", "")));
                if (settings.contains(WITH_CLIENT_CERTIFICATES)) {
                    config.append(files.requireClientCertificates());
                }
                credentials = files.credentials();
            }
            Files.writeString(file, config + nodeSettings);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write " + file, e);
        }
        Optional<LogPipe> pipe = nodeSettings.contains(WITH_LOG_PIPE) ? Optional.of(new LogPipe()) : Optional.empty();
        return new NodeProcess(
                site,
                new NodeProcess.Extras(http, metrics, credentials, pipe),
                home,
                java.running(MAIN, "server", "--config", file.toString()));
    }

    /** Without quotes, YAML takes an IPv6 address in brackets for a list. */
    private static String yaml(String address) {
        return address.startsWith("[") ? "'" + address + "'" : address;
    }

    private static Optional<String> freeAddress(Site site, boolean isWanted) {
        return isWanted ? Optional.of(site.listens().host() + ":" + Ports.free()) : Optional.empty();
    }

    /** {@return the authority that has signed the certificates of the nodes, if they use TLS} */
    public Optional<Path> authority() {
        return settings.contains(WITH_TLS)
                ? Optional.of(new NodeCertificateFiles(folder).authority())
                : Optional.empty();
    }

    /** Gives a node with TLS a certificate that expires at a given time. It reads the file by itself. */
    public void renewCertificate(NodeProcess node, Instant end) {
        new NodeCertificateFiles(folder).renew(node.id(), end);
    }

    /**
     * Starts one more node of the present version. It knows the others and waits until it is added as a member.
     *
     * @return the node, which is now one of {@link #nodes()}
     */
    public NodeProcess startNew() {
        lastNumber++;
        Site site = network.site("n" + lastNumber);
        List<NodeAddress> all = Stream.concat(nodes.stream().map(NodeProcess::address), Stream.of(site.reached()))
                .toList();
        NodeProcess node = prepareNode(site, all, settings.replace(NodeProcess.OLD_VERSION, ""));
        nodes.add(node);
        node.start();
        return node;
    }

    /** {@return another running cluster with the same name and node ids, which the caller must close} */
    public RealCluster startTwin() {
        return startTwin(settings);
    }

    /** {@return the same with TLS at all ports} */
    public RealCluster startTwinWithTls() {
        return startTwin(settings + WITH_TLS);
    }

    private RealCluster startTwin(String twinSettings) {
        RealCluster twin = start(folder.resolveSibling("twin-" + System.nanoTime()), nodes.size(), java, twinSettings);
        twins.add(twin);
        return twin;
    }

    /** Takes a node that has ended after its removal out of {@link #nodes()}, until {@link #startAgain}. */
    public void setAside(NodeProcess node) {
        nodes.remove(node);
        node.acceptEnd();
    }

    /** Starts a node that was set aside with an empty disk, and returns it. It waits until it is added as a member. */
    public NodeProcess startAgain(NodeProcess node) {
        node.wipe();
        node.start();
        nodes.add(node);
        nodes.sort(Comparator.comparing(NodeProcess::id));
        return node;
    }

    /** Stops a node that is no longer a member, and forgets it. */
    public void forget(NodeProcess node) {
        node.close();
        nodes.remove(node);
    }

    /** {@return the folder with the folders of the nodes} */
    public Path folder() {
        return folder;
    }

    /** {@return all nodes, in the order of their names} */
    public List<NodeProcess> nodes() {
        return List.copyOf(nodes);
    }

    /** {@return the addresses for clients, separated by commas} */
    public String endpoints() {
        return nodes.stream().map(node -> node.address().endpoint()).collect(Collectors.joining(","));
    }

    /** {@return the addresses for the clients of a port} */
    public List<String> portAddresses(String port) {
        return nodes.stream().map(node -> node.address().portAddress(port)).toList();
    }

    /** {@return the addresses of all nodes for the clients of each port, by its name} */
    public Map<String, List<String>> portAddresses() {
        return ProtocolPorts.ALL.stream()
                .collect(Collectors.toMap(ProtocolPort::name, port -> portAddresses(port.name())));
    }

    /** {@return the leader; waits until there is one that is ready} */
    public NodeProcess leader() {
        await("a leader").until(() -> presentLeader().isPresent());
        return presentLeader().orElseGet(this::leader);
    }

    /** {@return the nodes that run and are not the leader} */
    public List<NodeProcess> followers() {
        NodeProcess leader = leader();
        return nodes.stream().filter(node -> node.isRunning() && node != leader).toList();
    }

    /** {@return the present leader, if there is one that is ready; of two, the one with the later term} */
    public Optional<NodeProcess> presentLeader() {
        record Claim(NodeProcess node, long term) {}
        return nodes.stream()
                .flatMap(node -> node
                        .status()
                        .filter(status -> status.getRole() == Role.LEADER && status.getLeaderReady())
                        .map(status -> new Claim(node, status.getTerm()))
                        .stream())
                .max(Comparator.comparingLong(Claim::term))
                .map(Claim::node);
    }

    /** {@return the greatest term of the nodes that answer; 0 if none does} */
    public long term() {
        return nodes.stream()
                .flatMap(node -> node.status().stream())
                .mapToLong(GetNodeStatusResponse::getTerm)
                .max()
                .orElse(0);
    }

    /** Resumes paused nodes, starts those that are down, and waits until all follow one leader and have caught up. */
    public void heal() {
        startAll();
        new CatchUpWait(this).await(START_TIMEOUT);
    }

    /**
     * Does the same as {@link #heal()}, but does not throw if a node has not caught up in time.
     *
     * @param period how long it may take after all nodes answer. A node that makes steady progress gets up to four such
     *     periods
     * @return the progress of each node, if one is late
     */
    public Optional<String> catchUp(Duration period) {
        startAll();
        CatchUpWait wait = new CatchUpWait(this);
        try {
            await("all nodes answer")
                    .until(() -> nodes.stream().allMatch(node -> node.status().isPresent()));
        } catch (ConditionTimeoutException _) {
            return Optional.of(wait.describeDelay(START_TIMEOUT));
        }
        return wait.whileItProgresses(period);
    }

    private void startAll() {
        for (NodeProcess node : nodes) {
            if (node.isPaused()) {
                node.resume();
            } else if (!node.isAlive()) {
                node.start();
            }
        }
    }

    private boolean wasPortTaken() {
        return nodes.stream()
                .anyMatch(node -> node.crash().isPresent() && node.logTail(20).contains("in use"));
    }

    static ConditionFactory await(String what) {
        return Awaitility.await(what)
                .pollDelay(Duration.ZERO)
                .pollInterval(POLL)
                .atMost(START_TIMEOUT);
    }

    /** {@return nodes that ended by themselves, and errors in the logs} */
    public List<String> complaints() {
        List<String> complaints = new ArrayList<>();
        for (NodeProcess node : nodes) {
            node.crash().ifPresent(exit -> complaints.add(node.id() + " ended by itself with exit code " + exit));
            node.logErrors().forEach(line -> complaints.add(node.id() + " logged: " + line));
        }
        return complaints;
    }

    /** {@return the last lines of each log, and where the whole log is} */
    public String report() {
        return nodes.stream()
                .map(node -> "--- " + node.log() + "\n" + node.logTail(20))
                .collect(Collectors.joining("\n"));
    }

    /** Copies the log of each node into a folder, as {@code n1.log} and so on. */
    public void copyLogs(Path to) throws IOException {
        copy("node.log", to, ".log");
    }

    /**
     * Copies a file of each node that ever was in the cluster, unless the node has no such file.
     *
     * @param name the name of the file in the folder of the node
     * @param to the folder for the copies
     * @param suffix follows the name of the node in the name of the copy
     */
    public void copy(String name, Path to, String suffix) throws IOException {
        for (int i = 1; i <= lastNumber; i++) {
            Path file = folder.resolve("n" + i).resolve(name);
            if (Files.exists(file)) {
                Files.copy(file, to.resolve("n" + i + suffix), StandardCopyOption.REPLACE_EXISTING);
            }
        }
    }

    /** Keeps the folder after {@link #close()}, to find the cause of a failure. */
    public void keepFolder() {
        keepFolder = true;
    }

    /** Kills all nodes. */
    @Override
    public void close() {
        twins.forEach(RealCluster::close);
        nodes.forEach(NodeProcess::close);
        if (!keepFolder) {
            delete(folder);
        }
    }

    static void delete(Path folder) {
        try {
            Folders.delete(folder);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot remove " + folder, e);
        }
    }
}
