package io.holdfast.jepsen.load;

import io.holdfast.jepsen.history.Answer;
import io.holdfast.jepsen.history.RecordedMode;
import io.holdfast.jepsen.process.RepeatedAction;
import java.time.Duration;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.locks.LockSupport;

/** A client that acquires and releases its own lock all the time, to show when the cluster serves clients. */
public final class ServiceProbe implements AutoCloseable {
    private static final Duration TTL = Duration.ofSeconds(5);

    private final LockCaller caller;
    private final LockCaller.Request request;
    private final Duration pause;
    private final RepeatedAction loop;

    /** When each successful acquire was sent, and when it was granted. */
    private final ConcurrentNavigableMap<Long, Long> served = new ConcurrentSkipListMap<>();

    /**
     * Starts to probe.
     *
     * @param lock a name that nobody else uses
     * @param caller sends the requests
     * @param pause between two acquires; without it, one probe keeps a cluster busy
     */
    public ServiceProbe(String lock, LockCaller caller, Duration pause) {
        this.pause = pause;
        this.caller = caller;
        this.request = new LockCaller.Request(lock, RecordedMode.EXCLUSIVE, TTL, TTL, "");
        loop = new RepeatedAction(this::probe);
    }

    private void probe() {
        long sent = System.nanoTime();
        if (caller.acquire(request).answer() == Answer.YES) {
            served.put(sent, System.nanoTime());
            caller.release();
            LockSupport.parkNanos(pause.toNanos());
        }
    }

    /** {@return how many acquires that were sent after a given time have been granted} */
    public int servedSince(long nanoTime) {
        return served.tailMap(nanoTime).size();
    }

    /**
     * {@return when each successful acquire was sent, and when it was granted, in terms of {@link System#nanoTime()}}
     */
    public SortedMap<Long, Long> served() {
        return new TreeMap<>(served);
    }

    /** Stops after the present call. */
    @Override
    public void close() {
        loop.finish();
    }
}
