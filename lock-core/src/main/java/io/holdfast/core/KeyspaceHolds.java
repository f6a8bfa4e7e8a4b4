package io.holdfast.core;

import io.holdfast.core.command.Outcome;
import io.holdfast.core.keyspace.KeyspaceLocks;
import io.holdfast.core.keyspace.KeyspaceQueues;
import io.holdfast.core.keyspace.StoreShare;
import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.ReplayLevels;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The holds of one keyspace. */
final class KeyspaceHolds implements KeyspaceLocks {
    private final String keyspace;
    private final State state;
    private final GrantOperations grants;
    private final LeaseTable leases;
    private final KeyspaceQueues queues;

    KeyspaceHolds(String keyspace, State state, GrantOperations grants, LeaseTable leases) {
        this.keyspace = keyspace;
        this.state = state;
        this.grants = grants;
        this.leases = leases;
        this.queues = new KeyspaceRequests(keyspace, state, grants, leases);
    }

    @Override
    public KeyspaceQueues queues() {
        return queues;
    }

    @Override
    public void forOtherClient(Runnable requests) {
        var unused = state.withOrigin("", () -> {
            requests.run();
            return true;
        });
    }

    @Override
    public long wallTimeMillis() {
        return state.events.wallTimeMillis();
    }

    @Override
    public int restores() {
        return state.restores.count();
    }

    @Override
    public boolean isFromBackup(long token) {
        return token <= state.restores.lastToken();
    }

    @Override
    public long lastToken() {
        return state.lastToken();
    }

    @Override
    public Optional<OtherOwner> otherOwner(LockName name) {
        leases.expireDue(name);
        state.beforeUse(keyspace, name);
        Lock lock = Optional.ofNullable(state.lock(name))
                .or(() -> state.lockSpelled(name))
                .orElse(null);
        if (lock == null || hold(name) != null) {
            return Optional.empty();
        }
        Hold holder = lock.holders.first();
        if (holder == null && lock.delay != null) {
            return Optional.of(
                    new OtherOwner(Optional.empty(), lock.delay.deadlineNanos() - state.clockNanos(), false));
        }
        // Without a holder, the lock is reserved for the first waiter, which waits for other locks too.
        LeaseState lease = holder != null ? holder.lease : Objects.requireNonNull(lock.queue.first()).lease;
        long remaining = lease.remainingNanos(state.clockNanos());
        if (holder != null && holder.notice != null && state.featureLevel() >= ReplayLevels.REFUSED_RENEWALS) {
            remaining = Math.min(remaining, holder.notice.deadlineNanos() - state.clockNanos());
        }
        return Optional.of(new OtherOwner(
                Optional.of(lease.owner()),
                remaining,
                holder != null && lease.keyspace().equals(keyspace)));
    }

    @Override
    public boolean isInUse(LockName name) {
        return state.lock(name) != null;
    }

    @Override
    public Optional<String> limitReached(LockName name, String principal) {
        return state.room
                .refusalOfNewLocks(List.of(name))
                .or(() -> state.room.refusalOfLockCount(null, principal, 1))
                .map(KeyspaceHolds::inWords);
    }

    static String inWords(Outcome refusal) {
        return refusal instanceof Outcome.LimitReached limit
                ? "at most " + limit.limit() + " " + limit.what()
                : refusal.toString();
    }

    @Override
    public long freeBytes() {
        return state.room.freeKeyspaceBytes(0);
    }

    @Override
    public long freeBytesWithReserve() {
        return state.room.freeKeyspaceBytes(StoreRoom.RESERVE_BYTES / 2); // the other half stays for sessions
    }

    @Override
    public StoreShare share(String principal) {
        return state.room.share(principal);
    }

    @Override
    public void countBytes(String principal, long growth) {
        state.bytesByPrincipal.add(principal, StoreShare.KEYSPACE_COPIES * growth);
    }

    @Override
    public int featureLevel() {
        return state.featureLevel();
    }

    @Override
    public FencingToken nextToken() {
        return state.nextToken();
    }

    @Override
    public void grant(
            LockName name,
            FencingToken token,
            LeaseOwner.OneShot owner,
            String label,
            String principal,
            long deadlineNanos) {
        LeaseState lease = new LeaseState.OfKey(
                owner,
                state.nextSequence(),
                deadlineNanos,
                ttl(deadlineNanos),
                state.labelWithOrigin(label),
                keyspace,
                principal,
                state.keyspaces);
        leases.add(lease);
        grants.grantKey(name, lease, token);
    }

    @Override
    public void replaceToken(LockName name, FencingToken token) {
        Hold hold = hold(name);
        if (hold != null) {
            grants.replaceToken(hold, token);
        }
    }

    @Override
    public void moveDeadline(LockName name, long deadlineNanos) {
        Hold hold = hold(name);
        if (hold != null) {
            hold.lease.setTtlNanos(ttl(deadlineNanos));
            state.deadlines.move(hold.lease, deadlineNanos);
            state.markDirty(hold.lease);
        }
    }

    private long ttl(long deadlineNanos) {
        return deadlineNanos == NO_DEADLINE ? NO_DEADLINE : Math.max(0, deadlineNanos - state.clockNanos());
    }

    @Override
    public void release(LockName name, boolean isExpired) {
        Hold hold = hold(name);
        if (hold != null) {
            grants.endHold(hold, isExpired ? EndReason.EXPIRED : EndReason.RELEASED);
        }
    }

    /**
     * The hold of this keyspace; null if the lock is free or another client holds it. A revoked hold has lost its key,
     * and keeps the lock like that of another client.
     */
    private @Nullable Hold hold(LockName name) {
        Lock lock = state.lock(name);
        Hold hold = lock == null ? null : lock.holders.first();
        if (hold == null || !hold.lease.keyspace().equals(keyspace)) {
            return null;
        }
        return hold.notice != null && state.featureLevel() >= ReplayLevels.REFUSED_RENEWALS ? null : hold;
    }
}
