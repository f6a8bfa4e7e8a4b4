package io.holdfast.jepsen.command;

import io.holdfast.cli.output.Printer;
import io.holdfast.jepsen.neighbour.ClientPort;
import io.holdfast.jepsen.neighbour.NeighbourRound.Result;
import io.holdfast.jepsen.neighbour.QuietRole;
import io.holdfast.jepsen.neighbour.QuietRole.Task;
import io.holdfast.jepsen.neighbour.RenewalOrder;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;

/** Prints the results of {@code holdfast-faults neighbours}. */
final class NeighbourTables {
    private static final int SHOWN_VIOLATIONS = 4;

    private NeighbourTables() {}

    static void printOrder(RenewalOrder.Counts counts) {
        Printer.result("order   " + verdict(counts.violations())
                + "  log entries with scripts during one renewal (median; at most " + RenewalOrder.MAX_ENTRIES + ")");
        for (boolean isAtLeader : List.of(true, false)) {
            Printer.result(counts.entries().entrySet().stream()
                    .filter(it -> it.getKey().isAtLeader() == isAtLeader)
                    .map(it -> title(it.getKey().port(), it.getKey().task()) + " " + it.getValue())
                    .collect(Collectors.joining(", ", isAtLeader ? "    leader: " : "    follower: ", "")));
        }
        printViolations(counts.violations());
    }

    static void printRound(Result result, Duration elapsed) {
        Printer.result(String.format(
                Locale.ROOT,
                "%4d s  %-6s  %s%n    %s; %s; heap %s live, %s with garbage%n    %s",
                elapsed.toSeconds(),
                verdict(result.violations()),
                result.noise(),
                slowest(result, QuietRole::isHolder),
                slowest(result, role -> !role.isHolder()),
                percent(result.liveHeapPercent()),
                percent(result.peakHeapPercent()),
                result.effect().isEmpty() ? "the neighbour got NO ANSWER" : result.effect()));
        printViolations(result.violations());
    }

    static void printViolations(List<String> violations) {
        violations.stream().limit(SHOWN_VIOLATIONS).forEach(violation -> Printer.result("    " + violation));
        if (violations.size() > SHOWN_VIOLATIONS) {
            Printer.result("    and " + (violations.size() - SHOWN_VIOLATIONS) + " more");
        }
    }

    /** Prints the worst figures by the port of the quiet client, by the port of the neighbour, and of all rounds. */
    static void printSummary(List<Result> results) {
        header("quiet client", "renewal, leader", "renewal, follower", "acquire, leader", "acquire, follower");
        for (ClientPort port : ClientPort.values()) {
            printQuietClient(results, port, Task.RENEW);
            if (port == ClientPort.REDIS) {
                printQuietClient(results, port, Task.RENEW_BY_SCRIPT);
            }
        }
        header("neighbour", "rounds", "broken", "worst round", "renewal", "acquire", "live heap", "with garbage");
        results.stream()
                .collect(Collectors.groupingBy(it -> it.noise().port(), TreeMap::new, Collectors.toList()))
                .forEach(NeighbourTables::printNeighbour);
        boolean hasLiveHeap = results.stream().anyMatch(it -> it.liveHeapPercent() > 0);
        Printer.result(String.format(
                Locale.ROOT,
                "%nOf %d rounds, %d broke a rule. A quiet client waited at most %s for a renewal and %s for an acquire%s",
                results.size(),
                broken(results),
                longest(results, QuietRole::isHolder),
                longest(results, role -> !role.isHolder()),
                hasLiveHeap ? ". The live heap reached " + highest(results, Result::liveHeapPercent) : ""));
    }

    private static void printQuietClient(List<Result> results, ClientPort port, Task renewal) {
        row(
                title(port, renewal),
                longest(results, new QuietRole(port, renewal, true)::equals),
                longest(results, new QuietRole(port, renewal, false)::equals),
                renewal == Task.RENEW ? longest(results, new QuietRole(port, Task.ACQUIRE, true)::equals) : "-",
                renewal == Task.RENEW ? longest(results, new QuietRole(port, Task.ACQUIRE, false)::equals) : "-");
    }

    private static void printNeighbour(ClientPort port, List<Result> rounds) {
        Result worst = Collections.max(
                rounds,
                Comparator.comparing((Result it) -> !it.violations().isEmpty())
                        .thenComparing(it -> Collections.max(it.pauses().values())));
        row(
                port.title(),
                Integer.toString(rounds.size()),
                Long.toString(broken(rounds)),
                worst.noise().description(),
                longest(rounds, QuietRole::isHolder),
                longest(rounds, role -> !role.isHolder()),
                highest(rounds, Result::liveHeapPercent),
                highest(rounds, Result::peakHeapPercent));
    }

    private static String title(ClientPort port, Task task) {
        return port.title() + (task == Task.RENEW_BY_SCRIPT ? " script" : "");
    }

    private static String verdict(List<String> violations) {
        return violations.isEmpty() ? "ok" : "BROKEN";
    }

    private static long broken(List<Result> rounds) {
        return rounds.stream().filter(it -> !it.violations().isEmpty()).count();
    }

    private static String slowest(Result round, Predicate<QuietRole> roles) {
        return round.pauses().entrySet().stream()
                .filter(it -> roles.test(it.getKey()))
                .max(Map.Entry.comparingByValue())
                .map(it -> it.getKey() + " " + seconds(it.getValue()))
                .orElseThrow();
    }

    private static String longest(List<Result> rounds, Predicate<QuietRole> roles) {
        return rounds.stream()
                .flatMap(round -> round.pauses().entrySet().stream())
                .filter(it -> roles.test(it.getKey()))
                .map(Map.Entry::getValue)
                .max(Duration::compareTo)
                .map(NeighbourTables::seconds)
                .orElse("-");
    }

    private static String highest(List<Result> rounds, ToIntFunction<Result> heap) {
        return percent(rounds.stream().mapToInt(heap).max().orElse(0));
    }

    private static String percent(int value) {
        return value == 0 ? "unknown" : value + " %";
    }

    static String seconds(Duration duration) {
        return String.format(Locale.ROOT, "%.2f s", duration.toMillis() / 1_000.0);
    }

    /** Starts a Markdown table. */
    static void header(String... titles) {
        Printer.result("");
        row(titles);
        Printer.result("|---".repeat(titles.length) + "|");
    }

    static void row(String... cells) {
        Printer.result("| " + String.join(" | ", cells) + " |");
    }
}
