package io.holdfast.client;

import com.google.protobuf.ByteString;
import io.holdfast.client.internal.connect.Router;
import io.holdfast.client.internal.lease.LocalLease;
import io.holdfast.client.internal.lease.Watchdog;
import io.holdfast.client.internal.protocol.ProcessLabel;
import io.holdfast.client.internal.protocol.RequestFields;
import io.holdfast.client.internal.protocol.ResponseReader;
import io.holdfast.client.spi.ClientClock;
import io.holdfast.v1.CloseSessionRequest;
import io.holdfast.v1.CloseSessionResponse;
import io.holdfast.v1.GetSessionRequest;
import io.holdfast.v1.GetSessionResponse;
import io.holdfast.v1.ListSessionsRequest;
import io.holdfast.v1.ListSessionsResponse;
import io.holdfast.v1.OpenSessionRequest;
import io.holdfast.v1.OpenSessionResponse;
import io.holdfast.v1.RenewSessionsRequest;
import io.holdfast.v1.RenewSessionsResponse;
import io.holdfast.v1.SessionServiceGrpc;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Opens, shows and closes sessions. A session is one lease for all its locks and places in queues. Thread safe; calls block.
 */
public final class Sessions {
    private final Router router;
    private final ClientClock clock;
    private final double drift;
    private final Watchdog watchdog;

    Sessions(Router router, ClientClock clock, double drift, Watchdog watchdog) {
        this.router = router;
        this.clock = clock;
        this.drift = drift;
        this.watchdog = watchdog;
    }

    /**
     * Opens a session with a random id.
     *
     * @param ttl how long its lease lasts without a renewal, 100 ms to 24 h
     * @param label describes the session for people; if empty, people see user, host, process id and name of this program
     * @return the session
     * @throws HoldfastException if no leader answers in time, or the request is invalid
     * @throws InterruptedException if the thread is interrupted
     */
    public SessionInfo open(Duration ttl, String label) throws InterruptedException {
        return open(ttl, label, "", "");
    }

    /**
     * Opens a session with a random id and more details.
     *
     * @param ttl how long its lease lasts without a renewal, 100 ms to 24 h
     * @param label describes the session for people; if empty, people see user, host, process id and name of this program
     * @param metadata more information for administrators, up to 1,024 bytes
     * @param namespace the namespace whose limit of sessions counts; empty for none
     * @return the session
     * @throws HoldfastException if no leader answers in time, or the request is invalid
     * @throws InterruptedException if the thread is interrupted
     */
    public SessionInfo open(Duration ttl, String label, String metadata, String namespace) throws InterruptedException {
        OpenSessionRequest request = OpenSessionRequest.newBuilder()
                .setSessionId(RequestFields.randomId())
                .setTtlMs(ttl.toMillis())
                .setOwnerLabel(ProcessLabel.or(label))
                .setIssuedAt(router.leaseTime(router.timeout()))
                .setMetadata(RequestFields.text("metadata", metadata))
                .setNamespace(RequestFields.text("namespace", namespace))
                .build();
        return ResponseReader.session(
                router.callLeader(SessionServiceGrpc.getOpenSessionMethod(), request, OpenSessionResponse::getHeader)
                        .getSession());
    }

    /**
     * Renews a session once.
     *
     * @param id the session, 32 hexadecimal digits
     * @return whether it exists; otherwise its locks are lost
     * @throws HoldfastException if no leader answers in time, or the request is invalid
     * @throws InterruptedException if the thread is interrupted
     */
    public boolean renew(String id) throws InterruptedException {
        return renewal(id).response().getGoneCount() == 0;
    }

    private Router.Answered<RenewSessionsResponse> renewal(String id) throws InterruptedException {
        RenewSessionsRequest request = RenewSessionsRequest.newBuilder()
                .addSessionIds(RequestFields.id("session", id))
                .build();
        Router.Answered<RenewSessionsResponse> answered =
                router.call(SessionServiceGrpc.getRenewSessionsMethod(), request, 0, router.timeout());
        router.learn(answered.response().getHeader());
        return answered;
    }

    /**
     * Renews a session until the returned object is closed.
     *
     * @param session the session, as it was opened
     * @param listener is told about the loss of the session
     * @return tells whether the session is alive, and stops the renewal when it is closed
     * @throws HoldfastException.NoSuchSession if the session does not exist
     * @throws HoldfastException if no leader answers in time, or the request is invalid
     * @throws InterruptedException if the thread is interrupted
     */
    public SessionKeepAlive keepAlive(SessionInfo session, SessionListener listener) throws InterruptedException {
        Router.Answered<RenewSessionsResponse> answered = renewal(session.id());
        if (answered.response().getGoneCount() > 0) {
            throw new HoldfastException.NoSuchSession("the session does not exist or has expired");
        }
        LocalLease lease = new LocalLease(clock, drift, answered.sent(), session.ttl());
        return SessionKeepAlive.start(watchdog, session.id(), lease, listener);
    }

    /**
     * Returns a session, with its locks and the locks for which it waits.
     *
     * @param id the session, 32 hexadecimal digits
     * @return the session; empty if it does not exist
     * @throws HoldfastException if no leader answers in time, or the request is invalid
     * @throws InterruptedException if the thread is interrupted
     */
    public Optional<SessionDetails> get(String id) throws InterruptedException {
        GetSessionRequest request = GetSessionRequest.newBuilder()
                .setSessionId(RequestFields.id("session", id))
                .build();
        try {
            GetSessionResponse response =
                    router.callLeader(SessionServiceGrpc.getGetSessionMethod(), request, GetSessionResponse::getHeader);
            return Optional.of(new SessionDetails(
                    ResponseReader.session(response.getSession()),
                    response.getHoldsList().stream().map(ResponseReader::holder).toList(),
                    response.getWaitsList()));
        } catch (HoldfastException.NoSuchSession e) {
            return Optional.empty();
        }
    }

    /**
     * Lists all sessions, in no particular order. They are read in several steps, so the list is not a snapshot.
     *
     * @return the sessions
     * @throws HoldfastException if no leader answers in time
     * @throws InterruptedException if the thread is interrupted
     */
    public List<SessionInfo> list() throws InterruptedException {
        List<SessionInfo> all = new ArrayList<>();
        ByteString page = ByteString.EMPTY;
        do {
            ListSessionsResponse response = router.callLeader(
                    SessionServiceGrpc.getListSessionsMethod(),
                    ListSessionsRequest.newBuilder().setPage(page).build(),
                    ListSessionsResponse::getHeader);
            response.getSessionsList().forEach(session -> all.add(ResponseReader.session(session)));
            page = response.getNextPage();
        } while (!page.isEmpty());
        return all;
    }

    /**
     * Closes a session. Its locks are released, and it leaves all queues.
     *
     * @param id the session, 32 hexadecimal digits
     * @throws HoldfastException.NoSuchSession if the session does not exist
     * @throws HoldfastException if no leader answers in time, or the request is invalid
     * @throws InterruptedException if the thread is interrupted
     */
    public void close(String id) throws InterruptedException {
        CloseSessionRequest request = CloseSessionRequest.newBuilder()
                .setSessionId(RequestFields.id("session", id))
                .build();
        var unused =
                router.callLeader(SessionServiceGrpc.getCloseSessionMethod(), request, CloseSessionResponse::getHeader);
    }
}
