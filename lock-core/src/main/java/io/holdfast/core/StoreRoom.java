package io.holdfast.core;

import io.holdfast.core.command.Outcome;
import io.holdfast.core.keyspace.HostedKeyspace;
import io.holdfast.core.keyspace.StoreShare;
import io.holdfast.core.keyspace.StoreShare.Use;
import io.holdfast.core.model.CountsByName;
import io.holdfast.core.model.HeapSizes;
import io.holdfast.core.model.Limit;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.core.model.RequestedLock;
import io.holdfast.core.view.LimitView;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.function.LongToIntFunction;
import org.jspecify.annotations.Nullable;

/** Compares what a {@link State} contains with its limits, and refuses what would exceed one. */
final class StoreRoom {
    private static final int MIB_SHIFT = 20;

    /** Existing sessions and holds can use this much beyond the memory limit, for answers, requests and notices. */
    static final long RESERVE_BYTES = 16L << MIB_SHIFT;

    private final State state;

    StoreRoom(State state) {
        this.state = state;
    }

    /** Refuses a count above a limit. */
    Optional<Outcome> refusalOver(Limit limit, long count) {
        int max = state.limits.most(limit);
        return count <= max ? Optional.empty() : Optional.of(new Outcome.LimitReached(limit.words(), max));
    }

    /** The heap that the store needs, without the histories, which have fixed limits (invariant I8). */
    long bytes() {
        long bytes = state.dirty.bytes() + state.locksByNamespace.bytes() + state.sessionsByNamespace.bytes();
        for (HostedKeyspace keyspace : state.keyspaces.values()) {
            bytes += StoreShare.KEYSPACE_COPIES * keyspace.bytes();
        }
        return bytes;
    }

    /** The bytes that are left below the memory limit; negative above it. */
    private long freeBytes() {
        return state.featureLevel() < ReplayLevels.STORE_BYTES
                ? Long.MAX_VALUE
                : ((long) state.limits.most(Limit.STORE_MIB) << MIB_SHIFT) - bytes();
    }

    /** How much the keyspaces can still grow, if the store may exceed its limit by some bytes. */
    long freeKeyspaceBytes(long reserveBytes) {
        long free = freeBytes();
        return free == Long.MAX_VALUE ? free : Math.max(0, free + reserveBytes) / StoreShare.KEYSPACE_COPIES;
    }

    /** What a principal, or a client without one, can still use. */
    StoreShare share(String principal) {
        return state.featureLevel() < ReplayLevels.STORE_SHARES
                ? StoreShare.UNLIMITED
                : new StoreShare(principal, state.limits, bytes(), state.bytesByPrincipal.of(principal));
    }

    /**
     * Refuses a new lock or session of this estimated size if it would exceed a memory limit. A smaller one may still
     * fit afterwards.
     */
    Optional<Outcome> refusalOfBytes(String principal, long bytes) {
        return bytes <= freeBytes() ? refusalOfShare(principal, Use.LOCK, bytes) : Optional.of(full());
    }

    /**
     * {@return how many bytes must be freed so that a lock of this size fits the memory limits; at most 0 if it fits}
     */
    long missingBytes(String principal, long bytes) {
        return bytes - Math.min(freeBytes(), share(principal).freeForPrincipal(Use.LOCK));
    }

    /** Refuses a small addition to an existing session or hold if the reserve above a memory limit is used up too. */
    Optional<Outcome> refusalIfReserveIsUsed(String principal) {
        return freeBytes() > -RESERVE_BYTES ? refusalOfShare(principal, Use.HOLDER, 1) : Optional.of(full());
    }

    private Optional<Outcome> refusalOfShare(String principal, Use use, long bytes) {
        Limit limit = Limit.STORE_PERCENT_PER_PRINCIPAL;
        return principal.isEmpty() || bytes <= share(principal).freeForPrincipal(use)
                ? Optional.empty()
                : Optional.of(new Outcome.LimitReached(limit.words(), state.limits.most(limit)));
    }

    private Outcome full() {
        return new Outcome.LimitReached(Limit.STORE_MIB.words(), state.limits.most(Limit.STORE_MIB));
    }

    /** Refuses further locks for one owner if there are too many, or if the store has no memory left. */
    Optional<Outcome> refusalOfMoreLocks(
            LeaseState.@Nullable OfSession session, String principal, List<RequestedLock> requested) {
        Optional<Outcome> tooMany = refusalOfLockCount(session, principal, requested.size());
        return tooMany.or(() -> refusalOfBytes(principal, HeapSizes.ofRequested(requested)));
    }

    /**
     * Refuses too many locks for one owner: a session has a limit of locks, and each new one-shot owner needs a lease.
     *
     * @param principal the principal for whose limit the locks would count; empty if there is none
     */
    Optional<Outcome> refusalOfLockCount(LeaseState.@Nullable OfSession session, String principal, int count) {
        Optional<Outcome> ofOwner = session != null
                ? refusalOver(Limit.LOCKS_PER_SESSION, session.lockCount() + count)
                : refusalOver(Limit.LEASES, state.leaseCount + 1);
        return ofOwner.isPresent() || principal.isEmpty()
                ? ofOwner
                : refusalOver(Limit.LOCKS_PER_PRINCIPAL, state.locksByPrincipal.of(principal) + count);
    }

    LimitView view(Limit limit) {
        return switch (limit) {
            case LEASES -> view(limit, state.leaseCount);
            case SESSIONS -> view(limit, state.sessions.size());
            case LOCKS -> view(limit, state.locks.size());
            case STORE_MIB -> view(limit, (int) Math.ceilDiv(bytes(), 1L << MIB_SHIFT));
            case STORE_PERCENT_FOR_DATA -> view(limit, percentOfStore(bytes()));
            case STORE_PERCENT_PER_PRINCIPAL -> view(limit, state.bytesByPrincipal, this::percentOfStore);
            case LOCKS_PER_NAMESPACE -> view(limit, state.locksByNamespace, Math::toIntExact);
            case SESSIONS_PER_NAMESPACE -> view(limit, state.sessionsByNamespace, Math::toIntExact);
            case LOCKS_PER_PRINCIPAL -> view(limit, state.locksByPrincipal, Math::toIntExact);
            case SESSIONS_PER_PRINCIPAL -> view(limit, state.sessionsByPrincipal, Math::toIntExact);
            case WAITERS_PER_LOCK, LOCKS_PER_SESSION, LOCKS_PER_SET, METADATA_BYTES ->
                view(limit, OptionalInt.empty(), Optional.empty());
        };
    }

    /** Returns a size as a percentage of the memory limit, rounded up. A limit of 0 counts as 1 MiB. */
    int percentOfStore(long bytes) {
        return (int) Math.ceilDiv(100 * bytes, (long) Math.max(1, state.limits.most(Limit.STORE_MIB)) << MIB_SHIFT);
    }

    private LimitView view(Limit limit, CountsByName counts, LongToIntFunction unit) {
        return counts.fullest()
                .map(most -> view(limit, OptionalInt.of(unit.applyAsInt(most.getValue())), Optional.of(most.getKey())))
                .orElse(view(limit, 0));
    }

    private LimitView view(Limit limit, int used) {
        return view(limit, OptionalInt.of(used), Optional.empty());
    }

    private LimitView view(Limit limit, OptionalInt used, Optional<String> fullest) {
        return new LimitView(limit, state.limits.most(limit), state.defaultOf(limit), used, fullest);
    }

    /** Refuses to create locks if they would exceed a limit. Names of existing locks do not count. */
    Optional<Outcome> refusalOfNewLocks(List<LockName> names) {
        // Fast path: no namespace has more locks than the whole store. If the total is within both limits, the
        // namespaces need not be counted.
        int most = state.locks.size() + names.size();
        if (state.featureLevel() < ReplayLevels.LIMITS
                || (most <= state.limits.most(Limit.LOCKS) && most <= state.limits.most(Limit.LOCKS_PER_NAMESPACE))) {
            return Optional.empty();
        }
        int added = 0;
        int fullest = 0;
        NavigableMap<String, Integer> after = new TreeMap<>();
        for (LockName name : names) {
            if (state.locks.get(name) == null) {
                added++;
                Optional<String> namespace = name.namespace();
                if (namespace.isPresent()) {
                    int before = (int) state.locksByNamespace.of(namespace.get());
                    fullest = Math.max(fullest, after.merge(namespace.get(), before + 1, (was, n) -> was + 1));
                }
            }
        }
        if (added == 0) {
            return Optional.empty();
        }
        Optional<Outcome> ofStore = refusalOver(Limit.LOCKS, state.locks.size() + added);
        return ofStore.isPresent() ? ofStore : refusalOver(Limit.LOCKS_PER_NAMESPACE, fullest);
    }
}
