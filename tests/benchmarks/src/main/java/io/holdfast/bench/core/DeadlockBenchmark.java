package io.holdfast.bench.core;

import io.holdfast.core.command.Applied;
import io.holdfast.core.command.Command;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.RequestIdentity;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;

/** A session waits for a lock at the head of a chain of sessions that wait for one another, and gives up again. */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
public class DeadlockBenchmark {
    /** How many wait for one another. */
    @Param({"1", "100"})
    public int chain;

    private BenchmarkStore store = new BenchmarkStore(0);

    /** Session i waits for the lock of session i + 1. */
    @Setup
    public void chain() {
        store = new BenchmarkStore(chain + 2);
        for (int i = chain - 1; i >= 0; i--) {
            store.apply(List.of(waiting(i, BenchmarkStore.lock(i + 1), store.request())));
        }
    }

    /** {@return two entries: the session is queued after the check, and gives up} */
    @Benchmark
    public Applied waitAndGiveUp() {
        RequestIdentity request = store.request();
        store.apply(List.of(waiting(chain + 1, BenchmarkStore.lock(0), request)));
        return store.apply(List.of(new Command.GiveUp(
                new LeaseOwner.OfSession(BenchmarkStore.session(chain + 1)), BenchmarkStore.lock(0), request)));
    }

    private static Command waiting(int session, LockName lock, RequestIdentity request) {
        return new Command.Acquire(
                new LeaseOwner.OfSession(BenchmarkStore.session(session)),
                lock,
                request,
                BenchmarkStore.TTL_NANOS,
                Bounds.WAIT_FOREVER,
                "");
    }
}
