package io.holdfast.acceptance.programs;

import java.io.IOException;

/** One running instance of a program that elects a leader. */
interface Contender extends AutoCloseable {
    LoggedProgram process();

    /** {@return whether the instance acts as the leader during this call, whatever the store says} */
    boolean isLeader() throws Exception;

    /** {@return whether the instance has started and waits for the leadership} */
    boolean isStandby() throws Exception;

    /** Ends the instance as the loss of its host does. */
    default void crash() throws IOException {
        process().kill();
    }

    @Override
    default void close() throws IOException {
        try (LoggedProgram unused = process()) {
            crash();
        }
    }
}
