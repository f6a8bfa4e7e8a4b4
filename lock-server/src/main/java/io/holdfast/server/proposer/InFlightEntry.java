package io.holdfast.server.proposer;

import io.holdfast.statemachine.codec.Entry;
import org.jspecify.annotations.Nullable;

/** A log entry or barrier under way, and the operations that it answers. The lock of the proposer guards it. */
final class InFlightEntry {
    final long sinceNanos;
    final Batch batch;

    /** Null for a barrier. */
    final @Nullable Entry entry;

    /** The lease time that the reads of a barrier see. */
    long readNanos;

    /** Whether a majority has answered the heartbeats of a barrier. */
    boolean isConfirmed;

    InFlightEntry(long sinceNanos, Batch batch, @Nullable Entry entry) {
        this.sinceNanos = sinceNanos;
        this.batch = batch;
        this.entry = entry;
    }

    boolean isBarrier() {
        return entry == null;
    }
}
