package io.holdfast.bench.load;

import io.holdfast.bench.system.BenchCaller;
import io.holdfast.bench.system.LockSystem;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/** Locks in this process. A test can make leases end too early, and can pause the service. */
final class FakeLocks implements LockSystem, LockSystem.Leases, LockSystem.Replicated {

    private final Map<String, Semaphore> locks = new ConcurrentHashMap<>();
    private final long earlyMillis;

    // Nobody is served before that moment, by the nanoTime clock.
    private volatile long stoppedUntil = System.nanoTime();

    FakeLocks(long earlyMillis) {
        this.earlyMillis = earlyMillis;
    }

    void stopFor(long millis) {
        stoppedUntil = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
    }

    private Semaphore lock(String name) {
        return locks.computeIfAbsent(name, key -> new Semaphore(1, true));
    }

    @Override
    public BenchCaller caller(int number) {
        return new BenchCaller() {
            @Override
            public Object acquire(String name) throws InterruptedException {
                TimeUnit.NANOSECONDS.sleep(stoppedUntil - System.nanoTime());
                lock(name).acquire();
                return name;
            }

            @Override
            public void release(String name, Object hold) {
                lock(name).release();
            }
        };
    }

    @Override
    public long abandon(String name, int ttlSeconds) throws InterruptedException {
        lock(name).acquire();
        long ttlMillis = TimeUnit.SECONDS.toMillis(ttlSeconds);
        Thread.ofVirtual().start(() -> {
            try {
                Thread.sleep(ttlMillis - earlyMillis);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
            lock(name).release();
        });
        return ttlMillis;
    }

    @Override
    public Lost keep(int count, int ttlSeconds) {
        return () -> 0;
    }

    @Override
    public long entries() {
        return 0;
    }

    @Override
    public void start() {}

    @Override
    public List<ProcessHandle> servers() {
        return List.of(ProcessHandle.current());
    }

    @Override
    public void stop() {}
}
