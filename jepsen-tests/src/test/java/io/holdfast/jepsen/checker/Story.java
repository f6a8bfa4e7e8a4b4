package io.holdfast.jepsen.checker;

import io.holdfast.jepsen.history.Action;
import io.holdfast.jepsen.history.Answer;
import io.holdfast.jepsen.history.Operation;
import io.holdfast.jepsen.history.RecordedCall;
import io.holdfast.jepsen.history.RecordedLease;
import io.holdfast.jepsen.history.RecordedMode;
import io.holdfast.jepsen.history.RunHistory;
import io.holdfast.jepsen.load.Duplicates;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Builds a history line by line, with times in milliseconds. Every TTL is 1 s, every client allows 1 % of drift. */
final class Story {
    static final String LOCK = "orders/42";
    private static final long MS = 1_000_000;
    private static final long TTL = 1_000;

    private final List<Operation> operations = new ArrayList<>();
    private String lock = LOCK;
    private RecordedMode mode = RecordedMode.EXCLUSIVE;

    /** The following operations use the given lock. */
    Story on(String next) {
        lock = next;
        return this;
    }

    /** The following acquires use the given mode. */
    Story as(RecordedMode next) {
        mode = next;
        return this;
    }

    /** A lock is granted at once. */
    Story granted(String client, long token, long from, long to) {
        return grantedAfterWaiting(client, token, from, from, to);
    }

    /** A lock is granted after a wait; the last request was sent at the given time. */
    Story grantedAfterWaiting(String client, long token, long from, long sent, long to) {
        return add(client, Action.ACQUIRE, from, to, Answer.YES, lease(token, sent), 0);
    }

    /** Sets the note of the last operation. */
    Story noted(String note) {
        Operation last = operations.removeLast();
        operations.add(new Operation(
                last.id(),
                last.call(),
                last.invokedNanos(),
                last.completedNanos(),
                last.answer(),
                last.lease(),
                last.seen(),
                note));
        return this;
    }

    /** An acquire ends without a grant. */
    Story acquire(String client, long from, long to, Answer answer) {
        return add(client, Action.ACQUIRE, from, to, answer, Optional.empty(), 0);
    }

    /** A try is refused, since somebody holds the lock. */
    Story refused(String client, long from, long to) {
        return refused(client, from, to, "HELD");
    }

    /** A wait times out. */
    Story timedOut(String client, long from, long to) {
        return refused(client, from, to, "TIMED_OUT");
    }

    private Story refused(String client, long from, long to, String why) {
        RecordedCall call = new RecordedCall(client, Action.ACQUIRE, lock, mode, 0);
        operations.add(new Operation(
                operations.size() + 1, call, from * MS, to * MS, Answer.NO, Optional.empty(), List.of(), why));
        return this;
    }

    /** A query returns these holders. */
    Story saw(String client, long from, long to, Long... tokens) {
        RecordedCall call = new RecordedCall(client, Action.READ, lock, mode, 0);
        return add(call, from, to, Answer.YES, Optional.empty(), List.of(tokens));
    }

    /** A request of the last operation arrived a second time. */
    Story sentTwice() {
        return noted(Duplicates.SENT_TWICE);
    }

    Story renewed(String client, long token, long from, long to) {
        return renewedAs(client, token, token, from, to);
    }

    /** A renewal is answered with that token. */
    Story renewedAs(String client, long token, long answered, long from, long to) {
        return add(client, Action.RENEW, from, to, Answer.YES, lease(answered, from), token);
    }

    Story renewal(String client, long token, long from, long to, Answer answer) {
        return add(client, Action.RENEW, from, to, answer, Optional.empty(), token);
    }

    Story released(String client, long token, long from, long to) {
        return release(client, token, from, to, Answer.YES);
    }

    Story release(String client, long token, long from, long to, Answer answer) {
        return add(client, Action.RELEASE, from, to, answer, Optional.empty(), token);
    }

    Story forgot(String client, long token, long at) {
        return add(client, Action.FORGET, at, at, Answer.YES, Optional.empty(), token);
    }

    /** A write that was meant to replace a number is accepted or refused. */
    Story wrote(String client, long token, long before, long from, long to, Answer answer) {
        RecordedCall call = new RecordedCall(client, Action.WRITE, lock, mode, token);
        return add(call, from, to, answer, Optional.empty(), List.of(before));
    }

    RunHistory end() {
        return new RunHistory(operations);
    }

    private static Optional<RecordedLease> lease(long token, long sent) {
        return Optional.of(new RecordedLease(token, TTL * MS, sent * MS, (sent + TTL - TTL / 100) * MS));
    }

    private Story add(
            String client,
            Action action,
            long from,
            long to,
            Answer answer,
            Optional<RecordedLease> lease,
            long token) {
        RecordedCall call = new RecordedCall(client, action, lock, mode, token);
        return add(call, from, to, answer, lease, List.of());
    }

    private Story add(
            RecordedCall call, long from, long to, Answer answer, Optional<RecordedLease> lease, List<Long> seen) {
        operations.add(new Operation(operations.size() + 1, call, from * MS, to * MS, answer, lease, seen, ""));
        return this;
    }
}
