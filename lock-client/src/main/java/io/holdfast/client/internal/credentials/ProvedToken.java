package io.holdfast.client.internal.credentials;

import com.google.protobuf.Empty;
import io.grpc.CallCredentials;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.protobuf.ProtoUtils;
import io.holdfast.client.spi.Endpoints;
import java.net.ConnectException;
import java.net.SocketAddress;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Adds the access token to the calls of one channel, but only on a connection whose server has shown the id of the
 * cluster. Thread safe.
 *
 * <p>Without TLS, nothing else tells a member from another server at its address, as behind a forwarded port.
 */
public final class ProvedToken extends CallCredentials {
    private static final MethodDescriptor<Empty, Empty> HEALTH_CHECK = MethodDescriptor.newBuilder(
                    ProtoUtils.marshaller(Empty.getDefaultInstance()),
                    ProtoUtils.marshaller(Empty.getDefaultInstance()))
            .setType(MethodDescriptor.MethodType.UNARY)
            .setFullMethodName("grpc.health.v1.Health/Check")
            .build();

    private static final long LIMIT_SECONDS = 3;

    private final Supplier<String> expectedId;
    private final Supplier<Metadata> token;
    private final Supplier<Channel> channel;

    // Guarded by this object's monitor. A connection is known by its local address.
    private @Nullable SocketAddress askedOn;
    private CompletableFuture<String> shownId = CompletableFuture.completedFuture("");

    /**
     * Creates credentials that have asked no server yet.
     *
     * @param expectedId the id of the cluster that has announced the address
     * @param token the header with the present access token
     * @param channel the channel that uses these credentials, without what adds them
     */
    public ProvedToken(Supplier<String> expectedId, Supplier<Metadata> token, Supplier<Channel> channel) {
        this.expectedId = expectedId;
        this.token = token;
        this.channel = channel;
    }

    @Override
    public void applyRequestMetadata(RequestInfo call, Executor executor, MetadataApplier applier) {
        String expected = expectedId.get();
        var unused = idOn(call.getTransportAttrs().get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR), expected)
                .thenAccept(shown -> {
                    if (!shown.isEmpty() && shown.equals(expected)) {
                        applier.apply(token.get());
                    } else {
                        // The type of the cause tells callers that no request was sent.
                        applier.fail(Status.UNAVAILABLE.withCause(new ConnectException(
                                "the server there has not shown the id of the cluster, so it gets no access token")));
                    }
                });
    }

    /** Asks again after a wrong answer, because a node that has just started may not know its id yet. */
    private CompletableFuture<String> idOn(@Nullable SocketAddress connection, String expected) {
        CompletableFuture<String> answer = new CompletableFuture<>();
        synchronized (this) {
            if (connection != null
                    && connection.equals(askedOn)
                    && shownId.getNow(expected).equals(expected)) {
                return shownId;
            }
            askedOn = connection;
            shownId = answer;
        }
        // Outside of the caller's context, because other calls wait for the answer too.
        Context.ROOT.run(() -> ask(answer));
        return answer;
    }

    private void ask(CompletableFuture<String> answer) {
        ClientCall<Empty, Empty> check = channel.get()
                .newCall(HEALTH_CHECK, CallOptions.DEFAULT.withDeadlineAfter(LIMIT_SECONDS, TimeUnit.SECONDS));
        check.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onHeaders(Metadata headers) {
                        answer.complete(Objects.requireNonNullElse(headers.get(Endpoints.CLUSTER_ID), ""));
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        answer.complete("");
                    }
                },
                new Metadata());
        check.request(1);
        check.sendMessage(Empty.getDefaultInstance());
        check.halfClose();
    }
}
