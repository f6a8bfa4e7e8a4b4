package io.holdfast.jepsen.history;

import java.util.List;
import java.util.Optional;

/**
 * One call of one client, and how it ended. All times are in ns since the history began, by the monotonic clock of the
 * machine.
 *
 * @param id unique, and in the order in which the calls started
 * @param call what the client requested
 * @param invokedNanos when the call started
 * @param completedNanos when it ended; {@link #NEVER} if it had not when the history ended
 * @param answer how it ended
 * @param lease the lease of a successful acquire or renewal
 * @param seen the tokens of all holders after a successful read, or the number that a write was meant to replace;
 *     otherwise empty
 * @param note the error or refusal; may be empty
 */
public record Operation(
        long id,
        RecordedCall call,
        long invokedNanos,
        long completedNanos,
        Answer answer,
        Optional<RecordedLease> lease,
        List<Long> seen,
        String note) {
    /** The end of an operation that had not ended when the history ended. */
    public static final long NEVER = Long.MAX_VALUE;

    /** Checks that the parts fit together. */
    public Operation {
        seen = List.copyOf(seen);
        if (completedNanos < invokedNanos) {
            throw new IllegalArgumentException("operation " + id + " completed before it was invoked");
        }
        Action action = call.action();
        boolean gives = (action == Action.ACQUIRE || action == Action.RENEW) && answer == Answer.YES;
        if (gives != lease.isPresent()) {
            throw new IllegalArgumentException("operation " + id + ": " + action + " " + answer + " with " + lease);
        }
        if (!seen.isEmpty() && action != Action.READ && action != Action.WRITE) {
            throw new IllegalArgumentException("operation " + id + ": " + action + " that saw " + seen);
        }
    }

    Operation withId(long other) {
        return new Operation(other, call, invokedNanos, completedNanos, answer, lease, seen, note);
    }

    /** {@return the operation as it was known before it ended} */
    public Operation stillOpen() {
        return new Operation(id, call, invokedNanos, NEVER, Answer.UNKNOWN, Optional.empty(), List.of(), "open");
    }

    /** {@return the name of the client} */
    public String client() {
        return call.client();
    }

    /** {@return the kind of the call} */
    public Action action() {
        return call.action();
    }

    /** {@return the name of the lock} */
    public String lock() {
        return call.lock();
    }

    /** {@return the mode of the lock} */
    public RecordedMode mode() {
        return call.mode();
    }

    /** {@return the token of the hold that the call is about, or 0} */
    public long token() {
        return call.token();
    }

    /** {@return whether it is a successful call of that kind} */
    public boolean did(Action what) {
        return action() == what && answer == Answer.YES;
    }

    /** {@return a short description for reports} */
    public String brief() {
        return "#" + id + " " + client() + " " + action() + " " + lock() + " " + millis(invokedNanos) + ".."
                + (completedNanos == NEVER ? "never" : millis(completedNanos)) + " " + answer
                + (did(Action.READ) || action() == Action.WRITE ? " saw " + seen : "")
                + lease.map(l -> " token " + l.token() + " until " + millis(l.deadlineNanos()))
                        .orElse(token() == 0 ? "" : " token " + token());
    }

    private static String millis(long nanos) {
        return nanos / 1_000_000 + "." + nanos / 100_000 % 10 + "ms";
    }
}
