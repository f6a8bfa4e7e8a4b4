package io.holdfast.jepsen.checker;

import io.holdfast.jepsen.evidence.Evidence;
import io.holdfast.jepsen.history.Action;
import io.holdfast.jepsen.history.Answer;
import io.holdfast.jepsen.history.Operation;
import io.holdfast.jepsen.load.RenewingClient;
import java.time.Duration;
import java.util.List;

/**
 * A client whose lease is renewed by the client library keeps its lock, if the cluster serves other clients and the
 * client itself has no fault.
 *
 * <p>This checks the {@linkplain RenewingClient clients} that do nothing else.
 */
final class KeptLeases implements Checker {
    /** A renewal is sent after a third of the TTL, so this leaves enough time for it. */
    private static final Duration LONGEST_WITHOUT_SERVICE = Duration.ofSeconds(3);

    /** The start of the names of nemeses that pause or kill clients, or cut them off from all nodes. */
    private static final String HARMS_CLIENTS = "client-";

    @Override
    public String name() {
        return "kept-leases";
    }

    @Override
    public Verdict check(Evidence evidence) {
        List<Operation> losses = evidence.history().operations().stream()
                .filter(operation ->
                        operation.action() == Action.FORGET && operation.note().startsWith(RenewingClient.LOST))
                .toList();
        long holds = evidence.history().operations().stream()
                .filter(operation -> operation.action() == Action.ACQUIRE
                        && operation.answer() == Answer.YES
                        && operation.lease().orElseThrow().ttlNanos() == RenewingClient.TTL.toNanos()
                        && operation.lock().endsWith(lockOf(operation.client())))
                .count();
        return new Verdict(
                name(),
                (int) holds,
                losses.stream()
                        .filter(loss -> !isExcused(loss, evidence))
                        .map(loss -> loss.brief() + " was " + loss.note())
                        .toList());
    }

    private static String lockOf(String client) {
        return "/" + client.replace('/', '-');
    }

    private static boolean isExcused(Operation loss, Evidence evidence) {
        long until = loss.invokedNanos();
        long from = until - RenewingClient.TTL.toNanos();
        return evidence.faults().stream()
                        .anyMatch(fault -> fault.nemesis().startsWith(HARMS_CLIENTS) && fault.overlaps(from, until))
                || Availability.gaps(evidence).stream()
                        .anyMatch(gap ->
                                gap.length().compareTo(LONGEST_WITHOUT_SERVICE) > 0 && gap.overlaps(from, until));
    }
}
