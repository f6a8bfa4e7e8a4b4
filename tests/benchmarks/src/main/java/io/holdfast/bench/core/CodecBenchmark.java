package io.holdfast.bench.core;

import io.holdfast.core.command.Command;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.statemachine.codec.Entry;
import io.holdfast.statemachine.codec.EntryCodec;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;

/** Entries to bytes and back: the leader writes each once, and every node reads it. */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
public class CodecBenchmark {
    /** How many acquires, each with its release, are in the entry. */
    @Param({"1", "500"})
    public int pairs;

    private Entry entry = new Entry(1, 0, List.of());
    private byte[] bytes = {};

    /** Makes an entry. */
    @Setup
    public void fill() {
        BenchmarkStore store = new BenchmarkStore(0);
        List<Command> commands = new ArrayList<>();
        for (int i = 0; i < pairs; i++) {
            LeaseOwner owner = new LeaseOwner.OneShot(new UUID(i, i).toString());
            commands.add(store.acquire(owner, BenchmarkStore.lock(i), BenchmarkStore.TTL_NANOS));
            commands.add(store.release(owner, BenchmarkStore.lock(i)));
        }
        entry = new Entry(1, 1, BenchmarkStore.WALL_TIME_MILLIS, commands);
        bytes = EntryCodec.encode(entry);
    }

    /** {@return its bytes} */
    @Benchmark
    public byte[] encode() {
        return EntryCodec.encode(entry);
    }

    /** {@return the entry again} */
    @Benchmark
    public Entry decode() {
        return EntryCodec.decode(bytes);
    }
}
