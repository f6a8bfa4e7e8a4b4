package io.holdfast.core.model;

import java.util.List;
import java.util.Locale;

/**
 * A limit that operators can change at runtime. Lowering a limit does not remove anything; only new objects are
 * refused.
 */
public enum Limit {
    /** Leases: sessions, and holds and waiters of one-shot owners. */
    LEASES("leases of the store", 4_000_000, 100_000_000),
    /** Sessions. */
    SESSIONS("sessions of the store", 4_000_000, 100_000_000),
    /** Sessions in one namespace. */
    SESSIONS_PER_NAMESPACE("sessions of one namespace", 4_000_000, 100_000_000),
    /** Locks that have a holder, a waiter or a lock-delay. */
    LOCKS("locks of the store", 4_000_000, 100_000_000),
    /** Such locks in one namespace, which is the part of the name before the first {@code /}. */
    LOCKS_PER_NAMESPACE("locks of one namespace", 4_000_000, 100_000_000),
    /** Waiters in the queue of one lock. */
    WAITERS_PER_LOCK("waiters of one lock", 131_072, 10_000_000),
    /** Locks that one session holds or waits for. */
    LOCKS_PER_SESSION("locks of one session", 16_384, 1_000_000),
    /** Locks that one request acquires together. */
    LOCKS_PER_SET("locks of one set", Bounds.MAX_SET, Bounds.MAX_SET),
    /** Metadata of one session, in bytes of UTF-8. */
    METADATA_BYTES("bytes of metadata of one session", Bounds.MAX_METADATA_BYTES, Bounds.MAX_METADATA_BYTES),
    /** Sessions that one principal has opened. */
    SESSIONS_PER_PRINCIPAL("sessions of one principal", 4_000_000, 100_000_000),
    /**
     * Locks that all sessions and one-shot owners of one principal hold or wait for. A lock counts once for each of
     * them.
     */
    LOCKS_PER_PRINCIPAL("locks of one principal", 4_000_000, 100_000_000),

    /**
     * Memory for all sessions, locks, waiters and keyspaces by {@link HeapSizes}, in MiB. The default fits the default
     * heap.
     */
    STORE_MIB("MiB of memory for the store", 160, 1 << 20),
    /** The part of {@link #STORE_MIB} above which the store refuses data that is no lock, in percent. */
    STORE_PERCENT_FOR_DATA(
            "percent of store-mib for data (store-percent-for-data)", Bounds.DEFAULT_PERCENT_FOR_DATA, 100),
    /** The part of {@link #STORE_MIB} that the sessions, locks and data of one principal can use, in percent. */
    STORE_PERCENT_PER_PRINCIPAL(
            "percent of store-mib for one principal (store-percent-per-principal)",
            Bounds.DEFAULT_PERCENT_PER_PRINCIPAL,
            100);

    /** The shares of the store. Their highest value switches them off. */
    public static final List<Limit> SHARES = List.of(STORE_PERCENT_FOR_DATA, STORE_PERCENT_PER_PRINCIPAL);

    private final String words;
    private final int usual;
    private final int highest;

    Limit(String words, int usual, int highest) {
        this.words = words;
        this.usual = usual;
        this.highest = highest;
    }

    /** {@return the name that operators use} */
    public String key() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** {@return a description of what is limited} */
    public String words() {
        return words;
    }

    /** {@return the value in a new store} */
    public int usual() {
        return usual;
    }

    /** {@return the feature level from which on operators can change the limit} */
    public int featureLevel() {
        return switch (this) {
            case SESSIONS_PER_PRINCIPAL, LOCKS_PER_PRINCIPAL -> ReplayLevels.PRINCIPALS;
            case STORE_MIB -> ReplayLevels.STORE_BYTES;
            case STORE_PERCENT_FOR_DATA, STORE_PERCENT_PER_PRINCIPAL -> ReplayLevels.STORE_SHARES;
            default -> ReplayLevels.LIMITS;
        };
    }

    /** {@return the maximum value. The minimum is 0, which refuses all new objects} */
    public int highest() {
        return highest;
    }
}
