package io.holdfast.core;

import io.holdfast.core.keyspace.HostedKeyspace;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.RequestedLock;
import io.holdfast.core.view.LockView;
import io.holdfast.core.view.WaitForEdge;
import io.holdfast.core.view.WaitForGraph;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether a session or a transaction is in a deadlock. Both are called a <em>party</em> here, and are assumed
 * to release nothing while they wait.
 *
 * <p>A session is checked before it starts to wait. Holds of one-shot owners never cause a deadlock for it, because
 * several processes may use one owner name. A waiting one-shot owner holds nothing, but it may stand between others in
 * a queue.
 *
 * <p>A transaction is checked when it has joined a queue, and each time that it renews its place. Only the waits of
 * transactions count for it, and only those that last at least as long as its own. So the wait that is refused is one
 * that could not have succeeded.
 */
final class DeadlockDetector {
    /**
     * One search looks at no more than this many holds and waiters, so that no command is too expensive. If that is not
     * enough, the session may wait.
     */
    static final int MAX_STEPS = 1_000;

    /** The longest cycle that is reported in full. */
    static final int MAX_EDGES = 100;

    private final State state;

    /** Numbers the searches, to tell their marks apart. Not part of the replicated state. */
    private long searches;

    DeadlockDetector(State state) {
        this.state = state;
    }

    /**
     * Finds the cycle that would exist if the session waited for these locks.
     *
     * @return the edges from the session back to itself; empty if there is no deadlock, or if the search was given up
     */
    List<WaitForEdge> findCycle(LeaseState.OfSession session, List<RequestedLock> requested) {
        return mayBlockOthers(session)
                ? new DeadlockSearch(++searches, state, futureWaiter(session, requested)).findCycle()
                : List.of();
    }

    private QueuedWaiter futureWaiter(LeaseState.OfSession session, List<RequestedLock> requested) {
        // The highest sequence, because the new waiter would be the last in each queue.
        QueuedWaiter waiter =
                new QueuedWaiter(requested, session, Long.MAX_VALUE, 0, 0, Bounds.WAIT_FOREVER, List.of());
        // A lock that does not exist yet blocks nobody.
        waiter.locks = requested.stream()
                .flatMap(lock -> Stream.ofNullable(state.lock(lock.name())))
                .toList();
        return waiter;
    }

    /**
     * Finds the cycle in which a waiter of a transaction is.
     *
     * @return as {@link #findCycle}; empty for all other waiters
     */
    List<WaitForEdge> findCycleOfTransaction(QueuedWaiter waiter) {
        return waiter.lease.transactionId() == 0
                ? List.of()
                : new DeadlockSearch(++searches, state, waiter).findCycle();
    }

    /** A quick check that excludes most sessions: usually nobody waits for a lock of the session. */
    private static boolean mayBlockOthers(LeaseState.OfSession session) {
        if (!session.waits().isEmpty()) {
            return true;
        }
        int checked = 0;
        for (Hold hold : session.holds()) {
            if (++checked > MAX_STEPS || !hold.lock.queue.isEmpty()) {
                return true;
            }
        }
        return false;
    }

    /** Returns the wait-for graph of the whole store, up to a number of edges. */
    WaitForGraph graph(int maxEdges) {
        List<WaitForEdge> edges = new ArrayList<>();
        for (Lock lock : state.locks.sorted().values()) {
            LeaseState ahead = null;
            for (QueuedWaiter waiter : lock.queue.all()) {
                WaitForEdge.Blocking blocking = blocking(waiter, lock);
                if (ahead != null) {
                    edges.add(waiter.lease.waitsFor(ahead, lock.name, false).with(blocking));
                } else {
                    lock.holders.all().stream()
                            .limit(1L + maxEdges)
                            .forEach(hold -> edges.add(waiter.lease
                                    .waitsFor(hold.lease, lock.name, true)
                                    .with(blocking)));
                }
                ahead = waiter.lease;
                if (edges.size() > maxEdges) {
                    return new WaitForGraph(edges.subList(0, maxEdges), true);
                }
            }
        }
        return new WaitForGraph(edges, false);
    }

    /**
     * Returns the part of the wait-for graph that can contain a cycle. It leaves out each waiter that blocks no thread,
     * or that is in nobody's way outside its queue, so its size does not depend on the length of ordinary queues.
     */
    WaitForGraph graphOfBlockers(int maxEdges) {
        List<Lock> contended = contendedLocks();
        Set<LeaseOwner> holding = new TreeSet<>();
        contended.forEach(lock -> lock.holders.all().forEach(hold -> holding.add(hold.lease.owner())));
        List<WaitForEdge> edges = new ArrayList<>();
        for (Lock lock : contended) {
            LeaseState ahead = null;
            for (QueuedWaiter waiter : lock.queue.all()) {
                LeaseState lease = waiter.lease;
                boolean isInTheWay = waiter.isForSet() || lease.waitCount() > 1 || holding.contains(lease.owner());
                WaitForEdge.Blocking blocking = isInTheWay ? blocking(waiter, lock) : WaitForEdge.Blocking.NONE;
                if (blocking == WaitForEdge.Blocking.NONE) {
                    continue;
                }
                if (ahead != null) {
                    edges.add(lease.waitsFor(ahead, lock.name, false).with(blocking));
                } else {
                    lock.holders
                            .all()
                            .forEach(hold -> edges.add(
                                    lease.waitsFor(hold.lease, lock.name, true).with(blocking)));
                }
                ahead = lease;
                if (edges.size() > maxEdges) {
                    return new WaitForGraph(edges.subList(0, maxEdges), true);
                }
            }
        }
        return new WaitForGraph(edges, false);
    }

    private List<Lock> contendedLocks() {
        return state.waiterCount == 0
                ? List.of()
                : state.locks.sorted().values().stream()
                        .filter(lock -> !lock.queue.isEmpty())
                        .toList();
    }

    /** See {@link LockTable#stalledLocks}. */
    Optional<List<LockView>> stalledLocks(long minAgeNanos, int maxClients) {
        long now = state.clockNanos();
        List<Lock> stalled = contendedLocks().stream()
                .filter(lock -> lock.capacity == 0
                        && now - Objects.requireNonNull(lock.queue.first()).queuedAtNanos >= minAgeNanos
                        && lock.holders.all().stream().anyMatch(hold -> now - hold.grantedAtNanos >= minAgeNanos))
                .toList();
        if (stalled.size() < 2) {
            return Optional.of(List.of());
        }
        if (stalled.stream()
                        .mapToLong(it -> it.holders.size() + (long) it.queue.size())
                        .sum()
                > maxClients) {
            return Optional.empty();
        }
        return Optional.of(stalled.stream()
                .map(lock -> new LockView(
                        lock.name,
                        lock.holders.views(now),
                        lock.queue.all().stream()
                                .takeWhile(waiter -> now - waiter.queuedAtNanos >= minAgeNanos)
                                .filter(waiter -> blocking(waiter, lock) != WaitForEdge.Blocking.NONE)
                                .map(waiter -> waiter.view(lock.name, now))
                                .toList(),
                        lock.queue.size(),
                        0))
                .toList());
    }

    private WaitForEdge.Blocking blocking(QueuedWaiter waiter, Lock lock) {
        if (!blocksThread(waiter)) {
            // The client of a plain lock can publish a value too.
            return waiter.lease.keyspace().isEmpty() ? WaitForEdge.Blocking.PROBABLE : WaitForEdge.Blocking.NONE;
        }
        boolean isCertain = waiter.lease.keyspace().isEmpty() && (lock.capacity == 0 || lock.holders.size() <= 1);
        return isCertain ? WaitForEdge.Blocking.CERTAIN : WaitForEdge.Blocking.PROBABLE;
    }

    /** {@return whether a waiter looks like the client of a lock} One that publishes a value is usually a standby. */
    boolean blocksThread(QueuedWaiter waiter) {
        HostedKeyspace host = state.keyspaces.get(waiter.lease.keyspace());
        if (host != null && waiter.lease instanceof LeaseState.OfKey key) {
            return host.blocksThread(waiter.firstName(), key.owner());
        }
        return waiter.termsOf(waiter.firstName()).value().isEmpty();
    }

    /**
     * One search. There is a deadlock if a waiter, the subject, can get its locks only if its own party releases
     * something.
     *
     * <p>First collects all waiters on which the subject may depend: those of the parties that hold a lock in question,
     * and those that are ahead in a queue and also wait for another lock. If its own party is not among theirs, there
     * is no deadlock. This is the usual case.
     *
     * <p>Otherwise simulates twice which of these waiters can get their locks: with its own party releasing all its
     * locks, and releasing none. A deadlock that exists without this party has the same result in both simulations, so
     * it does not count.
     */
    private static final class DeadlockSearch {
        /** Marks leases, waiters and locks that this search has visited. */
        private final long number;

        private final WaitQueue.ByTransaction transactionWaiters;
        private final QueuedWaiter subject;
        private final boolean isForTransaction;
        private final LeaseState ownParty;
        private final List<QueuedWaiter> waiters = new ArrayList<>();
        private final List<Lock> locks = new ArrayList<>();
        private boolean isOwnPartyReached;
        private int steps;

        /** Whether the current simulation assumes that the party of the subject releases all its locks. */
        private boolean ownPartyReleases;

        DeadlockSearch(long number, State state, QueuedWaiter subject) {
            this.number = number;
            this.transactionWaiters = state.transactionWaiters;
            this.subject = subject;
            this.isForTransaction = subject.lease.transactionId() != 0;
            this.ownParty = partyOf(subject.lease);
        }

        /** The lease that carries the marks of a party. For a transaction, that is the lease of its oldest waiter. */
        private LeaseState partyOf(LeaseState lease) {
            if (!isForTransaction || lease.transactionId() == 0) {
                return lease;
            }
            QueuedWaiter oldest = transactionWaiters.oldestOf(lease);
            return oldest == null ? lease : oldest.lease;
        }

        /** The waits during which a party keeps its locks. Some of them can be {@linkplain #isIgnored ignored}. */
        private Collection<QueuedWaiter> waitsOf(LeaseState party) {
            if (!isForTransaction) {
                return party.waits();
            }
            return party.transactionId() == 0 ? List.of() : transactionWaiters.of(party);
        }

        /** Whether a wait ends by itself before that of a transaction. */
        private boolean isIgnored(QueuedWaiter waiter) {
            return isForTransaction && waiter.deadlineNanos() < subject.deadlineNanos();
        }

        List<WaitForEdge> findCycle() {
            collect();
            // The order matters: after the step limit no other result is valid.
            if (!isOwnPartyReached || isGivenUp() || isGranted(true) == isGranted(false) || isGivenUp()) {
                return List.of();
            }
            // The deadlock is certain. Finding the path takes at most the same number of steps again.
            steps = 0;
            List<WaitForEdge> cycle = shortestCycle();
            // A transaction waits for itself only if it has lost or abandoned an earlier request, whose lease expires.
            return isForTransaction && cycle.size() == 1 ? List.of() : cycle;
        }

        private boolean isStepOverLimit() {
            return ++steps > MAX_STEPS;
        }

        private boolean isGivenUp() {
            return steps > MAX_STEPS;
        }

        // ---- collecting the waiters

        private void collect() {
            visit(subject);
            int nextLock = 0;
            int nextWaiter = 0;
            // Both lists grow during the loop.
            while (!isGivenUp()) {
                if (nextLock < locks.size()) {
                    visitHolders(locks.get(nextLock++));
                } else if (nextWaiter < waiters.size()) {
                    visitWaitersAhead(waiters.get(nextWaiter++));
                } else {
                    return;
                }
            }
        }

        /** Counts no steps: visiting the lock has counted its holders. */
        private void visitHolders(Lock lock) {
            for (Hold hold : lock.holders.all()) {
                if (isGivenUp()) {
                    return;
                }
                visitPartyOf(hold.lease);
            }
        }

        private void visitWaitersAhead(QueuedWaiter waiter) {
            for (Lock lock : waiter.locks) {
                for (QueuedWaiter ahead : lock.queue.multiWaitersBefore(waiter.sequence)) {
                    if (isStepOverLimit()) {
                        return;
                    }
                    visit(ahead);
                    visitPartyOf(ahead.lease);
                }
                QueuedWaiter own = sessionWaiterAhead(lock, waiter);
                if (own != null) {
                    visit(own);
                    isOwnPartyReached = true;
                }
            }
        }

        /**
         * The waiter of the session in the same queue, if it is ahead. It is no multi-waiter yet if the session waits
         * only once. A transaction needs none, because it is checked again when such a waiter has its lock.
         */
        private @Nullable QueuedWaiter sessionWaiterAhead(Lock lock, QueuedWaiter waiter) {
            QueuedWaiter own = ownParty instanceof LeaseState.OfSession session ? session.waitFor(lock.name) : null;
            return own != null && own.sequence < waiter.sequence ? own : null;
        }

        private void visitPartyOf(LeaseState lease) {
            LeaseState party = partyOf(lease);
            if (party == ownParty) {
                isOwnPartyReached = true;
            } else if (party.visitedBy != number) {
                party.visitedBy = number;
                party.blockedWaits = 0;
                QueuedWaiter single = isForTransaction ? null : party.singleWaiter();
                if (single == null) {
                    visitAllWaiters(party);
                } else if (!isStepOverLimit()) {
                    visit(single);
                }
            }
        }

        private void visitAllWaiters(LeaseState party) {
            for (QueuedWaiter waiter : waitsOf(party)) {
                if (isStepOverLimit()) {
                    return;
                }
                visit(waiter);
            }
        }

        private void visit(QueuedWaiter waiter) {
            if (waiter.visitedBy != number && !isIgnored(waiter)) {
                waiter.visitedBy = number;
                waiters.add(waiter);
                waiter.locks.forEach(this::visit);
            }
        }

        /** Counts all holders at once, so that the search ends early if there are too many. */
        private void visit(Lock lock) {
            if (lock.visitedBy != number) {
                lock.visitedBy = number;
                steps += Math.max(1, lock.holders.size());
                locks.add(lock);
            }
        }

        // ---- simulating the grants

        /** Whether the subject can get its locks. Repeats until no further waiter can be granted. */
        private boolean isGranted(boolean withRelease) {
            ownPartyReleases = withRelease;
            waiters.forEach(waiter -> {
                waiter.isGrantable = false;
                partyOf(waiter.lease).blockedWaits = 0;
            });
            waiters.stream().filter(this::blocksParty).forEach(waiter -> partyOf(waiter.lease).blockedWaits++);
            boolean hasChanged = true;
            while (hasChanged) {
                hasChanged = false;
                // Last first, because the waiters collected later are those on which the earlier ones depend.
                for (int i = waiters.size() - 1; i >= 0 && !isGivenUp(); i--) {
                    hasChanged |= grant(waiters.get(i));
                }
            }
            return subject.isGrantable;
        }

        private boolean grant(QueuedWaiter waiter) {
            if (waiter.isGrantable || !blockers(waiter).isEmpty()) {
                return false;
            }
            waiter.isGrantable = true;
            if (blocksParty(waiter)) {
                partyOf(waiter.lease).blockedWaits--;
            }
            return true;
        }

        /** A session can have several threads, so a transaction does not rely on its waits. */
        private boolean blocksParty(QueuedWaiter waiter) {
            return !isForTransaction || waiter.lease.transactionId() != 0;
        }

        /** Whether this owner keeps its locks, as far as the simulation knows. */
        private boolean isBlocked(LeaseState lease) {
            LeaseState party = partyOf(lease);
            return party == ownParty ? !ownPartyReleases : party.visitedBy == number && party.blockedWaits > 0;
        }

        /** Returns the owners that prevent a waiter from getting one of its locks; empty if it can get all of them. */
        private List<Blocker> blockers(QueuedWaiter waiter) {
            for (Lock lock : waiter.locks) {
                if (hasBlocked(lock, waiter)) {
                    List<Blocker> blockers = blockers(lock, waiter);
                    if (!blockers.isEmpty()) {
                        return blockers;
                    }
                }
            }
            return List.of();
        }

        /** Whether a blocked owner holds the lock or is ahead of the waiter. */
        private boolean hasBlocked(Lock lock, QueuedWaiter waiter) {
            for (Hold hold : lock.holders.all()) {
                if (isStepOverLimit()) {
                    return false;
                }
                if (isBlocked(hold.lease)) {
                    return true;
                }
            }
            for (QueuedWaiter ahead : lock.queue.multiWaitersBefore(waiter.sequence)) {
                if (isStepOverLimit()) {
                    return false;
                }
                if (isBlocked(ahead.lease) || (isForTransaction && ahead.isForSet())) {
                    return true;
                }
            }
            return !ownPartyReleases && sessionWaiterAhead(lock, waiter) != null;
        }

        /** Simulates the grants of one lock in queue order, after all owners that are not blocked have released it. */
        private List<Blocker> blockers(Lock lock, QueuedWaiter last) {
            LockUsage usage = new LockUsage(lock.capacity);
            for (Hold hold : lock.holders.all()) {
                if (isStepOverLimit()) {
                    return List.of();
                }
                if (isBlocked(hold.lease)) {
                    usage.add(hold.terms.mode(), new Blocker(lock.name, hold.lease, true));
                }
            }
            for (QueuedWaiter waiter : lock.queue.all()) {
                if (waiter.sequence >= last.sequence) {
                    break;
                }
                if (isStepOverLimit()) {
                    return List.of();
                }
                if (isIgnored(waiter) || (ownPartyReleases && partyOf(waiter.lease) == ownParty)) {
                    continue;
                }
                HoldMode mode = waiter.termsOf(lock.name).mode();
                Blocker itself = new Blocker(lock.name, waiter.lease, false);
                if (waiter.isForSet() && !waiter.isGrantable) {
                    return List.of(itself);
                }
                List<Blocker> blockers = usage.blockersOf(mode);
                if (!blockers.isEmpty()) {
                    return blockers;
                }
                if (isBlocked(waiter.lease)) {
                    usage.add(mode, itself);
                }
            }
            return usage.blockersOf(last.termsOf(lock.name).mode());
        }

        // ---- finding the path

        /** Finds the shortest cycle by a breadth-first search. */
        private List<WaitForEdge> shortestCycle() {
            Deque<PathStep> open = new ArrayDeque<>();
            NavigableSet<Long> seen = new TreeSet<>();
            NavigableSet<Long> seenOwners = new TreeSet<>();
            open.add(new PathStep(subject, null, null));
            for (PathStep step = open.poll(); step != null; step = open.poll()) {
                for (Blocker blocker : blockers(step.waiter)) {
                    WaitForEdge edge = step.waiter.lease.waitsFor(blocker.lease, blocker.name, blocker.isHolder);
                    LeaseState party = partyOf(blocker.lease);
                    if (party == ownParty) {
                        return path(step, edge);
                    }
                    // An owner can block many waiters, and its own waiters count as steps only once.
                    if (!seenOwners.add(party.sequence)) {
                        continue;
                    }
                    for (QueuedWaiter next : party.transactionId() == 0 ? party.waits() : waitsOf(party)) {
                        if (!isIgnored(next) && seen.add(next.sequence)) {
                            open.add(new PathStep(next, step, edge));
                        }
                    }
                }
            }
            return List.of();
        }

        private static List<WaitForEdge> path(PathStep end, WaitForEdge last) {
            List<WaitForEdge> edges = new ArrayList<>(List.of(last));
            for (PathStep step = end; step != null && step.edge != null; step = step.previous) {
                edges.add(step.edge);
            }
            Collections.reverse(edges);
            return edges.subList(0, Math.min(MAX_EDGES, edges.size()));
        }
    }

    /** A waiter on the path, with the edge that leads to it from the previous one. */
    private record PathStep(
            QueuedWaiter waiter,
            @Nullable PathStep previous,
            @Nullable WaitForEdge edge) {}

    /** An owner that prevents a waiter from getting a lock: it holds the lock, or is ahead in the queue. */
    private record Blocker(LockName name, LeaseState lease, boolean isHolder) {}

    /** The part of a lock that blocked owners occupy in the simulation. */
    private static final class LockUsage {
        private final int capacity;
        private int permits;
        private final List<Blocker> all = new ArrayList<>();
        private final List<Blocker> exclusive = new ArrayList<>();

        LockUsage(int capacity) {
            this.capacity = capacity;
        }

        void add(HoldMode mode, Blocker by) {
            all.add(by);
            switch (mode) {
                case HoldMode.Exclusive it -> exclusive.add(by);
                case HoldMode.Shared it -> {}
                case HoldMode.Permits it -> permits += it.permits();
            }
        }

        /** Returns the owners that prevent one more grant in this mode. */
        List<Blocker> blockersOf(HoldMode mode) {
            return switch (mode) {
                case HoldMode.Exclusive it -> all;
                case HoldMode.Shared it -> exclusive;
                case HoldMode.Permits it -> permits + it.permits() > capacity ? all : List.of();
            };
        }
    }
}
