package io.holdfast.jepsen.sim.raft;

import io.holdfast.jepsen.sim.world.SeededRandom;
import io.holdfast.jepsen.sim.world.SimulatedHost;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The disk of one peer. There is one flush at a time, and all writes during a flush share the next one. A crash loses
 * all or some data that was not flushed.
 */
public final class Disk {
    private final SimulatedHost host;
    private final SeededRandom random;
    private final long usualNanos;
    private int slowness;
    private int stalls;
    private @Nullable Runnable stalled;

    private Saved kept = Saved.NOTHING;
    private @Nullable Saved writing;
    private @Nullable Saved next;
    private List<Runnable> waitingForNext = new ArrayList<>();

    /**
     * Creates an empty disk.
     *
     * @param usualNanos the usual duration of a flush
     */
    public Disk(SimulatedHost host, SeededRandom random, long usualNanos) {
        this.host = host;
        this.random = random;
        this.usualNanos = usualNanos;
    }

    /** Makes flushes slow, or as fast as before. */
    public void makeSlow(boolean isSlow) {
        slowness += isSlow ? 1 : -1;
    }

    /** Completes no flush, or continues. */
    public void stall(boolean isStalled) {
        stalls += isStalled ? 1 : -1;
        Runnable flushed = stalled;
        if (stalls == 0 && flushed != null) {
            stalled = null;
            host.after(usualNanos, flushed);
        }
    }

    /** Writes the state, and runs {@code then} after the flush unless the process is killed before. */
    void write(Saved state, Runnable then) {
        next = state;
        waitingForNext.add(then);
        if (writing == null) {
            flush();
        }
    }

    /** Runs {@code then} after everything that was written before is flushed. */
    void afterAll(Runnable then) {
        if (writing == null) {
            then.run();
        } else {
            write(next == null ? writing : next, then);
        }
    }

    private void flush() {
        Saved state = next;
        if (state == null) {
            return;
        }
        List<Runnable> waiting = waitingForNext;
        writing = state;
        next = null;
        waitingForNext = new ArrayList<>();
        Runnable flushed = () -> {
            kept = state;
            writing = null;
            waiting.forEach(Runnable::run);
            if (writing == null) {
                flush();
            }
        };
        host.after(random.about(slowness > 0 ? 300 * usualNanos : usualNanos), () -> {
            if (stalls > 0) {
                stalled = flushed;
            } else {
                flushed.run();
            }
        });
    }

    /** The process was killed, or the machine lost its power. */
    public void crash() {
        if (writing != null && random.oneIn(2)) {
            kept = writing.partlyWrittenOver(kept, random);
        }
        writing = null;
        next = null;
        stalled = null;
        waitingForNext = new ArrayList<>();
    }

    /** The content of the disk. */
    Saved read() {
        return kept;
    }

    /** {@return whether it contains this entry, or a snapshot with it} */
    public boolean has(LogEntry entry) {
        RaftLog log = kept.log();
        return entry.index() <= log.base().index()
                || (entry.index() <= log.lastIndex() && log.get(entry.index()).equals(entry));
    }

    /** {@return the last snapshot} */
    public Snapshot snapshot() {
        return kept.log().base();
    }
}
