package io.holdfast.redis.keyspace.library;

import io.holdfast.redis.value.RedisReply;

/**
 * Limits how long a library sleeps behind the lock of another protocol.
 *
 * <p>Libraries sleep for the TTL that their script has seen, unless a release message wakes them. Holdfast knows the
 * message of only some libraries, and a client can lose its subscription. So a script sees a short TTL.
 */
public final class LibrarySleeps {
    /** For a library that gets no message. */
    public static final long POLL_MILLIS = 1_000;

    /** For Redisson, which gets a message. It sees at most this TTL behind the watchdog of another Redisson client. */
    public static final long WATCHDOG_MILLIS = 30_000;

    private static final String OF_NODE_REDISSON =
            "\nif ((redis.call('exists', KEYS[1]) == 0) or (redis.call('hexists', KEYS[1], ARGV[2]) == 1)) then\n";

    private static final String OF_OLD_FAIR_LOCK =
            "if timeout ~= false then return timeout - tonumber(ARGV[3]) - tonumber(ARGV[4]);";

    /** The search has no budget. The script of the fair lock has about 1,500 bytes. */
    private static final int MAX_FAIR_LOCK_BYTES = 4_096;

    private LibrarySleeps() {}

    /**
     * Returns the longest TTL that a script sees.
     *
     * @param source the script. node-redisson sees the true TTL, because its {@code tryLock} gives up after that time
     * @param expectsHash whether the script has called {@code HEXISTS} for the lock, as Redisson and its ports do
     */
    public static long longestTtlMillis(String source, boolean expectsHash) {
        if (source.startsWith(OF_NODE_REDISSON)) {
            return Long.MAX_VALUE;
        }
        return expectsHash ? WATCHDOG_MILLIS : POLL_MILLIS;
    }

    /**
     * {@return the reply of a script that has found the lock of another protocol} The fair lock of Redisson 3.27 and
     * older counts down from the first TTL that it has seen, and sleeps without a limit after a negative reply.
     */
    public static RedisReply limited(String source, RedisReply reply) {
        return reply instanceof RedisReply.Int(long millis)
                        && millis < 0
                        && source.length() <= MAX_FAIR_LOCK_BYTES
                        && source.contains(OF_OLD_FAIR_LOCK)
                ? new RedisReply.Int(WATCHDOG_MILLIS)
                : reply;
    }
}
