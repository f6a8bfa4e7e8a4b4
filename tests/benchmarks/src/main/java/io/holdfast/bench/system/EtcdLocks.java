package io.holdfast.bench.system;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.kv.GetResponse;
import io.etcd.jetcd.lease.LeaseKeepAliveResponse;
import io.etcd.jetcd.options.GetOption;
import io.grpc.stub.StreamObserver;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;

/** The lock API of jetcd, with any server. Each caller has one lease, which is renewed, as in the sessions of etcd. */
abstract class EtcdLocks implements LockSystem, LockSystem.Leases, LockSystem.Reads, LockSystem.Listing {
    private static final int CONNECTIONS = 4;
    private static final int PAGE_KEYS = 100;
    private static final int CALLER_TTL_SECONDS = 30;

    private final List<Client> connections = new ArrayList<>();

    /** Opens connections that send their requests to all nodes in turn. */
    final void connect(List<String> endpoints) {
        for (int i = 0; i < CONNECTIONS; i++) {
            connections.add(Client.builder()
                    .endpoints(endpoints.toArray(String[]::new))
                    .loadBalancerPolicy("round_robin")
                    .keepaliveWithoutCalls(false) // etcd closes a connection for such pings
                    .build());
        }
    }

    final Client anyClient() {
        return connections.getFirst();
    }

    final void disconnect() {
        connections.forEach(Client::close);
        connections.clear();
    }

    @Override
    public BenchCaller caller(int number) throws Exception {
        Client client = connections.get(number % CONNECTIONS);
        long lease = client.getLeaseClient()
                .grant(CALLER_TTL_SECONDS)
                .get(10, TimeUnit.SECONDS)
                .getID();
        client.getLeaseClient().keepAlive(lease, new Renewals(new LongAdder()));
        return caller(client, lease);
    }

    /** {@return a caller with a lease that is being renewed} */
    BenchCaller caller(Client client, long lease) {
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
    public void store(String prefix, int count) throws Exception {
        CallerThreads.each(
                count,
                i -> anyClient()
                        .getKVClient()
                        .put(bytes(prefix + i), bytes("x"))
                        .get());
    }

    /** Reads all pages at the revision of the first, as Kubernetes does. */
    @Override
    public int list(String prefix) throws Exception {
        GetOption.Builder option =
                GetOption.builder().withRange(bytes(prefix + "~")).withLimit(PAGE_KEYS);
        GetResponse page =
                anyClient().getKVClient().get(bytes(prefix), option.build()).get();
        GetOption later = option.withRevision(page.getHeader().getRevision()).build();
        int count = page.getKvs().size();
        while (page.isMore()) {
            ByteSequence next = page.getKvs().getLast().getKey().concat(bytes("\0"));
            page = anyClient().getKVClient().get(next, later).get();
            count += page.getKvs().size();
        }
        return count;
    }

    static ByteSequence bytes(String text) {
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
