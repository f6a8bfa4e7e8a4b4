package io.holdfast.cli.doctor;

import io.holdfast.client.ClusterStatus;
import io.holdfast.client.ClusterStatus.Node;
import io.holdfast.client.NodeClock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** Compares the clocks of the nodes with the clocks of this machine. */
final class ClockCheck {
    /** The largest difference between the rates of two clocks that leases allow for. */
    private static final double MAX_DRIFT = 0.01;

    /** Leases do not use the wall clock, but people compare logs by it. */
    private static final Duration MAX_OFFSET = Duration.ofSeconds(2);

    private ClockCheck() {}

    /**
     * Compares the clocks.
     *
     * @param first the cluster
     * @param later the cluster at least a second later; for a node that does not answer then, only the time is compared
     */
    static Finding check(ClusterStatus first, ClusterStatus later) {
        List<String> problems = new ArrayList<>();
        List<String> next = new ArrayList<>();
        Duration largest = Duration.ZERO;
        boolean isKnown = false;
        for (Node node : first.nodes()) {
            Optional<NodeClock> clock = node.health().clock();
            if (clock.isEmpty()) {
                continue;
            }
            isKnown = true;
            Duration offset = clock.get().ahead().abs();
            largest = largest.compareTo(offset) > 0 ? largest : offset;
            if (offset.minus(clock.get().uncertainty()).compareTo(MAX_OFFSET) > 0) {
                problems.add(node.id() + ": its wall clock is " + seconds(offset)
                        + (clock.get().ahead().isNegative() ? " behind" : " ahead of")
                        + " this machine's. Leases are not affected; times in logs and certificates are.");
                next.add("on " + node.id() + " and here: timedatectl");
            }
            clockOf(later, node).flatMap(after -> drift(clock.get(), after)).ifPresent(drift -> {
                problems.add(0, node.id() + ": its clock runs " + drift + " than this machine's; leases allow 1 %");
                next.add("on " + node.id()
                        + " and here: cat /sys/devices/system/clocksource/clocksource0/current_clocksource");
            });
        }
        return isKnown
                ? Finding.of(
                        "clocks",
                        problems,
                        next,
                        "within " + largest.toMillis() + " ms of the clock of this machine, at the same rate")
                : Finding.unknown("clocks", "these nodes do not report it");
    }

    private static Optional<NodeClock> clockOf(ClusterStatus status, Node node) {
        return status.nodes().stream()
                .filter(it -> it.id().equals(node.id()))
                .findFirst()
                .flatMap(it -> it.health().clock());
    }

    /**
     * {@return how much faster or slower the clock of a node runs; empty if the difference may be within the limit and
     * the error of the readings}
     */
    static Optional<String> drift(NodeClock earlier, NodeClock later) {
        double local = later.localNanos() - earlier.localNanos();
        double node = later.nodeNanos() - earlier.nodeNanos();
        double error = earlier.uncertainty().plus(later.uncertainty()).toNanos();
        // The clock of a node begins again when its process starts.
        if (local <= 0 || node < 0 || Math.abs(node - local) - error <= local * MAX_DRIFT) {
            return Optional.empty();
        }
        double percent = Math.abs(node - local) / local * 100;
        return Optional.of(String.format(Locale.ROOT, "%.1f %% %s", percent, node > local ? "faster" : "slower"));
    }

    private static String seconds(Duration duration) {
        return duration.toSeconds() + " s";
    }
}
