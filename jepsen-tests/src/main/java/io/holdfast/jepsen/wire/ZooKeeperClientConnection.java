package io.holdfast.jepsen.wire;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.holdfast.support.client.JuteFrames;
import java.io.DataInputStream;
import java.io.IOException;
import java.time.Duration;
import org.apache.jute.BinaryInputArchive;
import org.apache.jute.Record;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.ZooDefs.OpCode;
import org.apache.zookeeper.proto.AuthPacket;
import org.apache.zookeeper.proto.ConnectRequest;
import org.apache.zookeeper.proto.ConnectResponse;
import org.apache.zookeeper.proto.ReplyHeader;
import org.apache.zookeeper.proto.RequestHeader;

/**
 * A connection to the ZooKeeper port, with one session. An answer is a reply with its header. A missing node is no
 * error.
 */
public final class ZooKeeperClientConnection extends PipelinedConnection {
    private static final int NOTIFICATION_XID = -1;
    private static final int PING_XID = -2;
    private static final int AUTH_XID = -4;

    /** Renews the session. */
    public static final WireRequest PING = frame(new RequestHeader(PING_XID, OpCode.ping));

    private volatile ConnectResponse session;

    // Only for the thread that reads.
    private boolean hasSession;

    /** Prepares a connection with a new session. */
    public ZooKeeperClientConnection(Traffic traffic, Duration sessionTimeout) {
        this(traffic, new ConnectResponse(0, (int) sessionTimeout.toMillis(), 0, new byte[16], false));
    }

    private ZooKeeperClientConnection(Traffic traffic, ConnectResponse session) {
        super(traffic);
        this.session = session;
    }

    /** {@return a connection that resumes the session of this one, or starts a new one if that has expired} */
    public ZooKeeperClientConnection successor(Traffic traffic) {
        return new ZooKeeperClientConnection(traffic, session);
    }

    /** {@return a request; all have the same xid, because replies arrive in order} */
    public static WireRequest request(int opCode, Record body) {
        return frame(new RequestHeader(1, opCode), body);
    }

    /** {@return the request that ends the session} */
    public static WireRequest closeSession() {
        return frame(new RequestHeader(1, OpCode.closeSession));
    }

    /** {@return whether a reply says that its node does not exist} */
    public static boolean isMissing(ByteString reply) throws IOException {
        return header(reply).getErr() == Code.NONODE.intValue();
    }

    private static WireRequest frame(Record... records) {
        return WireRequest.of(ByteString.copyFrom(JuteFrames.frame(records)));
    }

    private static ReplyHeader header(ByteString reply) throws IOException {
        ReplyHeader header = new ReplyHeader();
        header.deserialize(BinaryInputArchive.getArchive(reply.newInput()), "header");
        return header;
    }

    @Override
    void greet(WireCredentials credentials, Duration timeout) throws IOException {
        ConnectResponse known = session;
        var unused = call(
                frame(new ConnectRequest(0, 0, known.getTimeOut(), known.getSessionId(), known.getPasswd(), false)),
                timeout);
        unused = call(
                frame(
                        new RequestHeader(AUTH_XID, OpCode.auth),
                        new AuthPacket(
                                0, "digest", (credentials.principal() + ":" + credentials.token()).getBytes(UTF_8))),
                timeout);
    }

    @Override
    void read(DataInputStream input) throws IOException {
        int length = input.readInt();
        input.mark(Integer.BYTES);
        if (input.readInt() == NOTIFICATION_XID) {
            input.skipNBytes(length - (long) Integer.BYTES);
            return;
        }
        input.reset();
        ByteString frame = beginning(input, length);
        if (hasSession) {
            int error = header(frame).getErr();
            answer(error != 0 && error != Code.NONODE.intValue(), frame);
            return;
        }
        ConnectResponse reply = new ConnectResponse();
        reply.deserialize(BinaryInputArchive.getArchive(frame.newInput()), "connect");
        hasSession = reply.getTimeOut() > 0;
        session = hasSession ? reply : new ConnectResponse(0, session.getTimeOut(), 0, new byte[16], false);
        answer(!hasSession, ByteString.copyFromUtf8("the session has expired"));
    }
}
