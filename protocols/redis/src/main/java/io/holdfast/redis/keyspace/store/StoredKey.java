package io.holdfast.redis.keyspace.store;

/** One key of a keyspace. */
public final class StoredKey implements Comparable<StoredKey> {
    /** The deadline of a key that does not expire. */
    public static final long NO_DEADLINE = Long.MAX_VALUE;

    /** Bytes that a key needs besides its name and value. */
    private static final int KEY_BYTES = 200;

    /** This object, and its nodes in the maps of the keyspace. */
    private static final int KEY_HEAP = 296;

    public final String name;

    /** The fencing token of the key's creation or takeover, which also orders keys by age. */
    public final long token;

    public StoredValue value;
    public long deadlineMillis;

    /** The time of day from which the deadline was computed, in ms since 1970; 0 if the client gave a duration. */
    public long timeOfDayMillis;

    /** Whether the same holder had the key with another token. Not stored: it matters only for that request. */
    public boolean isOfSameHolder;

    /** Revision of the keyspace at the last change of this key. */
    public long revision;

    /** The principal that has created the key or last enlarged it; empty if there is none. */
    String principal;

    /** What the key adds to the size of the keyspace. */
    long countedBytes;

    public long countedHeapBytes;

    public StoredKey(String name, long token, StoredValue value, long deadlineMillis, String principal) {
        this.name = name;
        this.token = token;
        this.value = value;
        this.deadlineMillis = deadlineMillis;
        this.principal = shared(principal);
    }

    /** All keys of a principal share one string. */
    static String shared(String principal) {
        return principal.isEmpty() ? "" : principal.intern();
    }

    long bytes() {
        return KEY_BYTES + name.length() + value.bytes();
    }

    long heapBytes() {
        return KEY_HEAP + StoredValue.heapBytes(name) + value.heapBytes();
    }

    /** Copies the key. Both share the value. */
    public StoredKey copy() {
        StoredKey copy = new StoredKey(name, token, value, deadlineMillis, principal);
        copy.isOfSameHolder = isOfSameHolder;
        copy.revision = revision;
        copy.timeOfDayMillis = timeOfDayMillis;
        copy.countedHeapBytes = countedHeapBytes;
        return copy;
    }

    /** Orders keys by deadline. */
    @Override
    public int compareTo(StoredKey other) {
        int byDeadline = Long.compare(deadlineMillis, other.deadlineMillis);
        return byDeadline != 0 ? byDeadline : Long.compare(token, other.token);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof StoredKey key && compareTo(key) == 0;
    }

    @Override
    public int hashCode() {
        return Long.hashCode(token);
    }
}
