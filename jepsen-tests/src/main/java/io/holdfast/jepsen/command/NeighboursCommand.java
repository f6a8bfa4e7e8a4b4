package io.holdfast.jepsen.command;

import io.holdfast.cli.output.Durations;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.Printer;
import io.holdfast.jepsen.neighbour.ClientPort;
import io.holdfast.jepsen.neighbour.Factor;
import io.holdfast.jepsen.neighbour.FullStore;
import io.holdfast.jepsen.neighbour.NeighbourRound;
import io.holdfast.jepsen.neighbour.NeighbourRound.Result;
import io.holdfast.jepsen.neighbour.Noise;
import io.holdfast.jepsen.neighbour.RenewalOrder;
import io.holdfast.jepsen.process.JavaCommand;
import io.holdfast.jepsen.process.RealCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code holdfast-faults neighbours}. */
@Command(
        name = "neighbours",
        description =
                "Searches for a client that takes the service from others. In each round, one client uses two"
                        + " limits of a port at a time, beside quiet clients at all ports. See docs/contributors/neighbours.md.",
        footer = {
            "",
            "Examples:",
            "  holdfast-faults neighbours --secure --order --time 10m --seed 1",
            "  holdfast-faults neighbours --port etcd --factors watchers,events --at follower"
        })
final class NeighboursCommand implements Callable<ExitCode> {
    @Spec
    private CommandSpec spec;

    @Option(
            names = "--port",
            paramLabel = "NAME",
            split = ",",
            description = "The ports of the neighbour: grpc, http, redis, etcd, zookeeper (default: all).")
    private List<String> ports = List.of();

    @Option(
            names = "--factors",
            paramLabel = "NAME",
            split = ",",
            description = "With one factor, runs only its pairs; with more, only the pairs among them (default: all).")
    private List<String> factors = List.of();

    @Option(names = "--at", paramLabel = "leader|follower", description = "The node of the neighbour (default: both).")
    private @Nullable String place;

    @Option(
            names = "--time",
            paramLabel = "DURATION",
            defaultValue = "10m",
            converter = Durations.Converter.class,
            description = "No round starts after this time (default: ${DEFAULT-VALUE}).")
    private Duration time = Duration.ZERO;

    @Option(
            names = "--round",
            paramLabel = "DURATION",
            defaultValue = "4s",
            converter = Durations.Converter.class,
            description =
                    "How long a neighbour continues after it has reached its amounts (default: ${DEFAULT-VALUE}).")
    private Duration round = Duration.ZERO;

    @Option(
            names = "--ttl",
            paramLabel = "SECONDS",
            defaultValue = "5",
            description = "The TTL of the quiet clients, 4 to 40 (default: ${DEFAULT-VALUE}).")
    private int ttlSeconds;

    @Option(
            names = "--scale",
            paramLabel = "NUMBER",
            defaultValue = "1",
            description = "Multiplies the amounts of the two factors, 0 to 10 (default: ${DEFAULT-VALUE}).")
    private double scale;

    @Option(
            names = "--seed",
            paramLabel = "N",
            description = "Decides the order of the rounds (default: a random one).")
    private long seed = ThreadLocalRandom.current().nextInt(1_000_000);

    @Option(
            names = "--secure",
            description = "Uses TLS at all ports, and limited principals for the neighbour and the quiet clients.")
    private boolean isSecure;

    @Option(
            names = "--full-store",
            description = "Fills " + FullStore.FILLED_PERCENT
                    + " %% of the store before each round, and lets the neighbour add " + FullStore.NEIGHBOUR_PERCENT
                    + " %%. Needs --secure.")
    private boolean hasFullStore;

    @Option(
            names = "--order",
            description =
                    "Before the rounds, counts the log entries that pass a renewal. With --time 0s, does only that.")
    private boolean checksOrder;

    @Mixin
    private NodeCheckout checkout = new NodeCheckout();

    @Option(
            names = "--out",
            paramLabel = "DIR",
            defaultValue = "target/neighbours",
            description = "Keeps the nodes' folders of rounds that break a rule (default: ${DEFAULT-VALUE}).")
    private Path out = Path.of("");

    @Override
    public ExitCode call() {
        List<Noise> plan = plan();
        JavaCommand java = checkout.java();
        Printer.note("seed " + seed + ", " + plan.size() + " rounds");
        Random random = new Random(seed);
        boolean isInOrder = !checksOrder || checkOrder(java);
        List<Result> results = new ArrayList<>();
        long began = System.nanoTime();
        while (hasNext(plan, results, began)) {
            try (RealCluster cluster = startCluster(java, "")) {
                Optional<FullStore> store = hasFullStore ? Optional.of(new FullStore(cluster)) : Optional.empty();
                Result result;
                do {
                    store.ifPresent(FullStore::adjust);
                    Noise noise = plan.get(results.size());
                    NeighbourRound next = new NeighbourRound(cluster, noise, Duration.ofSeconds(ttlSeconds), random);
                    next.run(round);
                    if (hasFullStore) {
                        next.measureLiveHeap(); // its pauses can cause an election, which would hide other figures
                    }
                    result = next.finish();
                    results.add(result);
                    NeighbourTables.printRound(result, Duration.ofNanos(System.nanoTime() - began));
                } while (result.isClean() && hasNext(plan, results, began));
                keepIfBroken(cluster, result.violations());
            }
        }
        if (results.isEmpty()) {
            return isInOrder ? ExitCode.YES : ExitCode.NO;
        }
        boolean lacksMetrics = results.stream().allMatch(it -> it.countedRenewals() == 0);
        if (lacksMetrics) {
            Printer.result("the metrics of the nodes counted no renewals, so the rounds could not check their order");
        }
        NeighbourTables.printSummary(results);
        boolean areKept = results.stream()
                .allMatch(it -> it.violations().isEmpty() && !it.effect().isEmpty());
        return isInOrder && areKept && !(lacksMetrics && checkout.isThisCheckout()) ? ExitCode.YES : ExitCode.NO;
    }

    private RealCluster startCluster(JavaCommand java, String settings) {
        Path folder = out.resolve(seed + "-" + System.currentTimeMillis()).toAbsolutePath();
        return NeighbourRound.startCluster(folder, java, isSecure, settings);
    }

    private boolean checkOrder(JavaCommand java) {
        try (RealCluster cluster = startCluster(java, RenewalOrder.SETTINGS)) {
            RenewalOrder.Counts counts = RenewalOrder.check(cluster, new Random(seed));
            NeighbourTables.printOrder(counts);
            keepIfBroken(cluster, counts.violations());
            return counts.violations().isEmpty();
        }
    }

    private static void keepIfBroken(RealCluster cluster, List<String> violations) {
        if (!violations.isEmpty()) {
            cluster.keepFolder();
            Printer.result("    logs: " + cluster.folder());
        }
    }

    private boolean hasNext(List<Noise> plan, List<Result> results, long began) {
        return results.size() < plan.size() && System.nanoTime() - began < time.toNanos();
    }

    private List<Noise> plan() {
        requireAmong(
                "--port",
                ports,
                Arrays.stream(ClientPort.values()).map(ClientPort::title).toList());
        requireAmong(
                "--factors",
                factors,
                Arrays.stream(Factor.values()).map(Factor::title).toList());
        requireAmong("--at", place == null ? List.of() : List.of(place), List.of("leader", "follower"));
        if (ttlSeconds < 4 || ttlSeconds > NeighbourRound.MAX_TTL_SECONDS || !(scale >= 0 && scale <= 10)) {
            throw usage("--ttl must be 4 to 40, and --scale 0 to 10");
        }
        if (hasFullStore && !isSecure) {
            throw usage(
                    "--full-store needs --secure: only the share of its principal keeps the neighbour from the last room");
        }
        List<Noise> plan = Noise.all(new Random(seed), scale).stream()
                .filter(noise -> ports.isEmpty() || ports.contains(noise.port().title()))
                .filter(noise -> place == null || place.equals("leader") == noise.isAtLeader())
                .filter(noise -> noise.raised().stream()
                                .filter(it -> factors.contains(it.title()))
                                .count()
                        == Math.min(2, factors.size()))
                .toList();
        if (plan.isEmpty()) {
            throw usage(
                    "these ports have no pair of these factors; docs/contributors/neighbours.md lists the factors of each port");
        }
        return plan;
    }

    private void requireAmong(String option, List<String> given, List<String> known) {
        if (!known.containsAll(given)) {
            throw usage("unknown " + option + " in " + given + "; it must be one of " + String.join(", ", known));
        }
    }

    private ParameterException usage(String message) {
        return new ParameterException(spec.commandLine(), message);
    }
}
