package io.holdfast.guard;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Remembers the newest token of each resource, up to a maximum number of resources. Thread safe.
 *
 * <p>Each token of a cluster is greater than all earlier ones, whatever their locks are. So one minimum is enough for
 * all forgotten resources: it can refuse a valid token, but never accepts a stale one.
 */
final class NewestTokens {
    private static final float LOAD = 0.75f;

    private final int most;
    private final ReentrantLock lock = new ReentrantLock(); // guards the two below
    private final Map<String, Newest> resources = new LinkedHashMap<>(16, LOAD, true);
    private long floor;

    /** The newest token that has read or written, and the newest that has written. */
    record Newest(long seen, long written) {
        static final Newest NONE = new Newest(0, 0);

        boolean accepts(long token, boolean isWrite, WritesPerGrant writes) {
            return token >= seen && (!isWrite || writes.accepts(written, token));
        }

        Newest with(long token, boolean isWrite) {
            return new Newest(token, isWrite ? token : written);
        }
    }

    NewestTokens(int most) {
        this.most = most;
    }

    /** Records a token. If it is stale, returns the newest token instead. */
    OptionalLong see(String resource, long token, boolean isWrite, WritesPerGrant writes) {
        lock.lock();
        try {
            Newest newest = resources.getOrDefault(resource, new Newest(floor, floor));
            if (!newest.accepts(token, isWrite, writes)) {
                return OptionalLong.of(newest.seen());
            }
            resources.put(resource, newest.with(token, isWrite));
            forgetEldest();
            return OptionalLong.empty();
        } finally {
            lock.unlock();
        }
    }

    private void forgetEldest() {
        if (resources.size() > most) {
            Map.Entry<String, Newest> eldest = resources.entrySet().iterator().next();
            floor = Math.max(floor, eldest.getValue().seen());
            resources.remove(eldest.getKey());
        }
    }
}
