package io.holdfast.jepsen.load;

import io.holdfast.client.Grant;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.KeepAlive;
import io.holdfast.client.LeaseListener;
import io.holdfast.jepsen.history.RecordedMode;
import io.holdfast.jepsen.history.Recorder;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/**
 * A client that holds a lock which nobody else wants until the run ends, and lets the client library renew it. Runs on
 * one thread.
 */
public final class RenewingClient implements Consumer<StopSignal> {
    /** Of its lease. */
    public static final Duration TTL = Duration.ofSeconds(10);

    /** The start of the note with which it records that it lost the lock. */
    public static final String LOST = "lost: ";

    private static final Duration POLL = Duration.ofMillis(50);

    private final String name;
    private final String prefix;
    private final HoldfastClient client;
    private final Recorder recorder;

    RenewingClient(String name, String prefix, HoldfastClient client, Recorder recorder) {
        this.name = name;
        this.prefix = prefix;
        this.client = client;
        this.recorder = recorder;
    }

    @Override
    public void accept(StopSignal stop) {
        for (int life = 1; !stop.isSet(); life++) {
            // Each time another lock: the lease that was lost may not have expired yet.
            hold(name + "/" + life, prefix + name + "-" + life, stop);
        }
    }

    private void hold(String self, String lock, StopSignal stop) {
        ClientCaller caller = new ClientCaller(client);
        RecordingCaller calls = new RecordingCaller(recorder, caller, self);
        if (calls.acquire(new LockCaller.Request(lock, RecordedMode.EXCLUSIVE, TTL, TTL, ""))
                .isEmpty()) {
            stop.pause(POLL.toNanos());
            return;
        }
        AtomicReference<String> loss = new AtomicReference<>("");
        KeepAlive renewing = client.keepAlive(caller.grant(), new LeaseListener() {
            @Override
            public void lost(Grant grant, String reason) {
                loss.set(LOST + reason);
            }
        });
        while (!stop.isSet() && loss.get().isEmpty()) {
            stop.pause(POLL.toNanos());
        }
        renewing.close();
        if (loss.get().isEmpty()) {
            calls.release();
        } else {
            calls.forget(loss.get());
        }
    }
}
