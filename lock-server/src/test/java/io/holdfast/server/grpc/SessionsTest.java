package io.holdfast.server.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.server.proposer.NoAnswerException;
import io.holdfast.v1.GetSessionRequest;
import io.holdfast.v1.KeepAliveRequest;
import io.holdfast.v1.KeepAliveResponse;
import io.holdfast.v1.OpenSessionRequest;
import io.holdfast.v1.RenewLeasesRequest;
import io.holdfast.v1.RenewLeasesResponse;
import io.holdfast.v1.RenewRequest;
import io.holdfast.v1.RevokeRequest;
import io.holdfast.v1.Session;
import io.holdfast.v1.SessionServiceGrpc;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Sessions are shown, and kept alive over one stream. */
class SessionsTest {
    private static final ByteString ONE = Requests.id(1);
    private static final ByteString TWO = Requests.id(2);

    private final TestPort port = TestPort.leading();
    private final Replies<KeepAliveResponse> replies = new Replies<>();

    @AfterEach
    void close() {
        port.close();
    }

    @Test
    void a_session_is_shown_to_a_client_that_knows_its_id() {
        open(ONE, 30_000);
        var unused = port.locks()
                .acquire(Requests.acquire("a", "A")
                        .setOwner(Requests.session(ONE))
                        .setTtlMs(0)
                        .build());

        Session session = port.sessions()
                .getSession(GetSessionRequest.newBuilder().setSessionId(ONE).build())
                .getSession();

        assertThat(session.getSessionId()).isEqualTo(ONE);
        assertThat(session.getTtlMs()).isEqualTo(30_000);
        assertThat(session.getHolds()).isOne();
        assertThat(session.getHandle()).matches("[0-9a-f]{16}");
        StatusRuntimeException gone = catchThrowableOfType(
                StatusRuntimeException.class,
                () -> port.sessions()
                        .getSession(
                                GetSessionRequest.newBuilder().setSessionId(TWO).build()));
        assertThat(TestPort.infoOf(gone).getReason()).isEqualTo("NO_SUCH_SESSION");
    }

    @Test
    void a_stream_renews_all_sessions_of_a_client_and_names_the_ended_ones() throws Exception {
        open(ONE, 10_000);
        StreamObserver<KeepAliveRequest> stream = stream();

        stream.onNext(renewal(1, ONE, TWO));
        stream.onNext(renewal(2, ONE));

        KeepAliveResponse first = replies.next();
        assertThat(first.getNumber()).isOne();
        assertThat(first.getLeases().getGoneSessionsList()).containsExactly(TWO);
        assertThat(first.getLeases().getHeader().getNodeId()).isEqualTo("n1");
        assertThat(replies.next().getNumber()).isEqualTo(2);
        stream.onCompleted();
        assertThat(replies.end()).isEqualTo("completed");
    }

    @Test
    void holds_are_renewed_together_and_ended_ones_are_named_by_their_positions() {
        open(ONE, 10_000);
        long first = hold("a", "A");
        port.store.passTo(9_000_000_000L);

        RenewLeasesResponse answer = port.sessions()
                .renewLeases(RenewLeasesRequest.newBuilder()
                        .addSessionIds(ONE)
                        .addHolds(renewal("a", "A", first + 1))
                        .addHolds(renewal("a", "A", first))
                        .addHolds(renewal("nobody holds it", "A", 0))
                        .build());
        port.store.passTo(18_000_000_000L);

        assertThat(answer.getGoneHoldsList()).containsExactly(0, 2);
        assertThat(answer.getGoneSessionsList()).isEmpty();
        assertThat(port.store.readStale(table -> table.leaseCount()).value()).isEqualTo(2);
    }

    @Test
    void the_holder_of_a_lock_that_is_revoked_learns_it_with_its_renewal() {
        long token = hold("a", "A");
        var unused = port.locks()
                .revoke(RevokeRequest.newBuilder()
                        .setName("a")
                        .setIfToken(token)
                        .setTag(Requests.tag())
                        .setGraceMs(5_000)
                        .setReason("maintenance")
                        .build());

        RenewLeasesResponse answer = port.sessions()
                .renewLeases(RenewLeasesRequest.newBuilder()
                        .addHolds(renewal("nobody holds it", "A", 0))
                        .addHolds(renewal("a", "A", token))
                        .build());

        assertThat(answer.getRevokingList()).singleElement().satisfies(it -> {
            assertThat(it.getHold()).isOne();
            assertThat(it.getNotice().getReason()).isEqualTo("maintenance");
        });
    }

    private long hold(String name, String owner) {
        return port.locks()
                .acquire(Requests.acquire(name, owner).build())
                .getGranted()
                .getToken();
    }

    private static RenewRequest renewal(String name, String owner, long token) {
        return RenewRequest.newBuilder()
                .setName(name)
                .setOwnerId(owner)
                .setToken(token)
                .setTtlMs(10_000)
                .build();
    }

    @Test
    void a_message_is_answered_before_the_next_is_read() throws Exception {
        open(ONE, 10_000);
        var first = port.store.answerNextLater();
        StreamObserver<KeepAliveRequest> stream = stream();

        stream.onNext(renewal(1, ONE));
        stream.onNext(renewal(2, ONE));
        stream.onCompleted();
        assertThat(replies.answers.poll(100, TimeUnit.MILLISECONDS)).isNull();
        assertThat(port.store.commands)
                .filteredOn(Command.RenewSessions.class::isInstance)
                .hasSize(1);
        first.complete(
                new io.holdfast.server.proposer.ReplicatedStore.Answer<>(new Outcome.SessionsRenewed(List.of()), 9, 9));

        assertThat(replies.next().getLeases().getHeader().getAppliedIndex()).isEqualTo(9);
        assertThat(replies.next().getNumber()).isEqualTo(2);
        assertThat(replies.end()).isEqualTo("completed");
    }

    @Test
    void an_invalid_renewal_ends_the_stream_with_its_error() throws Exception {
        StreamObserver<KeepAliveRequest> stream = stream();

        stream.onNext(renewal(1, ByteString.copyFromUtf8("short")));

        assertThat(replies.end()).isEqualTo("INVALID_FIELD");
        assertThat(port.store.commands).isEmpty();
    }

    @Test
    void a_renewal_that_cannot_be_executed_ends_the_stream_so_that_the_client_tries_another_node() throws Exception {
        StreamObserver<KeepAliveRequest> stream = stream();
        port.store.failNext(new NoAnswerException(NoAnswerException.Why.OUTCOME_UNKNOWN, "no majority"));

        stream.onNext(renewal(1, ONE));

        assertThat(replies.end()).isEqualTo("OUTCOME_UNKNOWN");
    }

    @Test
    void a_port_that_closes_ends_its_streams_and_does_not_wait_for_them() throws Exception {
        open(ONE, 10_000);
        StreamObserver<KeepAliveRequest> stream = stream();
        stream.onNext(renewal(1, ONE));
        assertThat(replies.next().getNumber()).isOne();

        long start = System.nanoTime();
        port.closePort(Duration.ofSeconds(60));

        assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(Duration.ofSeconds(30));
        assertThat(replies.end()).isEqualTo("SHUTTING_DOWN");
    }

    private StreamObserver<KeepAliveRequest> stream() {
        return SessionServiceGrpc.newStub(port.channel).keepAlive(replies);
    }

    private void open(ByteString id, long ttlMillis) {
        var unused = port.sessions()
                .openSession(OpenSessionRequest.newBuilder()
                        .setSessionId(id)
                        .setTtlMs(ttlMillis)
                        .build());
    }

    private static KeepAliveRequest renewal(long number, ByteString... ids) {
        return KeepAliveRequest.newBuilder()
                .setNumber(number)
                .setLeases(RenewLeasesRequest.newBuilder().addAllSessionIds(List.of(ids)))
                .build();
    }
}
