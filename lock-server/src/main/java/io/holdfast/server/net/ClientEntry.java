package io.holdfast.server.net;

import io.grpc.Attributes;
import io.grpc.Metadata;
import io.holdfast.core.model.ClientOrigin;
import io.holdfast.port.ClientActivity;
import io.holdfast.port.ListedClient;
import io.holdfast.port.UnlessStopped;
import io.netty.channel.Channel;
import io.netty.util.AttributeKey;
import io.netty.util.NetUtil;
import java.net.InetSocketAddress;
import java.util.Arrays;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** One connection in the {@link ClientRegistry}. Its size is bounded (invariant I8). Thread safe. */
public final class ClientEntry implements ClientActivity {
    /** Each gRPC and HTTP call finds it among the attributes of its connection. */
    public static final Attributes.Key<ClientEntry> OF_CALL = Attributes.Key.create("holdfast-client");

    /** Takes the encoded {@link ClientOrigin} of a call to the leader. */
    public static final Metadata.Key<byte[]> FORWARDED_ORIGIN =
            Metadata.Key.of("holdfast-origin-bin", Metadata.BINARY_BYTE_MARSHALLER);

    static final AttributeKey<ClientEntry> OF_CHANNEL = AttributeKey.valueOf("holdfast-client");

    private static final int MAX_LEASES = 16;
    private static final long[] NO_LEASES = {};
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

    private final ClientRegistry.Traffic port;
    private final long id;
    private final String key;
    private final InetSocketAddress address;
    private final long openedNanos = System.nanoTime();
    private final AtomicLong requests = new AtomicLong();

    private volatile String principal = "";
    private volatile String name = "";
    private volatile String awaited = "";
    private volatile boolean isNode;
    private volatile boolean hasRenewed;
    private volatile long[] leases = NO_LEASES;
    private volatile @Nullable Encoded encoded;
    private volatile @Nullable Runnable leave;
    private volatile Sample older = new Sample(openedNanos, 0);
    private volatile Sample newer = older;

    private record Encoded(String principal, String name, String origin) {}

    private record Sample(long nanos, long requests) {}

    ClientEntry(ClientRegistry.Traffic port, long id, InetSocketAddress address) {
        this.port = port;
        this.id = id;
        this.key = Long.toString(id);
        this.address = address;
    }

    /** {@return the entry of a connection that a {@link LimitedServerChannel} has accepted} */
    public static ClientEntry of(Channel connection) {
        return Objects.requireNonNull(connection.attr(OF_CHANNEL).get());
    }

    @Override
    public OptionalLong id() {
        return OptionalLong.of(id);
    }

    /** {@return what identifies the connection in fair queues} */
    public String key() {
        return key;
    }

    @Override
    public void request() {
        requests.incrementAndGet();
        port.requests.increment();
    }

    @Override
    public void error() {
        port.errors.increment();
    }

    @Override
    public void recordUnsupported(String kind) {
        port.unsupported.record(kind, listed().origin());
    }

    /** Records the duration of a request that began at this {@link System#nanoTime}. */
    public void answered(long startNanos) {
        port.latency.accept(System.nanoTime() - startNanos);
    }

    /** {@return whether the connection has not sent a request yet} */
    public boolean isNew() {
        return requests.get() == 0;
    }

    /** A user agent ends with the version of gRPC, which is of interest only if it says nothing else. */
    @Override
    public void setName(String given) {
        int library = given.indexOf(" grpc-");
        name = ClientOrigin.shortName(library > 0 ? given.substring(0, library) : given);
    }

    /** {@return the principal of the latest request; empty if there is none} */
    String principal() {
        return principal;
    }

    /** Records the principal of the latest request. */
    public void setPrincipal(String caller) {
        if (!caller.equals(principal)) {
            principal = caller;
        }
    }

    /** Records that another node uses this connection, so that it is no client. */
    public void belongsToNode() {
        if (!isNode) {
            isNode = true;
        }
    }

    @Override
    public void recordRenewal() {
        hasRenewed = true;
    }

    @Override
    public void leaveWith(Runnable action) {
        leave = action;
    }

    /** Sends the client to another node. */
    void leave(Channel connection) {
        Runnable action = leave;
        if (action == null) {
            MemoryGuard.abort(connection);
        } else {
            UnlessStopped.execute(connection.eventLoop(), action);
        }
    }

    boolean hasRenewed() {
        return hasRenewed;
    }

    boolean isNode() {
        return isNode;
    }

    /** Remembers only the latest leases. The thread of the connection calls this. */
    @Override
    public void recordLease(long lease) {
        long[] known = leases;
        for (long one : known) {
            if (one == lease) {
                return;
            }
        }
        long[] more = Arrays.copyOfRange(known, known.length == MAX_LEASES ? 1 : 0, known.length + 1);
        more[more.length - 1] = lease;
        leases = more;
    }

    public LongStream leases() {
        return Arrays.stream(leases);
    }

    @Override
    public void setAwaitedLock(String lock) {
        awaited = lock;
    }

    /** {@return see {@link #setAwaitedLock}} */
    public String awaitedLock() {
        return awaited;
    }

    /** {@return the encoded origin of a request of this principal} It is computed again only after a change. */
    public String origin(String caller) {
        Encoded known = encoded;
        String present = name;
        if (known == null || !known.principal.equals(caller) || !known.name.equals(present)) {
            known = new Encoded(
                    caller,
                    present,
                    new ClientOrigin(port.protocol, NetUtil.toSocketAddressString(address), caller, present).encode());
            encoded = known;
        }
        return known.origin;
    }

    /** {@return the connection as it is now} */
    public ListedClient listed() {
        return new ListedClient(
                id,
                ClientOrigin.of(origin(principal)).orElseThrow(),
                TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - openedNanos),
                requests.get());
    }

    void sample(long nowNanos) {
        older = newer;
        newer = new Sample(nowNanos, requests.get());
    }

    /** {@return the rate since the last sample but one} */
    public double requestsPerSecond() {
        Sample since = older;
        return (double) (requests.get() - since.requests) * SECOND / Math.max(SECOND, System.nanoTime() - since.nanos);
    }
}
