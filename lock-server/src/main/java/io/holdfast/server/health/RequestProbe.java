package io.holdfast.server.health;

import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;

/**
 * Finds out whether requests pass from this node to the leader and back. Thread safe.
 *
 * <p>The requests of clients show that while they succeed. Otherwise the node sends one of its own each second. A
 * request that is only slow is no failure: while it waits, the path counts as working if the leader says that it
 * serves. So load alone does not make a node unready.
 */
public final class RequestProbe {
    private static final long INTERVAL_NANOS = Duration.ofSeconds(1).toNanos();
    private static final Failure NO_ANSWER = new Failure("the leader does not answer", false);

    /** The way that the requests of clients take. No method blocks. */
    public interface Path {
        /** {@return whether any request has passed since the last call} */
        boolean takeSuccess();

        /** {@return why a request that changes nothing has failed; empty if it has passed} */
        CompletionStage<Optional<Failure>> send(Duration timeout);

        /** {@return whether another node leads, and says on the same connection that it serves} */
        CompletionStage<Boolean> isLeaderServing(Duration timeout);
    }

    /**
     * Why a request has failed.
     *
     * @param cause the reason in words
     * @param isRefusal false if it only got no answer in time, which load can cause
     */
    public record Failure(String cause, boolean isRefusal) {}

    private final Path path;
    private final Duration maxAge;
    private final LongSupplier nanoTime;

    // This object's lock guards the fields below. It is not held while the path is called.
    private OptionalLong passedAt = OptionalLong.empty();
    private OptionalLong unansweredSince = OptionalLong.empty();
    private long leaderAskedAt;
    private OptionalLong sentAt = OptionalLong.empty();
    private Failure last = NO_ANSWER;

    /** The last moment at which no request could pass anyway, because the node had no contact with a leader. */
    private long excusedAt;

    /**
     * Creates a probe for a path that nothing has passed yet.
     *
     * @param maxAge for how long a request that has passed shows that the path works
     * @param nanoTime a monotonic clock
     */
    public RequestProbe(Path path, Duration maxAge, LongSupplier nanoTime) {
        this.path = path;
        this.maxAge = maxAge;
        this.nanoTime = nanoTime;
        this.excusedAt = nanoTime.getAsLong();
        this.leaderAskedAt = excusedAt;
    }

    /**
     * Sends a request if one is due. Must be called several times a second.
     *
     * @param knowsLeader whether this node knows a leader
     * @param isUpToDate whether Raft has lately brought it the state of that leader
     */
    public void poll(boolean knowsLeader, boolean isUpToDate) {
        if (path.takeSuccess()) {
            passed();
        }
        long now = nanoTime.getAsLong();
        if (!knowsLeader || !isUpToDate) {
            excuse(now);
        }
        if (knowsLeader && startsRequest(now)) {
            var unused = path.send(maxAge).thenAccept(failure -> ended(now, failure));
        } else if (knowsLeader && startsQuestion(now)) {
            var unused = path.isLeaderServing(maxAge).thenAccept(isServing -> {
                if (isServing) {
                    passedUnlessRefused();
                }
            });
        }
    }

    private synchronized void excuse(long now) {
        excusedAt = now;
    }

    private synchronized boolean startsRequest(long now) {
        if (isWithin(passedAt, INTERVAL_NANOS, now)
                || isWithin(sentAt, INTERVAL_NANOS, now)
                || isWithin(unansweredSince, maxAge.toNanos(), now)) {
            return false;
        }
        sentAt = OptionalLong.of(now);
        unansweredSince = sentAt;
        leaderAskedAt = now;
        return true;
    }

    /** The leader's health excuses no refusal, which the router can repeat for seconds before it reports it. */
    private synchronized boolean startsQuestion(long now) {
        if (unansweredSince.isEmpty() || last.isRefusal || now - leaderAskedAt < INTERVAL_NANOS) {
            return false;
        }
        leaderAskedAt = now;
        return true;
    }

    private synchronized void ended(long startNanos, Optional<Failure> failure) {
        if (unansweredSince.equals(OptionalLong.of(startNanos))) {
            unansweredSince = OptionalLong.empty();
        }
        if (failure.isPresent()) {
            last = failure.get();
        } else {
            passed();
        }
    }

    private synchronized void passedUnlessRefused() {
        if (!last.isRefusal) {
            passed();
        }
    }

    private synchronized void passed() {
        passedAt = OptionalLong.of(nanoTime.getAsLong());
        last = NO_ANSWER;
    }

    private static boolean isWithin(OptionalLong at, long nanos, long now) {
        return at.isPresent() && now - at.getAsLong() < nanos;
    }

    /** {@return why the node is not ready; empty if a request has lately passed} */
    public synchronized Optional<Trouble> trouble() {
        long now = nanoTime.getAsLong();
        if (isWithin(passedAt, maxAge.toNanos(), now)) {
            return Optional.empty();
        }
        Duration failing = Duration.ofNanos(Math.min(now - excusedAt, now - passedAt.orElse(excusedAt)));
        return Optional.of(
                failing.compareTo(maxAge) < 0
                        ? new Trouble(Trouble.Kind.CATCHING_UP, "no request of the node has reached the leader yet")
                        : new Trouble(
                                Trouble.Kind.REQUESTS_FAIL,
                                "requests have failed for " + failing.toSeconds() + " s: " + last.cause));
    }

    /** {@return whether requests have failed for some seconds, although the node has contact with the cluster} */
    public boolean isFailing() {
        return trouble().filter(it -> it.kind() == Trouble.Kind.REQUESTS_FAIL).isPresent();
    }
}
