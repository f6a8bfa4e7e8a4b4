package io.holdfast.core.image;

/** An object that has its own record in snapshots: a session, hold, waiter or lock-delay. */
public interface SnapshotRecord {
    ImageKey key();

    Image image();

    /** {@return the heap that the object needs now, by {@link io.holdfast.core.model.HeapSizes}} */
    int bytes();

    /** {@return the principal for whom these bytes count; empty if there is none} It never changes. */
    default String principal() {
        return "";
    }

    /** Stores the size with which {@link DirtyRecords} counts the object, and returns the previous one; 0 at first. */
    int exchangeCountedBytes(int bytes);
}
