package io.holdfast.jepsen.load;

import io.holdfast.jepsen.history.Recorder;
import io.holdfast.jepsen.wire.WireConnection;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;

/**
 * A client that only reads who holds locks, and always asks the same node. The other clients leave a node that is cut
 * off with their first write, before its state is old. Runs on one thread.
 */
record NodeReader(String name, LoadPlan plan, WireConnection node, Recorder recorder, Random random)
        implements Consumer<StopSignal> {
    @Override
    public void accept(StopSignal stop) {
        RecordingCaller calls = new RecordingCaller(recorder, new WireCaller(List.of(node), 0, Duplicates.NONE), name);
        while (!stop.isSet()) {
            calls.read(plan.anyLock(random, recorder.now()), plan.anyMode(random));
            stop.pause(random.nextLong(plan.ttl().toNanos() / 2));
        }
    }
}
