package io.holdfast.redis.server;

import io.holdfast.core.keyspace.Budget;
import io.holdfast.core.keyspace.OverBudgetException;
import io.holdfast.port.NodeMemory.SharedBytes;
import io.holdfast.redis.keyspace.KeyspaceMessage;
import io.holdfast.redis.value.GlobPattern;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Tracks the Redis clients of this node that subscribe to channels, track keys or wait. Safe for use by many threads.
 */
public final class Subscriptions {
    private final Map<String, Set<Subscriber>> byChannel = new ConcurrentHashMap<>();
    private final PatternIndex<Subscriber> byPattern = new PatternIndex<>();
    private final Map<String, Set<Runnable>> lockWaits = new ConcurrentHashMap<>();
    private final Map<String, Runnable> elementWaits = new ConcurrentHashMap<>();
    final TrackedKeys tracking = new TrackedKeys();

    /** Creates an empty registry. */
    public Subscriptions() {}

    /** Receives messages. */
    interface Subscriber {
        void receive(String channel, String text, SharedBytes shared);

        void receiveByPattern(String pattern, String channel, String text, SharedBytes shared);

        void messagesLost();
    }

    /**
     * Closes the connections of all subscribers, because this node may have missed messages. Their clients then connect
     * and subscribe again.
     */
    public void messagesLost() {
        Stream.concat(byChannel.values().stream(), byPattern.subscribers())
                .flatMap(Set::stream)
                .forEach(Subscriber::messagesLost);
        tracking.messagesLost();
        elementWaits.values().forEach(Runnable::run);
    }

    /**
     * Passes a message of the keyspace to the connections that it concerns.
     *
     * @param message the next message in log order
     */
    public void deliver(KeyspaceMessage message) {
        switch (message) {
            case KeyspaceMessage.Published it -> publish(it.channel(), it.text());
            case KeyspaceMessage.KeyRead it -> tracking.keyRead(it.name(), it.client());
            case KeyspaceMessage.KeyChanged it -> tracking.keyChanged(it.name(), it.client());
            case KeyspaceMessage.WaiterCalled it ->
                elementWaits.getOrDefault(it.id(), () -> {}).run();
            case KeyspaceMessage.Lost ignored -> messagesLost();
        }
    }

    /**
     * Sends a message to everyone who listens to a channel.
     *
     * @param channel the channel
     * @param text the message
     */
    public void publish(String channel, String text) {
        SharedBytes shared = new SharedBytes((long) channel.length() + text.length());
        byChannel.getOrDefault(channel, Set.of()).forEach(subscriber -> subscriber.receive(channel, text, shared));
        for (Map.Entry<String, Set<Subscriber>> entry : byPattern.candidates(channel)) {
            String pattern = entry.getKey();
            Set<Subscriber> subscribers = entry.getValue();
            try {
                if (GlobPattern.matches(pattern, channel, Budget.strict())) {
                    subscribers.forEach(subscriber -> subscriber.receiveByPattern(pattern, channel, text, shared));
                }
            } catch (OverBudgetException e) {
                subscribers.forEach(Subscriber::messagesLost);
            }
        }
    }

    /** {@return whether a connection needs the messages of the keyspace} */
    public boolean hasSubscribers() {
        return !byChannel.isEmpty() || !byPattern.isEmpty() || !elementWaits.isEmpty() || tracking.hasClients();
    }

    /** {@return whether a connection waits for a lock, so that {@link #released} must be called} */
    public boolean hasLockWaits() {
        return !lockWaits.isEmpty();
    }

    /**
     * Makes the connections that wait for a lock try again.
     *
     * @param key the key with the name of the lock
     */
    public void released(String key) {
        lockWaits.getOrDefault(key, Set.of()).forEach(Runnable::run);
    }

    void addElementWait(String id, Runnable wait) {
        elementWaits.put(id, wait);
    }

    void removeElementWait(String id) {
        elementWaits.remove(id);
    }

    void addLockWait(String key, Runnable wait) {
        add(lockWaits, key, wait);
    }

    void removeLockWait(String key, Runnable wait) {
        remove(lockWaits, key, wait);
    }

    /** {@return how many subscriptions receive the messages of a channel; fewer if matching takes too long} */
    long count(String channel) {
        long count = byChannel.getOrDefault(channel, Set.of()).size();
        Budget budget = Budget.strict();
        for (Map.Entry<String, Set<Subscriber>> entry : byPattern.candidates(channel)) {
            try {
                count += GlobPattern.matches(entry.getKey(), channel, budget)
                        ? entry.getValue().size()
                        : 0;
            } catch (OverBudgetException e) {
                break;
            }
        }
        return count;
    }

    void add(boolean pattern, String name, Subscriber subscriber) {
        if (pattern) {
            byPattern.add(name, subscriber);
        } else {
            add(byChannel, name, subscriber);
        }
    }

    private static <T> void add(Map<String, Set<T>> all, String name, T one) {
        all.compute(name, (key, old) -> {
            Set<T> members = old == null ? ConcurrentHashMap.newKeySet() : old;
            members.add(one);
            return members;
        });
    }

    void remove(boolean pattern, String name, Subscriber subscriber) {
        if (pattern) {
            byPattern.remove(name, subscriber);
        } else {
            remove(byChannel, name, subscriber);
        }
    }

    private static <T> void remove(Map<String, Set<T>> all, String name, T one) {
        all.computeIfPresent(name, (key, members) -> {
            members.remove(one);
            return members.isEmpty() ? null : members;
        });
    }
}
