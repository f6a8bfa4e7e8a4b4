package io.holdfast.jepsen.network;

import io.holdfast.statemachine.port.Ports;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * All hosts share the loopback interface of this machine, and each node is reached through proxies in this JVM. Needs
 * no privileges.
 *
 * <p>A proxy sees data, not packets. On a path that is cut, a new connection opens and stays silent; with real packets
 * it would not open.
 */
public final class ProxyNetwork implements Network {
    private final ConnectionOrigins origins = new ConnectionOrigins();
    private final Map<NetworkPath, Gate> gates = new ConcurrentHashMap<>();
    private final Map<String, List<Proxy>> proxies = new ConcurrentHashMap<>();

    private final Map<NetworkPath, NodeAddress> crossed = new ConcurrentHashMap<>();
    private final Map<NetworkPath, PortFilter> filters = new ConcurrentHashMap<>();
    private volatile Optional<RequestCopies> copies = Optional.empty();

    /** Has no hosts yet. This JVM counts as the host {@code harness}. */
    public ProxyNetwork() {
        origins.add("harness", ProcessHandle.current().pid());
    }

    @Override
    public Site site(String node) {
        NodeAddress listens =
                NodeAddress.of(node, "127.0.0.1", Ports.free(), Ports.free(), protocolPort -> Ports.free());
        NodeAddress reached =
                NodeAddress.of(node, "127.0.0.1", Ports.free(), Ports.free(), protocolPort -> Ports.free());
        List<Proxy> all = new ArrayList<>();
        all.add(proxy(node, reached.clientPort(), listens.clientPort(), new ClientProtocol()));
        all.add(proxy(node, reached.raftPort(), listens.raftPort(), new RaftProtocol()));
        reached.otherPorts()
                .forEach((protocolPort, port) -> all.add(proxy(
                        node, port, Objects.requireNonNull(listens.otherPorts().get(protocolPort)), Connection::new)));
        List<Proxy> before = proxies.put(node, all);
        if (before != null) {
            before.forEach(Proxy::close);
        }
        return new Site(host(node), listens, reached);
    }

    private final class ClientProtocol implements Proxy.Protocol {
        @Override
        public Connection connection(NetworkPath path, Socket client, Socket server) {
            return new Connection(path, client, server);
        }

        @Override
        public void opened(Connection connection) {
            filter(connection, filters.getOrDefault(connection.path(), PortFilter.ACCEPT));
        }
    }

    private final class RaftProtocol implements Proxy.Protocol {
        @Override
        public Connection connection(NetworkPath path, Socket client, Socket server) {
            return new RaftConnection(path, client, server, () -> copies);
        }

        @Override
        public Optional<Integer> wrongPort(NetworkPath path) {
            return Optional.ofNullable(crossed.get(path)).map(NodeAddress::raftPort);
        }
    }

    private Proxy proxy(String node, int port, int target, Proxy.Protocol protocol) {
        return new Proxy(node, port, target, origins, this::gate, protocol);
    }

    @Override
    public NetworkHost host(String name) {
        return new NetworkHost(name, UnaryOperator.identity(), pid -> origins.add(name, pid));
    }

    private Gate gate(NetworkPath path) {
        return gates.computeIfAbsent(path, unknown -> new Gate());
    }

    @Override
    public void set(NetworkPath path, PathConditions conditions) {
        gate(path).set(conditions);
    }

    @Override
    public void set(NetworkPath path, ReplyFaults faults) {
        gate(path).set(faults);
    }

    @Override
    public void copyRequests(Optional<RequestCopies> keeper) {
        copies = keeper;
    }

    @Override
    public void cross(NetworkPath path, Optional<NodeAddress> to) {
        NodeAddress before = to.isPresent() ? crossed.put(path, to.get()) : crossed.remove(path);
        if (to.isPresent() || before != null) {
            connections(path).filter(RaftConnection.class::isInstance).forEach(Connection::reset);
        }
    }

    @Override
    public void filterClientPort(NetworkPath path, PortFilter filter) {
        PortFilter before = filters.put(path, filter);
        // The first proxy of a node is that of its client port.
        for (Connection connection :
                Objects.requireNonNull(proxies.get(path.to())).getFirst().on(path)) {
            if (before == PortFilter.DROP) {
                connection.reset(); // it has lost data
            } else {
                filter(connection, filter);
            }
        }
    }

    private void filter(Connection connection, PortFilter filter) {
        if (filter == PortFilter.ACCEPT) {
            return;
        }
        gate(connection.path()).countDisturbance();
        if (filter == PortFilter.DROP) {
            boolean unused = connection.silence();
        } else {
            connection.reset();
        }
    }

    @Override
    public void reset(NetworkPath path) {
        connections(path).peek(it -> gate(path).countDisturbance()).forEach(Connection::reset);
    }

    @Override
    public void lose(NetworkPath path) {
        connections(path).peek(it -> gate(path).countDisturbance()).forEach(Connection::lose);
    }

    @Override
    public void silence(NetworkPath path) {
        connections(path).filter(Connection::silence).forEach(it -> gate(path).countDisturbance());
    }

    private Stream<Connection> connections(NetworkPath path) {
        return proxies.values().stream().flatMap(List::stream).flatMap(proxy -> proxy.on(path).stream());
    }

    @Override
    public long disturbed(NetworkPath path) {
        return gate(path).disturbed();
    }

    @Override
    public void clear() {
        crossed.keySet().forEach(path -> cross(path, Optional.empty()));
        filters.keySet().forEach(path -> filterClientPort(path, PortFilter.ACCEPT));
        gates.values().forEach(gate -> {
            gate.set(PathConditions.CLEAR);
            gate.set(ReplyFaults.NONE);
        });
    }

    @Override
    public void close() {
        proxies.values().forEach(ofNode -> ofNode.forEach(Proxy::close));
        clear();
    }
}
