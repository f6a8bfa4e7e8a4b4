package io.holdfast.core;

import io.holdfast.core.command.Outcome;
import io.holdfast.core.history.Digest;
import io.holdfast.core.keyspace.Budget;
import io.holdfast.core.keyspace.HostedKeyspace;
import io.holdfast.core.keyspace.KeyspaceLocks;
import io.holdfast.core.keyspace.KeyspaceType;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.ReplayLevels;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A small keyspace for tests. Its commands are:
 *
 * <ul>
 *   <li>{@code set KEY OWNER MILLIS} creates a key; without MILLIS it does not expire
 *   <li>{@code set-as KEY OWNER PRINCIPAL} does the same for a client that has a principal
 *   <li>{@code delete KEY}
 *   <li>{@code recreate KEY OWNER} deletes a key and creates it again
 *   <li>{@code expire KEY MILLIS} changes when a key expires
 * </ul>
 */
final class FakeKeyspace implements HostedKeyspace {
    static final KeyspaceType TYPE = new KeyspaceType() {
        @Override
        public String id() {
            return "fake";
        }

        @Override
        public int featureLevel() {
            return ReplayLevels.KEYSPACES;
        }

        @Override
        public Loader loader(KeyspaceLocks locks) {
            SortedMap<String, String> records = new TreeMap<>();
            return new Loader() {
                @Override
                public void add(String id, String content) {
                    records.put(id, content);
                }

                @Override
                public HostedKeyspace finish() {
                    return new FakeKeyspace(locks, records);
                }
            };
        }
    };

    private final KeyspaceLocks locks;

    /** The token of each key. */
    private final TreeMap<String, String> keys;

    private final TreeSet<String> changed = new TreeSet<>();

    private FakeKeyspace(KeyspaceLocks locks, SortedMap<String, String> records) {
        this.locks = locks;
        this.keys = new TreeMap<>(records);
    }

    @Override
    public Outcome.KeyspaceReply execute(long leaseTimeNanos, Bytes command, Budget budget) {
        String[] words = command.latin1().split(" ", -1);
        LockName name = new LockName(words[1]);
        String reply = switch (words[0]) {
            case "set" ->
                set(name, words[2], "", words.length < 4 ? KeyspaceLocks.NO_DEADLINE : at(leaseTimeNanos, words[3]));
            case "set-as" -> set(name, words[2], words[3], KeyspaceLocks.NO_DEADLINE);
            case "recreate" -> {
                keys.remove(name.value());
                yield set(name, words[2], "", KeyspaceLocks.NO_DEADLINE);
            }
            case "expire" -> {
                locks.moveDeadline(name, at(leaseTimeNanos, words[2]));
                yield "moved";
            }
            default -> {
                boolean existed = keys.remove(name.value()) != null;
                changed.add(name.value());
                locks.release(name, false);
                yield existed ? "deleted" : "missing";
            }
        };
        return new Outcome.KeyspaceReply(new Bytes(reply));
    }

    private static long at(long leaseTimeNanos, String millis) {
        return leaseTimeNanos + Long.parseLong(millis) * 1_000_000;
    }

    private String set(LockName name, String owner, String principal, long deadlineNanos) {
        Optional<KeyspaceLocks.OtherOwner> other = locks.otherOwner(name);
        if (other.isPresent() || keys.containsKey(name.value())) {
            return "held by " + other.map(KeyspaceLocks.OtherOwner::name).orElse("a key");
        }
        Optional<String> limit = locks.limitReached(name, principal);
        if (limit.isPresent()) {
            return limit.get();
        }
        FencingToken token = locks.nextToken();
        keys.put(name.value(), token.toString());
        changed.add(name.value());
        locks.grant(name, token, new LeaseOwner.OneShot(owner), "", principal, deadlineNanos);
        return "token " + token.value();
    }

    @Override
    public void holdEnded(LockName name) {
        if (keys.remove(name.value()) != null) {
            changed.add(name.value());
        }
    }

    @Override
    public long bytes() {
        return 1_000L * keys.size();
    }

    @Override
    public int changeCount() {
        return changed.size();
    }

    @Override
    public SortedMap<String, Optional<String>> takeChanges() {
        TreeMap<String, Optional<String>> taken = new TreeMap<>();
        changed.forEach(key -> taken.put(key, Optional.ofNullable(keys.get(key))));
        changed.clear();
        return taken;
    }

    @Override
    public Iterable<Map.Entry<String, String>> records() {
        return keys.entrySet();
    }

    @Override
    public long digest() {
        if (keys.isEmpty()) {
            return 0;
        }
        Digest digest = new Digest();
        keys.forEach((key, token) -> digest.add(key).add(token));
        return digest.value();
    }
}
