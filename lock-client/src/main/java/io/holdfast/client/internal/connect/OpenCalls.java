package io.holdfast.client.internal.connect;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the calls of a {@link SharedStream} that wait for a response, and fails each of them at its deadline. Thread
 * safe.
 *
 * <p>There is one timer, for the earliest deadline. If each virtual thread waited with its own time limit, the JDK
 * would wake its timer thread twice for each call.
 */
final class OpenCalls {
    /** Minimum time between two checks, because each one reads all calls. */
    private static final long CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    private static final ScheduledThreadPoolExecutor TIMER = newTimer();

    private final Map<Long, OpenCall> calls = new ConcurrentHashMap<>();

    // Changed only with the lock of this object.
    private volatile @Nullable PlannedCheck nextCheck;

    private record OpenCall(CompletableFuture<ByteString> response, long deadlineNanos) {}

    private record PlannedCheck(long atNanos, Future<?> task) {}

    /** The thread of the timer ends when no client needs it. */
    private static ScheduledThreadPoolExecutor newTimer() {
        ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1, task -> {
            Thread thread = new Thread(task, "holdfast-call-deadlines");
            thread.setDaemon(true);
            return thread;
        });
        timer.setRemoveOnCancelPolicy(true);
        timer.setKeepAliveTime(1, TimeUnit.SECONDS);
        timer.allowCoreThreadTimeOut(true);
        return timer;
    }

    /** Adds a call and returns its future response. A call stays here after its deadline, until it is removed. */
    CompletableFuture<ByteString> add(long number, long limitNanos) {
        OpenCall call = new OpenCall(new CompletableFuture<>(), System.nanoTime() + limitNanos);
        calls.put(number, call);
        if (!isCheckedBy(call.deadlineNanos)) {
            planCheck(call.deadlineNanos);
        }
        return call.response;
    }

    /** {@return the future response of the removed call; null if it was removed before} */
    @Nullable
    CompletableFuture<ByteString> remove(long number) {
        OpenCall call = calls.remove(number);
        return call == null ? null : call.response;
    }

    boolean isEmpty() {
        return calls.isEmpty();
    }

    /** Removes and fails all calls. */
    void failAll(Status why) {
        cancelCheck();
        for (long number : List.copyOf(calls.keySet())) {
            CompletableFuture<ByteString> response = remove(number);
            if (response != null) {
                response.completeExceptionally(why.asRuntimeException());
            }
        }
    }

    private boolean isCheckedBy(long nanos) {
        PlannedCheck next = nextCheck;
        return next != null && next.atNanos - nanos <= 0;
    }

    private synchronized void planCheck(long atNanos) {
        if (!isCheckedBy(atNanos)) {
            cancelCheck();
            nextCheck = new PlannedCheck(
                    atNanos, TIMER.schedule(this::check, atNanos - System.nanoTime(), TimeUnit.NANOSECONDS));
        }
    }

    private synchronized void cancelCheck() {
        PlannedCheck next = nextCheck;
        nextCheck = null;
        if (next != null) {
            next.task.cancel(false);
        }
    }

    private void check() {
        // First, so that a call that the loop misses plans a check itself.
        cancelCheck();
        long now = System.nanoTime();
        long untilNext = Long.MAX_VALUE;
        for (OpenCall call : calls.values()) {
            long left = call.deadlineNanos - now;
            if (left > 0) {
                untilNext = Math.min(untilNext, left);
            } else {
                call.response.completeExceptionally(Status.DEADLINE_EXCEEDED
                        .withDescription("no answer in time")
                        .asRuntimeException());
            }
        }
        if (untilNext != Long.MAX_VALUE) {
            planCheck(now + Math.max(CHECK_INTERVAL_NANOS, untilNext));
        }
    }
}
