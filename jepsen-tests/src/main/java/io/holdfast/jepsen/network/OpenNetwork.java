package io.holdfast.jepsen.network;

/** The loopback interface without any disturbance. */
public final class OpenNetwork implements Network {
    @Override
    public Site site(String node) {
        var ports = FreePorts.free(2);
        return Site.plain(NodeAddress.of(
                node,
                "127.0.0.1",
                ports.get(0),
                ports.get(1),
                door -> FreePorts.free(1).getFirst()));
    }

    @Override
    public NetworkHost host(String name) {
        return NetworkHost.plain(name);
    }
}
