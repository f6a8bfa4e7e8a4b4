package io.holdfast.jepsen.support;

import static org.awaitility.Awaitility.await;

import com.google.common.util.concurrent.FutureCallback;
import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.common.util.concurrent.MoreExecutors;
import io.grpc.Status;
import io.holdfast.jepsen.wire.WireClient;
import io.holdfast.jepsen.wire.WireConnection;
import io.holdfast.v1.AcquireRequest;
import io.holdfast.v1.AcquireResponse;
import io.holdfast.v1.LockServiceGrpc;
import io.holdfast.v1.Owner;
import io.holdfast.v1.RequestTag;
import java.time.Duration;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Sends many commands concurrently, all of which must succeed. Like a client, it retries a command unchanged if there
 * is no majority. Not thread safe.
 */
public final class LeaseFlood {
    private static final int IN_FLIGHT = 256;

    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Duration PAUSE = Duration.ofMillis(50);

    // Recreated after a fixed number of commands, because a request must not be older than the store's request history.
    private static final int COMMANDS_PER_TAG = 1_000;

    private final WireConnection wire;
    private final Semaphore slots = new Semaphore(IN_FLIGHT);
    private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
    private long leaseTime;

    public LeaseFlood(WireConnection wire) {
        this.wire = wire;
    }

    /** Acquires the given number of locks, each for a separate owner. */
    public void acquire(int count, Duration ttl, IntFunction<String> name) throws InterruptedException {
        for (int i = 0; i < count; i++) {
            AcquireRequest request = AcquireRequest.newBuilder()
                    .setName(name.apply(i))
                    .setOwner(Owner.newBuilder().setId("o-" + i))
                    .setTag(tag(i))
                    .setTtlMs(ttl.toMillis())
                    .build();
            slots.acquire();
            new Slot<>(
                            () -> LockServiceGrpc.newFutureStub(wire.channel()).acquire(request),
                            AcquireResponse::hasGranted)
                    .send();
        }
        awaitAll();
    }

    private RequestTag tag(int i) {
        if (i % COMMANDS_PER_TAG == 0) {
            // A node that is busy with a snapshot of a million records may be late once.
            leaseTime = await().until(wire::status, Optional::isPresent)
                    .orElseThrow()
                    .getLeaseTime();
        }
        return RequestTag.newBuilder()
                .setId(WireClient.randomId())
                .setIssuedAt(leaseTime)
                .build();
    }

    private void awaitAll() throws InterruptedException {
        slots.acquire(IN_FLIGHT);
        slots.release(IN_FLIGHT);
        Throwable failure = failures.poll();
        if (failure != null) {
            throw new IllegalStateException("a command failed", failure);
        }
    }

    /** A command that has no answer yet. */
    private final class Slot<T> implements FutureCallback<T> {
        private final Supplier<ListenableFuture<T>> call;
        private final Predicate<T> isGood;
        private final long endNanos = System.nanoTime() + PATIENCE.toNanos();

        Slot(Supplier<ListenableFuture<T>> call, Predicate<T> isGood) {
            this.call = call;
            this.isGood = isGood;
        }

        void send() {
            Futures.addCallback(call.get(), this, MoreExecutors.directExecutor());
        }

        @Override
        public void onSuccess(T answer) {
            if (!isGood.test(answer)) {
                failures.add(new IllegalStateException(String.valueOf(answer)));
            }
            slots.release();
        }

        @Override
        public void onFailure(Throwable t) {
            if (Status.fromThrowable(t).getCode() == Status.Code.UNAVAILABLE && System.nanoTime() - endNanos < 0) {
                CompletableFuture.delayedExecutor(PAUSE.toMillis(), TimeUnit.MILLISECONDS)
                        .execute(this::send);
                return;
            }
            failures.add(t);
            slots.release();
        }
    }
}
