package io.holdfast.server.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.grpc.Server;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyServerBuilder;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.Bytes;
import io.holdfast.server.access.AccessControl;
import io.holdfast.server.access.AuditLog;
import io.holdfast.server.access.PortSecurity;
import io.holdfast.server.grpc.Requests;
import io.holdfast.server.grpc.TestPort;
import io.holdfast.server.net.ClientLimits;
import io.holdfast.server.routing.Cluster;
import io.holdfast.v1.ChangeJobResponse;
import io.holdfast.v1.JobRun;
import io.holdfast.v1.JobServiceGrpc;
import io.holdfast.v1.ReportJobRequest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** A job releases its lock after its report, so the report must not get an error that the client retries. */
class JobEndpointTest {
    @Test
    void a_report_is_refused_for_good_if_the_leader_has_a_version_without_jobs() throws IOException {
        Server leader = NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                .build()
                .start();
        try (TestPort follower = new TestPort("n2")) {
            follower.cluster.add(new Cluster.Member("n1", "127.0.0.1:" + leader.getPort(), "127.0.0.1:1"));
            follower.cluster.isLedBy("n1");

            StatusRuntimeException failure = catchThrowableOfType(StatusRuntimeException.class, () -> report(follower));

            assertThat(TestPort.infoOf(failure).getReason()).isEqualTo("FEATURE_LEVEL_TOO_LOW");
            assertThat(failure.getStatus().getDescription()).contains("the leader n1", "upgrade all nodes");
        } finally {
            leader.shutdownNow();
        }
    }

    @Test
    void a_client_at_its_limit_of_requests_can_report_the_end_of_its_job() {
        ClientLimits oneRequest = new ClientLimits(Optional.empty(), Optional.of(1), 64 << 20, () -> 0);
        try (TestPort port =
                TestPort.leading(PortSecurity.plain(new AccessControl(Optional.empty(), AuditLog.NONE), oneRequest))) {
            var unused = port.locks().acquire(Requests.acquire("backup", "A").build());
            port.store.answerNext(new Outcome.KeyspaceReply(new Bytes("")));

            assertThat(report(port).getIsUnchanged()).isFalse();
            assertThat(oneRequest.refusedRequests()).isZero();
        }
    }

    private static ChangeJobResponse report(TestPort port) {
        return JobServiceGrpc.newBlockingStub(port.channel)
                .reportJob(ReportJobRequest.newBuilder()
                        .setName("backup")
                        .setOwnerId("A")
                        .setTag(Requests.acquire("backup", "A").getTag())
                        .setToken(65_536)
                        .setResult(JobRun.Result.SUCCESS)
                        .build());
    }
}
