package io.holdfast.bench.system;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Lease;
import io.etcd.jetcd.common.exception.ErrorCode;
import io.etcd.jetcd.common.exception.EtcdException;
import io.etcd.jetcd.kv.TxnResponse;
import io.etcd.jetcd.maintenance.StatusResponse;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.DeleteOption;
import io.etcd.jetcd.options.PutOption;
import io.holdfast.statemachine.disk.Folders;
import io.holdfast.statemachine.port.Ports;
import io.holdfast.support.server.EtcdServers;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/** Three etcd nodes. */
final class Etcd extends EtcdLocks implements LockSystem.Leader {
    private static final int NODES = 3;
    private static final int RENEWAL_MILLIS = 500;

    private final Path folder;
    private final EtcdServers servers;

    private final boolean usesTransactions;

    /** Prepares a cluster whose callers use either a {@link TransactionCaller} or the lock API. */
    Etcd(Path folder, boolean usesTransactions) {
        this.folder = folder;
        this.servers = new EtcdServers(folder, NODES, Ports::free);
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
        return EtcdServers.isInstalled() ? Optional.empty() : Optional.of(EtcdServers.NEEDS);
    }

    @Override
    public void start() throws IOException {
        Folders.delete(folder);
        revive();
        connect(servers.endpoints());
    }

    @Override
    public void revive() throws IOException {
        servers.start();
    }

    @Override
    public Leadership leadership() throws Exception {
        String leader = leader();
        return new Leadership(servers.process(leader), () -> {
            for (String endpoint : servers.endpoints()) {
                if (!endpoint.equals(leader) && leads(endpoint)) {
                    return true;
                }
            }
            return false;
        });
    }

    /** jetcd has no deadline of its own, so without this one an attempt at a frozen server would never end. */
    @Override
    public Callable<Boolean> newLease(Duration ttl) throws Exception {
        Lease leases = anyClient().getLeaseClient();
        long id = leases.grant(ttl.toSeconds()).get().getID();
        return () -> {
            try {
                return leases.keepAliveOnce(id)
                                .get(RENEWAL_MILLIS, TimeUnit.MILLISECONDS)
                                .getTTL()
                        > 0;
            } catch (ExecutionException e) {
                if (e.getCause() instanceof EtcdException refusal && refusal.getErrorCode() == ErrorCode.NOT_FOUND) {
                    return false;
                }
                throw e;
            }
        };
    }

    List<String> endpoints() {
        return servers.endpoints();
    }

    String leader() throws Exception {
        for (String endpoint : servers.endpoints()) {
            if (leads(endpoint)) {
                return endpoint;
            }
        }
        throw new IllegalStateException("etcd has no leader");
    }

    private boolean leads(String endpoint) throws Exception {
        StatusResponse status =
                anyClient().getMaintenanceClient().statusMember(endpoint).get(2, TimeUnit.SECONDS);
        return status.getLeader() == status.getHeader().getMemberId();
    }

    @Override
    public List<ProcessHandle> servers() {
        return servers.processes();
    }

    @Override
    public void stop() throws InterruptedException {
        disconnect();
        servers.close();
    }
}
