package io.holdfast.redis.keyspace.library;

import java.util.ArrayList;
import java.util.List;

/** Finds the channels on which {@code RedisLockRegistry} of Spring Integration publishes the key of a released lock. */
public final class SpringChannels {
    /** A release has no budget, so this limits its work (invariant I8). */
    private static final int MAX_COLONS = 8;

    private SpringChannels() {}

    /** {@return whether a script is one of Spring's} Other programs can use its channel names for other purposes. */
    public static boolean isOwnScript(String source) {
        return source.startsWith("local lockClientId = redis.call('GET', KEYS[1])");
    }

    /**
     * {@return the channels for a key {@code REGISTRY:PATH}} Both parts can contain colons. Version 6.5.0 has one
     * channel for a registry, and 6.5.5 has one for each key.
     */
    public static List<String> of(String key) {
        List<String> channels = new ArrayList<>();
        int colon = key.indexOf(':');
        for (int i = 0; i < MAX_COLONS && colon >= 0; i++) {
            String channel = key.substring(0, colon) + "-channel";
            channels.addAll(List.of(channel, channel + ":" + key));
            colon = key.indexOf(':', colon + 1);
        }
        return channels;
    }
}
