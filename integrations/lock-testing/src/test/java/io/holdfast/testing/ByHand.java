package io.holdfast.testing;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.holdfast.v1.AcquireRequest;
import io.holdfast.v1.ClusterServiceGrpc;
import io.holdfast.v1.GetNodeStatusRequest;
import io.holdfast.v1.LockServiceGrpc;
import io.holdfast.v1.Owner;
import io.holdfast.v1.RequestTag;
import java.nio.ByteBuffer;
import java.util.UUID;

/** Uses the public API of one fixed node, even if it is not the leader. A real client would switch to the leader. */
final class ByHand {
    private ByHand() {}

    /** Acquires a lock. Returns whether another node answered than the one that was asked. */
    static boolean isPassedOn(Channel channel, String token) {
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER), "Bearer " + token);
        var show = MetadataUtils.newAttachHeadersInterceptor(headers);
        UUID id = UUID.randomUUID();
        String answered = LockServiceGrpc.newBlockingStub(channel)
                .withInterceptors(show)
                .acquire(AcquireRequest.newBuilder()
                        .setName(id.toString())
                        .setOwner(Owner.newBuilder().setId("me"))
                        .setTtlMs(10_000)
                        .setTag(RequestTag.newBuilder()
                                .setId(ByteString.copyFrom(ByteBuffer.allocate(16)
                                        .putLong(id.getMostSignificantBits())
                                        .putLong(id.getLeastSignificantBits())
                                        .flip())))
                        .build())
                .getHeader()
                .getNodeId();
        String asked = ClusterServiceGrpc.newBlockingStub(channel)
                .withInterceptors(show)
                .getNodeStatus(GetNodeStatusRequest.getDefaultInstance())
                .getNodeId();
        return !answered.equals(asked);
    }
}
