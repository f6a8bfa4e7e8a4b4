package io.holdfast.server.node;

import io.holdfast.statemachine.ratis.ClusterProgress;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Measures how old the state of this node can be, for stale reads and for its health. Thread safe.
 *
 * <p>The age counts from the last moment at which this node had applied everything that the cluster had committed.
 *
 * <p>In a cluster of four or more members, a follower and an old leader can lose contact with the others together. Such
 * a leader continues until it notices that it has no majority, but it cannot commit anything. So its messages only
 * prove that it was up to date at its last commit, or, if that is longer ago, before the time for which a leader can
 * continue without a majority.
 */
final class Freshness {
    /** A longer time between two polls means that the process was frozen. The first messages after that can be old. */
    private static final long STALL_NANOS = Duration.ofSeconds(1).toNanos();

    private static final long RECOVERY_NANOS = Duration.ofMillis(500).toNanos();

    /** Enough for a few seconds. A node that is further behind is out of date anyway. */
    private static final int MAX_OBSERVATIONS = 64;

    private static final long OBSERVATION_NANOS = Duration.ofMillis(100).toNanos();

    /**
     * Number of election timeouts for which a Ratis leader can continue without a majority: it checks only after a
     * timeout without events, and then accepts answers that are one timeout old.
     */
    private static final int TIMEOUTS_WITHOUT_MAJORITY = 3;

    private final Supplier<Optional<ClusterProgress>> progress;
    private final long leaderNoticesNanos;
    private final LongSupplier nanoTime;

    // This object's lock guards all fields.
    private long polledAt;
    private long trustedFrom;
    private OptionalLong heardAt = OptionalLong.empty();
    private OptionalLong currentAt = OptionalLong.empty();

    // The last known commit index, and the time of that message.
    private long lastCommitIndex = Long.MAX_VALUE;
    private long lastCommitAt;

    // Earlier commit indexes that this node has not applied yet. Under load, a node is always a few entries behind, but
    // never out of date.
    private final Deque<Progress> observations = new ArrayDeque<>();

    /**
     * The commit index of the cluster at one moment.
     *
     * @param nanos the time of the message, by the monotonic clock
     * @param provenNanos the time at which it was certainly true
     */
    private record Progress(long nanos, long provenNanos, long commitIndex) {}

    /**
     * Creates an object for a node that was never up to date.
     *
     * @param progress the last known progress of the cluster; empty if no leader is known
     * @param electionTimeoutMax the longest election timeout
     * @param nanoTime the monotonic clock, in ns
     */
    Freshness(Supplier<Optional<ClusterProgress>> progress, Duration electionTimeoutMax, LongSupplier nanoTime) {
        this.progress = progress;
        this.leaderNoticesNanos =
                electionTimeoutMax.multipliedBy(TIMEOUTS_WITHOUT_MAJORITY).toNanos();
        this.nanoTime = nanoTime;
        this.polledAt = nanoTime.getAsLong();
        this.trustedFrom = polledAt;
    }

    /** Records the present progress. Must be called about every 250 ms. */
    synchronized void poll() {
        long now = nanoTime.getAsLong();
        if (isStalled(now)) {
            trustedFrom = now + RECOVERY_NANOS;
        }
        polledAt = now;
        look(now);
    }

    /**
     * Returns the maximum age of the state that a later read sees.
     *
     * @return ms since the state was certainly the newest; empty if it never was since the start
     */
    synchronized OptionalLong ageMillis() {
        long now = nanoTime.getAsLong();
        look(now);
        return millisSince(currentAt, now);
    }

    /**
     * Returns the time for which this node has had no contact with its leader, or has been behind it. In contrast to
     * {@link #ageMillis}, this trusts the leader.
     *
     * @return ms since this node had everything that the leader reported; empty if it never had since the start
     */
    synchronized OptionalLong silenceMillis() {
        long now = nanoTime.getAsLong();
        look(now);
        return millisSince(heardAt, now);
    }

    private static OptionalLong millisSince(OptionalLong at, long now) {
        return at.isPresent()
                ? OptionalLong.of(
                        Math.max(0, Duration.ofNanos(now - at.getAsLong()).toMillis()))
                : OptionalLong.empty();
    }

    private void look(long now) {
        if (isStalled(now) || now - trustedFrom < 0) {
            return;
        }
        progress.get().ifPresent(heard -> {
            long at = now - Duration.ofMillis(heard.millisAgo()).toNanos();
            Progress present = new Progress(at, provenNanos(heard, at), heard.commitIndex());
            Progress oldest = observations.peekFirst();
            while (oldest != null && oldest.commitIndex() <= heard.appliedIndex()) {
                currentSince(oldest);
                observations.removeFirst();
                oldest = observations.peekFirst();
            }
            if (heard.isCaughtUp()) {
                currentSince(present);
                return;
            }
            Progress latest = observations.peekLast();
            boolean isNews = latest == null || at - latest.nanos() >= OBSERVATION_NANOS;
            if (isNews && observations.size() < MAX_OBSERVATIONS) {
                observations.addLast(present);
            }
        });
    }

    private long provenNanos(ClusterProgress heard, long at) {
        long proven = heard.isFromMajority() ? at : at - leaderNoticesNanos;
        if (heard.commitIndex() > lastCommitIndex && lastCommitAt - proven > 0) {
            proven = lastCommitAt; // a new commit proves that the leader had a majority after that
        }
        lastCommitIndex = heard.commitIndex();
        lastCommitAt = at;
        return proven;
    }

    private void currentSince(Progress observation) {
        heardAt = later(heardAt, observation.nanos());
        currentAt = later(currentAt, observation.provenNanos());
    }

    private static OptionalLong later(OptionalLong known, long at) {
        return known.isEmpty() || at - known.getAsLong() > 0 ? OptionalLong.of(at) : known;
    }

    private boolean isStalled(long now) {
        return now - polledAt > STALL_NANOS;
    }
}
