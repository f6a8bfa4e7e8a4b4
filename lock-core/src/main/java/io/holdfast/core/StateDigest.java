package io.holdfast.core;

import io.holdfast.core.history.Digest;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.core.model.RequestIdentity;
import java.util.List;

/** Computes the hash by which nodes find out whether they have the same {@link State}. */
final class StateDigest {
    private StateDigest() {}

    static long of(State state) {
        Digest digest = new Digest();
        // The digest leaves out the applied index, because a restored store has the same state at a higher index.
        digest.add(state.clockNanos())
                .add(state.lastToken())
                .add(state.lastSequence())
                .add(state.featureLevel())
                .add(state.leaseCount);
        if (state.featureLevel() == ReplayLevels.FIRST) {
            FirstLevelDigest.addLocksAndSessions(digest, state);
        } else {
            addLocksAndSessions(digest, state);
        }
        state.finished.addTo(digest);
        state.endedSessions.addTo(digest, (d, id, end) -> d.add(id).add(end.name()));
        if (state.featureLevel() >= ReplayLevels.EVENTS) {
            state.events.addTo(digest);
            state.setLimits.forEach((limit, most) -> digest.add(limit.name()).add(most));
        }
        if (state.sharesAreOffByDefault()) {
            digest.add("shares are off by default");
        }
        state.keyspaces.forEach((id, keyspace) -> {
            long ofKeyspace = keyspace.digest();
            // The digest leaves out an unused keyspace, so that it equals the digest of an older version that does not
            // have this keyspace.
            if (ofKeyspace != 0) {
                digest.add(id).add(ofKeyspace);
            }
        });
        return digest.value();
    }

    private static void addLocksAndSessions(Digest digest, State state) {
        digest.add(state.locks.size());
        state.locks.sorted().values().forEach(lock -> addTo(digest, lock));
        digest.add(state.sessions.size());
        for (LeaseState.OfSession session : state.sessions.sorted().values()) {
            addTo(digest, session);
            digest.add(session.metadata()).add(session.namespace());
            session.answers.addTo(digest);
        }
    }

    private static void addTo(Digest digest, Lock lock) {
        digest.add(lock.name.value()).add(lock.holders.size());
        digest.add(lock.delay == null ? -1 : lock.delay.deadlineNanos());
        digest.add(lock.delay == null ? -1 : lock.delay.sequence);
        for (Hold hold : lock.holders.all()) {
            digest.add(hold.token().value()).add(hold.logIndex).add(hold.grantedAtNanos);
            digest.add(hold.terms);
            addTo(digest, hold.set == null ? List.of() : hold.set.requests);
            digest.add(hold.notice == null ? -1 : hold.notice.deadlineNanos());
            if (hold.notice != null) {
                digest.add(hold.notice.sequence).add(hold.notice.reason).add(hold.notice.by);
            }
            addTo(digest, hold.requests);
            addTo(digest, hold.lease);
        }
        digest.add(lock.queue.size());
        for (QueuedWaiter waiter : lock.queue.all()) {
            digest.add(waiter.sequence).add(waiter.logIndex).add(waiter.queuedAtNanos);
            digest.add(waiter.deadlineNanos()).add(waiter.termsOf(lock.name));
            addTo(digest, waiter.requests);
            addTo(digest, waiter.lease);
        }
    }

    private static void addTo(Digest digest, List<RequestIdentity> requests) {
        digest.add(requests.size());
        requests.forEach(digest::add);
    }

    private static void addTo(Digest digest, LeaseState lease) {
        digest.add(lease.owner()).add(lease.sequence).add(lease.deadlineNanos()).add(lease.ttlNanos());
        digest.add(lease.label()).add(lease.holds().size()).add(lease.waits().size());
        // The digest leaves out an empty principal, so that it equals the digest of an older version without
        // principals.
        if (!lease.principal().isEmpty()) {
            digest.add(lease.principal());
        }
    }

    /** Computes the digest of feature level 1. Old and new nodes compare their digests, so it must not change. */
    private static final class FirstLevelDigest {
        private FirstLevelDigest() {}

        static void addLocksAndSessions(Digest digest, State state) {
            digest.add(state.locks.size());
            state.locks.sorted().values().forEach(lock -> addLock(digest, lock));
            digest.add(state.sessions.size());
            for (LeaseState.OfSession session : state.sessions.sorted().values()) {
                addTo(digest, session);
                session.answers.addTo(digest);
            }
        }

        private static void addLock(Digest digest, Lock lock) {
            digest.add(lock.name.value());
            for (Hold hold : lock.holders.all()) {
                digest.add(hold.token().value()).add(hold.logIndex).add(hold.grantedAtNanos);
                addTo(digest, hold.requests);
                addTo(digest, hold.lease);
            }
            digest.add(lock.queue.size());
            for (QueuedWaiter waiter : lock.queue.all()) {
                digest.add(waiter.sequence).add(waiter.logIndex).add(waiter.queuedAtNanos);
                digest.add(waiter.deadlineNanos());
                addTo(digest, waiter.requests);
                addTo(digest, waiter.lease);
            }
        }
    }
}
