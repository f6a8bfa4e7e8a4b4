package io.holdfast.statemachine.ratis.wire;

import java.io.IOException;
import org.apache.ratis.proto.netty.NettyProtos.RaftNettyServerReplyProto;

/** Checks who has sent a reply, before its content is used. */
@FunctionalInterface
public interface ReplyCheck {
    /**
     * Checks a reply or refusal.
     *
     * @throws IOException if it is not from the node that was asked. The connection must be closed then
     */
    void check(RaftNettyServerReplyProto reply) throws IOException;

    /** Is called for each note that further bytes of the request have arrived. */
    default void progressed() {}
}
