package io.holdfast.jepsen.network;

import org.apache.ratis.proto.netty.NettyProtos.RaftNettyServerRequestProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;

/** The kinds of requests that nodes send to the Raft ports of others. */
public enum PeerRequest {
    /** Requests a vote. */
    VOTE,
    /** Appends log entries. */
    APPEND,
    /** Appends nothing, and only shows that the leader is alive. */
    HEARTBEAT,
    /** Sends a piece of a snapshot, except the last one. */
    SNAPSHOT,
    /** Sends the last piece of a snapshot. */
    SNAPSHOT_END,
    /** Anything else. */
    OTHER;

    /** {@return the kind of a message that starts at an offset} */
    static PeerRequest of(byte[] frame, int offset) throws InvalidProtocolBufferException {
        RaftNettyServerRequestProto request =
                RaftNettyServerRequestProto.parseFrom(ByteString.copyFrom(frame, offset, frame.length - offset));
        return switch (request.getRaftNettyServerRequestCase()) {
            case REQUESTVOTEREQUEST -> VOTE;
            case APPENDENTRIESREQUEST -> request.getAppendEntriesRequest().getEntriesCount() == 0 ? HEARTBEAT : APPEND;
            case INSTALLSNAPSHOTREQUEST ->
                request.getInstallSnapshotRequest().getSnapshotChunk().getDone() ? SNAPSHOT_END : SNAPSHOT;
            default -> OTHER;
        };
    }
}
