package io.holdfast.core.keyspace;

import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.Limit;
import io.holdfast.core.model.Limits;
import java.util.Optional;

/**
 * The part of the store's memory that one client can still use, at one moment.
 *
 * <p>Data is accepted only while the store stays below {@link Limit#STORE_PERCENT_FOR_DATA}, so the rest is free for
 * locks whenever data has grown. A principal is also limited by {@link Limit#STORE_PERCENT_PER_PRINCIPAL}. The limit of
 * the whole store is checked separately.
 *
 * @param principal the principal for whom new and larger keys count; empty if there is none
 * @param limits the limits of the store
 * @param storeBytes what the store uses
 * @param principalBytes what the principal uses
 */
public record StoreShare(String principal, Limits limits, long storeBytes, long principalBytes) {
    /** The share below {@link io.holdfast.core.model.ReplayLevels#STORE_SHARES}, which refuses nothing. */
    public static final StoreShare UNLIMITED = new StoreShare("", Limits.DEFAULT, Long.MIN_VALUE / 2, 0);

    /** The data of a keyspace counts twice, because a snapshot copies its changed records. */
    public static final int KEYSPACE_COPIES = 2;

    /** A key that expires is a lock up to this size of name and value. A larger one is data. */
    public static final int MAX_LOCK_BYTES = Bounds.MAX_VALUE_BYTES + 1_024;

    /** Holders can exceed the limit of their principal by this part of the store. */
    private static final int RESERVE_DIVISOR = 32;

    private static final int MIB_SHIFT = 20;

    /** What a request adds to the store. Each kind has less room than the one before it. */
    public enum Use {
        /** What the renewal or release of a lock needs. */
        HOLDER,
        /** A lock, a waiter or a session. */
        LOCK,
        /**
         * Small data without which a client cannot get a lock, such as a lease or the parent of a node. It can use half
         * of the room that is kept for locks.
         */
        FOR_LOCK,
        /** Any other data. */
        DATA
    }

    /** {@return by how much {@link HostedKeyspace#bytes} can still grow} */
    public long keyspaceBytes(Use use) {
        return Math.max(0, Math.min(freeForPrincipal(use), freeForData(use))) / KEYSPACE_COPIES;
    }

    /** {@return the bytes that are left below the limit of the principal; negative above it} */
    public long freeForPrincipal(Use use) {
        long reserve = use == Use.HOLDER ? bytesOf(100) / RESERVE_DIVISOR : 0;
        return principal.isEmpty()
                ? Long.MAX_VALUE
                : bytesOf(limits.most(Limit.STORE_PERCENT_PER_PRINCIPAL)) + reserve - principalBytes;
    }

    private long freeForData(Use use) {
        int percent = limits.most(Limit.STORE_PERCENT_FOR_DATA);
        return switch (use) {
            case HOLDER, LOCK -> Long.MAX_VALUE;
            case FOR_LOCK -> bytesOf(percent + 100) / 2 - storeBytes;
            case DATA -> bytesOf(percent) - storeBytes;
        };
    }

    private long bytesOf(int percent) {
        return ((long) limits.most(Limit.STORE_MIB) << MIB_SHIFT) * percent / 100;
    }

    /**
     * Checks a request of a keyspace.
     *
     * @param use what it adds
     * @param growth by how much it has made {@link HostedKeyspace#bytes} grow. A request that turns a lock into data
     *     needs room for data even if it frees memory
     * @return why it is refused and what to do, for people; empty if it fits
     */
    public Optional<String> refusal(Use use, long growth) {
        long bytes = KEYSPACE_COPIES * growth;
        if (bytes > Math.max(0, freeForPrincipal(use))) {
            return inWords(
                    "the principal " + principal + " uses " + principalBytes + " bytes",
                    bytes,
                    Limit.STORE_PERCENT_PER_PRINCIPAL);
        }
        return Math.max(1, bytes) > freeForData(use)
                ? inWords("the store uses " + storeBytes + " bytes", bytes, Limit.STORE_PERCENT_FOR_DATA)
                : Optional.empty();
    }

    private Optional<String> inWords(String used, long needed, Limit limit) {
        int percent = limits.most(limit);
        return Optional.of(used + ", the request needs " + Math.max(0, needed) + " more, and the limit " + limit.key()
                + "=" + percent + " allows " + bytesOf(percent)
                + "; nothing was changed. Delete keys, or raise that limit or store-mib");
    }
}
