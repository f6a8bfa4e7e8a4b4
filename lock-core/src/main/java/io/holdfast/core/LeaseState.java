package io.holdfast.core;

import io.holdfast.core.history.SessionRequestHistory;
import io.holdfast.core.image.Image;
import io.holdfast.core.image.ImageKey;
import io.holdfast.core.image.OwnerImage;
import io.holdfast.core.image.SnapshotRecord;
import io.holdfast.core.keyspace.HostedKeyspace;
import io.holdfast.core.keyspace.KeyspaceLocks;
import io.holdfast.core.keyspace.LeaseRights;
import io.holdfast.core.model.HeapSizes;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.OwnerKey;
import io.holdfast.core.model.SessionId;
import io.holdfast.core.view.SessionLocksView;
import io.holdfast.core.view.SessionView;
import io.holdfast.core.view.WaitForEdge;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The lease of a session, or of one hold or waiter of a one-shot owner. It ends at its deadline unless the client
 * renews it.
 */
abstract sealed class LeaseState extends Expirable {
    private long ttlNanos;

    /** The number of waiters that are still blocked in the deadlock search {@link #visitedBy}. */
    int blockedWaits;

    private final String label;
    private final String principal;

    private LeaseState(long sequence, long deadlineNanos, long ttlNanos, String label, String principal) {
        super(sequence, deadlineNanos);
        this.ttlNanos = ttlNanos;
        this.label = label;
        // All leases of a principal share one string.
        this.principal = principal.isEmpty() ? "" : principal.intern();
    }

    abstract LeaseOwner owner();

    /** The owner as snapshots store it in the record of a hold or waiter. */
    abstract OwnerImage ownerImage();

    /**
     * The snapshot records that contain this lease: that of the session, or those of the holds or waiter of a one-shot
     * owner.
     */
    abstract Collection<? extends SnapshotRecord> records();

    /** The heap that this lease adds to the record of a hold or waiter. A session has a record of its own. */
    abstract int bytesInRecord();

    /** In an order that is the same on every node. */
    abstract Collection<Hold> holds();

    /**
     * In an order that is the same on every node. A waiter of a session for several locks occurs once for each lock.
     */
    abstract Collection<QueuedWaiter> waits();

    /** The number of waiters. A waiter for several locks counts once. */
    abstract int waitCount();

    /** The waiter, if there is exactly one. */
    abstract @Nullable QueuedWaiter singleWaiter();

    abstract void attach(Hold hold);

    abstract void detach(Hold hold);

    abstract void attach(QueuedWaiter waiter);

    abstract void detach(QueuedWaiter waiter);

    final long ttlNanos() {
        return ttlNanos;
    }

    final void setTtlNanos(long nanos) {
        ttlNanos = nanos;
    }

    final String label() {
        return label;
    }

    /** The principal for whose limits this lease and its locks count; empty if there is none. */
    public final String principal() {
        return principal;
    }

    /** The keyspace whose key this lease belongs to; empty for the lease of a lock client. */
    String keyspace() {
        return "";
    }

    /** The transaction that this lease belongs to; 0 if there is none. Each principal has its own ids. */
    long transactionId() {
        return 0;
    }

    final OwnerKey ownerKey() {
        return new OwnerKey(keyspace(), owner());
    }

    /**
     * The lease that a keyspace keeps for its request; null for all others. It is only shown, and never expires here.
     */
    HostedKeyspace.@Nullable RequestLease keptByKeyspace() {
        return null;
    }

    final long shownTtlNanos() {
        HostedKeyspace.RequestLease kept = keptByKeyspace();
        return kept == null ? ttlNanos : kept.ttlNanos();
    }

    final long remainingNanos(long clockNanos) {
        HostedKeyspace.RequestLease kept = keptByKeyspace();
        long deadline = kept == null ? deadlineNanos() : kept.deadlineNanos();
        return deadline == KeyspaceLocks.NO_DEADLINE ? KeyspaceLocks.NO_DEADLINE : Math.max(0, deadline - clockNanos);
    }

    /** {@return the edge of the wait-for graph from this owner to one that holds the lock or is ahead in its queue} */
    final WaitForEdge waitsFor(LeaseState blocker, LockName name, boolean isHolder) {
        return new WaitForEdge(owner(), label, name, blocker.owner(), blocker.label, isHolder);
    }

    /** Whether the owner holds nothing and waits for nothing. The lease of a one-shot owner then ends. */
    final boolean isUnused() {
        return holds().isEmpty() && waits().isEmpty();
    }

    /** The lease of a session. */
    static final class OfSession extends LeaseState implements SnapshotRecord {
        private final SessionId id;
        private final NavigableMap<LockName, Hold> holds = new TreeMap<>();
        private final NavigableMap<LockName, QueuedWaiter> waits = new TreeMap<>();
        private int waitCount;

        /** Set if there is exactly one waiter. Deadlock searches read it often. */
        private @Nullable QueuedWaiter singleWaiter;

        private final String metadata;
        private final String namespace;

        /** If it is false, a renewal need not look at each hold. It changes no result, and is not stored. */
        boolean hasHadNotice;

        /** The answers to finished requests that the client has not confirmed yet. */
        final SessionRequestHistory answers = new SessionRequestHistory();

        OfSession(
                SessionId id,
                long sequence,
                long deadlineNanos,
                long ttlNanos,
                String label,
                String metadata,
                String namespace,
                String principal) {
            super(sequence, deadlineNanos, ttlNanos, label, principal);
            this.id = id;
            this.metadata = metadata;
            this.namespace = namespace;
        }

        String metadata() {
            return metadata;
        }

        String namespace() {
            return namespace;
        }

        SessionId id() {
            return id;
        }

        /** One of the locks that the session holds or waits for, and that these rights do not cover. */
        Optional<LockName> lockOutside(LeaseRights rights) {
            return rights.uncovered(holds.navigableKeySet()).or(() -> rights.uncovered(waits.navigableKeySet()));
        }

        /** The number of locks that the session holds or waits for. */
        int lockCount() {
            return holds.size() + waits.size();
        }

        SessionView view(long clockNanos) {
            return new SessionView(
                    id,
                    label(),
                    ttlNanos(),
                    remainingNanos(clockNanos),
                    holds.size(),
                    waits.size(),
                    metadata,
                    namespace);
        }

        boolean hasRevocationNotice() {
            return hasHadNotice && holds.values().stream().anyMatch(hold -> hold.notice != null);
        }

        SessionLocksView viewWithLocks(long clockNanos, int maxEach) {
            return new SessionLocksView(
                    view(clockNanos),
                    holds.values().stream()
                            .limit(maxEach)
                            .map(hold -> hold.view(clockNanos))
                            .toList(),
                    waits.keySet().stream().limit(maxEach).toList());
        }

        @Override
        LeaseOwner owner() {
            return new LeaseOwner.OfSession(id);
        }

        @Override
        OwnerImage ownerImage() {
            return new OwnerImage.OfSession(id);
        }

        @Override
        Collection<? extends SnapshotRecord> records() {
            return List.of(this);
        }

        @Override
        int bytesInRecord() {
            return 0;
        }

        @Override
        public int bytes() {
            return HeapSizes.SESSION
                    + HeapSizes.of(label())
                    + HeapSizes.of(metadata)
                    + HeapSizes.of(namespace)
                    + HeapSizes.ANSWER * answers.size();
        }

        @Override
        public ImageKey key() {
            return new ImageKey.OfSession(id);
        }

        @Override
        public Image image() {
            return new Image.OfSession(
                    id,
                    sequence,
                    deadlineNanos(),
                    ttlNanos(),
                    label(),
                    answers.seenUpTo(),
                    answers.images(),
                    metadata,
                    namespace,
                    principal());
        }

        @Override
        Collection<Hold> holds() {
            return holds.values();
        }

        @Override
        Collection<QueuedWaiter> waits() {
            return waits.values();
        }

        /** The waiter in the queue of one lock. */
        @Nullable
        QueuedWaiter waitFor(LockName name) {
            return waitCount == 0 ? null : waits.get(name);
        }

        @Override
        int waitCount() {
            return waitCount;
        }

        @Override
        @Nullable
        QueuedWaiter singleWaiter() {
            return singleWaiter;
        }

        @Override
        void attach(Hold hold) {
            holds.put(hold.name(), hold);
        }

        @Override
        void detach(Hold hold) {
            holds.remove(hold.name());
        }

        @Override
        void attach(QueuedWaiter waiter) {
            waitCount++;
            waiter.requested.forEach(requested -> waits.put(requested.name(), waiter));
            singleWaiter = waitCount == 1 ? waiter : null;
        }

        @Override
        void detach(QueuedWaiter waiter) {
            waitCount--;
            waiter.requested.forEach(requested -> waits.remove(requested.name()));
            singleWaiter = waitCount == 1 ? waits.firstEntry().getValue() : null;
        }
    }

    /**
     * The lease of a one-shot owner. It belongs to one waiter first, and then to the hold or holds that this waiter was
     * granted.
     */
    static sealed class OfHold extends LeaseState {
        private final LeaseOwner.OneShot owner;
        /** Set if there is exactly one hold, which is the usual case and needs no list. */
        private @Nullable Hold only;

        private List<Hold> several = List.of();
        private @Nullable QueuedWaiter wait;

        /** Creates the lease that an image describes. It stores the given label, which other leases can share. */
        static OfHold of(OwnerImage.OneShot it, String label) {
            return it.transactionId() == 0
                    ? new OfHold(it.owner(), it.sequence(), it.deadlineNanos(), it.ttlNanos(), label, it.principal())
                    : new InTransaction(it, label);
        }

        OfHold(
                LeaseOwner.OneShot owner,
                long sequence,
                long deadlineNanos,
                long ttlNanos,
                String label,
                String principal) {
            super(sequence, deadlineNanos, ttlNanos, label, principal);
            this.owner = owner;
        }

        @Override
        LeaseOwner.OneShot owner() {
            return owner;
        }

        @Override
        OwnerImage ownerImage() {
            return new OwnerImage.OneShot(
                    owner(), sequence, deadlineNanos(), ttlNanos(), label(), principal(), transactionId());
        }

        @Override
        Collection<? extends SnapshotRecord> records() {
            return holds().isEmpty() ? waits() : holds();
        }

        @Override
        int bytesInRecord() {
            return HeapSizes.LEASE + HeapSizes.of(owner.id()) + HeapSizes.of(label());
        }

        @Override
        Collection<Hold> holds() {
            return only == null ? several : List.of(only);
        }

        @Override
        Collection<QueuedWaiter> waits() {
            return wait == null ? List.of() : List.of(wait);
        }

        @Override
        int waitCount() {
            return wait == null ? 0 : 1;
        }

        @Override
        @Nullable
        QueuedWaiter singleWaiter() {
            return wait;
        }

        @Override
        void attach(Hold added) {
            if (holds().isEmpty()) {
                only = added;
            } else {
                several = Stream.concat(holds().stream(), Stream.of(added)).toList();
                only = null;
            }
        }

        @Override
        void detach(Hold removed) {
            if (only != null) {
                only = null;
                return;
            }
            List<Hold> left = several.stream().filter(hold -> hold != removed).toList();
            only = left.size() == 1 ? left.getFirst() : null;
            several = only == null ? left : List.of();
        }

        @Override
        void attach(QueuedWaiter added) {
            wait = added;
        }

        @Override
        void detach(QueuedWaiter removed) {
            wait = null;
        }
    }

    /** The lease of a one-shot owner that holds its locks until a transaction ends. */
    private static final class InTransaction extends OfHold {
        private final long transactionId;

        InTransaction(OwnerImage.OneShot it, String label) {
            super(it.owner(), it.sequence(), it.deadlineNanos(), it.ttlNanos(), label, it.principal());
            this.transactionId = it.transactionId();
        }

        @Override
        long transactionId() {
            return transactionId;
        }

        @Override
        int bytesInRecord() {
            return super.bytesInRecord() + HeapSizes.TRANSACTION;
        }
    }

    /** The lease of a key or a request in a keyspace. It has one hold or one waiter. */
    static final class OfKey extends OfHold {
        private final String keyspace;
        private final Map<String, HostedKeyspace> keyspaces;

        OfKey(
                LeaseOwner.OneShot owner,
                long sequence,
                long deadlineNanos,
                long ttlNanos,
                String label,
                String keyspace,
                String principal,
                Map<String, HostedKeyspace> keyspaces) {
            super(owner, sequence, deadlineNanos, ttlNanos, label, principal);
            this.keyspace = keyspace;
            this.keyspaces = keyspaces;
        }

        @Override
        HostedKeyspace.@Nullable RequestLease keptByKeyspace() {
            HostedKeyspace keeper = keyspaces.get(keyspace);
            if (keeper == null || isUnused()) {
                return null;
            }
            QueuedWaiter waiter = singleWaiter();
            LockName name = waiter != null
                    ? waiter.firstName()
                    : holds().iterator().next().name();
            return keeper.leaseOf(name, owner()).orElse(null);
        }

        @Override
        String keyspace() {
            return keyspace;
        }

        @Override
        OwnerImage ownerImage() {
            return new OwnerImage.OfKey(keyspace, owner(), sequence, deadlineNanos(), ttlNanos(), label(), principal());
        }
    }
}
