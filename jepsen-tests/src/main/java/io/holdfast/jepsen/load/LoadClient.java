package io.holdfast.jepsen.load;

import io.holdfast.jepsen.history.RecordedLease;
import io.holdfast.jepsen.history.RecordedMode;
import io.holdfast.jepsen.history.Recorder;
import java.time.Duration;
import java.util.Optional;
import java.util.Random;
import java.util.function.Consumer;

/**
 * One client of a load. It acquires a lock, holds it for a while with or without renewals, and then releases it or
 * stops without a release. Sometimes it only reads who holds a lock. Runs on one thread.
 */
final class LoadClient implements Consumer<StopSignal> {
    /** One hold in so many may be long. */
    private static final int LONG_HOLDS = 5;

    private static final int MAX_RENEWALS = 20;
    private static final int MAX_READS = 10;

    private final String name;
    private final LoadPlan plan;
    private final LockCaller caller;
    private final Recorder recorder;
    private final Random random;

    LoadClient(String name, LoadPlan plan, LockCaller caller, Recorder recorder, Random random) {
        this.name = name;
        this.plan = plan;
        this.caller = caller;
        this.recorder = recorder;
        this.random = random;
    }

    @Override
    public void accept(StopSignal stop) {
        for (int life = 1; think(stop); life++) {
            // A client that stopped without a release continues as another one.
            RecordingCaller calls = new RecordingCaller(recorder, caller, name + "/" + life);
            String lock = plan.anyLock(random, recorder.now());
            RecordedMode mode = plan.anyMode(random);
            if (random.nextInt(4) == 0) {
                readOften(calls, lock, mode, stop);
            } else {
                hold(calls, lock, mode, stop);
            }
        }
    }

    /** Pauses before the next lock, and returns whether the load continues. */
    private boolean think(StopSignal stop) {
        if (plan.thinkTime().isPositive()) {
            pause(stop, 2 * plan.thinkTime().toNanos());
        }
        return !stop.isSet();
    }

    private void readOften(RecordingCaller calls, String lock, RecordedMode mode, StopSignal stop) {
        int reads = 1 + random.nextInt(MAX_READS);
        for (int i = 0; i < reads && !stop.isSet(); i++) {
            calls.read(lock, mode);
            pause(stop, plan.ttl().toNanos() / 10);
        }
    }

    private void hold(RecordingCaller calls, String lock, RecordedMode mode, StopSignal stop) {
        long waitMillis =
                random.nextInt(3) == 0 ? 0 : random.nextLong(2 * plan.ttl().toMillis());
        String value = plan.publishes() ? calls.client() : "";
        Optional<RecordedLease> lease =
                calls.acquire(new LockCaller.Request(lock, mode, plan.ttl(), Duration.ofMillis(waitMillis), value));
        // Some holds last much longer than one TTL.
        int renewals = lease.isEmpty() ? 0 : random.nextInt(random.nextInt(LONG_HOLDS) == 0 ? MAX_RENEWALS : 4);
        for (int i = 0; i < renewals && !stop.isSet(); i++) {
            pause(stop, plan.ttl().toNanos() / 3);
            if (System.nanoTime() - lease.orElseThrow().deadlineNanos() >= 0) {
                calls.forget("deadline");
                return;
            }
            lease = calls.renew();
            if (lease.isEmpty()) {
                calls.forget("not renewed");
                return;
            }
        }
        if (lease.isEmpty()) {
            return;
        }
        if (random.nextInt(5) == 0) {
            calls.forget("died"); // its lease must still last for its full TTL
        } else {
            pause(stop, plan.ttl().toNanos() / 10);
            calls.release();
        }
    }

    private void pause(StopSignal stop, long maxNanos) {
        stop.pause(random.nextLong(maxNanos));
    }
}
