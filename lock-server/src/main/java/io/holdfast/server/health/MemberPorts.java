package io.holdfast.server.health;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Notices on the leader that a member runs, but that no connection to its client port is possible. Thread safe.
 *
 * <p>Requests do not need that connection yet. But the leader cannot raise the feature level without it, and cannot
 * forward requests after that member has become the leader.
 */
public final class MemberPorts {
    private static final long INTERVAL_NANOS = Duration.ofSeconds(2).toNanos();

    /** A node that starts answers Raft a moment before it opens its client port. */
    private static final long PATIENCE_NANOS = Duration.ofSeconds(10).toNanos();

    private final Function<String, CompletionStage<Optional<String>>> connect;
    private final LongSupplier nanoTime;

    // This object's lock guards the fields below.
    private final Map<String, Failure> failures = new TreeMap<>();
    private Set<String> running = Set.of();
    private long askedAt;

    private record Failure(long firstNanos, long lastNanos, String cause) {}

    /**
     * Creates it without known failures.
     *
     * @param connect returns, without blocking, why there is no connection to a member; empty if there is one
     * @param nanoTime a monotonic clock
     */
    public MemberPorts(Function<String, CompletionStage<Optional<String>>> connect, LongSupplier nanoTime) {
        this.connect = connect;
        this.nanoTime = nanoTime;
        this.askedAt = nanoTime.getAsLong();
    }

    /**
     * Tries the connections if that is due. Must be called several times a second.
     *
     * @param followers the members that answer this node in Raft; none unless it leads
     */
    public void poll(Set<String> followers) {
        synchronized (this) {
            running = new HashSet<>(followers);
            failures.keySet().retainAll(followers);
            if (nanoTime.getAsLong() - askedAt < INTERVAL_NANOS) {
                return;
            }
            askedAt = nanoTime.getAsLong();
        }
        followers.forEach(id -> connect.apply(id).thenAccept(failure -> tried(id, failure)));
    }

    private synchronized void tried(String id, Optional<String> failure) {
        Failure before = failures.remove(id);
        if (failure.isPresent() && running.contains(id)) {
            long now = nanoTime.getAsLong();
            failures.put(id, new Failure(before == null ? now : before.firstNanos, now, failure.get()));
        }
    }

    /** {@return the problem if all attempts to reach a member have failed for some time} */
    public synchronized Optional<Trouble> trouble() {
        List<String> causes = failures.values().stream()
                .filter(it -> it.lastNanos - it.firstNanos >= PATIENCE_NANOS)
                .map(Failure::cause)
                .toList();
        return causes.isEmpty()
                ? Optional.empty()
                : Optional.of(new Trouble(
                        Trouble.Kind.MEMBER_UNREACHABLE,
                        "a member answers at its Raft port, but not at its client port: " + String.join("; ", causes)));
    }
}
