package io.holdfast.acceptance.languages;

import io.holdfast.acceptance.languages.SwitchedRelay.Link;
import io.holdfast.client.ClientTls;
import io.holdfast.client.HoldfastClient;
import io.holdfast.jepsen.network.ConnectionOrigins;
import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.node.Node;
import io.holdfast.server.tls.CertificateAuthority;
import io.holdfast.statemachine.port.Ports;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Five nodes with TLS in this JVM, and a network of {@link SwitchedRelay}s around them. Each node has the address that
 * it announces, and a second one. A load balancer is the only address that a firewall admits.
 */
final class RelayedCluster implements AutoCloseable {
    static final List<Integer> NODES = List.of(1, 2, 3, 4, 5);

    // The last part of an address is the number of the node plus one of these.
    private static final int ANNOUNCED = 0;
    private static final int SECOND = 10;
    private static final int LISTENING = 20;
    private static final int BALANCER = 99;

    /** The load balancer sends new connections to a faulty node for this time. */
    private static final Duration HEALTH_CHECK = Duration.ofSeconds(1);

    private final String net = "127." + ThreadLocalRandom.current().nextInt(100, 200) + "."
            + ThreadLocalRandom.current().nextInt(256) + ".";
    private final int clientPort = Ports.free();
    private final int httpPort = Ports.free();
    private final int raftPort = Ports.free();
    private final Path folder;
    private final List<SwitchedRelay> relays = new ArrayList<>();
    private final List<Node> nodes = Collections.synchronizedList(new ArrayList<>());
    private final ConnectionOrigins origins = new ConnectionOrigins();

    // What happens to the connections of a node with clients, and to those with the other nodes.
    private final Map<Integer, Link> toClients = new ConcurrentHashMap<>();
    private final Map<Integer, Link> toMembers = new ConcurrentHashMap<>();

    private volatile Link firewall = Link.SILENT;
    private volatile long faultNanos;
    private volatile int backend = 1;

    RelayedCluster(Path folder) {
        this.folder = folder;
    }

    void start() throws Exception {
        CertificateAuthority signer = CertificateAuthority.create(authority(), folder.resolve("ca.key"));
        for (int port : List.of(clientPort, httpPort)) {
            relay(BALANCER, port, _ -> pathTo(nextBackend(), port, () -> Link.OPEN));
            for (int node : NODES) {
                relay(SECOND + node, port, _ -> pathTo(node, port, () -> Link.OPEN));
                relay(ANNOUNCED + node, port, client -> pathTo(node, port, firewallOf(client)));
            }
        }
        for (int node : NODES) {
            relay(ANNOUNCED + node, raftPort, _ -> new RaftPath(node));
        }
        for (int node : NODES) {
            List<String> hosts = IntStream.of(ANNOUNCED + node, SECOND + node, LISTENING + node, BALANCER)
                    .mapToObj(it -> net + it)
                    .toList();
            signer.issue(idOf(node), hosts, folder.resolve(node + ".pem"), folder.resolve(node + ".key"));
            nodes.add(Node.start(
                    ConfigFile.load(Files.writeString(folder.resolve(node + ".yaml"), config(node))), _ -> {}));
        }
    }

    /** Raft has no TLS, so that a relay can see which node sends. */
    private String config(int node) {
        String members = NODES.stream()
                .map(it -> "{id: %s, client: '%s:%d', raft: '%s:%d'}"
                        .formatted(idOf(it), net + it, clientPort, net + it, raftPort))
                .collect(Collectors.joining(", "));
        String host = net + (LISTENING + node);
        return """
                cluster: relayed
                node: %s
                data: %s
                members: [%s]
                bind: {client: '%s', raft: '%s', http: '%s'}
                tls: {certificate: %s, key: %s, ca: %s, raft: insecure}
                """.formatted(
                        idOf(node),
                        folder.resolve("data-" + node),
                        members,
                        host + ":" + clientPort,
                        host + ":" + raftPort,
                        host + ":" + httpPort,
                        folder.resolve(node + ".pem"),
                        folder.resolve(node + ".key"),
                        authority());
    }

    private void relay(int host, int port, SwitchedRelay.Switch choice) throws IOException {
        relays.add(new SwitchedRelay(new InetSocketAddress(net + host, port), choice));
    }

    private Supplier<Link> firewallOf(Socket client) throws InterruptedException {
        return origins.of(client).isPresent() ? () -> firewall : () -> Link.OPEN;
    }

    private SwitchedRelay.Path pathTo(int node, int port, Supplier<Link> before) {
        return SwitchedRelay.to(
                new InetSocketAddress(net + (LISTENING + node), port),
                () -> before.get() == Link.OPEN ? toClients.getOrDefault(node, Link.OPEN) : before.get());
    }

    private synchronized int nextBackend() {
        while (toMembers.containsKey(backend) && System.nanoTime() - faultNanos > HEALTH_CHECK.toNanos()) {
            backend = backend % NODES.size() + 1;
        }
        return backend;
    }

    /** Each Raft request names its sender, which is the other node that this path needs. */
    private final class RaftPath implements SwitchedRelay.Path {
        private final int to;
        private volatile int from;

        RaftPath(int to) {
            this.to = to;
        }

        @Override
        public InetSocketAddress target() {
            return new InetSocketAddress(net + (LISTENING + to), raftPort);
        }

        @Override
        public void saw(String sent) {
            if (from == 0) {
                from = NODES.stream()
                        .filter(it -> it != to && sent.contains(idOf(it)))
                        .min(Comparator.comparingInt(it -> sent.indexOf(idOf(it))))
                        .orElse(0);
            }
        }

        @Override
        public Link link() {
            return toMembers.getOrDefault(to, toMembers.getOrDefault(from, Link.OPEN));
        }
    }

    static String idOf(int node) {
        return "node-" + node;
    }

    private Path authority() {
        return folder.resolve("ca.pem");
    }

    /** {@return a client that no fault of the network affects while its node has a leader} */
    HoldfastClient operator() {
        return HoldfastClient.builder()
                .endpoints(NODES.stream()
                        .map(it -> net + (LISTENING + it) + ":" + clientPort)
                        .toList())
                .tls(ClientTls.trusting(authority()))
                .timeout(Duration.ofMinutes(2))
                .build();
    }

    /** {@return the variables of a client that knows the load balancer} */
    Map<String, String> atBalancer() {
        return variables(List.of(BALANCER));
    }

    /** {@return the variables of a client that knows some nodes by their second addresses} */
    Map<String, String> atNodes(List<Integer> some) {
        return variables(some.stream().map(it -> SECOND + it).toList());
    }

    private Map<String, String> variables(List<Integer> hosts) {
        return Map.of(
                "HOLDFAST_ENDPOINTS", endpoints(hosts, clientPort),
                "HOLDFAST_HTTP_ENDPOINTS", endpoints(hosts, httpPort),
                "HOLDFAST_TLS_CA", authority().toString());
    }

    private String endpoints(List<Integer> hosts, int port) {
        return hosts.stream().map(it -> net + it + ":" + port).collect(Collectors.joining(","));
    }

    /** Keeps a process from the addresses that the members announce. */
    void putBehindFirewall(long pid) {
        origins.add("outside", pid);
    }

    void setFirewall(Link link) {
        firewall = link;
    }

    /** {@return the node to which the load balancer leads} */
    int backend() {
        return backend;
    }

    /** Makes a whole host silent, or lets it reject all connections, as after its node was killed. */
    void fail(int node, Link link) {
        toClients.put(node, link);
        cutOffFromMembers(node, link);
    }

    /** Leaves a node without a leader. Clients still reach it. */
    void cutOffFromMembers(int node, Link link) {
        faultNanos = System.nanoTime();
        toMembers.put(node, link);
        relays.forEach(SwitchedRelay::applyStates);
    }

    void heal() {
        toClients.clear();
        toMembers.clear();
        relays.forEach(SwitchedRelay::applyStates);
    }

    @Override
    public void close() throws IOException {
        nodes.parallelStream().forEach(Node::close);
        for (SwitchedRelay relay : relays) {
            relay.close();
        }
    }
}
