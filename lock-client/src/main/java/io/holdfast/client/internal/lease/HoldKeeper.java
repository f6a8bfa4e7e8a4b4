package io.holdfast.client.internal.lease;

import com.google.protobuf.ByteString;
import io.holdfast.client.Loss;
import io.holdfast.client.Notice;
import io.holdfast.client.Owner;
import io.holdfast.client.internal.lease.HoldEnd.Kind;
import io.holdfast.client.internal.lease.LocalHold.GracePeriod;
import io.holdfast.client.internal.protocol.RequestFields;
import io.holdfast.client.spi.ClientClock;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Renews one lock, a set of locks, or a session with its locks, and reports their end once. Thread safe.
 *
 * <p>It passes everything that it finds out to the {@link HoldRegistry}, which decides what has ended. A renewal names
 * each lock, and extends the lease only when the cluster has answered for all of them.
 */
public final class HoldKeeper {
    private static final Logger LOG = LoggerFactory.getLogger(HoldKeeper.class);

    private static final AtomicLong LAST_NUMBER = new AtomicLong();

    /** The order in which the keepers were created. */
    final long number = LAST_NUMBER.incrementAndGet();

    /** The lock whose grant is renewed, or the session. */
    final LocalHold first;

    /** The first hold and the rest of its set. The locks of a session change, so only the registry knows them. */
    final List<LocalHold> fixedHolds;

    final LocalLease lease;

    // Written by the registry, under its lock.
    volatile @Nullable HoldEnd end;
    volatile boolean isDetached;

    private final Watchdog watchdog;
    private final HoldRegistry registry;
    private final boolean needsAll;
    private final Events events;
    private final LeaseRenewal renewal;

    // The grace periods of its holds, the one that ends first at the beginning.
    private final NavigableSet<GracePeriod> graces =
            new ConcurrentSkipListSet<>((one, two) -> one.deadlineNanos() == two.deadlineNanos()
                    ? one.hold().name.compareTo(two.hold().name)
                    : Long.signum(one.deadlineNanos() - two.deadlineNanos()));

    /** Receives what happens to the holds. Its methods do not block. */
    public interface Events {
        /**
         * Calls {@link HoldKeeper#lose} if a limit of the holder is reached.
         *
         * @return ns until the next such limit
         */
        default long nanosToLimit(long nowNanos) {
            return Long.MAX_VALUE;
        }

        default void renewed() {}

        void atRisk(Duration remaining, String why);

        /** Called once for each hold that is being revoked. */
        void revoking(LocalHold hold, Notice notice);

        /** Called once, unless the keeper was stopped before. */
        void ended(HoldEnd end);
    }

    /**
     * Creates a keeper. {@link #start} must follow.
     *
     * @param holds all holds of a set, including {@code first}; otherwise only {@code first}
     * @param needsAll whether it is a loss if the client gives up another lock of the set
     */
    public HoldKeeper(
            Watchdog watchdog,
            LocalHold first,
            List<LocalHold> holds,
            boolean needsAll,
            LocalLease lease,
            Events events) {
        this.watchdog = watchdog;
        this.registry = first.registry;
        this.first = first;
        this.fixedHolds = holds;
        this.needsAll = needsAll;
        this.lease = lease;
        this.events = events;
        this.renewal = new LeaseRenewal(watchdog.withRenewals(this::renew), subject(first), lease, new Callback());
    }

    public void start() {
        boolean isOpen = watchdog.holds().startRenewing(this);
        registry.attach(this);
        if (isOpen) {
            renewal.checkSoon();
        } else {
            clientClosed();
        }
    }

    /**
     * Stops the renewal without ending the holds.
     *
     * @return false if it had ended or was stopped before
     */
    public boolean stop() {
        boolean isFirst = registry.detach(this);
        stopRenewal();
        return isFirst;
    }

    private void stopRenewal() {
        renewal.stop();
        watchdog.holds().stopRenewing(this);
    }

    /** Ends the holds, because this client no longer relies on them. */
    public void lose(Loss reason, String why) {
        endFirst(Kind.LOST, reason, why);
    }

    void clientClosed() {
        endFirst(Kind.CLIENT_CLOSED, Loss.NOT_RENEWED, "the client was closed");
    }

    private void endFirst(Kind kind, Loss reason, String why) {
        if (!isDetached) {
            registry.end(new HoldEnd(first, kind, reason, why));
        }
    }

    /** {@return why it has ended; empty while it runs, and if it was stopped before} */
    public Optional<HoldEnd> end() {
        return Optional.ofNullable(end);
    }

    /** {@return whether it runs, and this process may rely on its holds} */
    public boolean isValid() {
        return first.isHeld(lease) && !remaining().isZero() && !isDetached;
    }

    /** {@return the end of the lease, or of the first grace period if that is earlier} */
    public long deadlineNanos() {
        return LocalHold.earlier(lease.deadlineNanos(), firstGrace());
    }

    public Duration remaining() {
        return first.until(deadlineNanos());
    }

    /** {@return the reason for an end in words, with the name of the lock if that is not the first one} */
    public String describe(HoldEnd ended) {
        return ended.hold() == first ? ended.why() : "lock " + ended.hold().name + ": " + ended.why();
    }

    // ---- for the registry

    boolean isEndedBy(LocalHold hold, HoldEnd how) {
        return hold == first || isSharedByAll(how);
    }

    /** {@return whether all its holds end if one of them ends in this way} */
    boolean isSharedByAll(HoldEnd how) {
        return switch (how.kind()) {
            case RELEASED -> false;
            case GIVEN_UP -> needsAll;
            case CLIENT_CLOSED, LOST -> true;
        };
    }

    void ended(HoldEnd how) {
        stopRenewal();
        events.ended(how);
    }

    void replaceGrace(@Nullable GracePeriod before, GracePeriod period) {
        graces.add(period);
        if (before != null) {
            graces.remove(before);
        }
    }

    /** Handles a new or shorter grace period. Only a new one has a notice. */
    void noticed(LocalHold hold, @Nullable Notice notice) {
        if (notice != null) {
            watchdog.reports()
                    .record(() -> LOG.warn(
                            "{} (token {}) is being revoked{} and ends in {} ms: {}",
                            hold.name,
                            hold.token,
                            by(notice),
                            notice.remaining().toMillis(),
                            notice.reason()));
            events.revoking(hold, notice);
        }
        renewal.checkSoon();
    }

    private static String by(Notice notice) {
        return notice.by().isEmpty() ? "" : " by " + notice.by();
    }

    private @Nullable GracePeriod firstGrace() {
        for (Iterator<GracePeriod> all = graces.iterator(); all.hasNext(); ) {
            GracePeriod period = all.next();
            HoldEnd ended = period.hold().end;
            if (ended == null || isEndedBy(period.hold(), ended)) {
                return period;
            }
            all.remove(); // the holder has given up this lock in time
        }
        return null;
    }

    // ---- renewals, on the thread of the watchdog

    private RenewalSender.Subject subject(LocalHold hold) {
        if (hold.owner instanceof Owner.OneShot owner) {
            // The locks of a set have one lease, so one of them sets its TTL.
            long ttlMillis = hold == first ? lease.ttl().toMillis() : 0;
            return new RenewalSender.Subject.Hold(
                    RequestFields.renewal(hold.name, owner.id(), OptionalLong.of(hold.token), ttlMillis));
        }
        ByteString session = RequestFields.id("session", ((Owner.Session) hold.owner).id());
        return hold.isSession()
                ? new RenewalSender.Subject.Session(session)
                : new RenewalSender.Subject.SessionHold(session, hold.name, hold.token);
    }

    private void renew(RenewalSender.Due due) {
        List<LocalHold> others = registry.others(this);
        Round round = new Round(due, 1 + others.size());
        // A session can get another lock before the message is sent, so its lease counts only from now.
        LocalLease ofParts = others.isEmpty() && !first.isSession() ? lease : lease.copy();
        round.send(first, due.subject(), ofParts);
        others.forEach(hold -> round.send(hold, subject(hold), first.isSession() ? hold.lease : ofParts));
    }

    /** One renewal, with a part for each hold. The parts can be in several messages. */
    private final class Round {
        private final RenewalSender.Due whole;
        private final ClientClock.Reading begun = watchdog.clock().read();
        private int open;
        private @Nullable String failure;

        Round(RenewalSender.Due whole, int parts) {
            this.whole = whole;
            this.open = parts;
        }

        void send(LocalHold hold, RenewalSender.Subject subject, LocalLease extended) {
            RenewalSender.Result result = new RenewalSender.Result() {
                @Override
                public void revoking(Notice notice, ClientClock.Reading sent) {
                    registry.revoking(hold, notice, sent);
                }

                @Override
                public void renewed() {
                    partDone();
                }

                @Override
                public void refused(Loss loss, String why) {
                    if (!isDetached) {
                        registry.gone(hold, loss, why);
                    }
                    partDone();
                }

                @Override
                public void delayed(String why) {
                    whole.result().delayed(why);
                }

                @Override
                public void failed(String why) {
                    failure = why;
                    partDone();
                }
            };
            watchdog.renewals()
                    .renew(new RenewalSender.Due(subject, extended, whole.deadlineNanos(), whole.limitNanos(), result));
        }

        private void partDone() {
            if (--open > 0 || isDetached) {
                return;
            }
            if (failure == null) {
                lease.extend(begun);
                whole.result().renewed();
            } else {
                whole.result().failed(failure);
            }
        }
    }

    private final class Callback implements LeaseRenewal.Callback {
        @Override
        public boolean isEnded() {
            return isDetached;
        }

        @Override
        public long nanosToLimit(long nowNanos) {
            GracePeriod period = firstGrace();
            while (period != null && period.deadlineNanos() - nowNanos <= 0 && !isDetached) {
                Notice notice = period.notice();
                registry.gone(period.hold(), Loss.NOT_HELD, "it was revoked" + by(notice) + ": " + notice.reason());
                period = firstGrace();
            }
            long toLimit = events.nanosToLimit(nowNanos);
            return period == null ? toLimit : Math.min(toLimit, period.deadlineNanos() - nowNanos);
        }

        @Override
        public void renewed() {
            events.renewed();
        }

        @Override
        public void atRisk(Duration remaining, String why) {
            events.atRisk(remaining(), why);
        }

        @Override
        public void lost(Loss reason, String why) {
            lose(reason, why);
        }
    }
}
