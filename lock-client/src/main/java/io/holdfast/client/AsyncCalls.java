package io.holdfast.client;

import com.google.errorprone.annotations.CheckReturnValue;
import io.holdfast.client.internal.acquire.LockAcquirer;
import io.holdfast.client.internal.acquire.WaitReport;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The calls that can take long, as futures. Thread safe.
 *
 * <p>Each call uses a thread of {@link ClientBuilder#executor} until it ends. If a future is cancelled or times out
 * through {@code orTimeout} or {@code completeOnTimeout}, the client gives up the place in the queue, or releases the
 * lock if it was just granted and no other request of the session has it. A future fails with the
 * {@link HoldfastException} itself. The exception of a cancellation or of {@code orTimeout} says what the call was
 * waiting for.
 */
public final class AsyncCalls {

    private final HoldfastClient client;
    private final Executor executor;

    AsyncCalls(HoldfastClient client, Executor executor) {
        this.client = client;
        this.executor = executor;
    }

    /**
     * Acquires a lock; see {@link HoldfastClient#acquire(LockRequest)}.
     *
     * @param request the lock, its owner, and how long to wait
     * @return granted, or why not
     */
    @CheckReturnValue
    public CompletableFuture<Acquisition> acquire(LockRequest request) {
        return call(
                () -> client.send(request, LockRequest.FOREVER, holder -> {}, false),
                HoldfastClient::acquisition,
                AsyncCalls::undo);
    }

    /**
     * Acquires several locks, all or none; see {@link HoldfastClient#acquireAll(LockSetRequest)}.
     *
     * @param request the locks, their owner, and how long to wait
     * @return all granted with one token, or why not
     */
    @CheckReturnValue
    public CompletableFuture<LockSetAcquisition> acquireAll(LockSetRequest request) {
        return call(
                () -> client.sendAll(request, LockRequest.FOREVER, holder -> {}, false),
                HoldfastClient::setAcquisition,
                AsyncCalls::undo);
    }

    /**
     * Takes a lock, and renews it until it is closed; see {@link Locks#hold(LockRequest, RenewalTerms, LeaseListener)}.
     *
     * @param request the lock, how long to wait for it, and the settings; its owner must be a one-shot owner
     * @param terms until when to renew the lock. To interrupt the holder after a loss, name its thread here, because
     *     this call runs in another one
     * @param listener is told about renewals and the loss of the lock
     * @return the lock; fails with {@link HoldfastException.NotAcquired} if it is not available
     */
    @CheckReturnValue
    public CompletableFuture<HeldLock> hold(LockRequest request, RenewalTerms terms, LeaseListener listener) {
        return call(() -> client.locks().hold(request, terms, listener), lock -> lock, HeldLock::close);
    }

    /**
     * Releases a lock; see {@link HoldfastClient#release(Grant)}.
     *
     * @param grant the grant
     * @return released, or that it was no longer held
     */
    public CompletableFuture<ReleaseResult> release(Grant grant) {
        return start(new Call<>(false), () -> client.release(grant), result -> result, done -> {});
    }

    private <R, T> CompletableFuture<T> call(Callable<R> call, Function<R, T> convert, Consumer<R> undo) {
        return start(new Call<>(true), call, convert, undo);
    }

    /** Runs a call in another thread. If the future was cancelled meanwhile, {@code undo} gets the result. */
    private <R, T> CompletableFuture<T> start(
            Call<T> future, Callable<R> call, Function<R, T> convert, Consumer<R> undo) {
        FutureTask<Void> task = new FutureTask<>(() -> {
            try {
                R result = future.report.during(call);
                if (!future.succeed(convert.apply(result))) {
                    undo.accept(result);
                }
            } catch (InterruptedException e) {
                // The future was cancelled, or the executor is shut down. The client has given up its place.
                future.fail(new CancellationException(e.getMessage()));
            } catch (RuntimeException e) {
                future.fail(e);
            }
            return null;
        });
        future.task = task;
        executor.execute(task);
        return future;
    }

    private static void undo(LockAcquirer.Result unwanted) {
        if (unwanted instanceof LockAcquirer.Result.Granted granted) {
            granted.undo().run();
        }
    }

    /** A future that interrupts its call when the application ends it. */
    private static final class Call<T> extends CompletableFuture<T> {
        private final WaitReport report = new WaitReport();

        // Set before the future is returned.
        private volatile FutureTask<Void> task = new FutureTask<>(() -> null);

        // A release continues after a timeout, because the lock would otherwise stay taken.
        private final boolean endsAtTimeout;

        Call(boolean endsAtTimeout) {
            this.endsAtTimeout = endsAtTimeout;
        }

        boolean succeed(T result) {
            return super.complete(result);
        }

        void fail(Throwable failure) {
            super.completeExceptionally(failure);
        }

        @Override
        public boolean cancel(boolean mayInterrupt) {
            if (super.completeExceptionally(new CancellationException("cancelled " + report.describe()))) {
                var unused = task.cancel(true);
            }
            return isCancelled();
        }

        @Override
        public boolean complete(T value) {
            return endCallIf(super.complete(value));
        }

        @Override
        public boolean completeExceptionally(Throwable failure) {
            boolean isOfOrTimeout = failure.getClass() == TimeoutException.class && failure.getMessage() == null;
            return endCallIf(super.completeExceptionally(
                    isOfOrTimeout ? new TimeoutException("timed out " + report.describe()) : failure));
        }

        private boolean endCallIf(boolean hasEnded) {
            if (hasEnded && endsAtTimeout) {
                var unused = task.cancel(true);
            }
            return hasEnded;
        }
    }
}
