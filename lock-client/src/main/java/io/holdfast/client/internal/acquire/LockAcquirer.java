package io.holdfast.client.internal.acquire;

import io.grpc.MethodDescriptor;
import io.holdfast.client.Acquisition;
import io.holdfast.client.ClientObserver;
import io.holdfast.client.Holder;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.LockRequest;
import io.holdfast.client.LockSetRequest;
import io.holdfast.client.Owner;
import io.holdfast.client.internal.connect.RequestTags;
import io.holdfast.client.internal.connect.Router;
import io.holdfast.client.internal.lease.HoldRegistry;
import io.holdfast.client.internal.lease.LocalHold;
import io.holdfast.client.internal.lease.LocalLease;
import io.holdfast.client.internal.protocol.ResponseReader;
import io.holdfast.client.spi.ClientClock;
import io.holdfast.v1.AcquireRequest;
import io.holdfast.v1.GetLockRequest;
import io.holdfast.v1.JobTerms;
import io.holdfast.v1.LockServiceGrpc;
import io.holdfast.v1.RequestTag;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/**
 * Acquires one lock, or several locks as a set. Thread safe.
 *
 * <p>A waiting client keeps its place in the queue by repeating its request. Each repetition renews the lease of the
 * place, and the deadline of a grant counts from the request that brought it. If the caller is interrupted or the time
 * is over, the client gives up its place, and releases the lock if it was granted meanwhile to this request alone.
 */
public final class LockAcquirer {
    /** A node answers after this time at the latest, so that the client notices a frozen node. */
    private static final long MAX_BLOCK_MILLIS = 3_000;

    /** A future can end at any time, and only a response names the holder for its exception. */
    private static final long FIRST_BLOCK_OF_FUTURE_MILLIS = 500;

    /** Time limit for giving up. A place that is not given up leaves the queue when its lease expires. */
    private static final Duration GIVE_UP_TIMEOUT = Duration.ofSeconds(2);

    /** Time limit for finding out who holds the lock, which is only needed for a message. */
    private static final Duration HOLDER_TIMEOUT = Duration.ofSeconds(1);

    private final Router router;
    private final RequestTags tags;
    private final HoldCalls calls;
    private final ClientClock clock;
    private final double drift;
    private final ClientObserver observer;
    private final AtomicInteger running = new AtomicInteger();

    // The open first requests that a node may keep until their lock is granted.
    private final AtomicInteger blockingRequests = new AtomicInteger();

    public LockAcquirer(
            Router router,
            RequestTags tags,
            HoldCalls calls,
            ClientClock clock,
            double drift,
            ClientObserver observer) {
        this.calls = calls;
        this.router = router;
        this.tags = tags;
        this.clock = clock;
        this.drift = drift;
        this.observer = observer;
    }

    /** The result of an acquire. */
    public sealed interface Result {
        /**
         * The locks are held.
         *
         * @param holds one for each lock, at least one
         * @param local what the client knows about each of them, in the same order
         * @param lease the one lease of all of them
         * @param undo takes the grant back if the application will not receive it
         */
        record Granted(long token, List<Holder> holds, List<LocalHold> local, LocalLease lease, Runnable undo)
                implements Result {}

        /** Nothing is held, and the client does not wait in a queue. */
        record Refused(Acquisition.NotGranted why) implements Result {}
    }

    /**
     * Acquires one lock.
     *
     * @param transactionId the transaction for which the lock is held; 0 if there is none
     * @param search how long to search for a leader that answers
     * @param onWaiting receives the present holder each time that a node reports one
     * @param isManaged whether the client would renew and release the lock, so that the application has no use for a
     *     grant after an error
     */
    public Result acquire(
            LockRequest request, long transactionId, Duration search, Consumer<Holder> onWaiting, boolean isManaged)
            throws InterruptedException {
        AcquireRequest more =
                AcquireRequest.newBuilder().setTransactionId(transactionId).build();
        return acquire(request, more, search, onWaiting, isManaged);
    }

    /** Acquires the lock of a job, whose run begins with the grant. The caller renews and releases it. */
    public Result acquireForJob(LockRequest request, JobTerms job, Duration search, Consumer<Holder> onWaiting)
            throws InterruptedException {
        return acquire(request, AcquireRequest.newBuilder().setJob(job).build(), search, onWaiting, false);
    }

    private Result acquire(
            LockRequest request, AcquireRequest more, Duration search, Consumer<Holder> onWaiting, boolean isManaged)
            throws InterruptedException {
        List<String> names = List.of(request.name());
        WaitReport report = WaitReport.begin(names, router.cluster()::failures);
        boolean givesUpLater = isManaged && request.requestId().isEmpty();
        return observed(names, request.requestId(), search, report, (tag, asked) -> {
            AcquireCalls one = new OneLockCalls(router, request, more, tag, asked);
            return new Attempt(one, request.owner(), names, request.ttl(), request.maxWait(), search, report)
                    .run(onWaiting, givesUpLater);
        });
    }

    /** Acquires several locks, all or none. The parameters are those of {@link #acquire}. */
    public Result acquireAll(
            LockSetRequest request, long transactionId, Duration search, Consumer<Holder> onWaiting, boolean isManaged)
            throws InterruptedException {
        List<String> names =
                request.wants().stream().map(LockSetRequest.Want::name).toList();
        WaitReport report = WaitReport.begin(names, router.cluster()::failures);
        boolean givesUpLater = isManaged && request.requestId().isEmpty();
        return observed(names, request.requestId(), search, report, (tag, asked) -> {
            AcquireCalls set = new LockSetCalls(router, request, transactionId, tag, asked);
            return new Attempt(set, request.owner(), names, request.ttl(), request.maxWait(), search, report)
                    .run(onWaiting, givesUpLater);
        });
    }

    private interface ObservedAttempt {
        Result run(RequestTag tag, ClientObserver.Asked asked) throws InterruptedException;
    }

    /** Runs an attempt with a request tag, and tells the observer how it ends. */
    private Result observed(
            List<String> names, Optional<String> requestId, Duration search, WaitReport report, ObservedAttempt attempt)
            throws InterruptedException {
        ClientObserver.Asked asked = observer.asked(names);
        Result result;
        running.incrementAndGet();
        try {
            router.requireOpen();
            result = tags.with(requestId, search, tag -> attempt.run(tag, asked));
        } catch (InterruptedException e) {
            InterruptedException explained = new InterruptedException("interrupted " + report.describe());
            explained.setStackTrace(e.getStackTrace());
            asked.failed(explained);
            throw explained;
        } catch (RuntimeException e) {
            asked.failed(e);
            throw e;
        } finally {
            running.decrementAndGet();
        }
        if (result instanceof Result.Granted granted) {
            asked.granted(granted.token());
        } else if (result instanceof Result.Refused refused) {
            asked.refused(refused.why().reason());
        }
        return result;
    }

    /** Ends all running calls, and waits until they have given up their places, 2 s at most. */
    public void close() {
        router.cancelWaitingCalls();
        long end = System.nanoTime() + GIVE_UP_TIMEOUT.toNanos();
        try {
            while (running.get() > 0 && System.nanoTime() - end < 0) {
                TimeUnit.MILLISECONDS.sleep(1);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt(); // the places leave the queues when their leases expire
        }
    }

    /**
     * Returns how long a node may wait before it answers a client in the queue. After the response the client repeats
     * its request, which renews the lease of its place.
     *
     * @param ttlMillis 0 if a session has the lease
     * @param leftNanos how long the client stays in the queue
     */
    public static long blockMillis(long ttlMillis, long leftNanos) {
        long block = ttlMillis == 0 ? MAX_BLOCK_MILLIS : Math.min(MAX_BLOCK_MILLIS, ttlMillis / 3);
        return Math.max(1, Math.min(block, millis(Duration.ofNanos(leftNanos))));
    }

    /** {@return the TTL for the protocol; 0 for a session, which has its own} */
    static long ttlMillis(Owner owner, Duration ttl) {
        return owner instanceof Owner.Session ? 0 : millis(ttl);
    }

    /** {@return the longest wait for the protocol; -1 for no limit} */
    static long waitMillis(Duration maxWait) {
        return isForever(maxWait) ? -1 : millis(maxWait);
    }

    /** Whole milliseconds, rounded up, because 0 means not to wait. */
    private static long millis(Duration duration) {
        return duration.plusNanos(999_999).toMillis();
    }

    private static boolean isForever(Duration maxWait) {
        return maxWait.compareTo(LockRequest.FOREVER) >= 0;
    }

    /** One request with all its repetitions. For one thread. */
    private final class Attempt {
        private final AcquireCalls request;
        private final Owner owner;
        private final List<String> names;
        private final long ttlMillis;
        private final Duration maxWait;
        private final Duration search;
        private final WaitReport report;
        private final ClientClock.Reading start = clock.read();

        // How long the node may wait before it answers the next repetition, and when the last answered one was sent.
        private long blockNanos;
        private ClientClock.Reading sent = start;

        // Whether the client has a place in the queue: then the lock can be granted without another request.
        private boolean isQueued;

        // Whether a lock of the set had already ended when its grant was received.
        private boolean isIncomplete;

        // Whether the client continues in the background if no node answers that it gives up.
        private boolean givesUpLater;
        private Optional<Holder> lastHolder = Optional.empty();

        Attempt(
                AcquireCalls request,
                Owner owner,
                List<String> names,
                Duration ttl,
                Duration maxWait,
                Duration search,
                WaitReport report) {
            this.report = report;
            this.request = request;
            this.owner = owner;
            this.names = names;
            this.ttlMillis = ttlMillis(owner, ttl);
            this.maxWait = maxWait;
            this.search = search;
        }

        /** Measured by this process's own clock, because lease time can stand still. */
        private long leftNanos() {
            return isForever(maxWait) ? Long.MAX_VALUE : maxWait.toNanos() - (clock.nanoTime() - start.nanos());
        }

        /** {@return whether half of the TTL has passed since the last answered request was sent} */
        private boolean isHalfOver() {
            return ttlMillis > 0 && clock.nanoTime() - sent.nanos() > TimeUnit.MILLISECONDS.toNanos(ttlMillis) / 2;
        }

        Result run(Consumer<Holder> onWaiting, boolean givesUpLater) throws InterruptedException {
            this.givesUpLater = givesUpLater;
            try {
                Result result;
                try (HoldRegistry.Obtaining call = calls.obtaining(owner, names, search)) {
                    result = repeat(call, onWaiting);
                }
                if (isIncomplete) {
                    abandon();
                }
                return result;
            } catch (InterruptedException e) {
                if (abandon(GIVE_UP_TIMEOUT)) {
                    reportHolder();
                } else if (givesUpLater) {
                    calls.later(this::abandon);
                }
                throw e;
            } catch (HoldfastException.Unavailable e) {
                // No node would receive now that the client gives up, so the lock can still be granted.
                if (givesUpLater && (isQueued || e.mayHaveTakenEffect())) {
                    calls.later(this::abandon);
                }
                throw isQueued && !e.mayHaveTakenEffect()
                        ? new HoldfastException.Unavailable(true, String.valueOf(e.getMessage()))
                        : e;
            } catch (HoldfastException e) {
                if (e.mayHaveTakenEffect() || e instanceof HoldfastException.NotAcquired) { // onWaiting can refuse
                    abandon();
                }
                throw e;
            }
        }

        private Result repeat(HoldRegistry.Obtaining call, Consumer<Holder> onWaiting) throws InterruptedException {
            boolean wasGranted = false;
            while (true) {
                AcquireCalls.Reply reply = send();
                router.cluster().learn(reply.header());
                if (reply instanceof AcquireCalls.Held held) {
                    if (wasGranted || !isHalfOver()) {
                        return granted(call, held);
                    }
                    // The response was slow, or this thread did not run. The same request renews the lease, or reports
                    // its end.
                    wasGranted = true;
                    isQueued = true;
                    continue;
                }
                if (reply instanceof AcquireCalls.Over over) {
                    return refused(over.why());
                }
                isQueued = true;
                Optional<Holder> holder = ((AcquireCalls.Queued) reply).holder();
                lastHolder = holder.isPresent() ? holder : lastHolder;
                holder.ifPresent(report::heldBy);
                holder.ifPresent(onWaiting);
                if (Thread.interrupted()) {
                    // A call whose response has already arrived does not notice the interrupt.
                    throw new InterruptedException("interrupted while waiting for a lock");
                }
                if (leftNanos() <= 0) {
                    // If the lock was granted meanwhile, this process holds it since the last answered request.
                    Optional<AcquireCalls.Held> late = request.giveUp(search);
                    return late.isPresent()
                            ? granted(call, late.get())
                            : new Result.Refused(new Acquisition.NotGranted(Acquisition.Reason.TIMED_OUT, holder));
                }
            }
        }

        /**
         * Usually the node keeps the first request open until the grant. Such requests do not wait for the limit of
         * open calls. So if there are more of them than that limit, further callers first ask for an immediate
         * response.
         */
        private AcquireCalls.Reply send() throws InterruptedException {
            if (isQueued || maxWait.isZero()) {
                return send(isQueued);
            }
            if (blockingRequests.incrementAndGet() <= router.callLimit()) {
                try {
                    return send(true);
                } finally {
                    blockingRequests.decrementAndGet();
                }
            }
            blockingRequests.decrementAndGet();
            return send(false);
        }

        private AcquireCalls.Reply send(boolean mayBlock) throws InterruptedException {
            long blockMillis = blockMillis(ttlMillis, mayBlock ? leftNanos() : 0);
            if (!isQueued && report.isOfFuture()) {
                blockMillis = Math.min(blockMillis, FIRST_BLOCK_OF_FUTURE_MILLIS);
            }
            blockNanos = mayBlock ? TimeUnit.MILLISECONDS.toNanos(blockMillis) : 0;
            return request.send(this::call, blockMillis);
        }

        private <Q, R> R call(MethodDescriptor<Q, R> method, Q message) throws InterruptedException {
            Router.Answered<R> answered = maxWait.isZero()
                    ? router.call(method, message, blockNanos, search)
                    : router.call(method, message, blockNanos, search, leftNanos());
            sent = answered.sent();
            return answered.response();
        }

        private Result granted(HoldRegistry.Obtaining call, AcquireCalls.Held held) {
            if (held.holds().size() < names.size()) {
                isIncomplete = true;
                return new Result.Refused(new Acquisition.NotGranted(Acquisition.Reason.REVOKED, Optional.empty()));
            }
            LocalLease lease = new LocalLease(
                    clock, drift, sent, Duration.ofMillis(held.holds().get(0).getTtlMs()));
            List<Holder> holds =
                    held.holds().stream().map(ResponseReader::holder).toList();
            String clusterId = held.header().getClusterId();
            List<LocalHold> local = holds.stream()
                    .map(it -> call.granted(it.name(), it.token(), it.notice(), lease, clusterId))
                    .toList();
            return new Result.Granted(held.token(), holds, local, lease, () -> {
                local.forEach(LocalHold::dropGrant);
                abandon();
            });
        }

        /** If the wait has timed out in the cluster, the response does not name the holder. So this asks for it. */
        private Result refused(Acquisition.NotGranted why) throws InterruptedException {
            if (why.reason() != Acquisition.Reason.TIMED_OUT) {
                return new Result.Refused(why);
            }
            return new Result.Refused(
                    new Acquisition.NotGranted(why.reason(), firstHolder().or(() -> lastHolder)));
        }

        /** Asks for the holder if the caller was interrupted before a response has named one. */
        private void reportHolder() {
            if (lastHolder.isEmpty() && !report.isOfFuture()) {
                Uninterruptibly.run(this::firstHolder).ifPresent(report::heldBy);
            }
        }

        private Optional<Holder> firstHolder() throws InterruptedException {
            Optional<Holder> holder = Optional.empty();
            for (int i = 0; i < names.size() && holder.isEmpty(); i++) {
                holder = holder(names.get(i));
            }
            return holder;
        }

        private Optional<Holder> holder(String name) throws InterruptedException {
            try {
                return router
                        .call(
                                LockServiceGrpc.getGetLockMethod(),
                                GetLockRequest.newBuilder().setName(name).build(),
                                0,
                                HOLDER_TIMEOUT,
                                0)
                        .response()
                        .getLock()
                        .getHoldersList()
                        .stream()
                        .findFirst()
                        .map(ResponseReader::holder);
            } catch (HoldfastException e) {
                return Optional.empty();
            }
        }

        private void abandon() {
            if (!abandon(GIVE_UP_TIMEOUT) && givesUpLater) {
                calls.later(this::abandon);
            }
        }

        /**
         * Gives up the place, or the locks unless another request of the session has them too. Interrupts do not stop
         * this.
         *
         * @return whether the cluster has confirmed it
         */
        private boolean abandon(Duration timeout) {
            try {
                Uninterruptibly.run(() -> {
                    Optional<AcquireCalls.Held> late = request.giveUp(timeout);
                    if (late.isPresent() && !late.get().isShared()) {
                        long token = late.get().token();
                        calls.undo(owner, names, token, timeout, (tag, limit) -> request.release(token, tag, limit));
                    }
                    return late;
                });
                return true;
            } catch (HoldfastException e) {
                return false; // the place or the locks become free when the lease expires
            }
        }
    }
}
