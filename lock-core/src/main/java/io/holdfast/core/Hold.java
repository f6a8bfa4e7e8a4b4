package io.holdfast.core;

import io.holdfast.core.history.Digest;
import io.holdfast.core.image.Image;
import io.holdfast.core.image.ImageKey;
import io.holdfast.core.image.SnapshotRecord;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.HeapSizes;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.OwnerKey;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.model.RequestedLock;
import io.holdfast.core.view.HoldOrigin;
import io.holdfast.core.view.HoldView;
import io.holdfast.core.view.RevocationNoticeView;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SequencedCollection;
import org.jspecify.annotations.Nullable;

/** One owner's grant of a lock. */
final class Hold implements SnapshotRecord, Holders {
    final Lock lock;
    final LeaseState lease;
    private final long token;
    final long logIndex;
    final long grantedAtNanos;

    /** Changes when the holder releases some permits or publishes another value. */
    HoldTerms terms;

    /**
     * The requests that this hold answers: the acquire or conversion that created it, and later ones of the same
     * session. Empty if the lock was granted as part of a set, or handed off to an owner that has not asked for it yet.
     */
    List<RequestIdentity> requests;

    /** The revocation notice, if the hold is being revoked. */
    @Nullable
    RevocationNotice notice;

    /** The holds that were granted together with this one, if it was granted as part of a set. */
    @Nullable
    HoldSet set;

    /**
     * Whether the lock was granted before the last restore from a backup. It may have had other holders since, so the
     * hold only keeps others out.
     */
    boolean isFromBackup;

    private int countedBytes;

    Hold(
            Lock lock,
            LeaseState lease,
            FencingToken token,
            long logIndex,
            long grantedAtNanos,
            List<RequestIdentity> requests,
            HoldTerms terms) {
        this.lock = lock;
        this.lease = lease;
        this.token = token.value();
        this.logIndex = logIndex;
        this.grantedAtNanos = grantedAtNanos;
        this.requests = requests;
        this.terms = terms;
    }

    LockName name() {
        return lock.name;
    }

    FencingToken token() {
        return new FencingToken(token);
    }

    /** The number of permits of a semaphore; 0 for a lock. */
    @Override
    public int permits() {
        return terms.mode() instanceof HoldMode.Permits some ? some.permits() : 0;
    }

    void setNotice(RevocationNotice given) {
        notice = given;
        if (lease instanceof LeaseState.OfSession session) {
            session.hasHadNotice = true;
        }
    }

    /** Releases some of the permits. At least one remains. */
    void releasePermits(int count) {
        terms = terms.withMode(
                new HoldMode.Permits(permits() - count, terms.mode().capacity()));
        if (lock.holders instanceof Sorted several) {
            several.subtractPermits(count);
        }
    }

    // ---- the holders of a lock that has only this one

    @Override
    public SequencedCollection<Hold> all() {
        return List.of(this);
    }

    @Override
    public @Nullable Hold of(OwnerKey owner) {
        return lease.ownerKey().equals(owner) ? this : null;
    }

    @Override
    public @Nullable Hold of(FencingToken other) {
        return other.value() == token ? this : null;
    }

    @Override
    public Holders with(Hold hold) {
        return Sorted.of(this, hold);
    }

    @Override
    public Holders without(Hold hold) {
        return Holders.none();
    }

    // ---- records and views

    @Override
    public ImageKey key() {
        return Image.OfLock.key(lock.name, token(), terms);
    }

    @Override
    public Image image() {
        return new Image.OfLock(
                lock.name,
                lease.ownerImage(),
                token(),
                logIndex,
                grantedAtNanos,
                requests,
                terms,
                setRequests(),
                Optional.ofNullable(notice).map(RevocationNotice::image),
                set == null ? 0 : set.hash);
    }

    @Override
    public String principal() {
        return lease.principal();
    }

    @Override
    public int bytes() {
        int ofNotice = notice == null ? 0 : HeapSizes.DEADLINE + HeapSizes.of(notice.reason) + HeapSizes.of(notice.by);
        return HeapSizes.HOLD
                + HeapSizes.ofLock(lock.name)
                + HeapSizes.of(terms.value())
                + HeapSizes.of(requests)
                + HeapSizes.of(setRequests())
                + lease.bytesInRecord()
                + ofNotice;
    }

    @Override
    public int exchangeCountedBytes(int bytes) {
        int before = countedBytes;
        countedBytes = bytes;
        return before;
    }

    /** Whether the owner got the lock by a hand-off and has not asked for it yet. */
    boolean isUnclaimed() {
        return requests.isEmpty() && set == null;
    }

    /** Whether the lease or the grace period of a revocation has ended. */
    boolean isExpired(long clockNanos) {
        return lease.isDue(clockNanos) || (notice != null && notice.isDue(clockNanos));
    }

    /** Whether the hold has the token that a command expects, if the command names one. */
    boolean hasToken(Optional<FencingToken> expected) {
        return expected.isEmpty() || expected.get().value() == token;
    }

    private List<RequestIdentity> setRequests() {
        return set == null ? List.of() : set.requests;
    }

    HoldOrigin origin() {
        return new HoldOrigin(
                lease.owner(),
                lease.principal(),
                requests.size() + setRequests().size());
    }

    HoldView view(long clockNanos) {
        return new HoldView(
                lock.name,
                lease.owner(),
                lease.label(),
                token(),
                logIndex,
                lease.shownTtlNanos(),
                Math.max(0, clockNanos - grantedAtNanos),
                lease.remainingNanos(clockNanos),
                terms,
                Optional.ofNullable(notice).map(it -> it.view(clockNanos)),
                isFromBackup);
    }

    /** Announces to a holder that its hold ends after a grace period. */
    static final class RevocationNotice extends Expirable {
        /** The hold that will end. A conversion replaces it with the converted hold. */
        Hold hold;

        final String reason;
        final String by;

        RevocationNotice(Hold hold, long sequence, long deadlineNanos, String reason, String by) {
            super(sequence, deadlineNanos);
            this.hold = hold;
            this.reason = reason;
            this.by = by;
        }

        Image.Revocation image() {
            return new Image.Revocation(sequence, deadlineNanos(), reason, by);
        }

        RevocationNoticeView view(long clockNanos) {
            return new RevocationNoticeView(Math.max(0, deadlineNanos() - clockNanos), reason, by);
        }
    }

    /** The holds that were granted together with one token, without those that have ended. */
    static final class HoldSet {
        /** In the order of their names. */
        final List<Hold> holds = new ArrayList<>();

        /** The requests that these holds answer: the acquire that got them, and later acquires of the same session. */
        List<RequestIdentity> requests;

        /**
         * The result of {@link #hashOf} for the locks of the last request; 0 if it was applied below feature level 9.
         */
        int hash;

        HoldSet(List<RequestIdentity> requests, int hash) {
            this.requests = requests;
            this.hash = hash;
        }

        /** Hashes the names of locks that are sorted by name. The result is never 0. */
        static int hashOf(List<RequestedLock> locks) {
            Digest digest = new Digest();
            locks.forEach(lock -> digest.add(lock.name().value()));
            return (int) digest.value() | 1;
        }

        /**
         * Whether a request for these locks can be a retry of the last request. That is possible even if some holds of
         * the set have ended since.
         */
        boolean wasGrantedAs(List<RequestedLock> requested) {
            return hash == 0 ? matches(requested) : hash == hashOf(requested) && isPartOf(requested);
        }

        /** Whether the set consists of exactly these locks in these modes. */
        boolean matches(List<RequestedLock> requested) {
            return holds.size() == requested.size() && isPartOf(requested);
        }

        /** Whether each hold is one of these locks in its mode. The locks are sorted by name. */
        private boolean isPartOf(List<RequestedLock> requested) {
            int found = 0;
            for (RequestedLock lock : requested) {
                if (found < holds.size()
                        && holds.get(found).name().equals(lock.name())
                        && holds.get(found).terms.mode().equals(lock.terms().mode())) {
                    found++;
                }
            }
            return found == holds.size();
        }
    }
}
