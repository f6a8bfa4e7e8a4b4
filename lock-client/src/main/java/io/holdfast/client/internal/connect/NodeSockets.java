package io.holdfast.client.internal.connect;

import com.google.common.net.HostAndPort;
import com.google.common.net.InetAddresses;
import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.StatusOr;
import io.holdfast.client.internal.shared.KnownAddresses;
import java.io.FilterInputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import javax.net.SocketFactory;
import org.jspecify.annotations.Nullable;

/**
 * Opens the sockets to one node, and records when data last arrived. Thread safe.
 *
 * <p>gRPC sets no time limit for connecting: the operating system would try for two minutes to reach a host that is
 * switched off. gRPC also logs each failed name resolution with a stack trace. Therefore it gets the host name
 * unresolved, and the name is resolved here for each new connection.
 */
final class NodeSockets extends SocketFactory {
    private static final int CONNECT_TIMEOUT_MILLIS = 5_000;

    /** For the whole process, like the JVM's own memory of addresses. */
    static final KnownAddresses NAMES = new KnownAddresses(name -> List.of(InetAddress.getAllByName(name)));

    /** For each address of a name but the last, so that a host that is switched off leaves time for the others. */
    private static final int NEXT_ADDRESS_MILLIS = 1_000;

    private final String host;
    private final int port;
    private final int slot;
    private final Optional<String> refusal;
    private final LongConsumer roundTrips;

    // Written by the thread that reads from the socket.
    private volatile long receivedNanos = System.nanoTime();
    private final AtomicLong receivedBytes = new AtomicLong();

    // When the latest socket began to connect, or when this object was created.
    private volatile long connectingNanos = System.nanoTime();

    /**
     * Creates a factory.
     *
     * @param host name or address of the node; an IPv6 address without brackets
     * @param slot the position of the address of the host that is tried first
     * @param refusal why no socket may be opened; empty if there is no such reason
     * @param roundTrips receives the time from the first bytes that a socket sends to the first that it receives, in ns
     */
    NodeSockets(String host, int port, int slot, Optional<String> refusal, LongConsumer roundTrips) {
        this.refusal = refusal;
        this.roundTrips = roundTrips;
        this.host = host;
        this.port = port;
        this.slot = slot;
    }

    /** {@return when data last arrived, or when this object was created, in terms of {@link System#nanoTime}} */
    long receivedNanos() {
        return receivedNanos;
    }

    /** {@return how many bytes have arrived on all sockets} */
    long receivedBytes() {
        return receivedBytes.get();
    }

    /** {@return how long ago the latest socket began to connect, in ns} */
    long ageNanos() {
        return System.nanoTime() - connectingNanos;
    }

    /** Returns a resolver that leaves the resolution to this class. */
    NameResolver.Factory resolver() {
        return new NameResolver.Factory() {
            @Override
            public NameResolver newNameResolver(URI target, NameResolver.Args args) {
                return new NameResolver() {
                    @Override
                    public String getServiceAuthority() {
                        return HostAndPort.fromParts(inFullForm(host), port).toString();
                    }

                    @Override
                    public void start(Listener2 listener) {
                        listener.onResult(ResolutionResult.newBuilder()
                                .setAddressesOrError(StatusOr.fromValue(List.of(
                                        new EquivalentAddressGroup(InetSocketAddress.createUnresolved(host, port)))))
                                .build());
                    }

                    @Override
                    public void shutdown() {}
                };
            }

            @Override
            public String getDefaultScheme() {
                return "dns";
            }
        };
    }

    /** OkHttp compares an IPv6 address with those of a certificate as text, and Java writes these without "::". */
    private static String inFullForm(String host) {
        return InetAddresses.isInetAddress(host) ? InetAddresses.forString(host).getHostAddress() : host;
    }

    /** gRPC passes no address, because it does not resolve the host name. */
    @Override
    public Socket createSocket(@Nullable InetAddress ignored, int toPort) throws IOException {
        return createSocket(host, toPort);
    }

    @Override
    public Socket createSocket(@Nullable InetAddress ignored, int toPort, InetAddress from, int fromPort)
            throws IOException {
        return createSocket(host, toPort);
    }

    @Override
    public Socket createSocket(String to, int toPort, InetAddress from, int fromPort) throws IOException {
        return createSocket(to, toPort);
    }

    /** Tries the addresses of a host one after the other. */
    @Override
    public Socket createSocket(String to, int toPort) throws IOException {
        connectingNanos = System.nanoTime();
        if (refusal.isPresent()) {
            throw new ConnectException(refusal.get());
        }
        IOException failure = null;
        List<InetAddress> addresses = NAMES.of(to);
        for (int i = 0; i < addresses.size(); i++) {
            Socket socket = new RecordingSocket();
            int limit = i + 1 < addresses.size() ? NEXT_ADDRESS_MILLIS : CONNECT_TIMEOUT_MILLIS;
            try {
                // Set TCP_NODELAY before the TLS handshake. gRPC sets it only afterwards, so the handshake would wait
                // 40 ms for a delayed acknowledgement.
                socket.setTcpNoDelay(true);
                socket.connect(new InetSocketAddress(addresses.get((slot + i) % addresses.size()), toPort), limit);
                return socket;
            } catch (SocketTimeoutException e) {
                socket.close();
                // The type tells callers that no request was sent.
                failure = new ConnectException("no connection within " + limit + " ms");
            } catch (IOException e) {
                socket.close();
                failure = e;
            }
        }
        throw Objects.requireNonNull(failure, "a host has at least one address");
    }

    private final class RecordingSocket extends Socket {
        private volatile OptionalLong firstSentNanos = OptionalLong.empty();

        /** Only the thread that reads from the socket uses it. */
        private boolean hasReceived;

        @Override
        public OutputStream getOutputStream() throws IOException {
            return new FilterOutputStream(super.getOutputStream()) {
                @Override
                public void write(byte[] from, int offset, int length) throws IOException {
                    if (firstSentNanos.isEmpty()) {
                        firstSentNanos = OptionalLong.of(System.nanoTime());
                    }
                    out.write(from, offset, length);
                }
            };
        }

        @Override
        public InputStream getInputStream() throws IOException {
            return new FilterInputStream(super.getInputStream()) {
                @Override
                public int read() throws IOException {
                    return received(super.read());
                }

                @Override
                public int read(byte[] into, int offset, int length) throws IOException {
                    int count = super.read(into, offset, length);
                    receivedBytes.addAndGet(Math.max(0, count));
                    return received(count);
                }
            };
        }

        private int received(int result) {
            if (result >= 0) {
                receivedNanos = System.nanoTime();
                if (!hasReceived) {
                    hasReceived = true;
                    firstSentNanos.ifPresent(sent -> roundTrips.accept(System.nanoTime() - sent));
                }
            }
            return result;
        }
    }
}
