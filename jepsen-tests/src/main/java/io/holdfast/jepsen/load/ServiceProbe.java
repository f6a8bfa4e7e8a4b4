package io.holdfast.jepsen.load;

import io.holdfast.jepsen.history.Answer;
import io.holdfast.jepsen.history.RecordedMode;
import java.time.Duration;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.locks.LockSupport;
import org.awaitility.Awaitility;

/** A client that acquires and releases its own lock all the time, to show when the cluster serves clients. */
public final class ServiceProbe implements AutoCloseable {
    private static final Duration TTL = Duration.ofSeconds(5);
    private static final Duration POLL = Duration.ofMillis(5);

    private final LockCaller caller;
    private final LockCaller.Request request;
    private final Duration pause;
    private final Thread thread;
    private volatile boolean isClosed;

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
        thread = Thread.ofVirtual().name("probe of " + lock).start(this::probe);
    }

    private void probe() {
        while (!isClosed) {
            long sent = System.nanoTime();
            if (caller.acquire(request).answer() == Answer.YES) {
                served.put(sent, System.nanoTime());
                caller.release();
                LockSupport.parkNanos(pause.toNanos());
            }
        }
    }

    /**
     * Waits for a successful acquire that was sent after a given time.
     *
     * @param nanoTime the time, in terms of {@link System#nanoTime()}
     * @param timeout how long to wait
     * @return when it was granted
     */
    public long serviceAfter(long nanoTime, Duration timeout) {
        Awaitility.await("service")
                .pollDelay(Duration.ZERO)
                .pollInterval(POLL)
                .atMost(timeout)
                .until(() -> served.higherKey(nanoTime) != null);
        return served.higherEntry(nanoTime).getValue();
    }

    /** {@return how many acquires that were sent after a given time have been granted} */
    public int servedSince(long nanoTime) {
        return served.tailMap(nanoTime).size();
    }

    /** {@return the longest time between two grants so far} */
    public Duration longestPause() {
        long longest = 0;
        long last = 0;
        for (long granted : served.values()) {
            longest = Math.max(longest, last == 0 ? 0 : granted - last);
            last = granted;
        }
        return Duration.ofNanos(longest);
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
        isClosed = true;
        try {
            thread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
