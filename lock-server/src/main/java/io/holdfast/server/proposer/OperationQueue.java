package io.holdfast.server.proposer;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** Operations of one kind that wait for a log entry. Not thread safe. */
interface OperationQueue {
    int size();

    /** {@return the size of the waiting commands in a log entry} */
    long bytes();

    /** {@return the next operation for this entry; null if there is none} */
    @Nullable
    PendingOperation peek();

    /** Removes the operation that {@link #peek} has returned. */
    PendingOperation remove();

    /** Moves all operations to a list. */
    void drainTo(List<PendingOperation> all);
}
