package io.holdfast.redis.keyspace;

import io.holdfast.core.keyspace.NamePrefixes;
import io.holdfast.redis.keyspace.store.KeyRecord;
import java.util.ArrayList;
import java.util.List;

/**
 * The sender of a command, and the keys that this client can use.
 *
 * @param readable the name prefixes of the keys that it can read
 * @param writable the name prefixes of the keys that it can change
 * @param principal the principal for whose limit new keys count; empty if there is none
 */
record KeyAccess(List<String> readable, List<String> writable, String principal) {
    /** Begins a command of a client that has a principal or cannot use all keys. Clients cannot send it. */
    static final String PREFIX_COMMAND = "holdfast.as";

    static final KeyAccess ALL = new KeyAccess(List.of(""), List.of(""), "");

    private static final int PREFIX_WORDS = 4;

    /** Counts for the budget of a command, so a change needs a new feature level. */
    private static final int BYTES_PER_PREFIX = 8;

    /** {@return the command with a prefix that contains the access} */
    List<String> addTo(List<String> command) {
        List<String> all =
                new ArrayList<>(List.of(PREFIX_COMMAND, KeyRecord.join(readable), KeyRecord.join(writable), principal));
        all.addAll(command);
        return all;
    }

    static KeyAccess of(List<String> command) {
        return command.getFirst().equals(PREFIX_COMMAND)
                ? new KeyAccess(KeyRecord.split(command.get(1)), KeyRecord.split(command.get(2)), command.get(3))
                : ALL;
    }

    /** {@return the command without the prefix} */
    static List<String> removeFrom(List<String> command) {
        return command.getFirst().equals(PREFIX_COMMAND) ? command.subList(PREFIX_WORDS, command.size()) : command;
    }

    /**
     * Checks the permission for a channel. Lock libraries name a channel after its lock, such as
     * {@code redisson_lock__channel:{orders/42}}, so the name of the lock can also follow the first brace or colon.
     */
    boolean canUseChannel(String channel, boolean isPublishing) {
        return canUse(channel, isPublishing)
                || canUse(channel.substring(channel.indexOf('{') + 1), isPublishing)
                || canUse(channel.substring(channel.indexOf(':') + 1), isPublishing);
    }

    /** {@return the bytes that one check compares at most, with a share for each prefix} */
    int bytesPerCheck() {
        return NamePrefixes.cost(readable, BYTES_PER_PREFIX) + NamePrefixes.cost(writable, BYTES_PER_PREFIX);
    }

    boolean canUse(String name, boolean isChange) {
        return NamePrefixes.cover(isChange ? writable : readable, name, 0);
    }
}
