package io.holdfast.bench.core;

import io.holdfast.core.image.Changes;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.Limits;
import io.holdfast.statemachine.disk.Folders;
import io.holdfast.statemachine.snapshot.Checkpoint;
import io.holdfast.statemachine.snapshot.LoadedTable;
import io.holdfast.statemachine.snapshot.SnapshotChanges;
import io.holdfast.statemachine.snapshot.StateStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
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
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/** A snapshot of 10,000 changes, with few and with many leases in the store; the disk takes part. */
@State(Scope.Thread)
@BenchmarkMode(Mode.SingleShotTime)
@OutputTimeUnit(TimeUnit.MILLISECONDS)
@Warmup(iterations = 5)
@Measurement(iterations = 20)
public class SnapshotBenchmark {
    private static final int CHANGES = 10_000;

    /** Sessions with a lock each that are in the store already. */
    @Param({"1000", "1000000"})
    public int leases;

    private @Nullable Path folder;
    private @Nullable StateStore states;
    private @Nullable BenchmarkStore store;
    private long generation;
    private int taken;

    /**
     * Fills the store, and makes the first checkpoint, of everything.
     *
     * @throws IOException if the disk fails
     */
    @Setup
    public void fill() throws IOException {
        folder = Files.createTempDirectory("holdfast-bench-");
        states = new StateStore(folder, "bench", Limits.DEFAULT, List.of());
        LoadedTable loaded = states.load();
        generation = loaded.generation();
        store = new BenchmarkStore(loaded.table(), leases);
        var unused = save();
    }

    /** The same number of new locks is acquired. */
    @Setup(Level.Invocation)
    public void change() {
        BenchmarkStore changing = Objects.requireNonNull(store);
        for (int i = 0; i < CHANGES; i++) {
            LeaseOwner owner = new LeaseOwner.OneShot("o" + taken++);
            changing.apply(List.of(changing.acquire(owner, BenchmarkStore.lock(-taken), BenchmarkStore.TTL_NANOS)));
        }
    }

    /**
     * Saves them.
     *
     * @return the checkpoint
     * @throws IOException if the disk fails
     */
    @Benchmark
    public Optional<Checkpoint> save() throws IOException {
        Changes changes = Objects.requireNonNull(store).table.takeChanges();
        Optional<Checkpoint> made = Objects.requireNonNull(states).save(new SnapshotChanges(changes, 1, generation));
        Objects.requireNonNull(states).deleteOld(1);
        return made;
    }

    /**
     * Removes all.
     *
     * @throws IOException if the disk fails
     */
    @TearDown
    public void remove() throws IOException {
        Objects.requireNonNull(states).close();
        Folders.delete(Objects.requireNonNull(folder));
    }
}
