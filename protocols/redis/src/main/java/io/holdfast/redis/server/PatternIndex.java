package io.holdfast.redis.server;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Stream;

/**
 * Finds the patterns that can match a channel by the text before their first wildcard. Thread safe; a search takes no
 * lock.
 *
 * @param <T> the type of the subscribers
 */
final class PatternIndex<T> {
    /** Limits the memory for a prefix, and the steps of a search. */
    private static final int MAX_PREFIX_CHARS = 64;

    private final NavigableMap<String, Map<String, Set<T>>> byPrefix = new ConcurrentSkipListMap<>();

    private static String prefixOf(String pattern) {
        int length = 0;
        while (length < Math.min(pattern.length(), MAX_PREFIX_CHARS) && "*?[\\".indexOf(pattern.charAt(length)) < 0) {
            length++;
        }
        return pattern.substring(0, length);
    }

    synchronized void add(String pattern, T subscriber) {
        byPrefix.computeIfAbsent(prefixOf(pattern), it -> new ConcurrentHashMap<>(1))
                .computeIfAbsent(pattern, it -> ConcurrentHashMap.newKeySet(1))
                .add(subscriber);
    }

    synchronized void remove(String pattern, T subscriber) {
        String prefix = prefixOf(pattern);
        Map<String, Set<T>> patterns = byPrefix.get(prefix);
        Set<T> subscribers = patterns == null ? null : patterns.get(pattern);
        if (patterns != null && subscribers != null && subscribers.remove(subscriber) && subscribers.isEmpty()) {
            patterns.remove(pattern);
            if (patterns.isEmpty()) {
                byPrefix.remove(prefix);
            }
        }
    }

    boolean isEmpty() {
        return byPrefix.isEmpty();
    }

    Stream<Set<T>> subscribers() {
        return byPrefix.values().stream().map(Map::values).flatMap(Collection::stream);
    }

    /** {@return the patterns whose prefix starts the channel, with their subscribers} */
    List<Map.Entry<String, Set<T>>> candidates(String channel) {
        List<Map.Entry<String, Set<T>>> found = new ArrayList<>();
        Map.Entry<String, Map<String, Set<T>>> next = byPrefix.floorEntry(channel);
        while (next != null) {
            String prefix = next.getKey();
            int common = 0;
            while (common < Math.min(prefix.length(), channel.length())
                    && prefix.charAt(common) == channel.charAt(common)) {
                common++;
            }
            if (common == prefix.length()) {
                found.addAll(next.getValue().entrySet());
                next = byPrefix.lowerEntry(prefix);
            } else {
                next = byPrefix.floorEntry(prefix.substring(0, common));
            }
        }
        return found;
    }
}
