package io.holdfast.bench;

import io.holdfast.bench.load.BenchResult;
import io.holdfast.bench.load.BenchWorkload;
import io.holdfast.bench.load.Sizes;
import io.holdfast.bench.report.JsonLines;
import io.holdfast.bench.report.ResultFile;
import io.holdfast.bench.report.ResultFormat;
import io.holdfast.bench.report.RoundSummary;
import io.holdfast.bench.report.Tables;
import io.holdfast.bench.system.SystemChoice;
import io.holdfast.bench.system.SystemType;
import io.holdfast.support.server.Servers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import me.tongfei.progressbar.DelegatingProgressBarConsumer;
import me.tongfei.progressbar.ProgressBar;
import me.tongfei.progressbar.ProgressBarBuilder;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code holdfast-bench compare}. */
@Command(
        name = "compare",
        description = "Measures lock services side by side on this machine.",
        footer = {
            "",
            "Starts each lock service in turn on this machine, without data, with three servers that sync each write"
                    + " (Redis: one server; Hazelcast: log only in memory), and measures it with its own Java client."
                    + " Rounds are interleaved. The system floor is the limit of this machine: three processes that only pass on and sync two records for each lock."
                    + " Systems that are not installed are left out.",
            "",
            "Workloads:",
            "  W1  distinct-names   each of --clients callers takes its own locks",
            "  W2  one-lock         32 callers compete for one lock",
            "  W3  renewals         --leases leases with a TTL of 10 s are only renewed",
            "  W4  leader-kill      the leader is killed --kills times under 16 callers",
            "  W5  expiry           --samples leases expire while another client waits",
            "  W6  fixed-rate       --rate locks a second, also if earlier ones are late",
            "  W7  mass-expiry      --leases leases expire at one moment, beside 64 callers",
            "  W8  reads            64 callers read the holder of a lock",
            "  W9  growth           64 callers, with --growth other leases in the store",
            "  W10 overload         distinct-names beside 1,000 renewed leases",
            "  W11 crowded-ports    fixed-rate beside 5,000 silent connections, 500 slow",
            "                       ones, and 100 that send the largest request every 10 s",
            "  W12 cold-start       fixed-rate on a warm cluster, and then on a new one",
            "  W13 waiters          fixed-rate beside --clients callers that wait",
            "  W14 random-arrivals  --rate locks a second on average, at random times",
            "  W15 quiet-cluster    random-arrivals without a warm-up, after 1 and after",
            "                       10 minutes; name it first, or alone",
            "  W16 failover         one lease is renewed all the time, while the leader is",
            "                       killed --kills times, and frozen as often",
            "A JVM compiles code during its first minutes of load. So each load runs until the compilers of servers and"
                    + " callers use less than 5 %% of a core for 10 s (warmUpSeconds); neverQuiet is 1 if --max-warm came first."
                    + " compilerCpuPercent is their part of serverCpuPercent. Only Linux shows the compilers.",
            "",
            "No other programs should run at the same time. DIR keeps the figures of each round in results.jsonl. The"
                    + " printed result includes earlier rounds in DIR if only --rounds differs, so a long comparison can be made in parts.",
            "With -o json: system, workload (W1 to W16), clients, rounds, then medians (pairsPerSecond, p50Ms, p99Ms …), each also with"
                    + " Least and Most if there were several rounds.",
            "",
            "Examples:",
            "  holdfast-bench compare --quick",
            "  holdfast-bench compare --round-trip 40 --workloads random-arrivals,one-lock --rate 30",
            "  holdfast-bench compare --systems holdfast,etcd --workloads distinct-names --clients 64,256 --rounds 5",
            "  holdfast-bench compare --systems holdfast --workloads growth --rounds 1",
            "  holdfast-bench compare --systems holdfast,holdfast@../other,holdfast+snapshot.changes=50000"
        })
final class CompareCommand implements Callable<Integer> {
    private static final int LINE_MILLIS = 30_000;
    private static final int LINE_LENGTH = 100;
    private static final int MAX_ROUND_TRIP_MILLIS = 1_000;

    private static final List<BenchWorkload> QUICK_WORKLOADS =
            List.of(BenchWorkload.DISTINCT_NAMES, BenchWorkload.ONE_LOCK, BenchWorkload.EXPIRY);
    private static final Sizes QUICK = new Sizes(List.of(1, 64, 256), 5, false, 2, 1_000, List.of(1_000), 1, 5, 100);

    @Option(
            names = "--quick",
            description = "One round of distinct-names, one-lock and expiry with short runs: under three minutes.")
    private boolean isQuick;

    @Option(
            names = "--systems",
            split = ",",
            paramLabel = "SYSTEM",
            completionCandidates = SystemNames.class,
            description =
                    "The lock services (default: all except holdfast-…): ${COMPLETION-CANDIDATES}. After holdfast or holdfast-…, @DIR runs the nodes of another checkout, and each +KEY=VALUE is a setting of the nodes.")
    private List<SystemChoice> systems = Stream.of(SystemType.values())
            .filter(system -> !system.isVariant())
            .map(SystemChoice::of)
            .toList();

    @Option(
            names = "--workloads",
            split = ",",
            description =
                    "The workloads, by name or as W1 to W16: ${COMPLETION-CANDIDATES} (default: ${DEFAULT-VALUE}).")
    private List<BenchWorkload> workloads = List.of(
            BenchWorkload.DISTINCT_NAMES,
            BenchWorkload.ONE_LOCK,
            BenchWorkload.RENEWALS,
            BenchWorkload.LEADER_KILL,
            BenchWorkload.EXPIRY,
            BenchWorkload.FIXED_RATE,
            BenchWorkload.READS);

    @Option(
            names = "--clients",
            split = ",",
            description = "Callers of distinct-names, overload and waiters (default: ${DEFAULT-VALUE}).")
    private List<Integer> clients = List.of(1, 16, 64, 256, 1_024);

    @Option(
            names = "--rounds",
            defaultValue = "5",
            description = "Rounds for each lock service (default: ${DEFAULT-VALUE}).")
    private int rounds;

    @Option(
            names = "--seconds",
            defaultValue = "8",
            description = "Seconds for each figure (default: ${DEFAULT-VALUE}).")
    private int seconds;

    @Option(
            names = "--warm",
            description = "Warm up for these seconds before the first figure, and for a third of them later"
                    + " (default: until the compilers are quiet).")
    private @Nullable Integer warmSeconds;

    @Option(
            names = "--max-warm",
            paramLabel = "SECONDS",
            defaultValue = "300",
            description = "The longest wait for quiet compilers before each figure (default: ${DEFAULT-VALUE}).")
    private int maxWarmSeconds;

    @Option(
            names = "--cold",
            paramLabel = "SECONDS",
            description =
                    "First measure distinct-names and one-lock as with --warm SECONDS, and mark these figures as cold.")
    private int coldSeconds;

    @Option(
            names = "--leases",
            defaultValue = "10000",
            description = "Leases of renewals and mass-expiry (default: ${DEFAULT-VALUE}).")
    private int leases;

    @Option(
            names = "--growth",
            split = ",",
            description = "Leases of growth, one figure for each (default: ${DEFAULT-VALUE}).")
    private List<Integer> growth = List.of(1_000, 100_000, 1_000_000);

    @Option(
            names = "--kills",
            defaultValue = "2",
            description = "Killed leaders in each round of leader-kill and failover (default: ${DEFAULT-VALUE}).")
    private int kills;

    @Option(
            names = "--samples",
            defaultValue = "40",
            description = "Leases that expire in each round of expiry (default: ${DEFAULT-VALUE}).")
    private int samples;

    @Option(
            names = "--rate",
            defaultValue = "100",
            description =
                    "Locks acquired and released per second in fixed-rate, random-arrivals, crowded-ports, cold-start, quiet-cluster and waiters (default: ${DEFAULT-VALUE}).")
    private int rate;

    @Option(
            names = "--round-trip",
            paramLabel = "MS",
            description =
                    "Round trip between any two servers, and between them and the callers: 0 to 1000 ms (default: 0)."
                            + " Times are then also shown as multiples of it (p50Trips …). Needs Linux, Python 3, and access to /dev/net/tun.")
    private int roundTripMillis;

    @Option(
            names = "--out",
            paramLabel = "DIR",
            description = "Folder for the results and the data of the servers (default: ${DEFAULT-VALUE}).")
    private Path out = Path.of(System.getProperty("holdfast.home", ""), "target", "bench");

    @Mixin
    private ResultFormat format = new ResultFormat();

    /** The options that affect the results of a round. */
    private record Options(List<MeasureCommand.Plan> plans, int roundTripMillis) {}

    /** The names for the help of {@code --systems}. */
    static final class SystemNames implements Iterable<String> {
        @Override
        public Iterator<String> iterator() {
            return Stream.of(SystemType.values()).map(SystemType::id).iterator();
        }
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (roundTripMillis < 0 || roundTripMillis > MAX_ROUND_TRIP_MILLIS) {
            System.err.println("holdfast-bench: --round-trip is " + roundTripMillis + ", but must be 0 to "
                    + MAX_ROUND_TRIP_MILLIS);
            return 2;
        }
        if (maxWarmSeconds < 1 || coldSeconds < 0) {
            System.err.println("holdfast-bench: --max-warm is " + maxWarmSeconds + " and --cold is " + coldSeconds
                    + ", but the first must be at least 1, and the second at least 0");
            return 2;
        }
        List<SystemChoice> present = present();
        Options options = new Options(present.stream().map(this::plan).toList(), roundTripMillis);
        Path results = ResultFile.prepare(
                out,
                JsonLines.write(options),
                moved -> System.err.println("the earlier results have other options, and are now in " + moved));
        int steps = (isQuick ? 1 : rounds) * present.size();
        boolean isSuccessful = true;
        try (ProgressBar progress = progress(steps)) {
            for (int step = 0; step < steps; step++) {
                SystemChoice system = present.get(step % present.size());
                progress.setExtraMessage(system.name());
                isSuccessful &= measure(system, results);
                progress.step();
            }
        }
        report(results);
        return isSuccessful ? 0 : 1;
    }

    /** Shows a bar at a terminal, and otherwise a line every 30 s. */
    @SuppressWarnings("SystemConsoleNull") // with the option of the launcher, it is null without a terminal
    private static ProgressBar progress(int steps) {
        ProgressBarBuilder bar =
                new ProgressBarBuilder().setTaskName("measuring").setInitialMax(steps);
        return System.console() != null
                ? bar.build()
                : bar.setUpdateIntervalMillis(LINE_MILLIS)
                        .setConsumer(new DelegatingProgressBarConsumer(System.err::println, LINE_LENGTH))
                        .build();
    }

    private List<SystemChoice> present() {
        List<SystemChoice> present = new ArrayList<>();
        for (SystemChoice system : systems) {
            Optional<String> missing = system.in(out).missing();
            if (missing.isPresent()) {
                System.err.println(system.name() + " is left out; to include it, install " + missing.get());
            } else {
                present.add(system);
            }
        }
        return present;
    }

    private MeasureCommand.Plan plan(SystemChoice system) {
        String data = out.resolve("data").toAbsolutePath().toString();
        Sizes sizes = isQuick
                ? QUICK
                : new Sizes(
                        clients,
                        warmSeconds == null ? maxWarmSeconds : warmSeconds,
                        warmSeconds == null,
                        seconds,
                        leases,
                        growth,
                        kills,
                        samples,
                        rate);
        return new MeasureCommand.Plan(system.name(), isQuick ? QUICK_WORKLOADS : workloads, sizes, coldSeconds, data);
    }

    /** Runs one round of one lock service in its own process. If it fails, the results until then are kept. */
    private boolean measure(SystemChoice system, Path results) throws IOException, InterruptedException {
        List<String> line = new ArrayList<>();
        if (roundTripMillis > 0) {
            Path delay = Path.of(System.getProperty("holdfast.home", ""), "build-tools", "with-delay.py");
            line.addAll(List.of(delay.toString(), Integer.toString(roundTripMillis)));
        }
        line.addAll(Servers.javaCommand(
                "-Xmx2g",
                "-Dholdfast.home=" + System.getProperty("holdfast.home", ""),
                BenchMain.class.getName(),
                "measure",
                JsonLines.write(plan(system))));
        Process process = new ProcessBuilder(line)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        for (String result : process.inputReader().lines().toList()) {
            String stored = roundTripMillis == 0
                    ? result
                    : JsonLines.write(JsonLines.read(result, BenchResult.class).withRoundTrip(roundTripMillis));
            Files.writeString(results, stored + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        }
        int code = process.waitFor();
        if (code != 0) {
            System.err.println("holdfast-bench: measuring " + system.name() + " ended with exit code " + code
                    + "; the servers' logs are in " + out.resolve("data"));
        }
        return code == 0;
    }

    private void report(Path results) throws IOException {
        if (!Files.exists(results)) {
            return;
        }
        List<RoundSummary> summaries = RoundSummary.of(Files.readAllLines(results).stream()
                .map(line -> JsonLines.read(line, BenchResult.class))
                .toList());
        List<String> lines = summaries.stream().map(JsonLines::summary).toList();
        System.out.println(format.isJson() ? String.join("\n", lines) : Tables.of(summaries));
    }
}
