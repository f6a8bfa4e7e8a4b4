package io.holdfast.redis.keyspace.library;

import io.holdfast.redis.keyspace.store.Databases;
import io.holdfast.redis.keyspace.store.KeyStore;
import io.holdfast.redis.keyspace.store.StoredKey;
import io.holdfast.redis.keyspace.store.StoredValue;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Finds the channels on which the release scripts of Redisson publish. Its ports to other languages use the same. */
public final class RedissonChannels {
    /** The text of a release message. It wakes one thread of each process, now or when one waits next. */
    public static final String WAKE_ONE = "0";

    /** Wakes all threads that wait at this moment, so that each one tries again and sees the present TTL. */
    public static final String WAKE_ALL = "1";

    private static final String PREFIX = "redisson_lock__channel";

    /** A release has no budget, so these limit its work (invariant I8). A thread's id is a UUID and a number. */
    private static final int MAX_THREADS = 16;

    private static final int MAX_THREAD_ID_BYTES = 128;

    private RedissonChannels() {}

    /** {@return whether threads wait on a channel for the release of a lock} */
    public static boolean isOfLock(String channel) {
        return channel.startsWith(PREFIX + ":");
    }

    /**
     * Returns the channel of a lock, and that of the first thread in the queue of its fair lock. Later threads must not
     * wake up, because some versions then retry without a pause.
     *
     * @param name the stored name of the lock
     * @param wallTimeMillis the time of day. Redisson drops threads from the front of the queue when their timeout has
     *     passed, so the thread after them gets the message too
     */
    public static List<String> of(String name, KeyStore store, long wallTimeMillis) {
        String channel = prefixed(PREFIX, Databases.keyOf(name));
        List<String> channels = new ArrayList<>(List.of(channel));
        if (valueOf("redisson_lock_queue", name, store) instanceof StoredValue.Sequence queue
                && valueOf("redisson_lock_timeout", name, store) instanceof StoredValue.SortedSet timeouts) {
            for (String thread : queue.items.subList(0, Math.min(MAX_THREADS, queue.items.size()))) {
                if (thread.length() > MAX_THREAD_ID_BYTES) {
                    break;
                }
                channels.add(channel + ":" + thread);
                Double timeout = timeouts.score(thread);
                if (timeout == null || timeout > (double) wallTimeMillis) {
                    break;
                }
            }
        }
        return channels;
    }

    private static @Nullable StoredValue valueOf(String prefix, String name, KeyStore store) {
        StoredKey key = store.get(Databases.nameOf(prefixed(prefix, Databases.keyOf(name)), Databases.numberOf(name)));
        return key == null ? null : key.value;
    }

    private static String prefixed(String prefix, String key) {
        return key.contains("{") ? prefix + ":" + key : prefix + ":{" + key + "}";
    }
}
