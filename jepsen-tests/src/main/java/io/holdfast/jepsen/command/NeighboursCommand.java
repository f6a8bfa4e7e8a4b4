package io.holdfast.jepsen.command;

import io.holdfast.cli.output.Durations;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.Printer;
import io.holdfast.jepsen.neighbour.ClientPort;
import io.holdfast.jepsen.neighbour.Factor;
import io.holdfast.jepsen.neighbour.NeighbourRound;
import io.holdfast.jepsen.neighbour.NeighbourRound.Result;
import io.holdfast.jepsen.neighbour.Noise;
import io.holdfast.jepsen.process.JavaCommand;
import io.holdfast.jepsen.process.RealCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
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
            "  holdfast-faults neighbours --time 10m --seed 1",
            "  holdfast-faults neighbours --port etcd --factors watchers,events --at follower"
        })
final class NeighboursCommand implements Callable<ExitCode> {
    private static final int SHOWN_VIOLATIONS = 4;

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
            names = "--checkout",
            paramLabel = "DIR",
            description = "Starts the nodes from another built checkout, such as that of a release.")
    private @Nullable Path checkout;

    @Option(
            names = "--out",
            paramLabel = "DIR",
            defaultValue = "target/neighbours",
            description = "Keeps the nodes' folders of rounds that break a rule (default: ${DEFAULT-VALUE}).")
    private Path out = Path.of("");

    @Override
    public ExitCode call() {
        List<Noise> plan = plan();
        JavaCommand java = JavaCommand.likeTheLauncher(classPath());
        Printer.note("seed " + seed + ", " + plan.size() + " rounds");
        Random random = new Random(seed);
        List<Result> results = new ArrayList<>();
        long began = System.nanoTime();
        while (hasNext(plan, results, began)) {
            Path folder = out.resolve(seed + "-" + System.currentTimeMillis()).toAbsolutePath();
            try (RealCluster cluster = NeighbourRound.startCluster(folder, java)) {
                Result result;
                do {
                    Noise noise = plan.get(results.size());
                    NeighbourRound next = new NeighbourRound(cluster, noise, Duration.ofSeconds(ttlSeconds), random);
                    next.run(round);
                    result = next.finish();
                    results.add(result);
                    print(result, began);
                } while (result.isClean() && hasNext(plan, results, began));
                if (!result.violations().isEmpty()) {
                    cluster.keepFolder();
                    Printer.result("    logs: " + folder);
                }
            }
        }
        printTable(results);
        return results.stream()
                        .allMatch(
                                it -> it.violations().isEmpty() && !it.effect().isEmpty())
                ? ExitCode.YES
                : ExitCode.NO;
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

    private String classPath() {
        if (checkout == null) {
            return JavaCommand.likeThisJvm().classPath();
        }
        Path jars = checkout.resolve("cli/target/holdfast/lib").toAbsolutePath();
        if (!Files.isDirectory(jars)) {
            throw usage(jars + " does not exist; run ./mvnw package -Dmaven.test.skip in " + checkout);
        }
        return jars + "/*";
    }

    private ParameterException usage(String message) {
        return new ParameterException(spec.commandLine(), message);
    }

    private static void print(Result result, long began) {
        Printer.result(String.format(
                Locale.ROOT,
                "%4d s  %-6s  %s%n    pause %s (%s), renewal %s, heap %d MiB; %s",
                Duration.ofNanos(System.nanoTime() - began).toSeconds(),
                result.violations().isEmpty() ? "ok" : "BROKEN",
                result.noise(),
                seconds(result.longestPause()),
                result.victim(),
                seconds(result.longestRenewal()),
                result.peakHeapMib(),
                result.effect().isEmpty() ? "the neighbour got NO ANSWER" : result.effect()));
        List<String> violations = result.violations();
        violations.stream().limit(SHOWN_VIOLATIONS).forEach(violation -> Printer.result("    " + violation));
        if (violations.size() > SHOWN_VIOLATIONS) {
            Printer.result("    and " + (violations.size() - SHOWN_VIOLATIONS) + " more");
        }
    }

    private static void printTable(List<Result> results) {
        Printer.result("\n| port | rounds | broken | worst neighbour | longest pause | longest renewal | peak heap |");
        Printer.result("|---".repeat(7) + "|");
        results.stream()
                .collect(Collectors.groupingBy(it -> it.noise().port(), TreeMap::new, Collectors.toList()))
                .forEach((port, rounds) -> {
                    Result worst = Collections.max(
                            rounds,
                            Comparator.comparing((Result it) -> !it.violations().isEmpty())
                                    .thenComparing(Result::longestPause));
                    Printer.result(String.format(
                            Locale.ROOT,
                            "| %s | %d | %d | %s | %s | %s | %d MiB |",
                            port.title(),
                            rounds.size(),
                            rounds.stream()
                                    .filter(it -> !it.violations().isEmpty())
                                    .count(),
                            worst.noise().description(),
                            longest(rounds, Result::longestPause),
                            longest(rounds, Result::longestRenewal),
                            rounds.stream().mapToInt(Result::peakHeapMib).max().orElseThrow()));
                });
    }

    private static String longest(List<Result> rounds, Function<Result, Duration> time) {
        return seconds(rounds.stream().map(time).max(Duration::compareTo).orElseThrow());
    }

    private static String seconds(Duration duration) {
        return String.format(Locale.ROOT, "%.1f s", duration.toMillis() / 1_000.0);
    }
}
