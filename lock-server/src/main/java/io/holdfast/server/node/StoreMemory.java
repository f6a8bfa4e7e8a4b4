package io.holdfast.server.node;

import io.holdfast.core.LockTable;
import io.holdfast.core.model.Limit;
import io.holdfast.core.view.LimitView;
import io.holdfast.server.health.Trouble;
import io.holdfast.server.health.Trouble.Kind;
import io.holdfast.server.routing.HeapRule;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The memory of the store at one log index, and what it means for the heap of a node (invariant I8).
 *
 * @param bytes what the store uses
 * @param limitMib the limit {@code store-mib}
 * @param shares the limits for data and principals
 */
record StoreMemory(long bytes, int limitMib, List<LimitView> shares) {
    static final StoreMemory EMPTY = new StoreMemory(0, Limit.STORE_MIB.usual(), List.of());

    private static final int MIB_SHIFT = 20;

    private static final int NEARLY_FULL_PERCENT = 90;

    static StoreMemory of(LockTable table) {
        return new StoreMemory(
                table.bytes(),
                table.storeMib(),
                Limit.SHARES.stream().map(table::limit).toList());
    }

    /** {@return the maximum heap of this process} */
    static long heapMib() {
        return Runtime.getRuntime().maxMemory() >> MIB_SHIFT;
    }

    /** {@return the limit with which a cluster starts: what its heaps carry, or a quarter more than it stores} */
    int firstLimit(long heapMib) {
        return Math.clamp(
                usedMib() + Math.ceilDiv(usedMib(), 4), HeapRule.limitFor(heapMib), Limit.STORE_MIB.highest());
    }

    /** {@return the used part of a limit in {@link #shares}, where 1 means that it is reached} */
    double usedPartOf(Limit limit) {
        return shares.stream()
                .filter(it -> it.limit() == limit)
                .mapToDouble(it -> (double) it.used().orElse(0) / Math.max(1, it.most()))
                .sum();
    }

    long limitBytes() {
        return (long) limitMib << MIB_SHIFT;
    }

    private long usedMib() {
        return Math.ceilDiv(bytes, 1L << MIB_SHIFT);
    }

    /** {@return the problems of a node with this store and this heap} */
    List<Trouble> troubles(long heapMib) {
        Stream<Trouble> full = nearlyFull().map(Stream::of).orElseGet(this::nearlyFullShares);
        return Stream.concat(heapTooSmall(heapMib).stream(), full).toList();
    }

    Optional<Trouble> heapTooSmall(long heapMib) {
        long storeMib = Math.max(limitMib, usedMib());
        if (storeMib <= HeapRule.largestStore(heapMib)) {
            return Optional.empty();
        }
        long neededMib = HeapRule.heapFor(storeMib);
        boolean isData = usedMib() > limitMib;
        return Optional.of(new Trouble(
                Kind.HEAP_TOO_SMALL,
                "the heap of " + heapMib + " MiB is too small for "
                        + (isData ? "the " + usedMib() + " MiB in the store" : "the limit store-mib of " + limitMib)
                        + ": start the node with HOLDFAST_SERVER_OPTS=-Xmx" + neededMib + "m"
                        + (isData ? "" : ", or lower the limit")));
    }

    /** Names no principal, because everybody can read the health of a node. */
    private Stream<Trouble> nearlyFullShares() {
        return shares.stream()
                .filter(it -> 100 * it.used().orElse(0) > NEARLY_FULL_PERCENT * it.most())
                .map(it -> new Trouble(
                        Kind.STORE_FULL,
                        (it.fullest().isPresent() ? "a principal" : "the store") + " uses "
                                + it.used().orElse(0) + " % of store-mib, and "
                                + (it.fullest().isPresent() ? "its new locks and keys" : "new keys that are no locks")
                                + " are refused at " + it.most() + " %: delete keys, or raise the limit "
                                + it.limit().key() + " or store-mib"
                                + (it.fullest().isPresent() ? "; 'holdfast cluster limits' names the principal" : "")));
    }

    private Optional<Trouble> nearlyFull() {
        if (bytes < limitBytes() / 100 * NEARLY_FULL_PERCENT) {
            return Optional.empty();
        }
        return Optional.of(new Trouble(
                Kind.STORE_FULL,
                "the store uses " + usedMib() + " of " + limitMib + " MiB, so new locks "
                        + (usedMib() >= limitMib ? "are" : "will soon be")
                        + " refused: release locks, or raise the heaps and then the limit store-mib"));
    }
}
