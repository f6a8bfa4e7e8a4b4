package io.holdfast.server.net;

import io.holdfast.port.NodeMemory;
import io.netty.channel.Channel;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts how often the clients of one port have reached its limits. Thread safe.
 *
 * @param tooMany connections that were closed because the port had too many
 * @param tooLarge requests that were refused because of their size
 * @param tooSlow connections that were closed because a request did not arrive in time, or output was not read
 */
public record PortCounts(LongAdder tooMany, LongAdder tooLarge, LongAdder tooSlow) {
    /** Starts at 0. */
    PortCounts() {
        this(new LongAdder(), new LongAdder(), new LongAdder());
    }

    /**
     * {@return the memory of a connection until it ends} If the limit closes it, it counts as too slow. If a ceiling
     * does, the client gets no error, so the log and {@code doctor} name the limit.
     */
    public NodeMemory.Account account(Channel client, NodeMemory buffers) {
        NodeMemory.Account account = buffers.open(
                () -> {
                    tooSlow.increment();
                    MemoryGuard.abort(client);
                },
                ceiling -> {
                    ClientEntry.of(client)
                            .recordUnsupported("watches, subscriptions or waiters above " + ceiling.name()
                                    + ", for which the connection was closed");
                    MemoryGuard.abort(client);
                });
        var unused = client.closeFuture().addListener(closed -> account.close());
        return account;
    }
}
