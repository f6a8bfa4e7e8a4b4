package io.holdfast.server.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.server.routing.LeaderPath;
import io.holdfast.v1.AnswerHeader;
import io.holdfast.v1.GetLockRequest;
import io.holdfast.v1.ListLocksRequest;
import io.holdfast.v1.LockServiceGrpc;
import io.holdfast.v1.OpenSessionRequest;
import io.holdfast.v1.RenewLeasesRequest;
import io.holdfast.v1.RenewLeasesResponse;
import java.util.OptionalLong;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class StaleReadTest {
    private final TestPort port = TestPort.leading();

    @AfterEach
    void close() {
        port.close();
    }

    @Test
    void a_stale_answer_reports_its_maximum_age() {
        port.store.wasCurrent(OptionalLong.of(1_234));

        assertThat(get(true).getAgeMs()).isEqualTo(1_234);
        assertThat(list(true).getAgeMs()).isEqualTo(1_234);
    }

    @Test
    void a_stale_answer_has_no_age_if_the_node_does_not_know_it() {
        assertThat(get(true).hasAgeMs()).isFalse();
        assertThat(list(true).hasAgeMs()).isFalse();
    }

    @Test
    void a_linearizable_answer_has_no_age() {
        port.store.wasCurrent(OptionalLong.of(0));

        assertThat(get(false).hasAgeMs()).isFalse();
        assertThat(list(false).hasAgeMs()).isFalse();
    }

    @Test
    void slow_stale_reads_do_not_delay_the_renewal_of_a_session_with_locks() {
        port.sessions()
                .openSession(OpenSessionRequest.newBuilder()
                        .setSessionId(Requests.id(1))
                        .setTtlMs(10_000)
                        .build());
        Semaphore blocked = new Semaphore(0);
        Semaphore continued = new Semaphore(0);
        port.store.beforeStaleRead = () -> {
            blocked.release();
            continued.acquireUninterruptibly();
        };
        try {
            for (int i = 0; i < LeaderPath.READ_THREADS; i++) {
                var unused = LockServiceGrpc.newFutureStub(port.channel)
                        .getLock(GetLockRequest.newBuilder()
                                .setName("a")
                                .setStale(true)
                                .build());
            }
            blocked.acquireUninterruptibly(LeaderPath.READ_THREADS);

            RenewLeasesResponse renewed = port.sessions()
                    .withDeadlineAfter(20, TimeUnit.SECONDS)
                    .renewLeases(RenewLeasesRequest.newBuilder()
                            .addSessionIds(Requests.id(1))
                            .addSessionHolds(RenewLeasesRequest.SessionHold.newBuilder()
                                    .setName("a")
                                    .setToken(5))
                            .build());

            assertThat(renewed.getGoneSessionsList()).isEmpty();
            assertThat(renewed.getSessionHolds().getGoneList()).containsExactly(0);
        } finally {
            continued.release(LeaderPath.READ_THREADS);
        }
    }

    private AnswerHeader get(boolean stale) {
        return port.locks()
                .getLock(
                        GetLockRequest.newBuilder().setName("a").setStale(stale).build())
                .getHeader();
    }

    private AnswerHeader list(boolean stale) {
        return port.locks()
                .listLocks(ListLocksRequest.newBuilder().setStale(stale).build())
                .getHeader();
    }
}
