package io.holdfast.testing;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.MethodDescriptor;
import io.holdfast.client.spi.ClientClock;
import io.holdfast.client.spi.Endpoints;
import io.holdfast.client.spi.RenewalScheduler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.LongUnaryOperator;
import java.util.function.Supplier;

/**
 * A simulated process with one client: its clocks, its timer and its network. It can be frozen or disconnected. Thread
 * safe.
 *
 * <p>The thread of the test never blocks. When it has to wait, it moves the virtual clock.
 */
final class VirtualProcess implements ClientClock, RenewalScheduler, Endpoints, ClientInterceptor {
    private final VirtualClock clock;
    private final PendingRequests pendingRequests;
    private final Thread test;
    private final Supplier<Channel> store;
    private volatile String clusterId = "";

    // Guards the fields below, up to isClosed and behindNanos.
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition thawed = lock.newCondition();
    private final List<Runnable> held = new ArrayList<>();
    private boolean isFrozen;
    private boolean isCutOff;
    private boolean isClosed;
    private long behindNanos;

    // Faults of the clock and the network. Set before the process is used.
    private double rate = 1;
    private LongSupplier latencyNanos = () -> 0;
    private BooleanSupplier isResponseLost = () -> false;
    private LongUnaryOperator jitter = nanos -> ThreadLocalRandom.current().nextLong(nanos);

    VirtualProcess(VirtualClock clock, PendingRequests pendingRequests, Thread test, Supplier<Channel> store) {
        this.clock = clock;
        this.pendingRequests = pendingRequests;
        this.test = test;
        this.store = store;
    }

    /** Makes the monotonic clock run at another rate, and the network slow. */
    void spoil(double clockRate, LongSupplier latency) {
        rate = clockRate;
        latencyNanos = latency;
    }

    /** Makes the random parts of pauses the same in each run. For a client that only the thread of the test uses. */
    void seed(long seed) {
        jitter = new SplittableRandom(seed)::nextLong;
    }

    @Override
    public boolean isInProcess() {
        return true;
    }

    @Override
    public long jitter(long nanos) {
        return jitter.applyAsLong(nanos);
    }

    /** Makes the network lose the responses for which the given function returns true. */
    void loseResponses(BooleanSupplier isLost) {
        isResponseLost = isLost;
    }

    boolean isResponseLost() {
        return isResponseLost.getAsBoolean();
    }

    long latencyNanos() {
        return latencyNanos.getAsLong();
    }

    /** Simulates that the machine was suspended until now, so that its monotonic clock did not run. */
    void suspended(long nanos) {
        lock.lock();
        try {
            behindNanos += (long) (nanos * rate);
        } finally {
            lock.unlock();
        }
    }

    VirtualClock clock() {
        return clock;
    }

    PendingRequests pendingRequests() {
        return pendingRequests;
    }

    boolean isTest(Thread thread) {
        return thread == test;
    }

    void freeze() {
        lock.lock();
        try {
            isFrozen = true;
        } finally {
            lock.unlock();
        }
    }

    /** Continues the process. Steps that were due while it was frozen run now, in their order. */
    void thaw() {
        List<Runnable> late;
        lock.lock();
        try {
            isFrozen = false;
            late = List.copyOf(held);
            held.clear();
            thawed.signalAll();
        } finally {
            lock.unlock();
        }
        late.forEach(Runnable::run);
    }

    void cutOff(boolean isCut) {
        lock.lock();
        try {
            isCutOff = isCut;
        } finally {
            lock.unlock();
        }
    }

    boolean isCutOff() {
        lock.lock();
        try {
            return isCutOff;
        } finally {
            lock.unlock();
        }
    }

    /** Runs a step in this process, now or when it is no longer frozen. */
    void run(Runnable step) {
        lock.lock();
        try {
            if (isFrozen) {
                held.add(step);
                return;
            }
        } finally {
            lock.unlock();
        }
        step.run();
    }

    @Override
    public long nanoTime() {
        long passed = clock.nanoTime() - VirtualClock.START_NANOS;
        lock.lock();
        try {
            return VirtualClock.START_NANOS + (long) (passed * rate) - behindNanos;
        } finally {
            lock.unlock();
        }
    }

    /** {@return the same duration on the virtual clock of the test} */
    private long outside(long nanos) {
        return (long) Math.ceil(nanos / rate);
    }

    @Override
    public long wallMillis() {
        return clock.nanoTime() / 1_000_000;
    }

    @Override
    public void sleep(long nanos) throws InterruptedException {
        if (isTest(Thread.currentThread())) {
            clock.advance(Duration.ofNanos(outside(nanos)));
            return;
        }
        Thread sleeper = Thread.currentThread();
        CountDownLatch over = new CountDownLatch(1);
        Runnable cancel = clock.after(
                outside(nanos),
                () -> run(() -> {
                    pendingRequests.expect(sleeper);
                    over.countDown();
                }));
        try {
            over.await();
        } catch (InterruptedException e) {
            cancel.run();
            pendingRequests.end(sleeper);
            throw e;
        }
    }

    @Override
    public Runnable after(long nanos, Runnable step) {
        return clock.after(
                outside(nanos),
                () -> run(() -> {
                    if (!isClosed()) {
                        step.run();
                    }
                }));
    }

    private boolean isClosed() {
        lock.lock();
        try {
            return isClosed;
        } finally {
            lock.unlock();
        }
    }

    @Override
    public Channel to(String endpoint) {
        return ClientInterceptors.intercept(store.get(), this);
    }

    @Override
    public void useCluster(String id) {
        clusterId = id;
    }

    String clusterId() {
        return clusterId;
    }

    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
        awaitThawed();
        return new VirtualCall<>(this, options, next, method);
    }

    private void awaitThawed() {
        lock.lock();
        try {
            if (isFrozen && isTest(Thread.currentThread())) {
                throw new IllegalStateException("this client is frozen; call thaw() before the test uses it");
            }
            while (isFrozen) {
                thawed.awaitUninterruptibly();
            }
        } finally {
            lock.unlock();
        }
    }

    @Override
    public void close() {
        lock.lock();
        try {
            isClosed = true;
        } finally {
            lock.unlock();
        }
    }
}
