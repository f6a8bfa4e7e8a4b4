package io.holdfast.statemachine.ratis.wire;

import java.io.BufferedInputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.ProtocolException;
import java.net.StandardSocketOptions;
import java.net.UnknownHostException;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import javax.net.ssl.SSLSocket;
import org.apache.ratis.proto.netty.NettyProtos.RaftNettyServerReplyProto;
import org.apache.ratis.proto.netty.NettyProtos.RaftNettyServerRequestProto;
import org.apache.ratis.util.NetUtils;
import org.apache.ratis.util.function.CheckedSupplier;

/**
 * Sends requests to the Raft port of another node and waits for the reply to each.
 *
 * <p>The thread that calls {@link #ask} waits on the connection itself. Other threads may only call {@link #close}.
 * Instead, one thread can {@link #send} while another one {@linkplain #receive receives}. After a failure other than
 * {@link RefusedException} the connection cannot be used again. An interrupt closes it.
 */
public final class PeerConnection implements Closeable {
    /**
     * The first bytes that a node sends on each new connection, and again when TLS has started. A frozen process or
     * another service does not send them.
     */
    static final byte[] GREETING = "HFR1".getBytes(StandardCharsets.US_ASCII);

    /** The first handshake of a process takes hundreds of milliseconds, and longer on a busy machine. */
    private static final Duration HANDSHAKE_TIMEOUT = Duration.ofSeconds(4);

    private final SocketChannel channel;
    private final DataInputStream in;
    private final OutputStream out;
    private final ReadDeadline deadline;

    // Only for the thread that sends.
    private boolean dropsUnsent;

    private PeerConnection(SocketChannel channel, InputStream in, OutputStream out) {
        this.channel = channel;
        this.in = new DataInputStream(in);
        this.out = out;
        this.deadline = new ReadDeadline(channel);
    }

    /**
     * Connects, starts TLS if it is enabled, and waits for the greeting.
     *
     * @param address {@code HOST:PORT}; the host name is resolved again for each connection
     * @param tls checks the certificate of the other node. If TLS fails and is not required, the connection has none
     * @param timeout the longest time to wait for the connection, and then for each message
     * @return the connection
     * @throws IOException if the address cannot be reached, the process there is not a node, or required TLS fails
     */
    public static PeerConnection open(String address, PeerTls tls, Duration timeout) throws IOException {
        PeerConnection connection = connect(address, timeout);
        if (!tls.isEnabled()) {
            return connection;
        }
        try {
            connection.channel.socket().setSoTimeout(millis(timeout.plus(HANDSHAKE_TIMEOUT)));
            SSLSocket encrypted = tls.connect(connection.channel.socket(), connection.in, address);
            PeerConnection result =
                    new PeerConnection(connection.channel, encrypted.getInputStream(), encrypted.getOutputStream());
            // The other node checks the certificate of this one after the handshake has ended here.
            result.requireGreeting(address);
            tls.succeeded(address);
            return result;
        } catch (IOException e) {
            connection.close();
            if (Thread.currentThread().isInterrupted()) {
                throw e; // this node no longer needs the connection
            }
            tls.failed(address, e);
            if (tls.isRequired()) {
                throw e;
            }
            return connect(address, timeout);
        } catch (RuntimeException e) {
            connection.close();
            throw e;
        }
    }

    /**
     * {@return the key of the node at an address, even if it belongs to a removed member} It is empty without TLS, and
     * if no node with a certificate for that address answers.
     */
    public static Optional<String> keyAt(String address, PeerTls tls) {
        if (!tls.isEnabled()) {
            return Optional.empty();
        }
        try (PeerConnection connection = connect(address, HANDSHAKE_TIMEOUT)) {
            return tls.keyFor(connection.channel.socket(), connection.in, address);
        } catch (IOException _) {
            return Optional.empty();
        }
    }

    private static PeerConnection connect(String address, Duration timeout) throws IOException {
        InetSocketAddress resolved = NetUtils.createSocketAddr(address);
        if (resolved.isUnresolved()) {
            throw new UnknownHostException(resolved.getHostString());
        }
        SocketChannel channel = SocketChannel.open();
        try {
            channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
            channel.setOption(StandardSocketOptions.SO_KEEPALIVE, true);
            channel.socket().connect(resolved, millis(timeout));
            channel.socket().setSoTimeout(millis(timeout));
            PeerConnection connection = new PeerConnection(
                    channel,
                    new BufferedInputStream(channel.socket().getInputStream(), 1 << 16),
                    channel.socket().getOutputStream());
            connection.requireGreeting(address);
            return connection;
        } catch (IOException | RuntimeException e) {
            channel.close();
            throw e;
        }
    }

    private void requireGreeting(String address) throws IOException {
        byte[] greeting = in.readNBytes(GREETING.length);
        if (greeting.length < GREETING.length) {
            throw new EOFException(address + " closed the connection without a greeting");
        }
        if (!Arrays.equals(greeting, GREETING)) {
            throw new ProtocolException(
                    "the process at " + address + " is not a Holdfast node, or its version is too old");
        }
    }

    /**
     * Sends a request and waits for the reply.
     *
     * @param request the request
     * @param timeout the longest time to wait while neither the request nor the reply makes progress
     * @param sender checks who has sent the reply
     * @return the reply
     * @throws RefusedException if the node refuses the request
     * @throws IOException if there is no reply. The node can have executed the request
     */
    public RaftNettyServerReplyProto ask(RaftNettyServerRequestProto request, Duration timeout, ReplyCheck sender)
            throws IOException {
        channel.socket().setSoTimeout(0);
        deadline.write(out, frameOf(request), timeout);
        return reply(() -> deadline.read(in, Frames.LONGEST, timeout), sender);
    }

    /** Sends a request without waiting for the reply. The node answers requests in their order. */
    void send(RaftNettyServerRequestProto request) throws IOException {
        out.write(frameOf(request));
    }

    private byte[] frameOf(RaftNettyServerRequestProto request) throws IOException {
        byte[] frame = Frames.ofRequest(request);
        if (frame.length >= Frames.LARGE && !dropsUnsent) {
            // After close(), the system would send the rest of the request, beside its repetition.
            channel.setOption(StandardSocketOptions.SO_LINGER, 0);
            dropsUnsent = true;
        }
        return frame;
    }

    /** Waits for the next reply as {@link #ask} does, but without a timeout. */
    RaftNettyServerReplyProto receive(ReplyCheck sender) throws IOException {
        channel.socket().setSoTimeout(0);
        return reply(() -> Frames.read(in, Frames.LONGEST), sender);
    }

    private static RaftNettyServerReplyProto reply(CheckedSupplier<byte[], IOException> next, ReplyCheck sender)
            throws IOException {
        byte[] message = next.get();
        while (message.length == 0) {
            sender.progressed();
            message = next.get();
        }
        RaftNettyServerReplyProto reply = RaftNettyServerReplyProto.parseFrom(message);
        sender.check(reply);
        if (reply.hasExceptionReply()) {
            throw new RefusedException(reply.getExceptionReply().getException().toStringUtf8());
        }
        return reply;
    }

    private static int millis(Duration timeout) {
        // 0 would mean no timeout.
        return Math.clamp(timeout.toMillis(), 1, Integer.MAX_VALUE);
    }

    @Override
    public void close() throws IOException {
        channel.close();
        deadline.cancel();
    }
}
