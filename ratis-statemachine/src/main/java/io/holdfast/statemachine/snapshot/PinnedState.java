package io.holdfast.statemachine.snapshot;

import java.io.Closeable;

/**
 * A checkpoint for a backup. It is not deleted until this object is closed.
 *
 * @param pin protects the checkpoint
 * @param facts identify the state in it
 */
public record PinnedState(StateStore.Pin pin, StateFacts facts) implements Closeable {
    public Checkpoint checkpoint() {
        return pin.checkpoint();
    }

    @Override
    public void close() {
        pin.close();
    }
}
