package io.holdfast.support.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.apache.jute.BinaryInputArchive;
import org.apache.jute.Record;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooDefs.OpCode;
import org.apache.zookeeper.proto.AuthPacket;
import org.apache.zookeeper.proto.ConnectRequest;
import org.apache.zookeeper.proto.ConnectResponse;
import org.apache.zookeeper.proto.CreateRequest;
import org.apache.zookeeper.proto.CreateResponse;
import org.apache.zookeeper.proto.DeleteRequest;
import org.apache.zookeeper.proto.ExistsRequest;
import org.apache.zookeeper.proto.ExistsResponse;
import org.apache.zookeeper.proto.GetChildrenRequest;
import org.apache.zookeeper.proto.GetChildrenResponse;
import org.apache.zookeeper.proto.ReplyHeader;
import org.apache.zookeeper.proto.RequestHeader;

/**
 * A ZooKeeper client that renews its session only while it is called, so that a load can abandon a lock. After a lost
 * connection, it resumes the session at the next node. Used by one thread.
 */
public final class KeeperSession {

    private static final int NOTIFICATION_XID = -1;
    private static final int PING_XID = -2;
    private static final int AUTH_XID = -4;
    private static final int PING_MILLIS = 700;

    private final List<String> nodes;
    private final Duration timeout;
    private final int replyMillis;
    private final Optional<String> login;
    private int node;
    private Socket socket = new Socket();
    private DataInputStream input = new DataInputStream(InputStream.nullInputStream());
    private ConnectResponse session = new ConnectResponse(0, 0, 0, new byte[16], false);
    private int lastXid;
    private long lastZxid;
    private boolean isNotified;

    /**
     * Prepares a client that starts at one of these addresses.
     *
     * @param timeout of the session
     * @param replyTimeout after this time without a reply, the connection counts as lost
     * @param login user:password for the scheme {@code digest}
     */
    public KeeperSession(
            List<String> nodes, int firstNode, Duration timeout, Duration replyTimeout, Optional<String> login) {
        this.timeout = timeout;
        this.replyMillis = (int) replyTimeout.toMillis();
        this.login = login;
        this.nodes = nodes;
        this.node = firstNode;
    }

    private interface Call<T> {
        T run() throws IOException, KeeperException;
    }

    /** Opens a new session at the next node, and lets the last one expire. */
    public void open() throws IOException, KeeperException {
        session = new ConnectResponse(0, 0, 0, new byte[16], false);
        socket.close();
        connected(() -> true);
    }

    /** Makes a call once. If it fails with an {@link IOException}, its outcome is unknown. */
    private <T> T connected(Call<T> call) throws IOException, KeeperException {
        try {
            if (socket.isClosed()) {
                connect();
            }
            return call.run();
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }

    /** Makes a call that changes nothing, and tries another node if it fails. */
    private <T> T repeated(Call<T> call) throws IOException, KeeperException {
        try {
            return connected(call);
        } catch (IOException e) {
            return connected(call);
        }
    }

    private void connect() throws IOException, KeeperException {
        String[] address = nodes.get(++node % nodes.size()).split(":", 2);
        socket = new Socket();
        socket.setTcpNoDelay(true);
        socket.setSoTimeout(replyMillis);
        socket.connect(new InetSocketAddress(address[0], Integer.parseInt(address[1])), replyMillis);
        input = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
        send(new ConnectRequest(
                0, lastZxid, (int) timeout.toMillis(), session.getSessionId(), session.getPasswd(), false));
        ConnectResponse reply = read(new ConnectResponse(), receive());
        if (reply.getTimeOut() <= 0) {
            socket.close();
            throw new KeeperException.SessionExpiredException();
        }
        session = reply;
        if (login.isPresent()) {
            var unused = call(
                    AUTH_XID,
                    OpCode.auth,
                    new AuthPacket(0, "digest", login.get().getBytes(UTF_8)));
        }
    }

    /** {@return the timeout that the server has granted to the session} */
    public Duration grantedTimeout() {
        return Duration.ofMillis(session.getTimeOut());
    }

    /** Renews the session. */
    public void ping() throws IOException, KeeperException {
        var unused = connected(() -> call(PING_XID, OpCode.ping));
    }

    /** Closes the connection, and leaves the session to expire. */
    public void disconnect() throws IOException {
        socket.close();
    }

    /** Creates a node, and its parents as containers. Returns its path. */
    public String create(String path, CreateMode mode) throws IOException, KeeperException {
        CreateRequest request = new CreateRequest(path, new byte[0], ZooDefs.Ids.OPEN_ACL_UNSAFE, mode.toFlag());
        while (true) {
            try {
                return connected(() -> read(new CreateResponse(), call(++lastXid, OpCode.create, request)))
                        .getPath();
            } catch (KeeperException.NodeExistsException e) {
                return path; // another client has created this parent
            } catch (KeeperException.NoNodeException e) {
                var unused = create(path.substring(0, path.lastIndexOf('/')), CreateMode.CONTAINER);
            }
        }
    }

    /** Deletes a node. */
    public void delete(String path) throws IOException, KeeperException {
        var unused = connected(() -> call(++lastXid, OpCode.delete, new DeleteRequest(path, -1)));
    }

    /** Ends the session, which deletes its nodes. */
    public void close() throws IOException, KeeperException {
        var unused = connected(() -> call(++lastXid, OpCode.closeSession));
        socket.close();
    }

    /** {@return the names of the children of a node} */
    public List<String> children(String path) throws IOException, KeeperException {
        GetChildrenRequest request = new GetChildrenRequest(path, false);
        return repeated(() -> read(new GetChildrenResponse(), call(++lastXid, OpCode.getChildren, request)))
                .getChildren();
    }

    /** {@return the mzxid of a node; empty if it does not exist} */
    public OptionalLong mzxid(String path) throws IOException, KeeperException {
        return repeated(() -> exists(path, false));
    }

    private OptionalLong exists(String path, boolean watch) throws IOException, KeeperException {
        try {
            return OptionalLong.of(
                    read(new ExistsResponse(), call(++lastXid, OpCode.exists, new ExistsRequest(path, watch)))
                            .getStat()
                            .getMzxid());
        } catch (KeeperException.NoNodeException e) {
            return OptionalLong.empty();
        }
    }

    /**
     * Waits for a notification about a node, and pings meanwhile.
     *
     * @param deadlineNanos in terms of {@link System#nanoTime()}
     * @return false if the deadline has passed first
     */
    public boolean awaitDeletion(String path, long deadlineNanos) throws IOException, KeeperException {
        return repeated(() -> {
            isNotified = false;
            if (exists(path, true).isEmpty()) {
                return true;
            }
            while (!isNotified) {
                long leftMillis =
                        Duration.ofNanos(deadlineNanos - System.nanoTime()).toMillis();
                if (leftMillis <= 0) {
                    return false;
                }
                if (hasFrameWithin((int) Math.min(leftMillis, PING_MILLIS))) {
                    isNotified = read(new ReplyHeader(), receive()).getXid() == NOTIFICATION_XID;
                } else {
                    var unused = call(PING_XID, OpCode.ping);
                }
            }
            return true;
        });
    }

    private boolean hasFrameWithin(int millis) throws IOException {
        socket.setSoTimeout(millis);
        try {
            input.mark(1);
            var unused = input.readByte();
            input.reset();
            return true;
        } catch (SocketTimeoutException e) {
            return false;
        } finally {
            socket.setSoTimeout(replyMillis);
        }
    }

    /** {@return the body of the reply} */
    private BinaryInputArchive call(int xid, int opCode, Record... body) throws IOException, KeeperException {
        RequestHeader header = new RequestHeader(xid, opCode);
        send(body.length == 0 ? new Record[] {header} : new Record[] {header, body[0]});
        while (true) {
            BinaryInputArchive frame = receive();
            ReplyHeader reply = read(new ReplyHeader(), frame);
            if (reply.getXid() == NOTIFICATION_XID) {
                isNotified = true;
            } else if (reply.getXid() != xid) {
                throw new IllegalStateException("the reply to request " + xid + " has xid " + reply.getXid());
            } else if (reply.getErr() != 0) {
                throw KeeperException.create(KeeperException.Code.get(reply.getErr()));
            } else {
                lastZxid = Math.max(lastZxid, reply.getZxid());
                return frame;
            }
        }
    }

    private void send(Record... records) throws IOException {
        socket.getOutputStream().write(JuteFrames.frame(records));
    }

    private BinaryInputArchive receive() throws IOException {
        byte[] frame = new byte[input.readInt()];
        input.readFully(frame);
        return BinaryInputArchive.getArchive(new ByteArrayInputStream(frame));
    }

    private static <R extends Record> R read(R record, BinaryInputArchive frame) throws IOException {
        record.deserialize(frame, "record");
        return record;
    }
}
