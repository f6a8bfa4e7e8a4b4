package io.holdfast.redis.server;

import io.netty.channel.Channel;

/** Is told when a Redis client reaches a limit. Called on the threads of the connections. */
public interface LimitListener {
    /** Ignores everything. */
    LimitListener NONE = new LimitListener() {};

    /** Reports that a command or transaction was refused because of its size. */
    default void tooLarge() {}

    /** Reports that a client did not complete a command, or did not authenticate, in time. */
    default void tooSlow() {}

    /**
     * Starts to count the memory of a new connection, until it is closed.
     *
     * @param client the connection
     * @return its account
     */
    default BufferAccount openAccount(Channel client) {
        return bytes -> {};
    }
}
