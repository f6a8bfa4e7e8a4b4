package io.holdfast.bench.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.holdfast.v1.ListLocksRequest;
import io.holdfast.v1.ListLocksResponse;
import io.holdfast.v1.LockServiceGrpc;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Sends the encoded request to a real gRPC server. */
class LargeRequestsTest {
    private final AtomicInteger receivedBytes = new AtomicInteger();

    @SuppressWarnings("NullAway.Init") // each test starts it
    private Server server;

    private LockSystem.CrowdedPort portThatAnswers(Status status) throws IOException {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        server = NettyServerBuilder.forAddress(new InetSocketAddress(loopback, 0))
                .addService(new LockServiceGrpc.LockServiceImplBase() {
                    @Override
                    public void listLocks(ListLocksRequest request, StreamObserver<ListLocksResponse> answer) {
                        receivedBytes.set(request.getSerializedSize());
                        answer.onError(status.asRuntimeException());
                    }
                })
                .build()
                .start();
        return LargeRequests.grpc(new InetSocketAddress(loopback, server.getPort()));
    }

    @AfterEach
    void stop() throws InterruptedException {
        server.shutdownNow().awaitTermination();
    }

    @Test
    void the_server_receives_a_request_of_nearly_one_mebibyte() throws Exception {
        portThatAnswers(Status.INVALID_ARGUMENT).largestRequest().run();

        assertThat(receivedBytes.get()).isBetween(1023 << 10, 1024 << 10);
    }

    @Test
    void a_request_that_is_refused_for_another_reason_fails() throws IOException {
        LockSystem.CrowdedPort port = portThatAnswers(Status.RESOURCE_EXHAUSTED);

        assertThatThrownBy(() -> port.largestRequest().run()).hasMessage("the node answered RESOURCE_EXHAUSTED");
    }
}
