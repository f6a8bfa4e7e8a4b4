package io.holdfast.acceptance.languages;

import io.holdfast.jepsen.network.Network;
import io.holdfast.jepsen.network.NetworkHost;
import io.holdfast.jepsen.network.NodeAddress;
import io.holdfast.jepsen.network.OpenNetwork;
import io.holdfast.jepsen.network.Site;
import io.holdfast.statemachine.port.Ports;

/**
 * For a single node that clients cannot reach at the address that it announces, as behind a forwarded port. Otherwise
 * the Java client would pass by a {@link CountingProxy} that fails.
 */
final class ForwardedNetwork implements Network {
    private final Network open = new OpenNetwork();

    @Override
    public Site site(String node) {
        Site site = open.site(node);
        NodeAddress real = site.listens();
        return new Site(
                site.host(),
                real,
                new NodeAddress(node, real.host(), Ports.free(), real.raftPort(), real.otherPorts()));
    }

    @Override
    public NetworkHost host(String name) {
        return open.host(name);
    }
}
