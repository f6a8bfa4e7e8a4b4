package io.holdfast.bench.core;

import io.holdfast.core.command.Applied;
import io.holdfast.core.command.Command;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.SessionId;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;

/** Measures the time to apply each command, with few and with many leases in the store. */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
public class ApplyBenchmark {
    private static final LeaseOwner OWNER = new LeaseOwner.OneShot("somebody");
    private static final LockName FREE = new LockName("free");
    private static final int RENEWED = 1_000;

    /** Sessions with a lock each that are in the store already. */
    @Param({"1000", "1000000"})
    public int leases;

    private BenchmarkStore store = new BenchmarkStore(0);
    private Command renewal = new Command.RenewSessions(List.of());

    /** Fills the store. */
    @Setup
    public void fill() {
        store = new BenchmarkStore(leases);
        List<SessionId> renewed = IntStream.range(0, Math.min(leases, RENEWED))
                .mapToObj(BenchmarkStore::session)
                .toList();
        renewal = new Command.RenewSessions(renewed);
    }

    /** {@return an entry of two commands: a lock is taken and given back} */
    @Benchmark
    public Applied acquireAndRelease() {
        return store.apply(List.of(store.acquire(OWNER, FREE, BenchmarkStore.TTL_NANOS), store.release(OWNER, FREE)));
    }

    /** {@return an entry that renews a thousand sessions} */
    @Benchmark
    public Applied renewThousandSessions() {
        return store.applyAfter(1, List.of(renewal));
    }

    /** {@return a tick at which nothing is due} */
    @Benchmark
    public Applied tick() {
        return store.applyAfter(1, List.of());
    }
}
