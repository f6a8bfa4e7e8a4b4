package io.holdfast.server.node;

import java.util.function.Consumer;

/** Receives the signals that stop a process. An interface, because the JVM has no public API for signals. */
public interface StopSignals {
    /**
     * Passes signals to a handler instead of ending the process.
     *
     * @param handler receives TERM, INT or HUP on any thread; must not block
     */
    void tell(Consumer<String> handler);
}
