package io.holdfast.core;

import io.holdfast.core.command.Outcome;
import io.holdfast.core.keyspace.KeyspaceLocks;
import io.holdfast.core.keyspace.KeyspaceQueues;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.ClientOrigin;
import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.Limit;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.OwnerKey;
import io.holdfast.core.model.RequestedLock;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The requests of one keyspace: its waiters, and the holds that they become. */
final class KeyspaceRequests implements KeyspaceQueues {
    private static final Participant LOCK_DELAY = new Participant("", Optional.empty(), "");

    private final String keyspace;
    private final State state;
    private final GrantOperations grants;
    private final LeaseTable leases;

    KeyspaceRequests(String keyspace, State state, GrantOperations grants, LeaseTable leases) {
        this.keyspace = keyspace;
        this.state = state;
        this.grants = grants;
        this.leases = leases;
    }

    /** Ends what is due first, so that all calls of one command see the same participants. */
    private @Nullable Lock current(LockName name) {
        leases.expireDue(name);
        state.beforeUse(keyspace, name);
        return state.lock(name);
    }

    @Override
    public Iterable<Participant> ahead(LockName name) {
        Lock lock = current(name);
        if (lock == null) {
            return List.of();
        }
        return () -> Stream.concat(
                        lock.queue.all().reversed().stream().map(waiter -> participant(waiter.lease, "")),
                        Stream.concat(
                                Stream.ofNullable(lock.delay).map(delay -> LOCK_DELAY),
                                lock.holders.all().reversed().stream().map(KeyspaceRequests::participant)))
                .iterator();
    }

    @Override
    public Optional<Participant> leader(LockName name) {
        Lock lock = state.lock(name);
        if (lock == null) {
            return Optional.empty();
        }
        return Optional.ofNullable(lock.holders.first())
                .map(KeyspaceRequests::participant)
                .or(() -> Optional.ofNullable(lock.delay).map(delay -> LOCK_DELAY))
                .or(() -> Optional.ofNullable(lock.queue.first()).map(waiter -> participant(waiter.lease, "")));
    }

    private static Participant participant(Hold hold) {
        return participant(hold.lease, hold.terms.value());
    }

    private static Participant participant(LeaseState lease, String value) {
        return new Participant(lease.keyspace(), Optional.of(lease.owner()), value);
    }

    @Override
    public boolean isOpenTo(LockName name, HoldMode mode) {
        Lock lock = current(name);
        return lock == null || (lock.capacity == 0 && lock.isOpenTo(mode));
    }

    @Override
    public boolean isSemaphore(LockName name) {
        Lock lock = state.lock(name);
        return lock != null && lock.capacity != 0;
    }

    @Override
    public Optional<String> otherSpelling(LockName name) {
        return state.lockSpelled(name).map(lock -> new Outcome.OtherSpelling(name, lock.name).message());
    }

    @Override
    public Optional<String> refusal(LockName name, String principal) {
        Lock lock = current(name);
        if (lock != null && lock.capacity != 0) {
            return Optional.of(name + " is a semaphore, not a lock");
        }
        Optional<Outcome> ofLock = lock == null
                ? state.room.refusalOfNewLocks(List.of(name))
                : state.room.refusalOver(Limit.WAITERS_PER_LOCK, lock.queue.size() + 1);
        return ofLock.or(() -> state.room.refusalOfMoreLocks(
                        null, principal, List.of(new RequestedLock(name, HoldTerms.PLAIN))))
                .map(KeyspaceHolds::inWords);
    }

    @Override
    public Optional<FencingToken> request(
            LockName name, LeaseOwner.OneShot owner, HoldMode mode, String label, String principal) {
        return request(name, owner, mode, label, principal, state::nextToken);
    }

    @Override
    public Optional<FencingToken> request(
            LockName name,
            LeaseOwner.OneShot owner,
            HoldMode mode,
            String label,
            String principal,
            FencingToken token) {
        return request(name, owner, mode, label, principal, () -> token);
    }

    private Optional<FencingToken> request(
            LockName name,
            LeaseOwner.OneShot owner,
            HoldMode mode,
            String label,
            String principal,
            Supplier<FencingToken> token) {
        Lock lock = current(name);
        OwnerKey key = new OwnerKey(keyspace, owner);
        if (mode.capacity() != 0
                || (lock != null
                        && (lock.capacity != 0 || lock.holders.of(key) != null || lock.queue.of(key) != null))) {
            throw new IllegalArgumentException(
                    "keyspace " + keyspace + " cannot request " + name + " as " + owner + " in mode " + mode);
        }
        LeaseState lease = newLease(owner, state.labelWithOrigin(label), principal);
        RequestedLock requested =
                new RequestedLock(name, mode instanceof HoldMode.Shared ? HoldTerms.SHARED : HoldTerms.PLAIN);
        if (lock == null || lock.isOpenTo(mode)) {
            return Optional.of(
                    grants.grantRequest(requested, lease, token.get()).token());
        }
        var unused = grants.enqueue(List.of(requested), lease, List.of(), Bounds.WAIT_FOREVER);
        return Optional.empty();
    }

    private LeaseState newLease(LeaseOwner.OneShot owner, String label, String principal) {
        LeaseState lease = new LeaseState.OfKey(
                owner,
                state.nextSequence(),
                KeyspaceLocks.NO_DEADLINE,
                KeyspaceLocks.NO_DEADLINE,
                label,
                keyspace,
                principal,
                state.keyspaces);
        leases.add(lease);
        return lease;
    }

    private @Nullable Hold hold(LockName name, LeaseOwner.OneShot owner) {
        Lock lock = state.lock(name);
        return lock == null ? null : lock.holders.of(new OwnerKey(keyspace, owner));
    }

    @Override
    public boolean handOver(
            LockName name, LeaseOwner.OneShot from, LeaseOwner.OneShot to, String principal, FencingToken token) {
        Hold hold = hold(name, from);
        if (hold == null) {
            return false;
        }
        state.lockChanges.forget(keyspace, name, from);
        String before = hold.lease.label();
        String label = to.equals(from) ? before : state.labelWithOrigin(ClientOrigin.labelOf(before));
        var unused = grants.handOff(hold, newLease(to, label, principal), null, token);
        return true;
    }

    @Override
    public void publish(LockName name, LeaseOwner.OneShot owner) {
        Hold hold = hold(name, owner);
        if (hold != null) {
            String value =
                    grants.withValueOfRequest(name, hold.lease, hold.terms).value();
            if (!value.equals(hold.terms.value())) {
                grants.proclaim(hold, value);
            }
        }
    }

    @Override
    public void withdraw(LockName name, LeaseOwner.OneShot owner, boolean isExpired) {
        Lock lock = state.lock(name);
        OwnerKey key = new OwnerKey(keyspace, owner);
        Hold hold = lock == null ? null : lock.holders.of(key);
        QueuedWaiter waiter = lock == null ? null : lock.queue.of(key);
        if (hold != null) {
            grants.endHold(hold, isExpired ? EndReason.EXPIRED : EndReason.RELEASED);
        } else if (waiter != null) {
            grants.leaveQueue(waiter, isExpired ? EndReason.EXPIRED : EndReason.GAVE_UP);
            grants.grantToWaiters();
        }
        // A later request can have the same name, and these changes are not meant for it.
        state.lockChanges.forget(keyspace, name, owner);
    }

    @Override
    public Optional<FencingToken> convertToShared(LockName name, LeaseOwner.OneShot owner) {
        Hold hold = hold(name, owner);
        return hold == null || !(hold.terms.mode() instanceof HoldMode.Exclusive)
                ? Optional.empty()
                : Optional.of(grants.convert(hold, List.of(), HoldTerms.SHARED).token());
    }
}
