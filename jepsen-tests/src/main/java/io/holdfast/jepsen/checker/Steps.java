package io.holdfast.jepsen.checker;

import static java.util.Comparator.comparingLong;

import io.holdfast.jepsen.checker.Step.Effect;
import io.holdfast.jepsen.history.Operation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Translates the operations on one lock into steps. */
final class Steps {
    /** These refusals mean that the lock had been granted, but the answer was lost. */
    private static final Set<String> WAS_GRANTED = Set.of("RELEASED", "EXPIRED", "REVOKED", "HANDED_OFF", "CONVERTED");

    private final List<Step> steps = new ArrayList<>();

    /** The earliest end of each hold, by its token. */
    private final Map<Long, Long> mayEndFrom = new HashMap<>();

    private long shortestTtlNanos = Long.MAX_VALUE;

    private Steps() {}

    /** {@return the steps in the order of their earliest time} */
    static List<Step> of(List<Operation> ofOneLock) {
        Steps all = new Steps();
        ofOneLock.forEach(all::noteLease);
        ofOneLock.forEach(all::add);
        all.steps.sort(comparingLong(Step::fromNanos));
        return List.copyOf(all.steps);
    }

    private void noteLease(Operation operation) {
        operation.lease().ifPresent(lease -> {
            mayEndFrom.merge(lease.token(), lease.earliestEndNanos(), Math::max);
            shortestTtlNanos = Math.min(shortestTtlNanos, lease.ttlNanos());
        });
    }

    private void add(Operation operation) {
        switch (operation.action()) {
            case ACQUIRE -> addAcquire(operation);
            case RENEW -> addRenewal(operation);
            case RELEASE -> addRelease(operation);
            case READ -> addRead(operation);
            case FORGET, RELY, WRITE -> {} // the store does not see these
        }
    }

    private void addAcquire(Operation operation) {
        switch (operation.answer()) {
            case YES -> {
                long token = operation.lease().orElseThrow().token();
                certain(operation, new Effect.Grant(token, operation.mode()));
                perhaps(operation, new Effect.End(token), mayEndFrom.getOrDefault(token, 0L));
            }
            case NO -> {
                if (operation.note().equals("HELD")) {
                    certain(operation, new Effect.Busy());
                } else if (WAS_GRANTED.contains(operation.note()) || mayHaveMissedGrant(operation)) {
                    grantUnknownTo(operation);
                }
            }
            case UNKNOWN -> grantUnknownTo(operation);
            case FAILED -> {}
        }
    }

    /**
     * A client that is paused while it waits may be granted the lock and lose it again. Then it only sees that its wait
     * is over.
     */
    private boolean mayHaveMissedGrant(Operation operation) {
        return operation.note().equals("TIMED_OUT")
                && operation.completedNanos() - operation.invokedNanos() > shortestTtlNanos;
    }

    private void grantUnknownTo(Operation operation) {
        perhaps(operation, new Effect.Grant(-operation.id(), operation.mode()), operation.invokedNanos());
        perhaps(operation, new Effect.End(-operation.id()), operation.invokedNanos());
    }

    private void addRenewal(Operation operation) {
        switch (operation.answer()) {
            case YES -> certain(operation, new Effect.Hold(operation.token(), true));
            case NO -> certain(operation, new Effect.Hold(operation.token(), false));
            case UNKNOWN, FAILED -> {} // a renewal only delays the end of the lease, which can be late anyway
        }
    }

    private void addRelease(Operation operation) {
        switch (operation.answer()) {
            case YES -> certain(operation, new Effect.End(operation.token()));
            case NO -> certain(operation, new Effect.Hold(operation.token(), false));
            case UNKNOWN -> perhaps(operation, new Effect.End(operation.token()), operation.invokedNanos());
            case FAILED -> {}
        }
    }

    private void addRead(Operation operation) {
        switch (operation.answer()) {
            case YES -> certain(operation, new Effect.Holders(operation.seen()));
            case NO, UNKNOWN, FAILED -> {}
        }
    }

    private void certain(Operation operation, Effect effect) {
        steps.add(new Step(effect, operation.invokedNanos(), operation.completedNanos(), true, operation));
    }

    private void perhaps(Operation operation, Effect effect, long fromNanos) {
        steps.add(new Step(effect, fromNanos, Operation.NEVER, false, operation));
    }
}
