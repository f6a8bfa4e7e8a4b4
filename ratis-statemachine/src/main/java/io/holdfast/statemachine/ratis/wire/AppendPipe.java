package io.holdfast.statemachine.ratis.wire;

import java.io.IOException;
import java.util.OptionalLong;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.netty.NettyProtos.RaftNettyServerRequestProto;
import org.apache.ratis.protocol.RaftPeerId;

/**
 * A connection of the leader to one follower, on which requests do not wait for earlier replies. One thread sends, a
 * thread of this object receives, and any thread can close it.
 *
 * <p>Nodes of all versions answer the requests of a connection one after the other ({@link RaftPortListener}), so a
 * follower needs to know nothing of this.
 */
final class AppendPipe {
    private final RaftPeerId follower;
    private final PeerConnections connections;
    private final PeerConnection connection;
    private final PeerCheck check;

    /** Gets one call for each request, in their order, until the pipe fails. */
    interface Receiver {
        void replied(AppendPipe pipe, AppendEntriesReplyProto reply);

        void refused(AppendPipe pipe, RefusedException refusal);

        /** The oldest request is arriving slowly. This call comes before its reply, and can come several times. */
        void progressed(AppendPipe pipe);

        /** No further reply arrives. The pipe must be closed. */
        void failed(AppendPipe pipe, Exception failure);
    }

    AppendPipe(RaftPeerId follower, PeerConnections connections, PeerCheck check) throws IOException {
        this.follower = follower;
        this.connections = connections;
        this.connection = connections.take(follower);
        this.check = check;
    }

    /** Starts the thread that receives the replies. */
    void start(Receiver receiver) {
        ReplyCheck sender = check.ofRepliesFrom(follower.toString(), () -> receiver.progressed(this));
        Thread.ofPlatform().daemon().name("holdfast-raft-replies").start(() -> {
            try {
                while (true) {
                    receive(receiver, sender);
                }
            } catch (IOException | RuntimeException e) {
                receiver.failed(this, e);
            }
        });
    }

    private void receive(Receiver receiver, ReplyCheck sender) throws IOException {
        try {
            receiver.replied(this, connection.receive(sender).getAppendEntriesReply());
        } catch (RefusedException e) {
            receiver.refused(this, e);
        }
    }

    /** Sends a request. It waits if the follower does not read, until the pipe is closed. */
    void send(AppendEntriesRequestProto request) throws IOException {
        connection.send(RaftNettyServerRequestProto.newBuilder()
                .setAppendEntriesRequest(request)
                .setUnknownFields(check.header(OptionalLong.empty()))
                .build());
    }

    void close() {
        connections.discard(follower, connection);
    }
}
