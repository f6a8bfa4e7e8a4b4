package io.holdfast.server.routing;

import io.holdfast.core.model.Limit;

/** Relates the heap of a node to the memory of the store that it can hold (invariant I8). */
public final class HeapRule {
    /** The heap that a node needs without any lock: for the histories, the cache of the log, and its buffers. */
    private static final long BASE_MIB = 192;

    /** Each MiB of the store needs as much again, for a snapshot and as room for the garbage collector. */
    private static final long HEAP_PER_MIB = 2;

    private HeapRule() {}

    /** {@return the heap to configure for a store} */
    public static long heapFor(long storeMib) {
        return BASE_MIB + HEAP_PER_MIB * storeMib;
    }

    /** {@return the limit that fits a heap; at least 0} */
    public static int limitFor(long heapMib) {
        return Math.clamp((heapMib - BASE_MIB) / HEAP_PER_MIB, 0, Limit.STORE_MIB.highest());
    }

    /** {@return the largest store that a heap holds} Some collectors report a little less than {@code -Xmx}. */
    public static int largestStore(long heapMib) {
        return limitFor(heapMib + heapMib / 15);
    }
}
