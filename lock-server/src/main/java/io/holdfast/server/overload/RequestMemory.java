package io.holdfast.server.overload;

import io.holdfast.door.NodeMemory;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Admits a request of any port if there is memory for it and its answer (invariant I8). Thread safe.
 *
 * <p>Up to the high watermark, two thirds of the limit, each request is admitted. Above it, a client gets only its fair
 * share for each method, so its waiting acquires do not keep out its release. Renewals have memory of their own, with
 * the same rule (invariant I11).
 */
public final class RequestMemory {
    /** A request that needs at most this much is small. */
    public static final int SMALL_BYTES = 8 << 10;

    private final Pool renewals;
    private final Pool others;

    private record Share(String client, String method) {}

    /** Creates it for the node's memory. Renewals get a separate memory with a third of that size. */
    public RequestMemory(NodeMemory node) {
        this.renewals = new Pool(new NodeMemory(node.maxBytes() / 3));
        this.others = new Pool(node);
    }

    /** {@return the memory for a request, which the caller must release; null if the request must be refused} */
    public @Nullable Reservation reserve(String client, String method, boolean isRenewal, long bytes) {
        return (isRenewal ? renewals : others).reserve(new Share(client, method), bytes);
    }

    /** {@return the bytes in use, including those of the connections} */
    public long usedBytes() {
        return renewals.memory.bytes() + others.memory.bytes();
    }

    private static final class Pool {
        final NodeMemory memory;

        // This object's lock guards the two.
        private final Map<Share, Long> reservedByShare = new HashMap<>();
        private long reservedBytes;

        Pool(NodeMemory memory) {
            this.memory = memory;
        }

        synchronized @Nullable Reservation reserve(Share share, long bytes) {
            long held = reservedByShare.getOrDefault(share, 0L);
            boolean isSparse = held == 0 && bytes <= SMALL_BYTES;
            long twelfth = memory.maxBytes() / 12;
            // A few small requests are admitted even if unread output fills the memory. The largest connection is
            // closed.
            if (memory.bytes() + bytes <= 8 * twelfth
                    || held + bytes <= memory.fairShare(reservedByShare.size(), 10 * twelfth)
                    || (held + bytes <= SMALL_BYTES && reservedBytes + bytes <= (isSparse ? 11 : 10) * twelfth)) {
                add(share, bytes);
                return new Reservation(bytes, isSparse, added -> add(share, added));
            }
            return null;
        }

        private synchronized void add(Share share, long bytes) {
            reservedByShare.merge(share, bytes, (held, added) -> held + added == 0 ? null : held + added);
            reservedBytes += bytes;
            memory.add(bytes);
        }
    }
}
