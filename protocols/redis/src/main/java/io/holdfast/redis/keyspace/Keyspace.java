package io.holdfast.redis.keyspace;

import io.holdfast.core.keyspace.Budget;
import io.holdfast.redis.keyspace.store.Databases;
import io.holdfast.redis.keyspace.store.KeyStore;
import io.holdfast.redis.keyspace.store.StoredKey;
import io.holdfast.redis.keyspace.store.StoredValue;
import io.holdfast.redis.keyspace.store.StoredValue.Text;
import io.holdfast.redis.keyspace.store.UndoLog;
import io.holdfast.redis.value.RedisReply;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The keys that Redis clients see. A pure function of the commands and their lease times, so that every replica has the
 * same keys. Not thread safe.
 *
 * <p>Each command of a client runs in a {@link RedisRequest}, which can be undone. Only afterwards does this class tell
 * the lock table about the changed keys, because the lock table cannot undo a grant.
 */
public final class Keyspace {
    /** Most keys that are removed at a time because they are due. Other due keys count as missing. */
    private static final int EXPIRY_BATCH = 1_000;

    private static final long NANOS_PER_MILLI = 1_000_000;

    final KeyspaceLimits limits;
    final KeyHolds holds;
    final KeyStore store;
    final KeyEvents events;

    /** The changes that the lock table does not know yet. Empty between two calls. */
    final UndoLog undoLog = new UndoLog();

    /** Hashes whose holds the lock table has ended since {@link #takeMessages}. Redisson's locks are hashes. */
    private final List<StoredKey> endedHashes = new ArrayList<>();

    private long nowMillis;

    /**
     * Creates an empty keyspace.
     *
     * @param limits its bounds
     * @param holds the lock table, which learns of each key
     */
    public Keyspace(KeyspaceLimits limits, KeyHolds holds) {
        this.limits = limits;
        this.holds = holds;
        this.store = new KeyStore(holds::countBytes);
        this.events = new KeyEvents(store);
    }

    /**
     * What a command did.
     *
     * @param reply the reply to the client
     * @param messages what the command has published or caused, in order
     */
    public record Result(RedisReply reply, List<KeyspaceMessage> messages) {}

    /**
     * Runs one command.
     *
     * @param leaseTimeNanos the lease time, not less than that of the command before
     * @param command its name and arguments
     * @param budget the budget of the command
     * @return the reply and published messages
     */
    public Result execute(long leaseTimeNanos, List<String> command, Budget budget) {
        expireDue(leaseTimeNanos); // a waiting client of another protocol gets the lock before this command
        return executeNow(command, budget);
    }

    /** Runs a command of a log entry, which has begun with {@link #expireDue}. */
    Result executeInEntry(long leaseTimeNanos, List<String> command, Budget budget) {
        if (!rules().expiresOncePerEntry()) {
            return execute(leaseTimeNanos, command, budget);
        }
        nowMillis = Math.ceilDiv(leaseTimeNanos, NANOS_PER_MILLI);
        return executeNow(command, budget);
    }

    private Result executeNow(List<String> command, Budget budget) {
        KeyAccess access = KeyAccess.of(command);
        List<String> request = KeyAccess.removeFrom(command);
        LevelRules rules = rules();
        RequestOptions options = rules.hasLibraries() ? RequestOptions.of(request) : RequestOptions.NONE;
        try {
            return new RedisRequest(this, rules, access, options, budget)
                    .execute(rules.hasLibraries() ? RequestOptions.removeFrom(request) : request);
        } finally {
            reportHolds(access.principal());
        }
    }

    private LevelRules rules() {
        return new LevelRules(holds.featureLevel());
    }

    /** {@return the lease time of the running entry, in ms} */
    long nowMillis() {
        return nowMillis;
    }

    /** Advances the time, and removes a limited number of keys that are due. */
    public void expireDue(long leaseTimeNanos) {
        nowMillis = Math.ceilDiv(leaseTimeNanos, NANOS_PER_MILLI);
        removeDueKeys();
        reportHolds(KeyAccess.ALL.principal());
        store.waiters.due(nowMillis).forEach(this::endWait);
    }

    private void removeDueKeys() {
        for (int i = 0; i < EXPIRY_BATCH; i++) {
            StoredKey first = store.firstToExpire();
            if (first == null || first.deadlineMillis >= nowMillis) {
                return;
            }
            events.keyEnded(first);
            undoLog.put(first.name, first);
            store.drop(first.name);
        }
    }

    /** {@return the earliest deadline of a key or waiter, in ms, or {@link KeyHolds#NO_DEADLINE}} */
    long nextDeadlineMillis() {
        StoredKey first = store.firstToExpire();
        return Math.min(
                first == null ? KeyHolds.NO_DEADLINE : first.deadlineMillis, store.waiters.nextDeadlineMillis());
    }

    /** {@return the messages since the last call that no command has caused directly} */
    public List<KeyspaceMessage> takeMessages() {
        for (StoredKey key : endedHashes) {
            if (key.deadlineMillis >= nowMillis) { // revoked, so its waiters still sleep
                events.wakeWaiters(key.name, false, holds.wallTimeMillis());
            }
        }
        endedHashes.clear();
        return events.take(nowMillis);
    }

    /** {@return whether a command looks like the renewal or release of a lock by its holder} */
    boolean isFromHolder(List<String> request) {
        List<String> command = KeyAccess.removeFrom(request);
        int number = RequestOptions.of(command).database();
        Function<String, @Nullable StoredKey> keys = key -> store.get(Databases.nameOf(key, number));
        return HolderCommands.renewsOrReleases(command)
                || HolderCommands.namesOwner(RequestOptions.removeFrom(command), keys);
    }

    /** {@return the replicated state, for snapshots} */
    public KeyStore store() {
        return store;
    }

    /** Removes a waiter from its queues, and calls the waiters after it. */
    void endWait(String id) {
        store.waiters.remove(id).forEach(this::callWaiter);
    }

    /** Tells the first waiter of a key that it can take an element. */
    private void callWaiter(String name) {
        StoredKey key = store.get(name);
        if (key != null) {
            store.waiters.call(key.value.type(), name, nowMillis).ifPresent(events::waiterCalled);
        }
    }

    /** Deletes a key whose hold the lock table has ended. Can happen in the middle of a command. */
    void holdEnded(String name) {
        StoredKey key = store.get(name);
        if (key != null) {
            events.keyEnded(key);
            if (key.value instanceof StoredValue.Hash && rules().hasReleaseMessages()) {
                endedHashes.add(key);
            }
        }
        store.drop(name);
        undoLog.forget(name); // the lock table need not be told, and an undone script must not bring the key back
    }

    /** {@return whether anything depends on {@link #otherHoldChanged}} */
    boolean observesOtherHolds() {
        return !store.watches.isEmpty() || events.isWanted() || !store.awaited.isEmpty();
    }

    /** Notes that a client of another protocol has taken or queued for a lock, or that a lock has become free. */
    void otherHoldChanged(String name, boolean isFree) {
        if (isFree) {
            store.awaited
                    .remove(name)
                    .ifPresent(isOfSpring -> events.wakeWaiters(name, isOfSpring, holds.wallTimeMillis()));
        }
        if (store.get(name) == null) {
            store.watches.keyChanged(name);
            events.otherHoldChanged(name, isFree);
        }
    }

    /** Tells the lock table which keys the request created, kept longer or deleted. */
    private void reportHolds(String principal) {
        if (undoLog.keys().isEmpty()) {
            return;
        }
        // The lock table answers with calls of holdEnded, which change the undo log.
        undoLog.take().forEach((name, old) -> {
            StoredKey now = store.get(name);
            if (now == null && old != null) {
                events.holdReleased(name);
                holds.released(name, old.deadlineMillis < nowMillis);
            } else if (now != null && old != null && now.token != old.token && now.isOfSameHolder) {
                holds.tokenReplaced(name, now.token);
                holds.renewed(name, now.deadlineMillis);
            } else if (now != null && (old == null || now.token != old.token)) {
                holds.acquired(name, owner(now.value), principal, now.token, now.deadlineMillis);
            } else if (now != null && old != null && now.deadlineMillis != old.deadlineMillis) {
                holds.renewed(name, now.deadlineMillis);
            }
            if (!store.waiters.isEmpty()) {
                callWaiter(name);
            }
        });
    }

    /** What lock clients identify themselves by: the string, or the first field of a hash. */
    private static String owner(StoredValue value) {
        return switch (value) {
            case Text text -> text.value();
            case StoredValue.Hash hash -> hash.fields.keySet().iterator().next();
            case StoredValue.Sequence list -> list.items.getFirst();
            case StoredValue.PlainSet set -> set.members.first();
            case StoredValue.SortedSet set -> set.members.first().name();
        };
    }
}
