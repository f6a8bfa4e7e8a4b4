package io.holdfast.redis.keyspace;

/**
 * Bounds of a keyspace. They must be the same on every node.
 *
 * @param maxBytes most bytes of keys and values below feature level 5; from then on, the limit of the store applies
 * @param maxScripts most scripts that {@code EVALSHA} knows; the oldest is forgotten first
 * @param maxScriptSteps most steps of one run of a script
 * @param maxWork most elements of lists, hashes and sorted sets that one request looks at one by one
 * @param maxKeysReply most keys in the reply to {@code KEYS}
 */
public record KeyspaceLimits(long maxBytes, int maxScripts, long maxScriptSteps, long maxWork, int maxKeysReply) {
    /** The limits of a store unless it is configured otherwise. */
    public static final KeyspaceLimits DEFAULT = new KeyspaceLimits(256L << 20, 1_000, 100_000, 5_000_000, 10_000);
}
