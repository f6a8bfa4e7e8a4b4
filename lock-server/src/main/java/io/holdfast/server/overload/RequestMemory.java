package io.holdfast.server.overload;

import io.holdfast.port.NodeMemory;
import io.holdfast.port.NodeMemory.Ceiling;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Admits a request of any port if there is memory for it and its answer (invariant I8). Thread safe.
 *
 * <p>Up to the high watermark, two thirds of the limit, each request is admitted. Above it, a client gets only its fair
 * share for each method, so its waiting acquires do not keep out its release. Renewals have memory of their own, with
 * the same rule (invariant I11). A request that waits for a lock {@linkplain Reservation#makeLasting leaves} this
 * passing memory.
 */
public final class RequestMemory {
    /** A request that needs at most this much is small. */
    public static final int SMALL_REQUEST_BYTES = 8 << 10;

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

        /** Without the lasting reservations. */
        private long reservedBytes;

        Pool(NodeMemory memory) {
            this.memory = memory;
        }

        synchronized @Nullable Reservation reserve(Share share, long bytes) {
            long held = reservedByShare.getOrDefault(share, 0L);
            boolean isSparse = held == 0 && bytes <= SMALL_REQUEST_BYTES;
            long twelfth = memory.maxPassingBytes() / 12;
            // A few small requests are admitted even if unread output fills the memory. The largest connection is
            // closed.
            if (memory.passingBytes() + bytes <= 8 * twelfth
                    || held + bytes <= memory.fairShare(reservedByShare.size(), 10 * twelfth)
                    || (held + bytes <= SMALL_REQUEST_BYTES
                            && reservedBytes + bytes <= (isSparse ? 11 : 10) * twelfth)) {
                Entry entry = new Entry(share);
                entry.add(bytes);
                return new Reservation(bytes, isSparse, entry);
            }
            return null;
        }

        /** The bytes of one reservation. The lock of the pool guards its fields. */
        private final class Entry implements Reservation.Counter {
            private final Share share;
            private long passing;
            private long lasting;

            Entry(Share share) {
                this.share = share;
            }

            @Override
            public void add(long bytes) {
                synchronized (Pool.this) {
                    reservedByShare.merge(share, bytes, (held, added) -> held + added == 0 ? null : held + added);
                    if (bytes < 0 && lasting > 0) {
                        memory.freeLasting(share, lasting);
                        lasting = 0;
                    } else {
                        passing += bytes;
                        reservedBytes += bytes;
                        memory.add(bytes);
                    }
                }
            }

            @Override
            public Optional<Ceiling> makeLasting(long bytes) {
                synchronized (Pool.this) {
                    if (lasting > 0 || passing < bytes) {
                        return Optional.empty(); // it is lasting already, or released
                    }
                    Optional<Ceiling> exceeded = memory.makeLasting(share, bytes);
                    if (exceeded.isEmpty()) {
                        passing -= bytes;
                        reservedBytes -= bytes;
                        lasting = bytes;
                    }
                    return exceeded;
                }
            }
        }
    }
}
