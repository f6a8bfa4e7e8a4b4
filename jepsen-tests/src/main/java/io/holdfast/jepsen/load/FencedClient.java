package io.holdfast.jepsen.load;

import io.holdfast.jepsen.history.RecordedLease;
import io.holdfast.jepsen.history.RecordedMode;
import io.holdfast.jepsen.history.Recorder;
import io.holdfast.jepsen.resource.Resource;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.function.Consumer;

/**
 * A client that increments a number under a lock: it acquires, reads, writes and releases. Sometimes it pauses between
 * the check of its deadline and the write for longer than its lease, like a process during a long garbage collection.
 * Runs on one thread.
 */
final class FencedClient implements Consumer<StopSignal> {
    /** One write in so many comes after a long pause. */
    private static final int LONG_PAUSES = 6;

    private final String name;
    private final LoadPlan plan;
    private final LockCaller caller;
    private final Resource resource;
    private final Recorder recorder;
    private final Random random;

    FencedClient(String name, LoadPlan plan, LockCaller caller, Resource resource, Recorder recorder, Random random) {
        this.name = name;
        this.plan = plan;
        this.caller = caller;
        this.resource = resource;
        this.recorder = recorder;
        this.random = random;
    }

    @Override
    public void accept(StopSignal stop) {
        long ttl = plan.ttl().toNanos();
        try (resource) {
            for (int life = 1; !stop.isSet(); life++) {
                RecordingCaller calls = new RecordingCaller(recorder, caller, name + "/" + life);
                String lock = plan.anyLock(random, recorder.now());
                Optional<RecordedLease> lease = calls.acquire(new LockCaller.Request(
                        lock, RecordedMode.EXCLUSIVE, plan.ttl(), plan.ttl().multipliedBy(3), ""));
                if (lease.isPresent()) {
                    increment(calls, lock, lease.get(), stop);
                } else {
                    stop.pause(ttl / 10);
                }
            }
        }
    }

    private void increment(RecordingCaller calls, String lock, RecordedLease lease, StopSignal stop) {
        long ttl = plan.ttl().toNanos();
        OptionalLong number = resource.read(lock, lease.token());
        stop.pause(random.nextLong(ttl / 10));
        if (System.nanoTime() - lease.deadlineNanos() >= 0 || number.isEmpty()) {
            calls.forget("too late");
            return;
        }
        if (random.nextInt(LONG_PAUSES) == 0) {
            stop.pause(ttl + random.nextLong(ttl));
        }
        calls.increment(resource, number.getAsLong());
        calls.release();
    }
}
