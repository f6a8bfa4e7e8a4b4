package io.holdfast.jepsen.nemesis;

import io.holdfast.jepsen.process.NodeOutage;
import java.util.List;
import java.util.Objects;

/**
 * A fault that happened during a run.
 *
 * @param nemesis the name of the nemesis
 * @param what a description for people
 * @param fromNanos when it began, in ns since the start of the history
 * @param untilNanos when it was repaired, and the nodes that were starting then had opened their ports
 * @param effect what shows that it took effect; empty if nothing does
 * @param violations what the nemesis itself has seen the cluster do wrong
 * @param outage the nodes that it took away
 */
public record InjectedFault(
        String nemesis,
        String what,
        long fromNanos,
        long untilNanos,
        String effect,
        List<String> violations,
        NodeOutage outage) {
    /** Copies the list. The records of older runs have no violations and no outage. */
    public InjectedFault {
        violations = List.copyOf(Objects.requireNonNullElse(violations, List.of()));
        outage = Objects.requireNonNullElse(outage, NodeOutage.NONE);
    }

    /** {@return whether a nemesis has caused this fault, and something shows that it took effect} */
    public boolean isEffectOf(String name) {
        return nemesis.equals(name) && !effect.isEmpty();
    }

    /** {@return whether this fault was present at some time between two others} */
    public boolean overlaps(long from, long until) {
        return fromNanos <= until && untilNanos >= from;
    }

    /** {@return whether both faults were present at the same time} */
    public boolean overlaps(InjectedFault other) {
        return overlaps(other.fromNanos, other.untilNanos);
    }
}
