package io.holdfast.bench.core;

import io.holdfast.core.command.Applied;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;

/**
 * Measures the time to expire a lease. Each call advances the lease time by 100 ms, so the store is filled again before
 * its other leases expire.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Warmup(time = 1)
@Measurement(time = 1)
public class ExpiryBenchmark {
    private static final LeaseOwner OWNER = new LeaseOwner.OneShot("somebody");
    private static final LockName FREE = new LockName("free");

    /** Sessions with a lock each that are in the store already. */
    @Param({"1000", "100000"})
    public int leases;

    private BenchmarkStore store = new BenchmarkStore(0);

    /** Fills the store. */
    @Setup(Level.Iteration)
    public void fill() {
        store = new BenchmarkStore(leases);
    }

    /** {@return two entries: a lock is taken, and its lease runs out} */
    @Benchmark
    public Applied acquireAndExpire() {
        store.apply(List.of(store.acquire(OWNER, FREE, Bounds.MIN_TTL_NANOS)));
        return store.applyAfter(Bounds.MIN_TTL_NANOS, List.of());
    }
}
