package io.holdfast.statemachine.ratis;

import io.holdfast.statemachine.port.Ports;
import io.holdfast.statemachine.ratis.config.RaftNodeConfig;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.netty.NettyProtos.RaftNettyServerReplyProto;
import org.apache.ratis.proto.netty.NettyProtos.RaftNettyServerRequestProto;
import org.apache.ratis.util.IOUtils;

/** A proxy for the Raft port of a node. It delays all replies, and can lose requests and confirmations. */
final class DistantPort implements AutoCloseable {
    static final Duration ROUND_TRIP = Duration.ofMillis(100);

    /** The requests with entries that have arrived. */
    final AtomicInteger requests = new AtomicInteger();

    /** So many of the next replies to entries are lost. */
    final AtomicInteger toLose = new AtomicInteger();

    /** Selects the requests that do not reach the node. */
    volatile Predicate<RaftNettyServerRequestProto> isLost = request -> false;

    /** Changes heartbeats and requests with entries, so that they seem to come from another leader. */
    volatile UnaryOperator<AppendEntriesRequestProto.Builder> rewrite = request -> request;

    private final RaftNodeConfig usual;
    private final int target = Ports.free();
    private final ServerSocket server;
    private final Queue<Socket> sockets = new ConcurrentLinkedQueue<>();
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();

    private interface Copy {
        void run() throws IOException;
    }

    DistantPort(RaftNodeConfig usual) throws IOException {
        this.usual = usual;
        int port = Integer.parseInt(usual.bindAddress().split(":", -1)[1]);
        server = new ServerSocket(port, 50, InetAddress.getLoopbackAddress());
        Thread.startVirtualThread(() -> {
            while (!server.isClosed()) {
                try {
                    connect(server.accept());
                } catch (IOException e) {
                    // The proxy is closed, or the node does not listen yet.
                }
            }
        });
    }

    /** {@return the configuration of the node behind this proxy} */
    RaftNodeConfig config(Duration electionTimeout) {
        return new RaftNodeConfig(
                usual.cluster(),
                usual.nodeId(),
                usual.members(),
                "127.0.0.1:" + target,
                usual.folder(),
                electionTimeout,
                electionTimeout.multipliedBy(2),
                usual.diskReserveBytes(),
                usual.snapshots(),
                usual.keyspaces(),
                usual.tls(),
                usual.deadPeerTimeout(),
                usual.newCluster());
    }

    private void connect(Socket leader) throws IOException {
        Socket node = new Socket();
        sockets.add(leader);
        sockets.add(node);
        start(leader, node, () -> {
            node.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), target));
            node.setTcpNoDelay(true);
            leader.setTcpNoDelay(true);
            start(leader, node, () -> copyReplies(node, leader));
            copyRequests(leader, node);
        });
    }

    private static void start(Socket leader, Socket node, Copy copy) {
        Thread.startVirtualThread(() -> {
            try {
                copy.run();
            } catch (IOException | RuntimeException e) {
                IOUtils.cleanup(null, leader, node);
            }
        });
    }

    private void copyRequests(Socket leader, Socket node) throws IOException {
        DataInputStream in = new DataInputStream(new BufferedInputStream(leader.getInputStream()));
        while (true) {
            byte[] request = in.readNBytes(in.readInt());
            RaftNettyServerRequestProto parsed = RaftNettyServerRequestProto.parseFrom(request);
            if (isLost.test(parsed)) {
                continue;
            }
            if (parsed.getAppendEntriesRequest().getEntriesCount() > 0) {
                requests.incrementAndGet();
            }
            if (parsed.hasAppendEntriesRequest()) {
                request = parsed.toBuilder()
                        .setAppendEntriesRequest(rewrite.apply(parsed.getAppendEntriesRequest().toBuilder()))
                        .build()
                        .toByteArray();
            }
            node.getOutputStream().write(framed(request));
        }
    }

    private void copyReplies(Socket node, Socket leader) throws IOException {
        DataInputStream in = new DataInputStream(new BufferedInputStream(node.getInputStream()));
        leader.getOutputStream().write(in.readNBytes(Integer.BYTES)); // the greeting
        while (true) {
            byte[] bytes = in.readNBytes(in.readInt());
            RaftNettyServerReplyProto reply = RaftNettyServerReplyProto.parseFrom(bytes);
            boolean isForEntries = reply.hasAppendEntriesReply()
                    && !reply.getAppendEntriesReply().getIsHearbeat();
            if (!isForEntries || toLose.getAndUpdate(count -> Math.max(0, count - 1)) == 0) {
                var unused = timer.schedule(
                        () -> {
                            leader.getOutputStream().write(framed(bytes));
                            return true;
                        },
                        ROUND_TRIP.toNanos(),
                        TimeUnit.NANOSECONDS);
            }
        }
    }

    private static byte[] framed(byte[] message) {
        return ByteBuffer.allocate(Integer.BYTES + message.length)
                .putInt(message.length)
                .put(message)
                .array();
    }

    /** Closes all present connections. */
    void reset() {
        for (int open = sockets.size(); open > 0; open--) {
            IOUtils.cleanup(null, sockets.remove());
        }
    }

    @Override
    public void close() throws IOException {
        server.close();
        reset();
        timer.shutdownNow();
    }
}
