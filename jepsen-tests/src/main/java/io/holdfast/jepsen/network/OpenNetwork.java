package io.holdfast.jepsen.network;

import io.holdfast.statemachine.port.Ports;

/** The loopback interface without any disturbance. */
public final class OpenNetwork implements Network {
    @Override
    public Site site(String node) {
        return Site.plain(NodeAddress.of(node, "127.0.0.1", Ports.free(), Ports.free(), door -> Ports.free()));
    }

    @Override
    public NetworkHost host(String name) {
        return NetworkHost.plain(name);
    }
}
