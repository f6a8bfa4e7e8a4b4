package io.holdfast.redis.server;

/** Is told when a Redis client reaches a limit. Called on the threads of the connections. */
public interface LimitListener {
    /** Ignores everything. */
    LimitListener NONE = new LimitListener() {};

    /** Reports that a command or transaction was refused because of its size. */
    default void tooLarge() {}

    /** Reports that a client did not complete a command, or did not authenticate, in time. */
    default void tooSlow() {}
}
