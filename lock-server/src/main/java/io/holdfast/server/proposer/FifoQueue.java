package io.holdfast.server.proposer;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Operations in the order of their arrival. Not thread safe. */
final class FifoQueue implements OperationQueue {
    private final Deque<PendingOperation> operations = new ArrayDeque<>();
    private long bytes;

    void add(PendingOperation pending) {
        operations.add(pending);
        bytes += pending.bytes();
    }

    @Override
    public int size() {
        return operations.size();
    }

    @Override
    public long bytes() {
        return bytes;
    }

    @Override
    public @Nullable PendingOperation peek() {
        return operations.peek();
    }

    @Override
    public PendingOperation remove() {
        PendingOperation first = operations.remove();
        bytes -= first.bytes();
        return first;
    }

    /** Removes the newest operations, and returns them in the order of their arrival. */
    List<PendingOperation> removeLast(int count) {
        List<PendingOperation> last = new ArrayList<>();
        while (last.size() < count && !operations.isEmpty()) {
            last.add(operations.removeLast());
            bytes -= last.getLast().bytes();
        }
        return last.reversed();
    }

    @Override
    public void drainTo(List<PendingOperation> all) {
        all.addAll(operations);
        operations.clear();
        bytes = 0;
    }
}
