package io.holdfast.acceptance.ports;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.ClientBuilder;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.api.WatchCreateRequest;
import io.etcd.jetcd.api.WatchGrpc;
import io.etcd.jetcd.api.WatchRequest;
import io.etcd.jetcd.api.WatchResponse;
import io.etcd.jetcd.common.exception.CompactedException;
import io.etcd.jetcd.common.exception.ErrorCode;
import io.etcd.jetcd.common.exception.EtcdException;
import io.etcd.jetcd.election.CampaignResponse;
import io.etcd.jetcd.election.LeaderKey;
import io.etcd.jetcd.kv.TxnResponse;
import io.etcd.jetcd.lease.LeaseKeepAliveResponse;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchEvent;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.holdfast.acceptance.ports.PortProgram.Holding;
import java.time.Duration;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * jetcd. It waits with the service {@code Election}, and tries a lock with the txn of Go's {@code Mutex}. A holder
 * follows its lease, watches its key, and reads it after a reconnect.
 */
final class EtcdAdapter implements PortAdapter {
    @Override
    public String bindKey() {
        return "etcd";
    }

    @Override
    public String title() {
        return "etcd";
    }

    @Override
    public boolean usesHttp2() {
        return true;
    }

    @Override
    public PortProgram connect(Login login) {
        return new Program(login);
    }

    private static ByteSequence bytes(String text) {
        return ByteSequence.from(text, UTF_8);
    }

    private static Client client(Login login) {
        // Go's client does not repeat a txn.
        ClientBuilder builder =
                Client.builder().endpoints("http://" + login.address()).retryMaxAttempts(0);
        // jetcd gives up a lease if its first renewal gets no answer in this time. A restart can take longer than the
        // default of 10 s. The upper limit is needed because jetcd stores the milliseconds in an int.
        builder.keepaliveTimeout(Duration.ofSeconds(Math.clamp(login.ttl().toSeconds(), 10, 60)));
        if (!login.principal().isEmpty()) {
            builder.user(bytes(login.principal())).password(bytes(login.token()));
        }
        return builder.build();
    }

    /** A lease that jetcd renews. */
    private static final class RenewedLease implements StreamObserver<LeaseKeepAliveResponse> {
        final long id;
        volatile boolean hasEnded;

        RenewedLease(long id) {
            this.id = id;
        }

        @Override
        public void onNext(LeaseKeepAliveResponse renewed) {}

        /** After other errors, jetcd opens a new stream. */
        @Override
        public void onError(Throwable error) {
            if (error instanceof EtcdException it && it.getErrorCode() == ErrorCode.NOT_FOUND) {
                hasEnded = true;
            }
        }

        /** jetcd calls this when the TTL has passed without a renewal. */
        @Override
        public void onCompleted() {
            hasEnded = true;
        }
    }

    /** Watches on one stream, as Go's client has them. jetcd opens a stream for each. */
    private static final class WatchStream implements StreamObserver<WatchResponse> {
        final AtomicInteger events = new AtomicInteger();
        private final ManagedChannel channel;
        private final Metadata headers = new Metadata();
        private @Nullable StreamObserver<WatchRequest> requests;

        WatchStream(Login login) {
            channel = Grpc.newChannelBuilder(login.address(), InsecureChannelCredentials.create())
                    .build();
            if (!login.principal().isEmpty()) {
                headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), login.token());
            }
        }

        synchronized void add(String name) {
            if (requests == null) {
                requests = WatchGrpc.newStub(channel)
                        .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
                        .watch(this);
            }
            requests.onNext(WatchRequest.newBuilder()
                    .setCreateRequest(WatchCreateRequest.newBuilder()
                            .setKey(ByteString.copyFromUtf8(name))
                            .setRangeEnd(ByteString.copyFromUtf8(name + "0"))
                            .setPrevKv(true))
                    .build());
        }

        @Override
        public void onNext(WatchResponse response) {
            events.addAndGet(response.getEventsCount());
        }

        @Override
        public void onError(Throwable error) {}

        @Override
        public void onCompleted() {}

        void close() {
            channel.shutdownNow();
        }
    }

    private static final class Program implements PortProgram {
        private static final Duration RETRY_PAUSE = Duration.ofMillis(100);
        private static final int LARGE_BYTES = 60_000;
        private static final GetOption OLDEST = GetOption.builder()
                .isPrefix(true)
                .withSortField(GetOption.SortTarget.CREATE)
                .withSortOrder(GetOption.SortOrder.ASCEND)
                .withLimit(1)
                .build();

        private final Login login;
        private final Client client;
        private final WatchStream watches;

        /** Like a session of Go's client, a lease serves one lock after the other. */
        private final Queue<RenewedLease> idle = new ConcurrentLinkedQueue<>();

        private volatile boolean isClosed;

        Program(Login login) {
            this.login = login;
            this.client = client(login);
            this.watches = new WatchStream(login);
        }

        private RenewedLease lease() throws ExecutionException, InterruptedException {
            RenewedLease lease = idle.poll();
            if (lease == null) {
                lease = new RenewedLease(client.getLeaseClient()
                        .grant(login.ttl().toSeconds())
                        .get()
                        .getID());
                var unused = client.getLeaseClient().keepAlive(lease.id, lease);
            }
            return lease;
        }

        private static Cmp isMissing(ByteSequence key) {
            return new Cmp(key, Cmp.Op.EQUAL, CmpTarget.createRevision(0));
        }

        private static Op put(ByteSequence key, String value, RenewedLease lease) {
            return Op.put(
                    key, bytes(value), PutOption.builder().withLeaseId(lease.id).build());
        }

        private TxnResponse txn(Cmp condition, Op... operations) throws ExecutionException, InterruptedException {
            return client.getKVClient()
                    .txn()
                    .If(condition)
                    .Then(operations)
                    .commit()
                    .get();
        }

        @Override
        public Optional<Holding> tryLock(String name) throws ExecutionException, InterruptedException {
            RenewedLease lease = lease();
            ByteSequence key = bytes(name + "/" + Long.toHexString(lease.id));
            TxnResponse response = txn(isMissing(key), put(key, "", lease), Op.get(bytes(name + "/"), OLDEST));
            long revision = response.getHeader().getRevision();
            if (response.getGetResponses()
                    .getFirst()
                    .getKvs()
                    .getFirst()
                    .getKey()
                    .equals(key)) {
                return Optional.of(new Held(new LeaderKey(bytes(name), key, revision, lease.id), revision, lease));
            }
            client.getKVClient().delete(key).get();
            idle.add(lease);
            return Optional.empty();
        }

        @Override
        public Holding lock(String name, String value) throws ExecutionException, InterruptedException {
            RenewedLease lease = lease();
            while (true) {
                try {
                    CampaignResponse won = client.getElectionClient()
                            .campaign(bytes(name), lease.id, bytes(value))
                            .get();
                    return new Held(won.getLeader(), won.getHeader().getRevision(), lease);
                } catch (ExecutionException e) {
                    // The call ends with its connection.
                    if (isClosed || !isUnavailable(e)) {
                        throw e;
                    }
                    Thread.sleep(RETRY_PAUSE);
                }
            }
        }

        @Override
        public Holding lockAndOnlyRenew(String name) throws ExecutionException, InterruptedException {
            Held held = (Held) lock(name, "");
            held.watcher.close();
            return held;
        }

        private static boolean isUnavailable(ExecutionException error) {
            return error.getCause() instanceof EtcdException it && it.getErrorCode() == ErrorCode.UNAVAILABLE;
        }

        private final class Held implements Holding {
            private final LeaderKey key;
            private final long token;
            private final RenewedLease lease;
            private final Watch.Watcher watcher;
            private volatile boolean isKeyGone;

            Held(LeaderKey key, long token, RenewedLease lease) {
                this.key = key;
                this.token = token;
                this.lease = lease;
                this.watcher = client.getWatchClient()
                        .watch(
                                key.getKey(),
                                WatchOption.builder().withRevision(token + 1).build(),
                                response -> goneIf(response.getEvents().stream()
                                        .anyMatch(it -> it.getEventType() == WatchEvent.EventType.DELETE)),
                                error -> goneIf(error instanceof CompactedException));
            }

            private void goneIf(boolean isGone) {
                if (isGone) {
                    isKeyGone = true;
                }
            }

            @Override
            public long token() {
                return token;
            }

            @Override
            public boolean isLost() {
                return isKeyGone || lease.hasEnded;
            }

            @Override
            public void proclaim(String value) throws ExecutionException, InterruptedException {
                client.getElectionClient().proclaim(key, bytes(value)).get();
            }

            @Override
            public void release() throws ExecutionException, InterruptedException {
                watcher.close();
                client.getElectionClient().resign(key).get();
                idle.add(lease);
            }

            @Override
            public void closeElsewhere(Login tool) throws ExecutionException, InterruptedException {
                try (Client other = client(tool)) {
                    other.getLeaseClient().revoke(lease.id).get();
                }
            }
        }

        @Override
        public String leader(String name) throws ExecutionException, InterruptedException {
            return client.getElectionClient()
                    .leader(bytes(name))
                    .get()
                    .getKv()
                    .getValue()
                    .toString(UTF_8);
        }

        @Override
        public Takeover takeOver(String name) throws ExecutionException, InterruptedException {
            ByteSequence key = bytes(name);
            TxnResponse first = txn(isMissing(key), put(key, "first", lease()));
            TxnResponse second =
                    txn(new Cmp(key, Cmp.Op.EQUAL, CmpTarget.value(bytes("first"))), put(key, "second", lease()));
            return new Takeover(
                    first.getHeader().getRevision(), second.getHeader().getRevision());
        }

        @Override
        public void probe(String name) throws ExecutionException, InterruptedException {
            // A single key gets another kind of gate than a queue key.
            ByteSequence key = bytes(name);
            RenewedLease lease = lease();
            idle.add(lease);
            txn(isMissing(key), put(key, "", lease));
            client.getKVClient()
                    .get(key, GetOption.builder().isPrefix(true).build())
                    .get();
        }

        @Override
        @SuppressWarnings("FutureReturnValueIgnored") // nobody waits for the replies
        public Callable<?> storeLargeValue(String name) throws ExecutionException, InterruptedException {
            client.getKVClient()
                    .put(bytes(name), bytes("x".repeat(LARGE_BYTES)))
                    .get();
            return () -> client.getKVClient().get(bytes(name));
        }

        @Override
        public void subscribe(String name) {
            watches.add(name);
        }

        @Override
        public int events() {
            return watches.events.get();
        }

        @Override
        public void close() {
            isClosed = true;
            watches.close();
            client.close();
        }
    }
}
