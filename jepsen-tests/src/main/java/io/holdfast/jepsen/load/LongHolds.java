package io.holdfast.jepsen.load;

import io.holdfast.client.HoldfastClient;
import io.holdfast.jepsen.history.RecordedLease;
import io.holdfast.jepsen.history.RecordedMode;
import io.holdfast.jepsen.history.Recorder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;

/**
 * Locks with a long lease that a nemesis acquires during a fault and checks afterwards. The leases of the other clients
 * are too short for this: they may expire before a new leader is elected. Used by one thread.
 */
public final class LongHolds {
    /** Longer than it takes to kill the leader and start the other nodes. */
    private static final Duration TTL = Duration.ofSeconds(20);

    private static final Duration MAX_WAIT = Duration.ofSeconds(8);
    private static final long POLL_NANOS = 1_000_000;

    private final HoldfastClient client;
    private final Recorder recorder;
    private final String prefix;
    private final List<Hold> holds = new ArrayList<>();
    private int last;

    private record Hold(String lock, RecordingCaller calls, CompletableFuture<Optional<RecordedLease>> lease) {}

    /**
     * Acquires nothing yet.
     *
     * @param client runs on a host without faults
     * @param recorder records the calls
     * @param prefix the start of the names of the locks
     */
    public LongHolds(HoldfastClient client, Recorder recorder, String prefix) {
        this.client = client;
        this.recorder = recorder;
        this.prefix = prefix;
    }

    /** Requests a lock that nobody else wants, and does not wait for the answer. */
    public void request() {
        String name = "long-" + ++last;
        RecordingCaller calls = new RecordingCaller(recorder, new ClientCaller(client), name);
        var request = new LockCaller.Request(prefix + name, RecordedMode.EXCLUSIVE, TTL, MAX_WAIT, "");
        holds.add(new Hold(
                request.lock(),
                calls,
                CompletableFuture.supplyAsync(() -> calls.acquire(request), Thread::startVirtualThread)));
    }

    /** Returns when more locks than that have been granted, or after the timeout. */
    public void awaitMore(long granted, Duration timeout) {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (granted() <= granted && System.nanoTime() - deadline < 0) {
            LockSupport.parkNanos(POLL_NANOS);
        }
    }

    /** {@return how many of the locks have been granted so far} */
    public long granted() {
        return holds.stream()
                .filter(hold -> hold.lease().getNow(Optional.empty()).isPresent())
                .count();
    }

    /**
     * Reads who holds the locks now, and releases them. The checkers compare this with the grants.
     *
     * @return how many had been granted
     */
    public int readAndRelease() {
        List<Hold> granted =
                holds.stream().filter(hold -> hold.lease().join().isPresent()).toList();
        granted.forEach(hold -> {
            hold.calls().read(hold.lock(), RecordedMode.EXCLUSIVE);
            hold.calls().release();
        });
        holds.clear();
        return granted.size();
    }
}
