package io.holdfast.core.model;

import java.util.List;

/**
 * Estimates how many bytes of heap the objects of the store need, for {@link Limit#STORE_MIB} (invariant I8).
 *
 * <p>The estimates are those of a JVM with compressed references, rounded up. An object that several records share
 * counts for each of them. Outcomes depend on these numbers, so a change needs a new feature level. They lack about 64
 * bytes for each lock and session that {@link SortedIndex} and the owner need; the heap of twice the limit covers that.
 */
public final class HeapSizes {
    /** A session with its empty maps, and its entries in the maps of the store. */
    public static final int SESSION = 384;

    /** The lease of a one-shot owner or of a key. */
    public static final int LEASE = 80;

    /** What a lease needs more if it belongs to a transaction, including the entry of its waiter in an index. */
    public static final int TRANSACTION = 96;

    /** A hold with its terms, and its entry in the map of a session. */
    public static final int HOLD = 120;

    /** A waiter with its lists. */
    public static final int WAITER = 144;

    /** The place of a waiter in one queue, including the maps of that queue. More than the hold that it becomes. */
    public static final int PLACE_IN_QUEUE = 480;

    /** A revocation notice or a lock-delay. */
    public static final int DEADLINE = 64;

    /** An unconfirmed answer of a session, and a request that will become one. */
    public static final int ANSWER = 96;

    /** An entry in a sorted map, with a boxed number. */
    public static final int MAP_ENTRY = 56;

    private static final int LOCK = 104;
    private static final int STRING = 48;
    private static final int IDENTIFIED_REQUEST = 40;
    private static final int LAST_LATIN_1 = 0xff;

    private HeapSizes() {}

    /** {@return the size of a string. One character beyond Latin-1 makes all its characters take two bytes} */
    public static int of(String text) {
        int all = 0;
        for (int i = 0; i < text.length(); i++) {
            all |= text.charAt(i);
        }
        return text.isEmpty() ? 0 : STRING + text.length() * (all > LAST_LATIN_1 ? 2 : 1);
    }

    /** {@return the size of a lock without holders and queue} */
    public static int ofLock(LockName name) {
        return LOCK + of(name.value());
    }

    /** {@return about what these locks need as holds or as places in queues} */
    public static long ofRequested(List<RequestedLock> locks) {
        long bytes = 0;
        for (RequestedLock lock : locks) {
            bytes += PLACE_IN_QUEUE + ofLock(lock.name()) + of(lock.terms().value());
        }
        return bytes;
    }

    /** {@return the size of the requests that a hold or waiter answers} */
    public static int of(List<RequestIdentity> requests) {
        int bytes = 0;
        for (RequestIdentity request : requests) {
            bytes += request instanceof RequestIdentity.Numbered ? ANSWER : IDENTIFIED_REQUEST;
        }
        return bytes;
    }
}
