package io.holdfast.bench.system;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.lease.LeaseKeepAliveResponse;
import io.etcd.jetcd.maintenance.StatusResponse;
import io.etcd.jetcd.options.GetOption;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.LongAdder;
import org.awaitility.Awaitility;

/**
 * Three etcd nodes, and the lock API of jetcd. Each caller has one lease, which is renewed, as in the sessions of etcd.
 */
final class Etcd implements LockSystem, LockSystem.Leases, LockSystem.Reads, LockSystem.Leader {
    private static final int NODES = 3;
    private static final int FIRST_PORT = 12_379;
    private static final int PORT_STEP = 100;
    private static final int CONNECTIONS = 4;
    private static final int CALLER_TTL_SECONDS = 30;
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final Servers servers;
    private final List<Client> connections = new ArrayList<>();

    Etcd(Path folder) {
        this.servers = new Servers(folder);
    }

    @Override
    public Optional<String> missing() {
        return Servers.find("etcd").isPresent() ? Optional.empty() : Optional.of("etcd (Debian: etcd-server)");
    }

    @Override
    public void start() throws IOException {
        servers.deleteData();
        revive();
        for (int i = 0; i < CONNECTIONS; i++) {
            connections.add(Client.builder()
                    .endpoints(endpoints().toArray(String[]::new))
                    .loadBalancerPolicy("round_robin")
                    .build());
        }
    }

    @Override
    public void revive() throws IOException {
        for (int node = 1; node <= NODES; node++) {
            if (!servers.isRunning("n" + node)) {
                servers.start("n" + node, command(node));
            }
        }
        try (Client client = Client.builder().endpoints(endpoint(1)).build()) {
            Awaitility.await("etcd serves").atMost(TIMEOUT).ignoreExceptions().until(() -> {
                for (int node = 1; node <= NODES; node++) {
                    if (status(client, node).getLeader() == 0) {
                        return false;
                    }
                }
                return true;
            });
        }
    }

    private static List<String> command(int node) {
        String peers = "n1=" + peerAddress(1) + ",n2=" + peerAddress(2) + ",n3=" + peerAddress(3);
        return List.of(
                "etcd",
                "--name=n" + node,
                "--data-dir=data",
                "--listen-client-urls=" + endpoint(node),
                "--advertise-client-urls=" + endpoint(node),
                "--listen-peer-urls=" + peerAddress(node),
                "--initial-advertise-peer-urls=" + peerAddress(node),
                "--initial-cluster=" + peers,
                "--initial-cluster-state=new",
                "--log-level=warn");
    }

    private static String endpoint(int node) {
        return "http://127.0.0.1:" + (FIRST_PORT + PORT_STEP * (node - 1));
    }

    private static String peerAddress(int node) {
        return "http://127.0.0.1:" + (FIRST_PORT + 1 + PORT_STEP * (node - 1));
    }

    private static List<String> endpoints() {
        return List.of(endpoint(1), endpoint(2), endpoint(3));
    }

    private static StatusResponse status(Client client, int node)
            throws InterruptedException, ExecutionException, TimeoutException {
        return client.getMaintenanceClient().statusMember(endpoint(node)).get(2, TimeUnit.SECONDS);
    }

    @Override
    public void killLeader() throws Exception {
        for (int node = 1; node <= NODES; node++) {
            StatusResponse status = status(connections.get(0), node);
            if (status.getLeader() == status.getHeader().getMemberId()) {
                servers.kill("n" + node);
                return;
            }
        }
        throw new IllegalStateException("etcd has no leader");
    }

    @Override
    public BenchCaller caller(int number) throws Exception {
        Client client = connections.get(number % CONNECTIONS);
        long lease = client.getLeaseClient()
                .grant(CALLER_TTL_SECONDS)
                .get(10, TimeUnit.SECONDS)
                .getID();
        client.getLeaseClient().keepAlive(lease, new Renewals(new LongAdder()));
        return new Caller(client, lease);
    }

    /** A caller that uses one lease for all its locks. */
    private record Caller(Client client, long lease) implements BenchCaller {
        @Override
        public Object acquire(String name) throws Exception {
            return client.getLockClient().lock(bytes(name), lease).get().getKey();
        }

        @Override
        public void release(String name, Object hold) throws Exception {
            var unused = client.getLockClient().unlock((ByteSequence) hold).get();
        }
    }

    @Override
    public Lost keep(int count, int ttlSeconds) throws Exception {
        LongAdder lost = new LongAdder();
        CallerThreads.each(count, i -> {
            Client client = connections.get(i % CONNECTIONS);
            long lease = client.getLeaseClient().grant(ttlSeconds).get().getID();
            client.getLeaseClient().keepAlive(lease, new Renewals(lost));
            var unused = client.getLockClient().lock(bytes("kept/" + i), lease).get();
        });
        return lost::sum;
    }

    @Override
    public long abandon(String name, int ttlSeconds) throws Exception {
        Client client = connections.get(0);
        var lease = client.getLeaseClient().grant(ttlSeconds).get();
        var unused = client.getLockClient().lock(bytes(name), lease.getID()).get();
        return TimeUnit.SECONDS.toMillis(lease.getTTL());
    }

    @Override
    public void read(String name) throws Exception {
        look(name, false);
    }

    @Override
    public void readStale(String name) throws Exception {
        look(name, true);
    }

    private void look(String name, boolean isStale) throws InterruptedException, ExecutionException {
        Client client = connections.get(Math.floorMod(name.hashCode(), CONNECTIONS));
        GetOption option =
                GetOption.builder().withSerializable(isStale).isPrefix(true).build();
        var unused = client.getKVClient().get(bytes(name), option).get();
    }

    @Override
    public List<ProcessHandle> servers() {
        return servers.running();
    }

    @Override
    public void stop() throws InterruptedException {
        connections.forEach(Client::close);
        connections.clear();
        servers.stop();
    }

    private static ByteSequence bytes(String text) {
        return ByteSequence.from(text, StandardCharsets.UTF_8);
    }

    /** Counts leases whose renewal has ended. */
    private record Renewals(LongAdder lost) implements StreamObserver<LeaseKeepAliveResponse> {
        @Override
        public void onNext(LeaseKeepAliveResponse renewed) {}

        @Override
        public void onError(Throwable failure) {
            lost.increment();
        }

        @Override
        public void onCompleted() {
            lost.increment();
        }
    }
}
