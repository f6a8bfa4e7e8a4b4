package io.holdfast.jepsen.network;

import io.holdfast.statemachine.port.Ports;

/** The loopback interface without any disturbance. */
public final class OpenNetwork implements Network {
    private final String host;

    /** Uses 127.0.0.1. */
    public OpenNetwork() {
        this("127.0.0.1");
    }

    /** Uses another loopback address, such as {@code [::1]}. */
    public OpenNetwork(String host) {
        this.host = host;
    }

    @Override
    public Site site(String node) {
        return Site.plain(NodeAddress.of(node, host, Ports.free(), Ports.free(), port -> Ports.free()));
    }

    @Override
    public NetworkHost host(String name) {
        return NetworkHost.plain(name);
    }
}
