package io.holdfast.statemachine.snapshot;

import java.io.IOException;

/** The state does not fit the heap of this process. */
public final class HeapTooSmallException extends IOException {
    private static final long serialVersionUID = 1L;

    private static final int MIB_SHIFT = 20;

    /** Above this percentage of live objects, a node has no room to work. */
    private static final int MAX_PERCENT = 90;

    private HeapTooSmallException(long heapMib) {
        super("the heap of " + heapMib
                + " MiB is too small for the snapshot. Nothing is damaged: give Java more, for example"
                + " with HOLDFAST_SERVER_OPTS=-Xmx" + 2 * heapMib + "m");
    }

    /** Throws this exception before an {@link OutOfMemoryError} would end the process without advice. */
    static void requireRoom() throws HeapTooSmallException {
        if (isAlmostFull()) {
            System.gc(); // most of it can be garbage
            if (isAlmostFull()) {
                throw new HeapTooSmallException(Runtime.getRuntime().maxMemory() >> MIB_SHIFT);
            }
        }
    }

    private static boolean isAlmostFull() {
        Runtime jvm = Runtime.getRuntime();
        return jvm.totalMemory() - jvm.freeMemory() > jvm.maxMemory() / 100 * MAX_PERCENT;
    }
}
