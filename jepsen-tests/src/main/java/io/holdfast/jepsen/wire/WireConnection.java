package io.holdfast.jepsen.wire;

import com.google.protobuf.ByteString;
import io.grpc.ChannelCredentials;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.holdfast.v1.ClusterServiceGrpc;
import io.holdfast.v1.ClusterServiceGrpc.ClusterServiceBlockingStub;
import io.holdfast.v1.GetNodeStatusRequest;
import io.holdfast.v1.GetNodeStatusResponse;
import io.holdfast.v1.LockServiceGrpc;
import io.holdfast.v1.LockServiceGrpc.LockServiceBlockingStub;
import io.holdfast.v1.RequestTag;
import io.holdfast.v1.SessionServiceGrpc;
import io.holdfast.v1.SessionServiceGrpc.SessionServiceBlockingStub;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/** A gRPC connection to one node. Thread safe. */
public final class WireConnection implements AutoCloseable {
    private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(2);

    private final ManagedChannel channel;

    /**
     * Does not connect yet.
     *
     * @param endpoint host:port for clients
     */
    public WireConnection(String endpoint) {
        this(endpoint, Optional.of(HarnessToken.VALUE));
    }

    /**
     * Does the same with another access token, or with none.
     *
     * @param endpoint host:port for clients
     * @param token the access token
     */
    public WireConnection(String endpoint, Optional<String> token) {
        this(endpoint, token, InsecureChannelCredentials.create());
    }

    /** Does the same with other credentials for the channel, such as TLS. */
    public WireConnection(String endpoint, Optional<String> token, ChannelCredentials credentials) {
        channel = Grpc.newChannelBuilder(
                        "dns:///" + endpoint.replace("[", "%5B").replace("]", "%5D"), credentials)
                .disableRetry()
                .intercept(token.map(HarnessToken::sending).stream().toList())
                .build();
    }

    /** {@return the lock service of this node, with a timeout for each call} */
    public LockServiceBlockingStub locks(Duration timeout) {
        return LockServiceGrpc.newBlockingStub(channel).withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS);
    }

    /** {@return the session service of this node, with a timeout for each call} */
    public SessionServiceBlockingStub sessions(Duration timeout) {
        return SessionServiceGrpc.newBlockingStub(channel).withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS);
    }

    /** {@return the channel, for calls that the generated stubs cannot make} */
    public ManagedChannel channel() {
        return channel;
    }

    /** {@return the status of the node; empty if it does not answer} */
    public Optional<GetNodeStatusResponse> status() {
        return status(false, STATUS_TIMEOUT);
    }

    /** {@return the same with another timeout} */
    public Optional<GetNodeStatusResponse> statusWithin(Duration timeout) {
        return status(false, timeout);
    }

    /** {@return the status of the node with the digest of its state; empty if it does not answer} */
    public Optional<GetNodeStatusResponse> statusWithDigest() {
        return statusWithDigest(STATUS_TIMEOUT);
    }

    /** {@return the same for a large state, whose digest takes longer} */
    public Optional<GetNodeStatusResponse> statusWithDigest(Duration timeout) {
        return status(true, timeout);
    }

    private Optional<GetNodeStatusResponse> status(boolean digest, Duration timeout) {
        // After the death of a node, the channel waits longer and longer before it connects again.
        channel.resetConnectBackoff();
        ClusterServiceBlockingStub stub =
                ClusterServiceGrpc.newBlockingStub(channel).withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS);
        try {
            return Optional.of(stub.getNodeStatus(
                    GetNodeStatusRequest.newBuilder().setDigest(digest).build()));
        } catch (StatusRuntimeException e) {
            return Optional.empty();
        }
    }

    /** {@return a tag for a new request, issued at the lease time of this node; empty if it does not answer} */
    public Optional<RequestTag> newTag() {
        return status().map(status -> newTag(status.getLeaseTime()));
    }

    /** {@return a tag with a random id for a new request} */
    public static RequestTag newTag(long issuedAt) {
        UUID id = UUID.randomUUID();
        ByteBuffer bytes = ByteBuffer.allocate(16)
                .putLong(id.getMostSignificantBits())
                .putLong(id.getLeastSignificantBits())
                .flip();
        return RequestTag.newBuilder()
                .setId(ByteString.copyFrom(bytes))
                .setIssuedAt(issuedAt)
                .build();
    }

    @Override
    public void close() {
        channel.shutdownNow();
    }
}
