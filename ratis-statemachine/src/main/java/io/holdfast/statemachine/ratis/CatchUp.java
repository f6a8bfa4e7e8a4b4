package io.holdfast.statemachine.ratis;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Knows when the state of this node was last current. Readiness, permissions (invariant I9) and the age of stale reads
 * all depend on it. Thread safe.
 *
 * <p>The node has <em>caught up</em> with a moment if it asked the leader for a log index at that moment, and has
 * applied that index ({@code jepsen-tests/spec/Reads.tla}). The arrival of a message proves nothing, because the leader
 * repeats old requests, and a link can delay them for seconds. {@link LeaderQuestions} asks the questions.
 */
public final class CatchUp {
    /** A longer time between two answers means that the node had lost contact. An election takes less. */
    static final Duration LOST_CONTACT = Duration.ofSeconds(5);

    /** After it has lost contact, a node usually catches up in much less time. */
    static final Duration RETURN_GRACE = Duration.ofSeconds(2);

    /** Enough for some seconds. A node that is further behind is out of date anyway. */
    private static final int MAX_UNAPPLIED = 64;

    private record Answer(long askedNanos, long answeredNanos, long index) {}

    private final LongSupplier appliedIndex;
    private final LongSupplier nanoTime;

    // This object's lock guards all changes. The oldest answer comes first.
    private final Deque<Answer> unapplied = new ArrayDeque<>();
    private @Nullable Answer latest;
    private Optional<String> failure = Optional.empty();
    private volatile OptionalLong currentAt = OptionalLong.empty();

    /** The first answer after the contact was lost, until the node has caught up with it. */
    private volatile @Nullable Answer afterOutage;

    /**
     * Creates it for a node that has just started.
     *
     * @param appliedIndex returns the log index of the last applied entry, including lists of members
     */
    CatchUp(LongSupplier appliedIndex, LongSupplier nanoTime) {
        this.appliedIndex = appliedIndex;
        this.nanoTime = nanoTime;
    }

    /** Records the log index that the leader has named, and when the question was sent. */
    synchronized void answered(long askedNanos, long index) {
        Answer answer = new Answer(askedNanos, nanoTime.getAsLong(), index);
        if (latest != null && askedNanos - latest.askedNanos > LOST_CONTACT.toNanos()) {
            Answer earlier = afterOutage;
            afterOutage = earlier == null ? answer : new Answer(askedNanos, earlier.answeredNanos, index);
        }
        latest = answer;
        failure = Optional.empty();
        if (unapplied.size() == MAX_UNAPPLIED) {
            unapplied.removeLast();
        }
        unapplied.addLast(answer);
        update();
    }

    /** Records why a question got no answer. */
    synchronized void failed(String why) {
        failure = Optional.of(why);
    }

    private synchronized void update() {
        if (unapplied.isEmpty()) {
            return;
        }
        long applied = appliedIndex.getAsLong();
        while (!unapplied.isEmpty() && unapplied.getFirst().index <= applied) {
            currentAt = OptionalLong.of(unapplied.removeFirst().askedNanos);
        }
        Answer awaited = afterOutage;
        if (awaited != null && awaited.index <= applied) {
            afterOutage = null;
        }
    }

    /** {@return whether this node has applied all entries that were committed before its start} */
    public boolean isComplete() {
        if (currentAt.isEmpty()) {
            update();
        }
        return currentAt.isPresent();
    }

    /**
     * {@return whether the node has found a leader after it had lost contact, and needs long for what it has missed}
     */
    public boolean lagsAfterOutage() {
        if (afterOutage != null) {
            update();
        }
        Answer awaited = afterOutage;
        return awaited != null && nanoTime.getAsLong() - awaited.answeredNanos > RETURN_GRACE.toNanos();
    }

    /**
     * Returns the maximum age of the state that a later read sees.
     *
     * @return ms since the state was certainly the newest; empty if it never was since the start
     */
    public OptionalLong ageMillis() {
        update();
        OptionalLong at = currentAt;
        return at.isPresent()
                ? OptionalLong.of(TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong() - at.getAsLong()))
                : at;
    }

    /** {@return how far the cluster and this node are in the log; empty if the node has no contact with a leader} */
    public synchronized Optional<ClusterProgress> progress() {
        return Optional.ofNullable(latest)
                .filter(it -> nanoTime.getAsLong() - it.answeredNanos <= LOST_CONTACT.toNanos())
                .map(it -> new ClusterProgress(it.index, appliedIndex.getAsLong()));
    }

    /** {@return why the last question got no answer; empty if it got one} */
    public synchronized Optional<String> failure() {
        return failure;
    }
}
