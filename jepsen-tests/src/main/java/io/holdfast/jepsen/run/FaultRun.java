package io.holdfast.jepsen.run;

import io.holdfast.client.HoldfastClient;
import io.holdfast.jepsen.evidence.Evidence;
import io.holdfast.jepsen.evidence.EvidenceFolder;
import io.holdfast.jepsen.evidence.FinalState;
import io.holdfast.jepsen.evidence.Served;
import io.holdfast.jepsen.health.HealthWatch;
import io.holdfast.jepsen.history.Recorder;
import io.holdfast.jepsen.history.RunHistory;
import io.holdfast.jepsen.load.ClientCaller;
import io.holdfast.jepsen.load.EventLog;
import io.holdfast.jepsen.load.LongHolds;
import io.holdfast.jepsen.load.ServiceProbe;
import io.holdfast.jepsen.load.Workload;
import io.holdfast.jepsen.nemesis.FaultSchedule;
import io.holdfast.jepsen.nemesis.FaultTargets;
import io.holdfast.jepsen.nemesis.FaultTiming;
import io.holdfast.jepsen.nemesis.InjectedFault;
import io.holdfast.jepsen.nemesis.Nemeses;
import io.holdfast.jepsen.network.ClockedHosts;
import io.holdfast.jepsen.network.Hosts;
import io.holdfast.jepsen.network.Network;
import io.holdfast.jepsen.network.NetworkHost;
import io.holdfast.jepsen.process.BadDisk;
import io.holdfast.jepsen.process.JavaCommand;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.PowerSupply;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.jepsen.process.TestPrincipals;
import io.holdfast.jepsen.spec.TraceCheck;
import io.holdfast.jepsen.wire.HarnessToken;
import io.holdfast.support.server.SmallDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * Runs clients against a cluster while faults happen, repairs everything, and collects the evidence for the checkers.
 */
public final class FaultRun {
    /** Enough for some nodes with short logs, and filled quickly. */
    private static final int SMALL_DISK_MEBIBYTES = 400;

    /** Nodes take snapshots and purge their logs all the time, so that faults happen meanwhile. */
    private static final String SETTINGS = """
        snapshot:
          log-bytes: 1MiB
          changes: 1000
          interval: 0s
          keep: 2
        """;

    private static final String TRACE = "trace.jsonl";

    /** The time for which clients continue after all faults. */
    private static final Duration AFTERWARDS = Duration.ofSeconds(3);

    /** The time for which the nodes of a release serve the clients, before all of them are upgraded. */
    private static final Duration BEFORE_UPGRADE = Duration.ofSeconds(8);

    private static final Duration PROBE_PAUSE = Duration.ofMillis(50);

    private final RunSpec spec;
    private final Path folder;
    private final JavaCommand java;
    private final JavaCommand clientJava;
    private final Progress progress;
    private Optional<Path> release = Optional.empty();

    /** Is told about the progress of a run. */
    public interface Progress {
        /** The cluster is running, and the clients have started. */
        default void started() {}

        /** A fault has started; or, if the text is empty, one has ended. */
        default void fault(String what) {}
    }

    /**
     * Does not start yet.
     *
     * @param spec what to run
     * @param folder for the evidence; it is created and must be empty
     * @param java how nodes and {@code holdfast doctor} are started
     * @param clientJava how the processes with clients are started
     * @param progress is told about the progress
     */
    public FaultRun(RunSpec spec, Path folder, JavaCommand java, JavaCommand clientJava, Progress progress) {
        this.clientJava = clientJava;
        this.spec = spec;
        this.folder = folder.toAbsolutePath();
        this.java = java;
        this.progress = progress;
    }

    /**
     * Lets the nodes of a built release serve first. They are all killed, and the faults meet the new nodes on their
     * data.
     *
     * @return this run
     */
    public FaultRun onDataOf(Path checkout) {
        release = Optional.of(checkout);
        return this;
    }

    /**
     * {@return whether traces are usable} Clock jumps change the order of their events, a full disk loses events, and a
     * restore starts another cluster.
     */
    public static boolean canTrace(RunSpec spec) {
        return Collections.disjoint(spec.nemeses(), List.of(Nemeses.CLOCKS, Nemeses.FULL_DISK, Nemeses.RESTORE));
    }

    /** {@return the same, but nodes write traces, which are copied to the evidence} */
    public static JavaCommand tracing(JavaCommand java) {
        return java.with("-D" + TraceCheck.PROPERTY + "=" + TRACE);
    }

    /**
     * Runs, with everything that the nemeses need.
     *
     * @param network connects the hosts; closed at the end
     * @return the evidence, which is also in the folder
     */
    public Evidence run(Network network) throws IOException, InterruptedException {
        Files.createDirectories(folder);
        try (SmallDisk disk = new SmallDisk(folder.resolve("disk"));
                network) {
            if (spec.nemeses().contains(Nemeses.FULL_DISK)) {
                disk.mount(SMALL_DISK_MEBIBYTES);
            }
            JavaCommand withDisk = hasNemesis(Nemeses.DISK) ? BadDisk.in(java, folder) : java;
            return run(network, hasNemesis(Nemeses.POWER) ? PowerSupply.in(withDisk, folder) : withDisk);
        }
    }

    private boolean hasNemesis(String prefix) {
        return spec.nemeses().stream().anyMatch(name -> name.startsWith(prefix));
    }

    private Evidence run(Network network, JavaCommand nodeJava) throws IOException, InterruptedException {
        EvidenceFolder evidence = new EvidenceFolder(folder);
        evidence.writeJson("run.json", spec);
        Hosts hosts = spec.nemeses().contains(Nemeses.CLOCKS) ? new ClockedHosts(network, folder) : network;
        try (ProtectedResources resources = new ProtectedResources(spec.workloads());
                RealCluster cluster = RealCluster.start(
                        folder.resolve("disk/cluster"),
                        spec.nodes(),
                        release.map(nodeJava::ofCheckout).orElse(nodeJava),
                        settings(),
                        hosts);
                HoldfastClient operator = HoldfastClient.builder()
                        .accessToken(HarnessToken.VALUE)
                        .allowUnencryptedToken(true) // nodes can be in network namespaces of this machine
                        .endpoints(endpoints(cluster))
                        .build()) {
            try {
                release.ifPresent(it -> cluster.install(nodeJava));
                evidence.write(run(network, hosts, cluster, operator, resources, evidence));
                cluster.copyLogs(folder);
                cluster.copy(TRACE, folder, TraceCheck.SUFFIX);
                return evidence.read();
            } catch (RuntimeException e) {
                cluster.keepFolder();
                throw new IllegalStateException(
                        "the run failed; the folders of its nodes are kept\n" + cluster.report(), e);
            }
        }
    }

    private Evidence run(
            Network network,
            Hosts hosts,
            RealCluster cluster,
            HoldfastClient operator,
            ProtectedResources resources,
            EvidenceFolder evidence)
            throws IOException, InterruptedException {
        if (spec.nemeses().stream().anyMatch(Nemeses::checksPermissions)) {
            TestPrincipals.requireCredentials(cluster);
        }
        long origin = System.nanoTime();
        List<FaultTiming> plan = FaultTiming.plan(spec.nemeses(), Duration.ofSeconds(spec.seconds()), spec.seed());
        List<NetworkHost> clientHosts = IntStream.rangeClosed(1, spec.clientHosts())
                .mapToObj(i -> hosts.host("c" + i))
                .toList();
        List<String> late = new CopyOnWriteArrayList<>();
        Recorder recorder = new Recorder(origin, operation -> {});
        LongHolds holds =
                new LongHolds(operator, recorder, spec.workloads().getFirst().prefix());
        try (EventLog events = new EventLog(operator, evidence.events(Evidence.OBSERVER));
                StateWatch states = new StateWatch(cluster);
                HealthWatch health = new HealthWatch(java, hosts.host("doctor"), origin)) {
            health.watch(cluster, "");
            events.watch(Workload.LOCKS);
            RunHistory history;
            List<InjectedFault> faults;
            List<Served> served;
            try (ClientLoad clients = new ClientLoad(
                            spec,
                            folder,
                            clientJava,
                            clientHosts,
                            endpoints(cluster),
                            cluster.portAddresses(),
                            resources::address,
                            origin);
                    ServiceProbe probe = new ServiceProbe("probe", new ClientCaller(operator), PROBE_PAUSE)) {
                clients.awaitCalls();
                progress.started();
                FaultTargets targets = new FaultTargets(
                        cluster, network, hosts, clients.processes(), operator, probe, holds, health, late::add);
                FaultSchedule schedule = new FaultSchedule(targets, origin, progress::fault);
                if (release.isPresent()) {
                    var unused = schedule.run(
                            List.of(new FaultTiming(Nemeses.ALL_KILL, BEFORE_UPGRADE.toMillis(), 1_000, spec.seed())));
                }
                long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(spec.seconds());
                faults = schedule.run(plan);
                TimeUnit.NANOSECONDS.sleep(end - System.nanoTime());
                network.clear();
                cluster.catchUp(FaultTargets.CATCH_UP).ifPresent(late::add);
                TimeUnit.NANOSECONDS.sleep(AFTERWARDS.toNanos());
                history = RunHistory.merged(List.of(clients.stop(), recorder.history()));
                served = probe.served().entrySet().stream()
                        .map(it -> new Served(it.getKey() - origin, it.getValue() - origin))
                        .toList();
            }
            health.stopAsking();
            FinalState after = FinalCheck.run(cluster, operator, states, Workload.LOCKS, late);
            health.diagnoseHealthy(cluster);
            return new Evidence(history, Map.of(), faults, served, after, health.record());
        }
    }

    private String settings() {
        long timeout = spec.electionTimeoutMillis();
        String raft = (timeout == 0
                        ? ""
                        : "  election-timeout-min: " + timeout + "ms\n  election-timeout-max: " + timeout * 3 / 2
                                + "ms\n")
                + (spec.nemeses().contains(Nemeses.PREFERRED_PARTITION) ? "  priority-delay: 1s\n" : "");
        String http = spec.nemeses().contains(Nemeses.NEIGHBOUR) ? RealCluster.WITH_HTTP_PORT : "";
        String pipe = spec.nemeses().contains(Nemeses.UNREAD_LOG) ? RealCluster.WITH_LOG_PIPE : "";
        return SETTINGS
                + (raft.isEmpty() ? "" : "raft:\n" + raft)
                + RealCluster.WITH_METRICS_PORT
                + http
                + pipe
                + (spec.nemeses().contains(Nemeses.UPGRADE) ? NodeProcess.OLD_VERSION : "");
    }

    private static List<String> endpoints(RealCluster cluster) {
        return List.of(cluster.endpoints().split(",", -1));
    }
}
