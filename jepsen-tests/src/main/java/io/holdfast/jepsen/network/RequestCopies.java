package io.holdfast.jepsen.network;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.ratis.proto.netty.NettyProtos.RaftNettyServerRequestProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * Keeps copies of requests between nodes, so that they can be delivered again much later. Of each type on each path it
 * keeps the first ones and the last one. Thread safe.
 */
public final class RequestCopies {
    private static final int MAX_PER_TYPE = 3;
    private static final int TIMEOUT_MILLIS = 2_000;

    private record Kind(NetworkPath path, String type) {}

    /** Guarded by this object's monitor. */
    private final Map<Kind, Deque<Copy>> copies = new HashMap<>();

    /** The copy of one request. */
    public static final class Copy {
        private final Kind kind;
        private final byte[] frame;

        private Copy(Kind kind, byte[] frame) {
            this.kind = kind;
            this.frame = frame;
        }

        /** {@return the node to which it was sent} */
        public String recipient() {
            return kind.path().to();
        }

        /** {@return its type in Ratis, or that it is a heartbeat} */
        public String type() {
            return kind.type();
        }

        /** {@return whether the node has answered the request, which is sent on a new connection} */
        public boolean deliver(NodeAddress node) {
            try (Socket socket = new Socket()) {
                socket.connect(new InetSocketAddress(node.host(), node.raftPort()), TIMEOUT_MILLIS);
                socket.setSoTimeout(TIMEOUT_MILLIS);
                DataInputStream in = new DataInputStream(socket.getInputStream());
                in.skipNBytes(RaftConnection.GREETING_BYTES);
                socket.getOutputStream().write(frame);
                in.skipNBytes(in.readInt());
                return true;
            } catch (IOException e) {
                return false; // another fault has stopped the node
            }
        }
    }

    /** Keeps a request, which begins with its length. */
    void add(NetworkPath path, byte[] frame) throws IOException {
        RaftNettyServerRequestProto request = RaftNettyServerRequestProto.parseFrom(
                ByteString.copyFrom(frame, Integer.BYTES, frame.length - Integer.BYTES));
        boolean isHeartbeat = request.hasAppendEntriesRequest()
                && request.getAppendEntriesRequest().getEntriesCount() == 0;
        Kind kind = new Kind(
                path,
                isHeartbeat
                        ? "HEARTBEAT"
                        : request.getRaftNettyServerRequestCase().name().replace("REQUEST", ""));
        synchronized (this) {
            Deque<Copy> kept = copies.computeIfAbsent(kind, unused -> new ArrayDeque<>());
            if (kept.size() == MAX_PER_TYPE) {
                kept.removeLast();
            }
            kept.addLast(new Copy(kind, frame));
        }
    }

    /** {@return the copies, sorted by path and type} */
    public synchronized List<Copy> all() {
        return copies.values().stream()
                .flatMap(Deque::stream)
                .sorted(Comparator.comparing(copy -> copy.kind.toString()))
                .toList();
    }
}
