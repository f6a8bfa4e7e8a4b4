package io.holdfast.testing;

import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.holdfast.core.LockTable;
import io.holdfast.server.api.convert.WatchEncoder;
import io.holdfast.server.grpc.InMemoryPort;
import io.holdfast.server.proposer.MemoryStore;
import io.holdfast.server.watch.WatchConfig;
import io.holdfast.server.watch.WatchHub;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HexFormat;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;

/** The only node of an {@link InMemoryHoldfast}, from its start until it is closed or replaced by a restore. */
final class MemoryNode implements AutoCloseable {
    static final String ENDPOINT = "memory:1";

    private final WatchHub watchers;
    private final MemoryStore store;
    private final Server server;
    private final ManagedChannel channel;
    private volatile boolean isClosed;

    /** Starts a cluster with a new id, whose last half is the given identity. */
    MemoryNode(VirtualClock clock, LockTable table, int watchBuffer, String identity) {
        long restoredIndex = table.appliedIndex();
        watchers = new WatchHub(new WatchConfig(1_000, 1_000, watchBuffer), new WatchEncoder(), System::nanoTime);
        watchers.onReplaced(table);
        watchers.outOfTouch(Optional.empty());
        watchers.start();
        store = new MemoryStore(
                clock::nanoTime,
                (delay, action) -> clock.after(delay.toNanos(), () -> {
                    if (!isClosed) {
                        action.run();
                    }
                }),
                watchers::onApplied,
                table);
        String id = newIdentity() + identity;
        try {
            server = InProcessServerBuilder.forName(id)
                    .directExecutor()
                    .addServices(InMemoryPort.services(ENDPOINT, id, restoredIndex, store, watchers))
                    .build()
                    .start();
        } catch (IOException e) {
            throw new UncheckedIOException(e); // cannot happen without a network
        }
        channel = InProcessChannelBuilder.forName(id).directExecutor().build();
    }

    /** {@return 16 random hexadecimal digits} */
    static String newIdentity() {
        return HexFormat.of().toHexDigits(ThreadLocalRandom.current().nextLong());
    }

    Channel channel() {
        return channel;
    }

    <T> T read(Function<LockTable, T> query) {
        return store.readStale(query).value();
    }

    @Override
    public void close() {
        isClosed = true;
        channel.shutdownNow();
        server.shutdownNow();
        watchers.close();
    }
}
