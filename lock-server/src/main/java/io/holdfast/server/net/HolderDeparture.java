package io.holdfast.server.net;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the holders of a stopping node to the other nodes before the rest of its clients (invariant I11).
 *
 * <p>A node cannot tell a holder from any other client before their TLS handshake. If thousands of clients arrived
 * together, a holder could wait in the {@link HandshakeQueue} until its lease has ended. Only the node that they leave
 * knows which of them renew.
 */
public final class HolderDeparture {
    private static final Logger LOG = LoggerFactory.getLogger(HolderDeparture.class);

    /** The other nodes accept up to this many connections in about a second, so their order does not matter. */
    static final int CROWD = 200;

    /** The time that each holder gets for its handshake. */
    static final Duration INTERVAL = Duration.ofMillis(5);

    /** With more holders than fit into this time, the interval is shorter. */
    static final Duration MAX_SPREAD = Duration.ofSeconds(4);

    /** The time for the last holders, whose clients pause before they connect again. */
    static final Duration HEAD_START = Duration.ofSeconds(1);

    /** Waits until a time after the start, so that a busy machine does not lengthen the stop. */
    interface Pause {
        void until(Duration time) throws InterruptedException;
    }

    private HolderDeparture() {}

    /** Does nothing without a crowd. Otherwise it ends all listening, and takes up to 5 s. */
    public static void run(ClientRegistry registry) throws InterruptedException {
        long start = System.nanoTime();
        run(registry, time -> Thread.sleep(time.minusNanos(System.nanoTime() - start)));
    }

    static void run(ClientRegistry registry, Pause pause) throws InterruptedException {
        // A holder with a short lease renews often, and has least time to wait.
        record Holder(ClientEntry client, double rate) {}
        List<Holder> holders = registry.clients()
                .filter(ClientEntry::hasRenewed)
                .map(it -> new Holder(it, it.requestsPerSecond()))
                .sorted(Comparator.comparingDouble(Holder::rate).reversed())
                .toList();
        if (holders.isEmpty() || registry.clients().count() <= CROWD) {
            return;
        }
        LOG.info(
                "Closing the {} connections that renew leases first, so that they move before the others",
                holders.size());
        registry.stopListening();
        Duration interval = Duration.ofNanos(Math.min(INTERVAL.toNanos(), MAX_SPREAD.toNanos() / holders.size()));
        Duration due = Duration.ZERO;
        for (Holder holder : holders) {
            registry.disconnect(holder.client);
            due = due.plus(interval);
            pause.until(due);
        }
        pause.until(due.plus(HEAD_START));
    }
}
