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
import io.holdfast.client.internal.protocol.ProcessLabel;
import io.holdfast.client.internal.protocol.RequestFields;
import io.holdfast.client.internal.protocol.ResponseReader;
import io.holdfast.client.spi.ClientClock;
import io.holdfast.v1.AcquireAllRequest;
import io.holdfast.v1.AcquireAllResponse;
import io.holdfast.v1.AcquireRequest;
import io.holdfast.v1.AcquireResponse;
import io.holdfast.v1.AnswerHeader;
import io.holdfast.v1.GetLockRequest;
import io.holdfast.v1.GiveUpAllRequest;
import io.holdfast.v1.GiveUpAllResponse;
import io.holdfast.v1.GiveUpRequest;
import io.holdfast.v1.GiveUpResponse;
import io.holdfast.v1.GrantedAll;
import io.holdfast.v1.Hold;
import io.holdfast.v1.LockServiceGrpc;
import io.holdfast.v1.ReleaseAllRequest;
import io.holdfast.v1.ReleaseRequest;
import io.holdfast.v1.RequestTag;
import io.holdfast.v1.Want;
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
     * Acquires locks.
     *
     * @param isSet whether to request a set; otherwise {@code request} has one lock
     * @param search how long to search for a leader that answers
     * @param onWaiting receives the present holder each time that a node reports one
     */
    public Result acquire(LockSetRequest request, boolean isSet, Duration search, Consumer<Holder> onWaiting)
            throws InterruptedException {
        ClientObserver.Asked asked = observer.asked(
                request.wants().stream().map(LockSetRequest.Want::name).toList());
        Result result;
        running.incrementAndGet();
        try {
            router.requireOpen();
            result = tags.with(
                    request.requestId(), search, tag -> new Attempt(request, isSet, tag, search).run(onWaiting));
        } catch (InterruptedException | RuntimeException e) {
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
     * Returns how long a node may wait before it answers a client in the queue. After the answer the client repeats its request, which renews the lease of its place.
     *
     * @param ttlMillis 0 if a session has the lease
     * @param leftNanos how long the client stays in the queue
     */
    public static long blockMillis(long ttlMillis, long leftNanos) {
        long block = ttlMillis == 0 ? MAX_BLOCK_MILLIS : Math.min(MAX_BLOCK_MILLIS, ttlMillis / 3);
        return Math.max(1, Math.min(block, Attempt.millis(Duration.ofNanos(leftNanos))));
    }

    /** One request with all its repetitions. For one thread. */
    private final class Attempt {
        private final Owner owner;
        private final AcquireAllRequest request;
        private final boolean isSet;
        private final Duration patience;
        private final Duration search;

        // Whether the client has a place in the queue: then the lock can be granted without another request.
        private boolean isQueued;

        // Whether a lock of the set had already ended when its grant was received.
        private boolean isIncomplete;
        private Optional<Holder> lastHolder = Optional.empty();

        Attempt(LockSetRequest wanted, boolean isSet, RequestTag tag, Duration search) {
            this.owner = wanted.owner();
            this.isSet = isSet;
            this.patience = wanted.patience();
            this.search = search;
            long ttl = wanted.owner() instanceof Owner.Session ? 0 : millis(wanted.ttl());
            AcquireAllRequest.Builder message = AcquireAllRequest.newBuilder()
                    .setOwner(RequestFields.owner(wanted.owner()))
                    .setTag(tag)
                    .setTtlMs(ttl)
                    .setWaitMs(isForever() ? -1 : millis(patience))
                    .setOwnerLabel(ProcessLabel.or(wanted.label()))
                    .setAllowDeadlock(wanted.allowsDeadlock());
            for (LockSetRequest.Want want : wanted.wants()) {
                message.addWants(Want.newBuilder()
                        .setName(RequestFields.text("name", want.name()))
                        .setTerms(RequestFields.terms(want.terms())));
            }
            this.request = message.build();
        }

        /** Whole milliseconds, rounded up, because 0 means not to wait. */
        private static long millis(Duration duration) {
            return duration.plusNanos(999_999).toMillis();
        }

        private boolean isForever() {
            return patience.compareTo(LockRequest.FOREVER) >= 0;
        }

        /** Measured by this process's own clock, because lease time can stand still. */
        private long leftNanos(ClientClock.Reading start) {
            return isForever() ? Long.MAX_VALUE : patience.toNanos() - (clock.nanoTime() - start.nanos());
        }

        Result run(Consumer<Holder> onWaiting) throws InterruptedException {
            ClientClock.Reading start = clock.read();
            try {
                Result result;
                try (HoldRegistry.Obtaining call = calls.obtaining(owner, names(), search)) {
                    result = repeat(call, start, onWaiting);
                }
                if (isIncomplete) {
                    abandon();
                }
                return result;
            } catch (InterruptedException e) {
                abandon();
                throw e;

            } catch (HoldfastException.Unavailable e) {
                // No node would receive that the client gives up. The lock can still be granted until the lease
                // expires.
                throw isQueued && !e.mayHaveTakenEffect()
                        ? new HoldfastException.Unavailable(true, String.valueOf(e.getMessage()))
                        : e;
            } catch (HoldfastException e) {
                if (e.mayHaveTakenEffect()) {
                    abandon();
                }
                throw e;
            }
        }

        private Result repeat(HoldRegistry.Obtaining call, ClientClock.Reading start, Consumer<Holder> onWaiting)
                throws InterruptedException {
            while (true) {
                Router.Answered<AcquireAllResponse> answered = send(blockMillis(request.getTtlMs(), leftNanos(start)));
                AcquireAllResponse response = answered.response();
                router.learn(response.getHeader());
                switch (response.getResultCase()) {
                    case GRANTED -> {
                        return granted(call, response.getGranted(), response.getHeader(), answered.sent());
                    }
                    case NOT_GRANTED -> {
                        return new Result.Refused(ResponseReader.notGranted(response.getNotGranted()));
                    }
                    case ENDED -> {
                        return ended(ResponseReader.ended(response.getEnded()));
                    }
                    case WAITING -> isQueued = true;
                    case RESULT_NOT_SET -> throw ResponseReader.unknownResult();
                }
                Optional<Holder> holder = ResponseReader.holder(
                        response.getWaiting().hasHolder(), response.getWaiting().getHolder());
                lastHolder = holder.isPresent() ? holder : lastHolder;
                holder.ifPresent(onWaiting);
                if (Thread.interrupted()) {
                    // A call whose response has already arrived does not notice the interrupt.
                    throw new InterruptedException("interrupted while waiting for a lock");
                }
                if (leftNanos(start) <= 0) {
                    // If the lock was granted meanwhile, this process holds it since the last answered request.
                    GiveUpAllResponse late = giveUp(search);
                    return late.hasGranted()
                            ? granted(call, late.getGranted(), late.getHeader(), answered.sent())
                            : new Result.Refused(new Acquisition.NotGranted(Acquisition.Reason.TIMED_OUT, holder));
                }
            }
        }

        private Result granted(
                HoldRegistry.Obtaining call, GrantedAll all, AnswerHeader header, ClientClock.Reading sent) {
            if (all.getHoldsCount() < request.getWantsCount()) {
                isIncomplete = true;
                return new Result.Refused(new Acquisition.NotGranted(Acquisition.Reason.REVOKED, Optional.empty()));
            }
            LocalLease lease = new LocalLease(
                    clock, drift, sent, Duration.ofMillis(all.getHolds(0).getTtlMs()));
            List<Holder> holds =
                    all.getHoldsList().stream().map(ResponseReader::holder).toList();
            List<LocalHold> local = holds.stream()
                    .map(it -> call.granted(it.name(), it.token(), it.notice(), lease, header.getClusterId()))
                    .toList();
            return new Result.Granted(all.getToken(), holds, local, lease, () -> {
                local.forEach(LocalHold::dropGrant);
                abandon();
            });
        }

        /** If the wait has timed out in the cluster, the response does not name the holder. So this asks for it. */
        private Result ended(Acquisition.NotGranted why) throws InterruptedException {
            if (why.reason() != Acquisition.Reason.TIMED_OUT) {
                return new Result.Refused(why);
            }
            Optional<Holder> holder = Optional.empty();
            for (int i = 0; i < request.getWantsCount() && holder.isEmpty(); i++) {
                holder = holder(request.getWants(i).getName());
            }
            return new Result.Refused(
                    new Acquisition.NotGranted(why.reason(), holder.isPresent() ? holder : lastHolder));
        }

        private Optional<Holder> holder(String name) throws InterruptedException {
            try {
                return router
                        .call(
                                LockServiceGrpc.getGetLockMethod(),
                                GetLockRequest.newBuilder().setName(name).build(),
                                0,
                                HOLDER_TIMEOUT)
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

        /**
         * Gives up the place, or the locks unless another request of the session has them too. Interrupts do not stop
         * this.
         */
        private void abandon() {
            try {
                Uninterruptibly.run(() -> {
                    GiveUpAllResponse response = giveUp(GIVE_UP_TIMEOUT);
                    if (response.hasGranted() && !response.getIsShared()) {
                        undo(response.getGranted().getToken());
                    }
                    return response;
                });

            } catch (HoldfastException e) {
                // No node answers. The place or the locks become free when the lease expires.
            }
        }

        // The protocol has one method for a lock and another for a set. The rest of this class uses the messages for
        // sets.

        private Router.Answered<AcquireAllResponse> send(long blockMillis) throws InterruptedException {
            long blockNanos = request.getWaitMs() == 0 ? 0 : TimeUnit.MILLISECONDS.toNanos(blockMillis);
            if (isSet) {
                AcquireAllRequest message =
                        request.toBuilder().setBlockMs(blockMillis).build();
                return call(LockServiceGrpc.getAcquireAllMethod(), message, blockNanos);
            }
            AcquireRequest message = AcquireRequest.newBuilder()
                    .setOwner(request.getOwner())
                    .setName(request.getWants(0).getName())
                    .setTerms(request.getWants(0).getTerms())
                    .setTag(request.getTag())
                    .setTtlMs(request.getTtlMs())
                    .setWaitMs(request.getWaitMs())
                    .setBlockMs(blockMillis)
                    .setOwnerLabel(request.getOwnerLabel())
                    .setAllowDeadlock(request.getAllowDeadlock())
                    .build();
            Router.Answered<AcquireResponse> answered = call(LockServiceGrpc.getAcquireMethod(), message, blockNanos);
            return new Router.Answered<>(asSet(answered.response()), answered.sent());
        }

        private <Q, R> Router.Answered<R> call(MethodDescriptor<Q, R> method, Q message, long blockNanos)
                throws InterruptedException {
            return isQueued
                    ? router.callAgain(method, message, blockNanos, search)
                    : router.call(method, message, blockNanos, search);
        }

        private static AcquireAllResponse asSet(AcquireResponse response) {
            AcquireAllResponse.Builder all = AcquireAllResponse.newBuilder().setHeader(response.getHeader());
            switch (response.getResultCase()) {
                case GRANTED -> all.setGranted(asSet(response.getGranted()));
                case NOT_GRANTED -> all.setNotGranted(response.getNotGranted());
                case ENDED -> all.setEnded(response.getEnded());
                case WAITING -> all.setWaiting(response.getWaiting());
                case RESULT_NOT_SET -> {}
            }
            return all.build();
        }

        private static GrantedAll asSet(Hold hold) {
            return GrantedAll.newBuilder()
                    .setToken(hold.getToken())
                    .addHolds(hold)
                    .build();
        }

        /** Gives up the place in the queue. If it is too late for that, the response contains the grant. */
        private GiveUpAllResponse giveUp(Duration timeout) throws InterruptedException {
            if (isSet) {
                GiveUpAllRequest message = GiveUpAllRequest.newBuilder()
                        .setOwner(request.getOwner())
                        .addAllNames(names())
                        .setTag(request.getTag())
                        .build();
                return router.call(LockServiceGrpc.getGiveUpAllMethod(), message, 0, timeout)
                        .response();
            }
            GiveUpRequest message = GiveUpRequest.newBuilder()
                    .setOwner(request.getOwner())
                    .setName(request.getWants(0).getName())
                    .setTag(request.getTag())
                    .build();
            GiveUpResponse response = router.call(LockServiceGrpc.getGiveUpMethod(), message, 0, timeout)
                    .response();
            GiveUpAllResponse.Builder all = GiveUpAllResponse.newBuilder()
                    .setHeader(response.getHeader())
                    .setIsShared(response.getIsShared());
            return (response.hasGranted() ? all.setGranted(asSet(response.getGranted())) : all).build();
        }

        private List<String> names() {
            return request.getWantsList().stream().map(Want::getName).toList();
        }

        private void undo(long token) throws InterruptedException {
            var unused = tags.with(tag -> {
                Optional<HoldRegistry.Giving> call = calls.registry().undoing(owner, names(), token, tag);
                return call.isPresent()
                        && HoldCalls.send(call.get(), () -> {
                            release(token, tag);
                            call.get().endedUpTo(token);
                            return true;
                        });
            });
        }

        /** A single lock needs the method for one lock, because a cluster at feature level 1 refuses the one for sets. */
        private void release(long token, RequestTag tag) throws InterruptedException {
            if (isSet) {
                ReleaseAllRequest message = ReleaseAllRequest.newBuilder()
                        .setOwner(request.getOwner())
                        .addAllNames(names())
                        .setToken(token)
                        .setTag(tag)
                        .build();
                var unused = router.call(LockServiceGrpc.getReleaseAllMethod(), message, 0, GIVE_UP_TIMEOUT);
                return;
            }
            ReleaseRequest message = ReleaseRequest.newBuilder()
                    .setOwner(request.getOwner())
                    .setName(request.getWants(0).getName())
                    .setToken(token)
                    .setTag(tag)
                    .build();
            var unused = router.call(LockServiceGrpc.getReleaseMethod(), message, 0, GIVE_UP_TIMEOUT);
        }
    }
}
