package io.holdfast.jepsen.checker;

import io.holdfast.jepsen.evidence.Evidence;
import io.holdfast.jepsen.evidence.Served;
import io.holdfast.jepsen.history.Operation;
import io.holdfast.jepsen.nemesis.InjectedFault;
import io.holdfast.jepsen.nemesis.Nemeses;
import io.holdfast.jepsen.process.NodeOutage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Clients are served again soon after a fault has ended. If the fault leaves a majority of the nodes undisturbed, they
 * are served soon after it has started. A transfer to a member that cannot lead stops no other node, unless another
 * fault is present.
 */
public final class Availability implements Checker {
    /** An election takes one or two seconds, and more on a busy machine. */
    private static final Duration LONGEST = Duration.ofSeconds(15);

    @Override
    public String name() {
        return "availability";
    }

    @Override
    public Verdict check(Evidence evidence) {
        List<String> problems = new ArrayList<>();
        for (Gap gap : gaps(evidence)) {
            long repaired = evidence.faults().stream()
                    .filter(fault -> fault.fromNanos() < gap.untilNanos())
                    .mapToLong(fault -> Math.min(excusedUntil(fault), gap.untilNanos()))
                    .max()
                    .orElse(0);
            long without = gap.untilNanos() - Math.max(gap.fromNanos(), repaired);
            if (without > LONGEST.toNanos()) {
                problems.add("no service for " + without / 1_000_000 + " ms although a majority was undisturbed, until "
                        + gap.untilNanos() / 1_000_000 + " ms");
            }
        }
        evidence.faults().stream()
                .filter(fault -> Nemeses.checksEachNode(fault.nemesis()) && ClusterRule.isAlone(fault, evidence))
                .forEach(fault -> problems.addAll(fault.violations()));
        return new Verdict(name(), evidence.served().size(), problems);
    }

    private static long excusedUntil(InjectedFault fault) {
        return Nemeses.isServiceDue(fault.nemesis()) ? fault.fromNanos() : fault.untilNanos();
    }

    /** A time in which no client was served. */
    public record Gap(long fromNanos, long untilNanos) {
        /** {@return its duration} */
        public Duration length() {
            return Duration.ofNanos(untilNanos - fromNanos);
        }

        /** {@return whether it overlaps another time} */
        boolean overlaps(long from, long until) {
            return fromNanos <= until && untilNanos >= from;
        }
    }

    /** {@return the times between two grants, and from the last grant to the end of the history} */
    public static List<Gap> gaps(Evidence evidence) {
        List<Gap> gaps = new ArrayList<>();
        long last = -1;
        for (Served served : evidence.served()) {
            if (last >= 0) {
                gaps.add(new Gap(last, served.grantedNanos()));
            }
            last = served.grantedNanos();
        }
        long end = evidence.history().operations().stream()
                .mapToLong(Operation::invokedNanos)
                .max()
                .orElse(0);
        if (last >= 0 && end > last) {
            gaps.add(new Gap(last, end));
        }
        return gaps;
    }

    /** {@return the parts of the {@link #gaps} in which a majority of the nodes listened and could reach each other} */
    public static List<Gap> gapsWithMajority(Evidence evidence) {
        List<Long> changes = evidence.faults().stream()
                .flatMap(fault -> Stream.of(fault.fromNanos(), fault.outage().untilNanos()))
                .sorted()
                .toList();
        List<Gap> parts = new ArrayList<>();
        for (Gap gap : gaps(evidence)) {
            long from = gap.fromNanos();
            boolean hadMajority = hasMajority(evidence.faults(), from);
            for (long time : changes) {
                if (time > from && time < gap.untilNanos() && hasMajority(evidence.faults(), time) != hadMajority) {
                    if (hadMajority) {
                        parts.add(new Gap(from, time));
                    }
                    from = time;
                    hadMajority = !hadMajority;
                }
            }
            if (hadMajority) {
                parts.add(new Gap(from, gap.untilNanos()));
            }
        }
        return parts;
    }

    private static boolean hasMajority(List<InjectedFault> faults, long nanos) {
        List<NodeOutage> present = faults.stream()
                .filter(fault ->
                        fault.fromNanos() <= nanos && nanos < fault.outage().untilNanos())
                .map(InjectedFault::outage)
                .toList();
        long absent = present.stream()
                .flatMap(outage -> outage.nodes().stream())
                .distinct()
                .count();
        return present.stream().allMatch(outage -> outage.clusterSize() - absent > outage.clusterSize() / 2);
    }

    /** {@return the longest time without service that overlaps a fault} */
    public static Duration longest(Evidence evidence, InjectedFault fault) {
        return gaps(evidence).stream()
                .filter(gap -> gap.overlaps(fault.fromNanos(), fault.untilNanos()))
                .map(Gap::length)
                .max(Duration::compareTo)
                .orElse(Duration.ZERO);
    }
}
