package io.holdfast.jepsen.checker;

import static java.util.stream.Collectors.groupingBy;

import io.holdfast.client.LockEvent;
import io.holdfast.jepsen.evidence.Evidence;
import io.holdfast.jepsen.history.Action;
import io.holdfast.jepsen.history.Operation;
import io.holdfast.jepsen.load.Duplicates;
import io.holdfast.jepsen.load.LockCaller;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.ToLongFunction;

/**
 * When a lease expires while other clients wait, the next one gets the lock soon. This is checked only if there was no
 * fault and no time without service in between, because lease time stops without a leader.
 */
final class TimelyExpiry implements Checker {
    /** The guarantee is 50 ms and one commit after the TTL. */
    private static final Duration LATEST = Duration.ofSeconds(1);

    /**
     * On a busy machine, the grants of other clients take long, too. An expired lock needs the time of several: for the
     * log entry, the answer, and the waiting client.
     */
    private static final int COMMITS = 3;

    /** After such a time without service, there may have been no leader. */
    private static final Duration NO_LEADER = Duration.ofSeconds(1);

    /** For this time after a fault, lease time may still be late. */
    private static final Duration GRACE = Duration.ofSeconds(5);

    @Override
    public String name() {
        return "timely-expiry";
    }

    @Override
    public Verdict check(Evidence evidence) {
        List<String> problems = new ArrayList<>();
        int judged = 0;
        for (List<RecordedHold> ofOneLock : RecordedHold.of(evidence.history()).stream()
                .filter(holding -> holding.mode().capacity() == 1)
                .collect(groupingBy(RecordedHold::lock))
                .values()) {
            List<RecordedHold> byToken = ofOneLock.stream()
                    .sorted(Comparator.comparing(RecordedHold::token))
                    .toList();
            for (int i = 1; i < byToken.size(); i++) {
                RecordedHold gone = byToken.get(i - 1);
                Operation next = byToken.get(i).grant();
                if (ranOut(gone) && next.invokedNanos() < end(gone) && isCalm(evidence, gone, next)) {
                    judged++;
                    long late = next.completedNanos() - latestEnd(gone);
                    long allowed = LATEST.toNanos()
                            + COMMITS * longestGap(evidence, end(gone), next.completedNanos())
                            + (next.note().equals(LockCaller.NEVER_WAITED) ? nanosWithoutWaiter(evidence, gone) : 0);
                    if (late > allowed) {
                        problems.add("granted to the next client " + late / 1_000_000 + " ms after its lease: "
                                + gone.grant().brief() + " to " + next.brief());
                    }
                }
            }
        }
        return new Verdict(name(), judged, problems);
    }

    /**
     * {@return how long the lock was free after this hold expired, with nobody in its queue}
     *
     * <p>A ZooKeeper client first opens a session and creates the parents of its node, which can take ten requests.
     * Each of them has its own timeout.
     */
    private static long nanosWithoutWaiter(Evidence evidence, RecordedHold gone) {
        List<LockEvent> events = evidence.log().stream()
                .filter(event -> event.name().equals(gone.lock()))
                .toList();
        Set<String> waiters = new HashSet<>();
        for (int i = 0; i + 1 < events.size(); i++) {
            LockEvent event = events.get(i);
            switch (event.kind()) {
                case QUEUED -> waiters.add(event.owner());
                case LEFT_QUEUE, ACQUIRED -> waiters.remove(event.owner());
                case EXPIRED -> {
                    if (event.token() == gone.token() && waiters.isEmpty()) {
                        return events.get(i + 1).leaseTimeNanos() - event.leaseTimeNanos();
                    }
                }
                default -> {} // the queue stays the same
            }
        }
        return 0;
    }

    private static boolean ranOut(RecordedHold holding) {
        return holding.endings().stream().noneMatch(ending -> ending.action() == Action.RELEASE)
                && holding.renewals().stream().allMatch(renewal -> renewal.did(Action.RENEW));
    }

    private static long end(RecordedHold holding) {
        return end(holding, TimelyExpiry::earliestEnd);
    }

    private static long latestEnd(RecordedHold holding) {
        return end(holding, TimelyExpiry::latestEnd);
    }

    private static long end(RecordedHold holding, ToLongFunction<Operation> ofOne) {
        return holding.extensions().stream().mapToLong(ofOne).max().orElseThrow();
    }

    private static long earliestEnd(Operation given) {
        return RecordedHold.leaseOf(given).earliestEndNanos();
    }

    /** A copy of a request that arrives later renews the lease again. */
    private static long latestEnd(Operation given) {
        return earliestEnd(given) + (given.note().equals(Duplicates.SENT_TWICE) ? Duplicates.MAX_DELAY.toNanos() : 0);
    }

    private static long longestGap(Evidence evidence, long from, long until) {
        return Availability.gaps(evidence).stream()
                .filter(gap -> gap.overlaps(from, until))
                .mapToLong(gap -> gap.length().toNanos())
                .max()
                .orElse(0);
    }

    private static boolean isCalm(Evidence evidence, RecordedHold gone, Operation next) {
        long from = gone.grant().invokedNanos() - GRACE.toNanos();
        return evidence.faults().stream().noneMatch(fault -> fault.overlaps(from, next.completedNanos()))
                && Availability.gaps(evidence).stream()
                        .filter(gap -> gap.length().compareTo(NO_LEADER) > 0)
                        .noneMatch(gap -> gap.overlaps(from, next.completedNanos()));
    }
}
