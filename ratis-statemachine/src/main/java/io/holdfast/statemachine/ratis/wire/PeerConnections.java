package io.holdfast.statemachine.ratis.wire;

import java.io.Closeable;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.Collection;
import java.util.Deque;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import org.apache.ratis.proto.netty.NettyProtos.RaftNettyServerReplyProto;
import org.apache.ratis.proto.netty.NettyProtos.RaftNettyServerRequestProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends requests to the other members, and reuses connections. There are as many connections to a member as
 * simultaneous requests. Thread safe.
 */
final class PeerConnections implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(PeerConnections.class);

    private final Map<RaftPeerId, String> addresses = new ConcurrentHashMap<>();
    private final Map<RaftPeerId, Deque<PeerConnection>> idle = new ConcurrentHashMap<>();
    private final Map<PeerConnection, RaftPeerId> all = new ConcurrentHashMap<>();
    private final PeerTls tls;
    private final Duration connectTimeout;
    private volatile boolean isClosed;

    /**
     * Creates no connection yet.
     *
     * @param tls encrypts the connections
     * @param connectTimeout the longest time to wait for a new connection
     */
    PeerConnections(PeerTls tls, Duration connectTimeout) {
        this.tls = tls;
        this.connectTimeout = connectTimeout;
    }

    /** Sets the addresses of members. */
    void setAddresses(Collection<RaftPeer> peers) {
        peers.forEach(peer -> addresses.put(peer.getId(), peer.getAddress()));
    }

    /**
     * Sends a request to a member and waits for the reply.
     *
     * @param member a member whose address is {@linkplain #setAddresses known}
     * @param request a request that may arrive twice
     * @param timeout the longest time to wait for the reply
     * @param sender checks who has sent the reply. After a wrong one the address is resolved again
     * @return the reply
     * @throws IOException if there is no reply, or the member refuses the request
     */
    RaftNettyServerReplyProto ask(
            RaftPeerId member, RaftNettyServerRequestProto request, Duration timeout, ReplyCheck sender)
            throws IOException {
        PeerConnection kept = idle(member).pollFirst();
        if (kept != null) {
            try {
                return ask(member, kept, request, timeout, sender);
            } catch (RefusedException e) {
                throw e;
            } catch (SocketTimeoutException e) {
                closeIdle(member); // the other connections to this member are probably interrupted, too
                throw e;
            } catch (IOException e) {
                LOG.debug("{} has closed the connection since the last request", member, e);
                closeIdle(member);
            }
        }
        return ask(member, open(member), request, timeout, sender);
    }

    private RaftNettyServerReplyProto ask(
            RaftPeerId member,
            PeerConnection connection,
            RaftNettyServerRequestProto request,
            Duration timeout,
            ReplyCheck sender)
            throws IOException {
        try {
            RaftNettyServerReplyProto reply = connection.ask(request, timeout, sender);
            idle(member).addFirst(connection);
            return reply;
        } catch (RefusedException e) {
            idle(member).addFirst(connection);
            throw e;
        } catch (IOException e) {
            if (close(connection)) {
                throw e;
            }
            throw new SocketTimeoutException("this node closed the connection to " + member);
        }
    }

    /** {@return a connection for the caller alone, who must {@linkplain #discard discard} it} */
    PeerConnection take(RaftPeerId member) throws IOException {
        PeerConnection kept = idle(member).pollFirst();
        return kept != null ? kept : open(member);
    }

    /** Closes a connection, and the unused ones to the same member, which are probably interrupted too. */
    void discard(RaftPeerId member, PeerConnection connection) {
        close(connection);
        closeIdle(member);
    }

    private Deque<PeerConnection> idle(RaftPeerId member) {
        return idle.computeIfAbsent(member, id -> new ConcurrentLinkedDeque<>());
    }

    private PeerConnection open(RaftPeerId member) throws IOException {
        String address = addresses.get(member);
        if (address == null) {
            throw new IOException("the address of node " + member + " is unknown");
        }
        PeerConnection connection = PeerConnection.open(address, tls, connectTimeout);
        all.put(connection, member);
        if (isClosed) {
            close(connection);
            throw new IOException("this node is closed");
        }
        return connection;
    }

    /** Closes the connections to a member that no thread uses. */
    private void closeIdle(RaftPeerId member) {
        Deque<PeerConnection> connections = idle(member);
        for (PeerConnection connection = connections.pollFirst();
                connection != null;
                connection = connections.pollFirst()) {
            close(connection);
        }
    }

    /** Closes all connections to a member. Threads that wait for its reply get an exception. */
    void closeAll(RaftPeerId member) {
        idle(member).clear();
        all.forEach((connection, peer) -> {
            if (peer.equals(member)) {
                close(connection);
            }
        });
    }

    /** {@return whether the connection was still open} */
    private boolean close(PeerConnection connection) {
        boolean wasOpen = all.remove(connection) != null;
        try {
            connection.close();
        } catch (IOException e) {
            LOG.debug("A connection did not close cleanly", e);
        }
        return wasOpen;
    }

    /** Closes all connections. Threads that wait for a reply get an exception. */
    @Override
    public void close() {
        isClosed = true;
        all.keySet().forEach(this::close);
    }
}
