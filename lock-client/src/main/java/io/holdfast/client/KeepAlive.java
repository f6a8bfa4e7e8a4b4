package io.holdfast.client;

import io.holdfast.client.internal.lease.CallbackExecutor;
import io.holdfast.client.internal.lease.HoldEnd;
import io.holdfast.client.internal.lease.HoldKeeper;
import io.holdfast.client.internal.lease.ListenerNotifier;
import io.holdfast.client.internal.lease.LocalHold;
import io.holdfast.client.internal.lease.Signal;
import io.holdfast.client.internal.lease.Watchdog;
import io.holdfast.client.spi.ClientClock;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Renews one lock or a set of locks after a third of its TTL, and retries if a renewal fails. Reports the loss at the
 * deadline of the grant, whatever the network does. Thread safe.
 *
 * <p>All locks of a client are renewed on one thread, over one stream. After {@link #close}, no renewal is sent and no
 * thread is interrupted.
 */
public final class KeepAlive implements AutoCloseable {
    /**
     * A listener that ignores everything. It is not even told about renewals, because there can be thousands per
     * second.
     */
    static final LeaseListener NO_LISTENER = (grant, reason) -> {};

    private static final Logger LOG = LoggerFactory.getLogger(KeepAlive.class);

    private final ClientClock clock;
    private final Grant grant;
    private final RenewalTerms terms;
    private final LeaseListener listener;
    private final ClientObserver observer;
    private final CallbackExecutor reports;
    private final ListenerNotifier notifier;
    private final HoldKeeper keeper;
    private final long startNanos;
    private final Signal<HoldfastException.LeaseLost> lostSignal;
    private final Signal<Notice> noticeSignal;
    private final AtomicBoolean isLogged = new AtomicBoolean();
    private final AtomicBoolean hasNotice = new AtomicBoolean();

    // When the application last reported progress. Written by any thread.
    private volatile long progressNanos;

    private volatile ClientObserver.Holding holding = ClientObserver.Holding.UNSEEN;

    // Guards the two fields below.
    private final Object ending = new Object();
    private boolean isClosed;
    private HoldfastException.@Nullable LeaseLost loss;

    private KeepAlive(Watchdog watchdog, Grant grant, boolean needsAll, RenewalTerms terms, LeaseListener listener) {
        if (!(grant.owner() instanceof Owner.OneShot)) {
            throw new IllegalArgumentException(
                    "the owner is a session, which is renewed as one: use HoldfastClient.sessions");
        }
        this.clock = watchdog.clock();
        this.grant = grant;
        this.terms =
                terms.interruptsHolder() && terms.holder().isEmpty() ? terms.withHolder(Thread.currentThread()) : terms;
        this.listener = listener;
        this.observer = watchdog.observer();
        this.reports = watchdog.reports();
        this.notifier = reports.notifier(grant.name());
        this.lostSignal = reports.signal();
        this.noticeSignal = reports.signal();
        this.startNanos = clock.nanoTime();
        this.progressNanos = startNanos;
        this.keeper = new HoldKeeper(watchdog, grant.local(), grant.set(), needsAll, grant.lease(), new KeeperEvents());
    }

    /** Renews a grant, and the other locks of its set until the application gives them up. */
    static KeepAlive start(Watchdog watchdog, Grant grant, RenewalTerms terms, LeaseListener listener) {
        return new KeepAlive(watchdog, grant, false, terms, listener).started();
    }

    /** Renews a grant and the other locks of its set as one lock. */
    static KeepAlive startAsOne(Watchdog watchdog, Grant grant, RenewalTerms terms, LeaseListener listener) {
        return new KeepAlive(watchdog, grant, true, terms, listener).started();
    }

    private KeepAlive started() {
        if (observer != ClientObserver.NONE) {
            observer.held(grant.name());
            holding = observer.holding(grant.set().stream().map(LocalHold::name).toList(), grant.token());
        }
        keeper.start();
        return this;
    }

    /**
     * Reports that the work makes progress. Needs no network, so it can be called often.
     *
     * <p>With {@link RenewalTerms#progressWithin}, the lock is lost if this is not called for that time. Otherwise this
     * has no effect.
     */
    public void progress() {
        progressNanos = clock.nanoTime();
    }

    /**
     * Returns a future that completes when the lock is lost, at the deadline at the latest. It waits for no listener,
     * and does not use the executor of {@link ClientBuilder#executor}.
     *
     * @return a new future, which never fails. If the lock is not lost before this is closed, the future never
     *     completes
     */
    public CompletableFuture<HoldfastException.LeaseLost> lostFuture() {
        return lostSignal.newFuture();
    }

    /**
     * Returns a future that completes when this client learns that the lock is being revoked.
     *
     * @return a new future, which never fails. It does not complete if the lock ends without a grace period
     */
    public CompletableFuture<Notice> noticeFuture() {
        return noticeSignal.newFuture();
    }

    /** {@return how the lock was lost; empty if it is not lost} */
    public Optional<HoldfastException.LeaseLost> loss() {
        return keeper.end().filter(it -> it.kind() != HoldEnd.Kind.RELEASED).map(this::lossOf);
    }

    private HoldfastException.LeaseLost lossOf(HoldEnd end) {
        synchronized (ending) {
            if (loss == null) {
                loss = new HoldfastException.LeaseLost(grant.name(), grant.token(), end.reason(), keeper.describe(end));
            }
            return loss;
        }
    }

    /** Logs the loss, if there is one that has not been logged. */
    void logLoss() {
        loss().filter(it -> isLogged.compareAndSet(false, true)).ifPresent(it -> LOG.warn("{}", it.getMessage()));
    }

    /** {@return whether the lock is lost only because the client was closed} */
    boolean isEndedByClient() {
        return keeper.end()
                .filter(it -> it.kind() == HoldEnd.Kind.CLIENT_CLOSED)
                .isPresent();
    }

    /** Ends the lock, because the application was told that it is not held. */
    void giveUp() {
        keeper.lose(Loss.NOT_RENEWED, "its deadline has passed, or this machine was suspended");
    }

    /** Stops the renewal. The lock stays held until it is released or its lease expires. */
    @Override
    public void close() {
        synchronized (ending) {
            isClosed = true;
        }
        if (keeper.stop()) {
            reportEnd(Optional.empty());
        }
    }

    private void reportEnd(Optional<Loss> reason) {
        holding.ended(reason);
        observer.heldNoMore(grant.name(), Duration.ofNanos(clock.nanoTime() - startNanos));
    }

    /** Passes what happens to the lock on to the application. */
    private final class KeeperEvents implements HoldKeeper.Events {
        @Override
        public long nanosToLimit(long now) {
            long toMaxHold = nanosLeft(terms.maxHold(), startNanos, now);
            long toProgress = nanosLeft(terms.progressWithin(), progressNanos, now);
            if (toMaxHold <= 0) {
                keeper.lose(Loss.MAX_HOLD, "it was held for longer than its terms permit");
            } else if (toProgress <= 0) {
                keeper.lose(Loss.NO_PROGRESS, "the application reported no progress in time");
            } else if (terms.holder().isPresent() && !terms.holder().get().isAlive()) {
                keeper.lose(Loss.HOLDER_DIED, "the thread that held it has ended");
            }
            return Math.min(toMaxHold, toProgress);
        }

        private static long nanosLeft(Optional<Duration> limit, long since, long now) {
            return limit.isPresent() ? limit.get().toNanos() - (now - since) : Long.MAX_VALUE;
        }

        @Override
        public void renewed() {
            tell(() -> listener.renewed(grant));
        }

        @Override
        public void revoking(LocalHold hold, Notice notice) {
            if (hasNotice.compareAndSet(false, true)) {
                tell(() -> listener.revoking(grant, notice));
                noticeSignal.report(notice);
            }
        }

        @Override
        public void atRisk(Duration remaining, String why) {
            if (LOG.isDebugEnabled()) {
                reports.record(() ->
                        LOG.debug("Cannot renew {}, {} ms are left: {}", grant.name(), remaining.toMillis(), why));
            }
            tell(() -> listener.atRisk(grant, remaining));
        }

        @Override
        public void ended(HoldEnd end) {
            if (end.kind() == HoldEnd.Kind.RELEASED) {
                reportEnd(Optional.empty());
                return;
            }
            announce(end);
            Runnable record = () -> {
                reportEnd(Optional.of(end.reason()));
                observer.lost(grant.name(), end.reason());
                logLoss();
            };
            if (end.kind() == HoldEnd.Kind.CLIENT_CLOSED) {
                record.run(); // in the thread that closes it, because the process may end next
            } else {
                reports.record(record);
            }
        }

        private void announce(HoldEnd end) {
            HoldfastException.LeaseLost lost = lossOf(end);
            synchronized (ending) {
                // Under the monitor, so that a thread is never interrupted after it has closed this object.
                if (terms.interruptsHolder() && !isClosed) {
                    terms.holder().ifPresent(Thread::interrupt);
                }
            }
            tell(() -> listener.lost(grant, keeper.describe(end)));
            lostSignal.report(lost);
        }

        private void tell(Runnable call) {
            if (listener != NO_LISTENER) {
                notifier.submit(call);
            }
        }
    }
}
