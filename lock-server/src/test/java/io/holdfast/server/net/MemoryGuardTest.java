package io.holdfast.server.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.DoubleSupplier;
import org.junit.jupiter.api.Test;

/** Whatever fills the memory, the node closes the connections that have sent most before it runs out (invariant I8). */
class MemoryGuardTest {
    private static final int MIB = 1 << 20;

    private double used;
    private long nanos;
    private final Deque<Runnable> collections = new ArrayDeque<>();
    private final List<String> paused = new ArrayList<>();
    private final MemoryGuard guard = new MemoryGuard(() -> used, collections::add, () -> nanos);
    private final Map<String, EmbeddedChannel> connections = new LinkedHashMap<>();
    private final MemoryGuard.Sender quiet = connect("quiet", 1_000);

    @Test
    void each_growth_of_nearly_full_memory_closes_the_largest_senders_but_never_a_quiet_one() {
        connect("large", 9 * MIB);
        connect("medium", 3 * MIB);
        connect("small", MemoryGuard.QUIET_BYTES / 2);

        assertThat(closedAt(0.79)).isEmpty();
        assertThat(closedAt(0.80)).containsExactly("large");
        assertThat(closedAt(0.805)).containsExactly("large");
        assertThat(closedAt(0.82)).containsExactly("large", "medium");
        assertThat(closedAt(0.85)).containsExactly("large", "medium");
        assertThat(closedAt(0.90)).containsExactly("large", "medium", "small");
        assertThat(closedAt(0.99)).containsExactly("large", "medium", "small");
    }

    @Test
    void garbage_only_pauses_the_largest_senders() {
        connect("large", 9 * MIB);
        connect("medium", 3 * MIB);

        assertThat(pausedAt(0.8)).containsExactly("large");
        assertThat(pausedAt(0.9)).containsExactly("large", "medium");
        used = 0.3;

        assertThat(closedAfterCollection()).isEmpty();
        assertThat(paused).isEmpty();
        assertThat(collections).isEmpty();
    }

    @Test
    void a_collection_decides_nothing_about_memory_that_has_filled_again_since_its_start() {
        connect("large", 9 * MIB);
        assertThat(pausedAt(0.9)).containsExactly("large");
        assertThat(pausedAt(0.3)).isEmpty();
        assertThat(pausedAt(0.9)).containsExactly("large");

        assertThat(closedAfterCollection()).isEmpty();
        assertThat(closedAfterCollection()).containsExactly("large");
    }

    @Test
    void a_collection_starts_the_rounds_again() {
        connect("first", 9 * MIB);
        connect("second", MIB);
        assertThat(closedAt(0.95)).containsExactly("first");

        assertThat(closedAt(0.3)).containsExactly("first");
        assertThat(closedAt(0.8)).containsExactly("first", "second");
    }

    @Test
    void recent_bytes_count_more_than_old_ones() {
        connect("earlier", 9 * MIB);
        for (int i = 0; i < 3; i++) {
            nanos += MemoryGuard.HALF_LIFE.toNanos();
            quiet.received(1);
        }
        connect("now", 2 * MIB);

        assertThat(closedAt(0.8)).containsExactly("now");
    }

    private MemoryGuard.Sender connect(String name, int sentBytes) {
        connections.put(name, new EmbeddedChannel());
        MemoryGuard.Sender sender =
                guard.watch(connections.get(name), () -> paused.add(name), () -> paused.remove(name));
        sender.received(sentBytes);
        return sender;
    }

    private List<String> pausedAt(double usedShare) {
        used = usedShare;
        nanos += MemoryGuard.CHECK_INTERVAL.toNanos();
        quiet.received(1);
        connections.values().forEach(EmbeddedChannel::runPendingTasks);
        return paused;
    }

    private List<String> closedAt(double usedShare) {
        var unused = pausedAt(usedShare);
        return collections.isEmpty() ? closed() : closedAfterCollection();
    }

    private List<String> closedAfterCollection() {
        collections.remove().run();
        return closed();
    }

    private List<String> closed() {
        connections.values().forEach(EmbeddedChannel::runPendingTasks);
        return connections.entrySet().stream()
                .filter(it -> !it.getValue().isOpen())
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Netty can also get direct memory in ways that the JVM does not count. */
    @Test
    void the_jvm_counts_the_buffers_of_netty() {
        int bytes = 64 * MIB;
        ByteBuf buffer = PooledByteBufAllocator.DEFAULT.directBuffer(bytes);
        try {
            assertThat(JvmMemory.directBytes().getAsLong()).isGreaterThanOrEqualTo(bytes);
        } finally {
            buffer.release();
        }
    }

    @Test
    void large_arrays_count_only_after_they_have_survived_a_collection() {
        double[] share = {0.4};
        long[] collections = {1};
        DoubleSupplier live = JvmMemory.withoutNewGarbage(() -> share[0], () -> collections[0]);
        assertThat(live.getAsDouble()).isEqualTo(0.4);

        share[0] = 0.9;
        assertThat(live.getAsDouble()).isEqualTo(0.4);

        collections[0]++;
        assertThat(live.getAsDouble()).isEqualTo(0.9);
    }
}
