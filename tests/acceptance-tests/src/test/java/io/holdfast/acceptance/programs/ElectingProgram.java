package io.holdfast.acceptance.programs;

import java.io.IOException;
import java.time.Duration;

/** Adapts a program to the {@link FailoverScenario}. */
interface ElectingProgram {
    /** The TTL or session timeout that the tests configure. Spark and Vault keep their defaults. */
    Duration LEASE = Duration.ofSeconds(20);

    /** Starts an instance with a name that no other instance had. */
    Contender start(String name) throws Exception;

    /** Gives the first leader something that its successors must continue. */
    default void giveWork(Contender leader) throws Exception {}

    /** {@return whether a successor has the work of the first leader} */
    default boolean continuesWork(Contender leader) throws Exception {
        return true;
    }

    /** {@return whether the leader resigns as soon as it loses a connection, although its lease is valid} */
    default boolean resignsWhenDisconnected() {
        return false;
    }

    /** {@return whether an instance has ended on purpose, and expects a service manager to start it again} */
    default boolean needsRestart(Contender instance) throws IOException {
        return false;
    }

    /** Stops the processes that {@link #giveWork} has started. */
    default void stopWork() throws IOException {}
}
