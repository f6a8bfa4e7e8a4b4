package io.holdfast.redis.keyspace;

import io.holdfast.redis.keyspace.library.RedissonChannels;
import io.holdfast.redis.keyspace.library.SpringChannels;
import io.holdfast.redis.keyspace.store.Databases;
import io.holdfast.redis.keyspace.store.KeyStore;
import io.holdfast.redis.keyspace.store.KeyspaceSettings;
import io.holdfast.redis.keyspace.store.StoredKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Makes keyspace notifications, and collects the messages about changes that no Redis command causes: expiry,
 * revocation, and the locks of other clients. Nothing here is replicated state.
 */
final class KeyEvents {
    /** These messages have no budget. Above this size they are replaced by {@link KeyspaceMessage.Lost}. */
    private static final long MAX_BYTES = 4L << 20;

    private final KeyStore store;
    private final KeyspaceSettings settings;

    /** Keys that ended without a command. The lock table ends them before the keyspace knows the new time. */
    private final List<StoredKey> ended = new ArrayList<>();

    /** Locks that have become free, or can have, because their key has ended. That is announced already. */
    private final Set<String> released = new TreeSet<>();

    private final List<KeyspaceMessage> pending = new ArrayList<>();

    /** The size of the messages since the last {@link #take}, including the dropped ones. */
    private long bytes;

    KeyEvents(KeyStore store) {
        this.store = store;
        this.settings = store.settings;
    }

    /** {@return whether subscribers take the messages of a channel for notifications or invalidations} */
    static boolean isOwnChannel(String channel) {
        return channel.startsWith("__keyspace@")
                || channel.startsWith("__keyevent@")
                || channel.startsWith("__redis__:");
    }

    /** {@return whether clients have asked for messages about keys} */
    boolean isWanted() {
        return settings.hasTracking() || settings.hasNotifications();
    }

    /** {@return the notifications about an event of the key with a stored name, as far as they are switched on} */
    List<KeyspaceMessage> notifications(char eventClass, String event, String name) {
        if (!settings.hasFlag(eventClass)) {
            return List.of();
        }
        String database = "@" + Databases.numberOf(name) + "__:";
        String key = Databases.keyOf(name);
        List<KeyspaceMessage> messages = new ArrayList<>(2);
        if (settings.hasFlag('K')) {
            messages.add(new KeyspaceMessage.Published("__keyspace" + database + key, event));
        }
        if (settings.hasFlag('E')) {
            messages.add(new KeyspaceMessage.Published("__keyevent" + database + event, key));
        }
        return messages;
    }

    /** Notes a key that has expired or was revoked. */
    void keyEnded(StoredKey key) {
        if (isWanted()) {
            ended.add(key);
            released.add(key.name);
        }
    }

    void holdReleased(String name) {
        if (isWanted()) {
            released.add(name);
        }
    }

    /** To Redis clients, the lock of another client is a key. When the lock becomes free, that key is deleted. */
    void otherHoldChanged(String name, boolean isFree) {
        if (isFree && released.contains(name)) {
            return;
        }
        if (settings.hasTracking()) {
            add(pending, new KeyspaceMessage.KeyChanged(name, ""));
        }
        if (isFree) {
            notifications('g', "del", name).forEach(message -> add(pending, message));
        }
    }

    /** Publishes what the libraries of waiting clients publish when they release a lock. */
    void wakeWaiters(String name, boolean includesSpring, long wallTimeMillis) {
        List<String> channels = RedissonChannels.of(name, store, wallTimeMillis);
        // The next holder can end without a message, so no thread may keep sleeping for the TTL of the last one.
        add(pending, new KeyspaceMessage.Published(channels.getFirst(), RedissonChannels.WAKE_ALL));
        channels.forEach(channel -> add(pending, new KeyspaceMessage.Published(channel, RedissonChannels.WAKE_ONE)));
        if (includesSpring) {
            String key = Databases.keyOf(name);
            SpringChannels.of(key).forEach(channel -> add(pending, new KeyspaceMessage.Published(channel, key)));
        }
    }

    void waiterCalled(String id) {
        add(pending, new KeyspaceMessage.WaiterCalled(id));
    }

    private void add(List<KeyspaceMessage> messages, KeyspaceMessage message) {
        bytes += message.bytes();
        if (bytes <= MAX_BYTES) {
            messages.add(message);
        }
    }

    /** {@return the collected messages} */
    List<KeyspaceMessage> take(long nowMillis) {
        released.clear();
        if (ended.isEmpty() && bytes == 0) {
            return List.of();
        }
        List<KeyspaceMessage> messages = new ArrayList<>();
        for (int i = 0; i < ended.size() && bytes <= MAX_BYTES; i++) {
            StoredKey key = ended.get(i);
            if (settings.hasTracking()) {
                add(messages, new KeyspaceMessage.KeyChanged(key.name, ""));
            }
            boolean isExpired = key.deadlineMillis < nowMillis;
            notifications(isExpired ? 'x' : 'g', isExpired ? "expired" : "del", key.name)
                    .forEach(message -> add(messages, message));
        }
        messages.addAll(pending);
        if (bytes > MAX_BYTES) {
            messages.add(new KeyspaceMessage.Lost());
        }
        ended.clear();
        pending.clear();
        bytes = 0;
        return messages;
    }
}
