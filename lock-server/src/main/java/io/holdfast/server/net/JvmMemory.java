package io.holdfast.server.net;

import io.netty.util.internal.PlatformDependent;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.lang.management.MemoryUsage;
import java.util.List;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;

/** Measures the memory of this JVM for {@link MemoryGuard}, and collects its garbage. */
final class JvmMemory {
    /** After it has marked, G1 needs one young collection and by default up to eight mixed ones to free the garbage. */
    private static final int COLLECTIONS_AFTER_MARKING = 10;

    /** Far below half a region, from which on G1 would put an array among the old objects. */
    private static final int FILLER_BYTES = 64 << 10;

    /** Only the pools for old objects support a threshold. */
    private static final List<MemoryPoolMXBean> OLD_POOLS = ManagementFactory.getMemoryPoolMXBeans().stream()
            .filter(it -> it.getType() == MemoryType.HEAP && it.isUsageThresholdSupported())
            .toList();

    private static final List<GarbageCollectorMXBean> COLLECTORS = ManagementFactory.getGarbageCollectorMXBeans();

    /** A field, so that no compiler removes the allocation. */
    @SuppressWarnings("UnusedVariable")
    private static volatile byte[] filler = new byte[0];

    private JvmMemory() {}

    /**
     * Collects garbage on a new thread, and then runs a task there. With the options of the launcher, the node
     * continues to work meanwhile.
     *
     * <p>A request that has waited long is in the old generation, and keeps its answer alive until G1 collects that
     * generation. So large answers can fill the heap with garbage before G1 starts such a collection by itself.
     */
    static void afterCollection(Runnable task) {
        Thread.ofPlatform().name("holdfast-memory-guard").daemon().start(() -> {
            try {
                System.gc();
                finishCollection();
            } finally {
                task.run();
            }
        });
    }

    /**
     * With these options, {@link System#gc} only marks, and frees the regions that contain nothing but garbage. Garbage
     * between live objects stays until the next collections, which only allocation can start. The node may allocate
     * little while connections are paused.
     */
    private static void finishCollection() {
        long last = collections() + COLLECTIONS_AFTER_MARKING;
        long bytesLeft = COLLECTIONS_AFTER_MARKING * Runtime.getRuntime().maxMemory() / 8;
        while (bytesLeft > 0 && collections() < last && heapShare() >= MemoryGuard.NEARLY_FULL) {
            filler = new byte[FILLER_BYTES];
            bytesLeft -= FILLER_BYTES;
        }
    }

    private static long collections() {
        return COLLECTORS.stream()
                .mapToLong(GarbageCollectorMXBean::getCollectionCount)
                .sum();
    }

    static double heapShare() {
        return OLD_POOLS.stream().mapToDouble(JvmMemory::usedShareOf).max().orElse(0);
    }

    /** {@return what measures the heap or the direct memory of this JVM, whichever is fuller} */
    static DoubleSupplier usedShare() {
        DoubleSupplier liveHeap = withoutNewGarbage(JvmMemory::heapShare, JvmMemory::collections);
        LongSupplier direct = directBytes();
        return () ->
                Math.max(liveHeap.getAsDouble(), (double) direct.getAsLong() / PlatformDependent.maxDirectMemory());
    }

    static LongSupplier directBytes() {
        List<BufferPoolMXBean> pools = ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
                .filter(it -> it.getName().equals("direct"))
                .toList();
        return () -> pools.stream().mapToLong(BufferPoolMXBean::getMemoryUsed).sum();
    }

    /**
     * {@return what counts only the objects that have survived a collection} G1 allocates large arrays, such as large
     * answers, among the old objects, and frees them with the next collection. Not thread safe.
     */
    static DoubleSupplier withoutNewGarbage(DoubleSupplier usedShare, LongSupplier collections) {
        return new DoubleSupplier() {
            private long seenCollections = -1;
            private double survivedShare;

            @Override
            public double getAsDouble() {
                long count = collections.getAsLong();
                double used = usedShare.getAsDouble();
                survivedShare = count == seenCollections ? Math.min(survivedShare, used) : used;
                seenCollections = count;
                return survivedShare;
            }
        };
    }

    /** Other collectors than G1 let garbage fill the pool, so only what a collection has left can count. */
    private static double usedShareOf(MemoryPoolMXBean pool) {
        MemoryUsage usage = pool.getName().startsWith("G1") ? pool.getUsage() : pool.getCollectionUsage();
        return usage == null || usage.getMax() <= 0 ? 0 : (double) usage.getUsed() / usage.getMax();
    }
}
