package io.holdfast.core.keyspace;

import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.OwnerKey;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Collects the changes of the lock table for the keyspaces, so that none is called in the middle of a grant. Empty
 * between two commands.
 */
public final class PendingLockChanges {
    /** A change, and the keyspace whose request it concerns; empty for a lock client. */
    private record Pending(long number, String keyspace, LockChange change) {}

    private record Request(LockName name, OwnerKey key) {}

    private final Deque<Pending> pending = new ArrayDeque<>();

    /** For each withdrawn request, the number of the last change before that. */
    private final NavigableMap<Request, Long> withdrawn =
            new TreeMap<>(Comparator.comparing(Request::name).thenComparing(Request::key));

    private long lastNumber;

    public void add(String keyspace, LockChange change) {
        pending.add(new Pending(++lastNumber, keyspace, change));
    }

    /** Drops the changes of a request that its keyspace has withdrawn. */
    public void forget(String keyspace, LockName name, LeaseOwner.OneShot owner) {
        if (!pending.isEmpty()) {
            withdrawn.put(new Request(name, new OwnerKey(keyspace, owner)), lastNumber);
        }
    }

    /** Passes on all changes, also those that the keyspaces cause meanwhile. */
    public void deliver(NavigableMap<String, HostedKeyspace> keyspaces, long clockNanos) {
        for (Pending next = pending.poll(); next != null; next = pending.poll()) {
            for (Map.Entry<String, HostedKeyspace> keyspace : keyspaces.entrySet()) {
                if (concerns(next, keyspace.getKey())) {
                    keyspace.getValue().onLockChange(clockNanos, next.change);
                }
            }
        }
        withdrawn.clear();
    }

    private boolean concerns(Pending next, String keyspace) {
        boolean isOwn = next.keyspace.equals(keyspace);
        return switch (next.change) {
            case LockChange.Granted it -> isOwn && !isWithdrawn(next, it.owner());
            case LockChange.Revoking it -> isOwn && !isWithdrawn(next, it.owner());
            case LockChange.Revoked it -> isOwn && !isWithdrawn(next, it.owner());
            case LockChange.UsedByOther it -> !isOwn;
            case LockChange.LeaderChanged it -> true;
            case LockChange.Freed it -> true;
        };
    }

    private boolean isWithdrawn(Pending next, LeaseOwner owner) {
        return next.number
                <= withdrawn.getOrDefault(new Request(next.change.name(), new OwnerKey(next.keyspace, owner)), 0L);
    }
}
