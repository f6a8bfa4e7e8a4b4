package io.holdfast.jepsen.process;

import io.grpc.ChannelCredentials;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.jepsen.network.NetworkHost;
import io.holdfast.jepsen.network.NodeAddress;
import io.holdfast.jepsen.network.Site;
import io.holdfast.jepsen.wire.HarnessToken;
import io.holdfast.jepsen.wire.WireConnection;
import io.holdfast.statemachine.port.Ports;
import io.holdfast.v1.GetNodeStatusResponse;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/** One real node: its folder, and the process that runs it. Each fault returns when it has taken effect. */
public final class NodeProcess extends ManagedProcess {
    /** The configuration that keeps a node of the present version at the feature level of the last release. */
    public static final String OLD_VERSION = "upgrade:\n  max-feature-level: " + FeatureLevel.OLDEST_SERVED + "\n";

    private static final int CONNECT_TIMEOUT_MILLIS = 1_000;

    private final Site site;
    private final Extras extras;
    private final Path folder;
    private final WireConnection wire;
    private volatile List<String> command;

    /** Whether a status of the present process has named a leader. */
    private volatile boolean hasSeenLeader;

    /**
     * What a node has only if the settings of its cluster ask for it.
     *
     * @param httpAddress host:port of the HTTP API
     * @param metricsAddress host:port for metrics and health
     * @param credentials for connections to its client port
     * @param logPipe carries its output
     */
    record Extras(
            Optional<String> httpAddress,
            Optional<String> metricsAddress,
            ChannelCredentials credentials,
            Optional<LogPipe> logPipe) {}

    NodeProcess(Site site, Extras extras, Path folder, List<String> command) {
        super(site.host());
        this.site = site;
        this.extras = extras;
        this.folder = folder;
        this.command = List.copyOf(command);
        this.wire = connect();
    }

    /** {@return the name of the node} */
    public String id() {
        return site.listens().id();
    }

    /** {@return where others reach it} */
    public NodeAddress address() {
        return site.reached();
    }

    /** {@return where it listens itself; no network fault disturbs this address} */
    public NodeAddress listens() {
        return site.listens();
    }

    /** {@return host:port of its HTTP API, which it has only {@link RealCluster#WITH_HTTP_PORT}} */
    public String httpAddress() {
        return extras.httpAddress().orElseThrow(() -> new IllegalStateException(id() + " has no HTTP port"));
    }

    /** {@return host:port of its health pages, which it has only {@link RealCluster#WITH_METRICS_PORT}} */
    public String metricsAddress() {
        return extras.metricsAddress().orElseThrow(() -> new IllegalStateException(id() + " has no port for metrics"));
    }

    /** {@return the pipe for its output, which it has only {@link RealCluster#WITH_LOG_PIPE}} */
    public LogPipe logPipe() {
        return extras.logPipe().orElseThrow(() -> new IllegalStateException(id() + " logs to a file"));
    }

    /** {@return a new connection like {@link #wire()}, which the caller must close} */
    public WireConnection connect() {
        return connect(Optional.of(HarnessToken.VALUE));
    }

    /** {@return the same with another access token, or with none} */
    public WireConnection connect(Optional<String> token) {
        return new WireConnection(listens().endpoint(), token, extras.credentials());
    }

    /** {@return a connection to it that no network fault disturbs} */
    public WireConnection wire() {
        return wire;
    }

    /** {@return the folder in which it runs} */
    public Path folder() {
        return folder;
    }

    /** {@return its data folder} */
    public Path data() {
        return folder.resolve("data");
    }

    /** {@return its configuration file} */
    public Path config() {
        return folder.resolve("config.yaml");
    }

    /** {@return its log over all its processes} */
    public Path log() {
        return folder.resolve("node.log");
    }

    /** Starts a process; does not wait until it answers. */
    public void start() {
        startWith();
    }

    /** Starts a process with additional options. */
    public void startWith(String... options) {
        List<String> line = Stream.concat(command.stream(), Stream.of(options)).toList();
        hasSeenLeader = false;
        extras.logPipe()
                .ifPresentOrElse(
                        pipe -> pipe.copy(start(line, folder, ProcessBuilder.Redirect.PIPE), log()),
                        () -> start(line, folder, log()));
    }

    /** {@return whether it is configured as the {@link #OLD_VERSION}} */
    public boolean hasOldVersion() {
        return settings().contains(OLD_VERSION);
    }

    /** Installs the present version, which runs from the next start. */
    public void upgrade() {
        try {
            Files.writeString(config(), settings().replace(OLD_VERSION, ""));
        } catch (IOException e) {
            throw new UncheckedIOException("cannot change the configuration of " + id(), e);
        }
    }

    /** Installs another program, which runs from the next start. */
    public void install(JavaCommand java) {
        command = java.running(RealCluster.MAIN, "server", "--config", config().toString());
    }

    private String settings() {
        try {
            return Files.readString(config());
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read the configuration of " + id(), e);
        }
    }

    /** Removes its data. It must not run. */
    public void wipe() {
        if (isAlive()) {
            throw new IllegalStateException(id() + " is still running");
        }
        RealCluster.delete(data());
    }

    /** Replaces its data by a backup, with the command of the product. No node of the cluster may be running. */
    public void restore(Path backup) {
        wipe();
        List<String> line = new ArrayList<>(command.subList(0, command.lastIndexOf("server")));
        line.addAll(List.of("restore", backup.toString(), "--config", config().toString(), "--force-new-epoch"));
        line.add("--trust-backup-access");
        CommandProcess.Ending restore = CommandProcess.run(NetworkHost.plain(id()), line, folder);
        if (restore.exitCode() != 0) {
            throw new IllegalStateException("cannot restore " + id() + ": " + restore.output());
        }
    }

    /** {@return the exit code, once it has ended by itself} */
    public int awaitEnd(Duration timeout) {
        Awaitility.await("the end of " + id()).atMost(timeout).until(() -> crash().isPresent());
        return crash().orElseThrow();
    }

    /** Forgets that its last process has ended by itself, because that was expected. */
    void acceptEnd() {
        int unused = awaitExit(Duration.ZERO);
    }

    /** {@return its status; empty if it does not run or does not answer} */
    public Optional<GetNodeStatusResponse> status() {
        Optional<GetNodeStatusResponse> status = isRunning() ? wire.status() : Optional.empty();
        if (status.filter(it -> !it.getLeaderId().isEmpty()).isPresent()) {
            hasSeenLeader = true;
        }
        return status;
    }

    /** {@return whether it is alive, and has followed or been a leader since its start} */
    public boolean hasJoined() {
        return isAlive() && (hasSeenLeader || hasLeader());
    }

    /** {@return whether its process runs, but has not opened the port for clients yet} */
    boolean isStarting() {
        return isRunning() && !Ports.accepts(listens().host(), listens().clientPort(), CONNECT_TIMEOUT_MILLIS);
    }

    /** Makes its JVM write the stacks of all platform threads into the log. The node must have answered before. */
    public void dumpThreads() {
        signal(pid(), "QUIT");
    }

    /** {@return whether it follows or is a leader} */
    public boolean hasLeader() {
        return status().filter(it -> !it.getLeaderId().isEmpty()).isPresent();
    }

    /** {@return the lines of its log for which an operator would be called} */
    List<String> logErrors() {
        return logLines().stream().filter(line -> line.contains(" ERROR ")).toList();
    }

    /** {@return the last lines of its log} */
    public String logTail(int lines) {
        List<String> all = logLines();
        return String.join("\n", all.subList(Math.max(0, all.size() - lines), all.size()));
    }

    private List<String> logLines() {
        try {
            return Files.exists(log()) ? Files.readAllLines(log()) : List.of();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + log(), e);
        }
    }

    /** Kills the process if there is one. */
    @Override
    public void close() {
        wire.close();
        extras.logPipe().ifPresent(LogPipe::resume);
        super.close();
    }
}
