package io.holdfast.cli;

import io.holdfast.server.config.HostPort;
import io.holdfast.statemachine.port.Ports;

/** Finds ports for nodes. */
public final class FreePort {

    private FreePort() {}

    /** {@return an address on which nobody listens; each call returns another one} */
    public static HostPort next() {
        return new HostPort("127.0.0.1", Ports.free());
    }
}
