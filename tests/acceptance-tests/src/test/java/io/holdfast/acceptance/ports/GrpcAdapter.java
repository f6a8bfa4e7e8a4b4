package io.holdfast.acceptance.ports;

import io.grpc.Channel;
import io.grpc.InsecureChannelCredentials;
import io.grpc.MethodDescriptor;
import io.holdfast.client.Acquisition;
import io.holdfast.client.ClientBuilder;
import io.holdfast.client.Grant;
import io.holdfast.client.HandOff;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.LockEvent;
import io.holdfast.client.LockRequest;
import io.holdfast.client.Owner;
import io.holdfast.client.SessionInfo;
import io.holdfast.client.SessionKeepAlive;
import io.holdfast.client.Watch;
import io.holdfast.client.WatchListener;
import io.holdfast.client.WatchRequest;
import io.holdfast.client.internal.connect.Channels;
import io.holdfast.client.spi.ClientClock;
import io.holdfast.client.spi.ClientPorts;
import io.holdfast.client.spi.Endpoints;
import io.holdfast.client.spi.RenewalScheduler;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/** The Java client, with a session for each lock. {@link HttpAdapter} covers owners without a session. */
final class GrpcAdapter implements PortAdapter {
    @Override
    public String bindKey() {
        return "client";
    }

    @Override
    public String title() {
        return "gRPC";
    }

    @Override
    public boolean usesHttp2() {
        return true;
    }

    @Override
    public Map<PortRule, String> exceptions() {
        return Map.of(PortRule.OWN_ID, "There are no gates, because the answer to an acquire says who holds the lock");
    }

    @Override
    public PortProgram connect(Login login) {
        return new Program(login);
    }

    private static HoldfastClient client(Login login) {
        ClientBuilder builder =
                HoldfastClient.builder().endpoints(List.of(login.address())).timeout(Duration.ofMinutes(1));
        if (login.isRelayed()) {
            Endpoints channels = new Channels(
                    InsecureChannelCredentials.create(),
                    login.principal().isEmpty() ? Optional.empty() : Optional.of(login::token));
            builder.ports(new ClientPorts(
                    ClientClock.SYSTEM,
                    RenewalScheduler.thread(),
                    new OneAddress(channels, login.address()),
                    Thread::startVirtualThread));
        } else if (!login.principal().isEmpty()) {
            builder.accessToken(login.token());
        }
        return builder.build();
    }

    /** Keeps the client from using the address that the node announces. */
    private record OneAddress(Endpoints channels, String address) implements Endpoints {
        @Override
        public Channel to(String endpoint) {
            return channels.to(address);
        }

        @Override
        public <Q, R> R call(String endpoint, MethodDescriptor<Q, R> method, Q request, Duration limit) {
            return channels.call(address, method, request, limit);
        }

        @Override
        public void close() {
            channels.close();
        }
    }

    private static final class Program implements PortProgram, WatchListener {
        private static final int VALUE_BYTES = 4_000;
        private static final int LARGE_LOCKS = 15;

        private final Login login;
        private final HoldfastClient client;
        private final List<Watch> watches = new CopyOnWriteArrayList<>();
        private final AtomicInteger events = new AtomicInteger();

        Program(Login login) {
            this.login = login;
            this.client = client(login);
        }

        @Override
        public Optional<Holding> tryLock(String name) throws InterruptedException {
            return acquire(LockRequest.of(name).withMaxWait(Duration.ZERO));
        }

        @Override
        public Holding lock(String name, String value) throws InterruptedException {
            return acquire(LockRequest.of(name).withValue(value).withMaxWait(LockRequest.FOREVER))
                    .orElseThrow();
        }

        private Optional<Holding> acquire(LockRequest request) throws InterruptedException {
            SessionInfo session = client.sessions().open(login.ttl(), "");
            AtomicBoolean isLost = new AtomicBoolean();
            SessionKeepAlive renewals = client.sessions().keepAlive(session, (id, reason) -> isLost.set(true));
            if (client.acquire(request.withOwner(new Owner.Session(session.id()))) instanceof Acquisition.Granted it) {
                return Optional.of(new Held(it.grant(), renewals, isLost));
            }
            renewals.close();
            return Optional.empty();
        }

        private final class Held implements Holding {
            private final Grant grant;
            private final SessionKeepAlive renewals;
            private final AtomicBoolean isLost;

            Held(Grant grant, SessionKeepAlive renewals, AtomicBoolean isLost) {
                this.grant = grant;
                this.renewals = renewals;
                this.isLost = isLost;
            }

            @Override
            public long token() {
                return grant.token();
            }

            @Override
            public boolean isLost() {
                return isLost.get();
            }

            @Override
            public void proclaim(String value) throws InterruptedException {
                var unused = client.holds().proclaim(grant.name(), grant.owner(), OptionalLong.of(token()), value);
            }

            @Override
            public void release() throws InterruptedException {
                var unused = client.release(grant);
                renewals.close();
            }

            @Override
            public void closeElsewhere(Login tool) throws InterruptedException {
                try (HoldfastClient other = client(tool)) {
                    other.sessions().close(renewals.id());
                } catch (HoldfastException.NoSuchSession e) {
                    // The client has repeated a request whose answer was lost. The scenario checks the end of the hold.
                }
            }
        }

        @Override
        public String leader(String name) throws InterruptedException {
            return client.get(name, false)
                    .orElseThrow()
                    .holders()
                    .getFirst()
                    .terms()
                    .value();
        }

        @Override
        public Takeover takeOver(String name) throws InterruptedException {
            Grant first =
                    ((Acquisition.Granted) client.acquire(LockRequest.of(name).withTtl(login.ttl()))).grant();
            HandOff done = client.holds()
                    .handOff(name, first.owner(), OptionalLong.of(first.token()), Owner.random(), login.ttl(), "");
            return new Takeover(first.token(), ((HandOff.Done) done).token());
        }

        @Override
        public void probe(String name) throws InterruptedException {
            var unused = List.of(
                    client.get(name, false),
                    client.list(name, false),
                    client.check(name, 1),
                    client.inspect().history(name, 10),
                    client.inspect().heldAgo(name, Duration.ofMillis(1)),
                    client.renew(name, "another owner", OptionalLong.empty(), Optional.empty()),
                    client.release(name, Owner.random(), OptionalLong.empty()));
        }

        @Override
        public Callable<?> storeLargeValue(String name) throws InterruptedException {
            for (int i = 0; i < LARGE_LOCKS; i++) {
                var unused = client.acquire(LockRequest.of(name + "/" + i)
                        .withValue("x".repeat(VALUE_BYTES))
                        .withTtl(Duration.ofMinutes(1)));
            }
            return () -> Thread.startVirtualThread(new FutureTask<>(() -> client.list(name, false)));
        }

        @Override
        public void subscribe(String name) {
            watches.add(client.watches().watch(WatchRequest.ofName(name), this));
        }

        @Override
        public void happened(LockEvent event) {
            events.incrementAndGet();
        }

        @Override
        public void ended(HoldfastException refusal) {}

        @Override
        public int events() {
            return events.get();
        }

        @Override
        public void close() {
            watches.forEach(Watch::close);
            client.close();
        }
    }
}
