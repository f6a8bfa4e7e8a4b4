package io.holdfast.server.api;

import io.holdfast.core.LockTable;
import io.holdfast.core.keyspace.Budget;
import io.holdfast.server.proposer.ReplicatedStore.Answer;
import io.holdfast.server.proposer.RequestTimer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Computes the digests that clients ask for, without taking the node from other clients (invariant I8). Thread safe.
 *
 * <p>No entry is applied during a digest. A large store therefore has none, an unchanged store keeps its digest, and a
 * pause follows each computation. All requests that arrive until the end of the next computation share its result.
 */
public final class StateDigests {
    /** The most leases of a store that has a digest. */
    public static final int MAX_LEASES = 100_000;

    /** The most bytes of a store that has a digest, as {@link LockTable#bytes} counts them. */
    public static final long MAX_BYTES = 64L << 20;

    /** A pause is this many times as long as the computation before it. */
    private static final int PAUSE_FACTOR = 3;

    /** A node that was frozen during a computation must not pause for minutes. */
    private static final long MAX_PAUSE_NANOS = 1_000_000_000;

    private final Function<Function<LockTable, Summary>, CompletionStage<Answer<Summary>>> reader;
    private final RequestTimer timer;
    private final LongSupplier nanoTime;

    // Guarded by this.
    private @Nullable CompletableFuture<Answer<Summary>> next;
    private long pauseEndsNanos;

    // Used by one computation after the other.
    private long lastIndex = -1;
    private String lastDigest = "";

    /** What the status of a node says about its state. The digest is empty if none was computed. */
    record Summary(int leases, int featureLevel, String digest) {
        static Summary of(LockTable table, String digest) {
            return new Summary(table.leaseCount(), table.featureLevel(), digest);
        }
    }

    /** Creates an instance whose reader runs a query on another thread, while no entry is applied. */
    StateDigests(
            Function<Function<LockTable, Summary>, CompletionStage<Answer<Summary>>> reader,
            RequestTimer timer,
            LongSupplier nanoTime) {
        this.reader = reader;
        this.timer = timer;
        this.nanoTime = nanoTime;
        this.pauseEndsNanos = nanoTime.getAsLong();
    }

    /** {@return the units of work of a digest} Above {@link Budget#MAX_WORK}, the store has none. */
    public static long work(LockTable table) {
        return Math.max(
                Math.ceilDiv(table.leaseCount() * Budget.MAX_WORK, MAX_LEASES),
                Math.ceilDiv(table.bytes() * Budget.MAX_WORK, MAX_BYTES));
    }

    /** {@return the summary of a state that is not older than this call} */
    CompletionStage<Answer<Summary>> request() {
        CompletableFuture<Answer<Summary>> result = new CompletableFuture<>();
        long pauseNanos;
        synchronized (this) {
            if (next != null) {
                return next;
            }
            next = result;
            pauseNanos = pauseEndsNanos - nanoTime.getAsLong();
        }
        if (pauseNanos > 0) {
            var unused = timer.after(Duration.ofNanos(pauseNanos), () -> start(result));
        } else {
            start(result);
        }
        return result;
    }

    private void start(CompletableFuture<Answer<Summary>> result) {
        var unused = reader.apply(table -> compute(table, result)).whenComplete((answer, failure) -> {
            if (failure == null) {
                result.complete(answer);
            } else {
                close(result, 0);
                result.completeExceptionally(failure);
            }
        });
    }

    private Summary compute(LockTable table, CompletableFuture<Answer<Summary>> result) {
        long startNanos = nanoTime.getAsLong();
        if (table.appliedIndex() != lastIndex) {
            lastDigest = work(table) <= Budget.MAX_WORK ? table.digest() : "";
            lastIndex = table.appliedIndex();
        }
        close(result, nanoTime.getAsLong() - startNanos);
        return Summary.of(table, lastDigest);
    }

    /** Lets later requests wait for another computation. */
    @SuppressWarnings("ReferenceEquality") // the future stands for its computation
    private synchronized void close(CompletableFuture<Answer<Summary>> result, long tookNanos) {
        if (next == result) {
            next = null;
            pauseEndsNanos = nanoTime.getAsLong() + Math.min(PAUSE_FACTOR * tookNanos, MAX_PAUSE_NANOS);
        }
    }
}
