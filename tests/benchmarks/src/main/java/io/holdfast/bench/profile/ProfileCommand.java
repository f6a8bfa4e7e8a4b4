package io.holdfast.bench.profile;

import io.holdfast.bench.load.BenchResult;
import io.holdfast.bench.load.BenchWorkload;
import io.holdfast.bench.load.CompilerMeter;
import io.holdfast.bench.load.Sizes;
import io.holdfast.bench.load.WorkloadRun;
import io.holdfast.bench.profile.LoadProfile.Measurement;
import io.holdfast.bench.report.JsonLines;
import io.holdfast.bench.report.ResultFormat;
import io.holdfast.bench.system.LockSystem;
import io.holdfast.bench.system.SystemChoice;
import io.holdfast.bench.system.SystemType;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code holdfast-bench profile}. */
@Command(
        name = "profile",
        description =
                "Shows what three nodes spend for each lock: processor time, log entries, messages, memory and disk syncs.",
        footer = {
            "",
            "Starts a cluster on this machine and puts loads on it: distinct-names, one-lock, fixed-rate,"
                    + " and some of these with other clients. For each load it shows the costs of a lock that is acquired and released,"
                    + " all nodes together, and the five largest causes. These figures change little if other programs run"
                    + " at the same time; the number of locks a second does. Needs Linux and a JDK, and ss of iproute2 to count the messages between the nodes.",
            "With -o json, it shows the 40 largest causes. DIR gets the recordings of the JDK Flight Recorder.",
            "",
            "Examples:",
            "  holdfast-bench profile",
            "  holdfast-bench profile --workloads distinct-names --clients 64 --seconds 20",
            "  holdfast-bench profile --systems holdfast-etcd,holdfast-zookeeper,holdfast-zookeeper@../other"
        })
public final class ProfileCommand implements Callable<Integer> {
    @Option(
            names = "--systems",
            split = ",",
            paramLabel = "SYSTEM",
            description =
                    "holdfast: its Java client; holdfast-redis: a Redis client; holdfast-etcd: jetcd; holdfast-zookeeper: Curator (default: the first two)."
                            + " @DIR and +KEY=VALUE work as in compare.")
    private List<SystemChoice> systems =
            List.of(SystemChoice.of(SystemType.HOLDFAST), SystemChoice.of(SystemType.HOLDFAST_REDIS));

    @Option(
            names = "--workloads",
            split = ",",
            description =
                    "distinct-names, one-lock and fixed-rate (default: all; with jetcd and Curator the first two; with a Redis client the first).")
    private List<BenchWorkload> workloads = List.of();

    @Option(
            names = "--clients",
            split = ",",
            description =
                    "Callers of distinct-names (default: 1,64,1024; with jetcd and Curator 1,64; with a Redis client 64).")
    private List<Integer> clients = List.of();

    @Option(names = "--seconds", defaultValue = "6", description = "Seconds for each load (default: ${DEFAULT-VALUE}).")
    private int seconds;

    @Option(
            names = "--warm",
            defaultValue = "15",
            description = "Seconds to warm up before the first load; a third of it later (default: ${DEFAULT-VALUE}).")
    private int warmSeconds;

    @Option(
            names = "--rate",
            defaultValue = "1000",
            description = "Locks acquired and released per second in fixed-rate (default: ${DEFAULT-VALUE}).")
    private int rate;

    @Option(
            names = "--out",
            paramLabel = "DIR",
            description = "Folder for the results and the data of the nodes (default: ${DEFAULT-VALUE}).")
    private Path out = Path.of(System.getProperty("holdfast.home", ""), "target", "profile");

    @Mixin
    private ResultFormat format = new ResultFormat();

    @Override
    public Integer call() throws Exception {
        if (!CompilerMeter.isAvailable()) {
            System.err.println("holdfast-bench: 'profile' reads /proc/PID/schedstat, which only Linux has");
            return 2;
        }
        for (SystemChoice system : systems) {
            for (LoadProfile profile : profiles(system)) {
                System.out.println(format.isJson() ? JsonLines.write(profile) : profile.text());
            }
        }
        return 0;
    }

    private List<LoadProfile> profiles(SystemChoice choice) throws Exception {
        LockSystem system = choice.in(out.resolve("data").toAbsolutePath());
        Defaults defaults = Defaults.of(choice.type());
        if (!(system instanceof LockSystem.Replicated replicated)) {
            throw new IllegalArgumentException(choice.name()
                    + " cannot be profiled; use holdfast, holdfast-redis, holdfast-etcd or holdfast-zookeeper");
        }
        Thread stop = new Thread(system::stopOrWarn, "stop");
        Runtime.getRuntime().addShutdownHook(stop);
        List<Measurement> loads = new ArrayList<>();
        Recordings recordings = new Recordings(out.resolve("recordings"));
        try {
            system.start();
            recordings.start(system.servers());
            Meter meter = new Meter(system, replicated, loads);
            List<Integer> callers = clients.isEmpty() ? defaults.callers : clients;
            Sizes sizes = new Sizes(callers, warmSeconds, false, seconds, 0, List.of(), 0, 0, rate);
            WorkloadRun run = new WorkloadRun(choice.name(), system, sizes, meter::end, meter::begin);
            for (BenchWorkload workload : workloads.isEmpty() ? defaults.workloads : workloads) {
                run.run(workload);
            }
            recordings.stop();
        } finally {
            system.stopOrWarn();
            Runtime.getRuntime().removeShutdownHook(stop);
        }
        List<LoadProfile> profiles = new ArrayList<>();
        for (Measurement load : loads) {
            profiles.add(LoadProfile.of(load, recordings.between(load.begin(), load.end())));
        }
        return profiles;
    }

    /** The loads that suit a client. */
    private record Defaults(List<BenchWorkload> workloads, List<Integer> callers) {
        static Defaults of(SystemType type) {
            return switch (type) {
                case HOLDFAST_REDIS -> new Defaults(List.of(BenchWorkload.DISTINCT_NAMES), List.of(64));
                case HOLDFAST_ETCD, HOLDFAST_ZOOKEEPER ->
                    new Defaults(List.of(BenchWorkload.DISTINCT_NAMES, BenchWorkload.ONE_LOCK), List.of(1, 64));
                default ->
                    new Defaults(
                            List.of(BenchWorkload.DISTINCT_NAMES, BenchWorkload.ONE_LOCK, BenchWorkload.FIXED_RATE),
                            List.of(1, 64, 1_024));
            };
        }
    }

    /** Reads the counters of the nodes when a load begins and ends. */
    private static final class Meter {
        private final LockSystem system;
        private final LockSystem.Replicated replicated;
        private final List<Measurement> loads;
        private Instant begin = Instant.EPOCH;
        private long entries;
        private Optional<NodeMessages> messages = Optional.empty();
        private NodeCounters counters = new NodeCounters(Map.of(), 0, 0);

        Meter(LockSystem system, LockSystem.Replicated replicated, List<Measurement> loads) {
            this.system = system;
            this.replicated = replicated;
            this.loads = loads;
        }

        void begin() {
            entries = replicated.entries();
            messages = NodeMessages.read(system.servers());
            begin = Instant.now();
            counters = NodeCounters.read(system.servers());
        }

        void end(BenchResult result) {
            NodeCounters used = NodeCounters.read(system.servers()).since(counters);
            Instant end = Instant.now();
            double seconds = Duration.between(begin, end).toNanos() / 1e9;
            Optional<Long> sent = messages.flatMap(
                    before -> NodeMessages.read(system.servers()).map(it -> it.since(before)));
            loads.add(new Measurement(result, seconds, begin, end, used, replicated.entries() - entries, sent));
        }
    }
}
