package io.holdfast.jepsen.sim.raft;

/**
 * One log entry. Immutable. All peers that have the entry share this object, so two objects are different entries even
 * if their content is equal.
 */
public final class LogEntry {
    private final long term;
    private final long index;
    private final byte[] data;
    private final long createdNanos;

    LogEntry(long term, long index, byte[] data, long createdNanos) {
        this.term = term;
        this.index = index;
        this.data = data;
        this.createdNanos = createdNanos;
    }

    /** {@return the term of the leader that created it} */
    public long term() {
        return term;
    }

    /** {@return its log index} */
    public long index() {
        return index;
    }

    /** {@return the content, which must not be changed} */
    public byte[] data() {
        return data;
    }

    /** {@return when its leader created it, in true time} */
    public long createdNanos() {
        return createdNanos;
    }

    /** {@return whether it is the entry without commands with which each leader starts its term} */
    public boolean isConfiguration() {
        return data.length == 0;
    }
}
