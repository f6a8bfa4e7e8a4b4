package io.holdfast.client;

import io.holdfast.client.internal.lease.CallbackExecutor;
import io.holdfast.client.internal.lease.HoldEnd;
import io.holdfast.client.internal.lease.HoldKeeper;
import io.holdfast.client.internal.lease.ListenerNotifier;
import io.holdfast.client.internal.lease.LocalHold;
import io.holdfast.client.internal.lease.LocalLease;
import io.holdfast.client.internal.lease.Watchdog;
import java.time.Duration;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Renews a session until this object is closed. Thread safe.
 *
 * <p>Each renewal also checks the locks that this client has acquired with the session. <b>If one of them is lost, for
 * example because it was revoked, the session is lost with all its locks</b>, and the renewal stops. A lock that this
 * client releases, converts or hands off does not affect the session.
 */
public final class SessionKeepAlive implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SessionKeepAlive.class);

    private final String id;
    private final CallbackExecutor reports;
    private final HoldKeeper keeper;

    private SessionKeepAlive(
            Watchdog watchdog, String id, LocalHold session, LocalLease lease, SessionListener listener) {
        this.id = id;
        this.reports = watchdog.reports();
        ListenerNotifier notifier = reports.notifier("session " + id);
        this.keeper =
                new HoldKeeper(watchdog, session, List.of(session), false, lease, new KeeperEvents(listener, notifier));
    }

    static SessionKeepAlive start(
            Watchdog watchdog, String id, LocalHold session, LocalLease lease, SessionListener listener) {
        SessionKeepAlive keepAlive = new SessionKeepAlive(watchdog, id, session, lease, listener);
        keepAlive.keeper.start();
        return keepAlive;
    }

    /** {@return the id of the session, 32 hexadecimal digits} */
    public String id() {
        return id;
    }

    /**
     * Tells whether this process may still rely on the session and its locks. Needs no network.
     *
     * @return false after the deadline, after a loss, from the moment at which this client closes the session, and if
     *     this machine seems to have been suspended since the last renewal
     */
    public boolean isAlive() {
        return keeper.isValid();
    }

    /**
     * {@return the time until which this process may rely on the session, in terms of {@link System#nanoTime()}. Each
     * renewal extends it, and the revocation of a lock can bring it forward}
     */
    public long deadlineNanos() {
        return keeper.deadlineNanos();
    }

    /** {@return the time until the deadline; zero after it} */
    public Duration remaining() {
        return keeper.remaining();
    }

    /** Stops the renewal. The session stays open until it is closed or its lease expires. */
    @Override
    public void close() {
        boolean unused = keeper.stop();
    }

    /** Passes what happens to the session on to the application. */
    private final class KeeperEvents implements HoldKeeper.Events {
        private final SessionListener listener;
        private final ListenerNotifier notifier;

        KeeperEvents(SessionListener listener, ListenerNotifier notifier) {
            this.listener = listener;
            this.notifier = notifier;
        }

        @Override
        public void atRisk(Duration remaining, String why) {
            reports.record(
                    () -> LOG.debug("Cannot renew session {}, {} ms are left: {}", id, remaining.toMillis(), why));
            notifier.submit(() -> listener.atRisk(id, remaining));
        }

        @Override
        public void revoking(LocalHold hold, Notice notice) {
            notifier.submit(() -> listener.revoking(id, hold.name(), notice));
        }

        @Override
        public void ended(HoldEnd end) {
            String why = keeper.describe(end);
            reports.record(() -> LOG.warn("Session {} is lost: {}", id, why));
            notifier.submit(() -> listener.lost(id, why));
        }
    }
}
