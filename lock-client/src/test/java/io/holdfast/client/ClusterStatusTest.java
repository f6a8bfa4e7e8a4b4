package io.holdfast.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Context;
import io.grpc.InsecureServerCredentials;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.okhttp.OkHttpServerBuilder;
import io.grpc.stub.StreamObserver;
import io.holdfast.v1.ClusterServiceGrpc;
import io.holdfast.v1.GetNodeStatusRequest;
import io.holdfast.v1.GetNodeStatusResponse;
import io.holdfast.v1.Member;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class ClusterStatusTest {
    /** One server plays both members. It is late for each request with the usual limit of a second. */
    private static final class BusyNode extends ClusterServiceGrpc.ClusterServiceImplBase {
        private final AtomicInteger answers = new AtomicInteger();
        private volatile int port;

        @Override
        public void getNodeStatus(GetNodeStatusRequest request, StreamObserver<GetNodeStatusResponse> out) {
            if (Objects.requireNonNull(Context.current().getDeadline()).timeRemaining(TimeUnit.SECONDS) <= 1) {
                out.onError(Status.DEADLINE_EXCEEDED.asRuntimeException());
                return;
            }
            out.onNext(GetNodeStatusResponse.newBuilder()
                    .setNodeId("n" + answers.incrementAndGet())
                    .setLeaderId("n1")
                    .addMembers(Member.newBuilder().setNodeId("n1").setEndpoint("127.0.0.1:" + port))
                    .addMembers(Member.newBuilder().setNodeId("n2").setEndpoint("localhost:" + port))
                    .build());
            out.onCompleted();
        }
    }

    @Test
    void members_that_only_a_late_answer_names_are_asked_too() throws Exception {
        BusyNode node = new BusyNode();
        Server server = OkHttpServerBuilder.forPort(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), InsecureServerCredentials.create())
                .addService(node)
                .build()
                .start();
        node.port = server.getPort();
        try (HoldfastClient client = HoldfastClient.builder()
                .endpoints(List.of("127.0.0.1:" + node.port))
                .timeout(Duration.ofMinutes(1))
                .build()) {
            assertThat(client.clusterStatus().nodes()).hasSize(2);
        } finally {
            server.shutdownNow();
        }
    }
}
