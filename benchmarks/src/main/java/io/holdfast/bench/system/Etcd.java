package io.holdfast.bench.system;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.kv.TxnResponse;
import io.etcd.jetcd.maintenance.StatusResponse;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.DeleteOption;
import io.etcd.jetcd.options.PutOption;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.awaitility.Awaitility;

/** Three etcd nodes. */
final class Etcd extends EtcdLocks implements LockSystem.Leader {
    private static final int NODES = 3;
    private static final int FIRST_PORT = 12_379;
    private static final int PORT_STEP = 100;
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final Servers servers;

    private final boolean usesTransactions;

    /** Prepares a cluster whose callers use either a {@link TransactionCaller} or the lock API. */
    Etcd(Path folder, boolean usesTransactions) {
        this.servers = new Servers(folder);
        this.usesTransactions = usesTransactions;
    }

    @Override
    BenchCaller caller(Client client, long lease) {
        return usesTransactions ? new TransactionCaller(client, lease) : super.caller(client, lease);
    }

    /**
     * The cheapest safe lock: a transaction creates the key if it is missing, and its revision is the fencing token.
     * Another deletes the key if it still has this revision. There is no queue: a caller tries again, as with Redis.
     */
    private record TransactionCaller(Client client, long lease) implements BenchCaller {
        @Override
        public Object acquire(String name) throws Exception {
            ByteSequence key = bytes(name);
            while (true) {
                TxnResponse created = ifCreatedAt(
                        key,
                        0,
                        Op.put(
                                key,
                                ByteSequence.EMPTY,
                                PutOption.builder().withLeaseId(lease).build()));
                if (created.isSucceeded()) {
                    return created.getHeader().getRevision();
                }
                Thread.sleep(ThreadLocalRandom.current().nextInt(1, 11));
            }
        }

        @Override
        public void release(String name, Object hold) throws Exception {
            ByteSequence key = bytes(name);
            var unused = ifCreatedAt(key, (Long) hold, Op.delete(key, DeleteOption.DEFAULT));
        }

        private TxnResponse ifCreatedAt(ByteSequence key, long revision, Op then)
                throws InterruptedException, ExecutionException {
            return client.getKVClient()
                    .txn()
                    .If(new Cmp(key, Cmp.Op.EQUAL, CmpTarget.createRevision(revision)))
                    .Then(then)
                    .commit()
                    .get();
        }
    }

    @Override
    public Optional<String> missing() {
        return Servers.find("etcd").isPresent() ? Optional.empty() : Optional.of("etcd (Debian: etcd-server)");
    }

    @Override
    public void start() throws IOException {
        servers.deleteData();
        revive();
        connect(endpoints());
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
            StatusResponse status = status(anyClient(), node);
            if (status.getLeader() == status.getHeader().getMemberId()) {
                servers.kill("n" + node);
                return;
            }
        }
        throw new IllegalStateException("etcd has no leader");
    }

    @Override
    public List<ProcessHandle> servers() {
        return servers.running();
    }

    @Override
    public void stop() throws InterruptedException {
        disconnect();
        servers.stop();
    }
}
