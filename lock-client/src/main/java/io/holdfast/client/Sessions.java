package io.holdfast.client;

import com.google.protobuf.ByteString;
import io.holdfast.client.internal.acquire.HoldCalls;
import io.holdfast.client.internal.connect.RequestTags;
import io.holdfast.client.internal.connect.Router;
import io.holdfast.client.internal.lease.HoldRegistry;
import io.holdfast.client.internal.lease.LocalHold;
import io.holdfast.client.internal.lease.LocalLease;
import io.holdfast.client.internal.lease.SessionRenewal;
import io.holdfast.client.internal.lease.Watchdog;
import io.holdfast.client.internal.protocol.ProcessLabel;
import io.holdfast.client.internal.protocol.RequestFields;
import io.holdfast.client.internal.protocol.ResponseReader;
import io.holdfast.client.spi.ClientClock;
import io.holdfast.v1.AnswerHeader;
import io.holdfast.v1.CloseSessionRequest;
import io.holdfast.v1.CloseSessionResponse;
import io.holdfast.v1.GetSessionRequest;
import io.holdfast.v1.GetSessionResponse;
import io.holdfast.v1.ListSessionsRequest;
import io.holdfast.v1.ListSessionsResponse;
import io.holdfast.v1.OpenSessionRequest;
import io.holdfast.v1.OpenSessionResponse;
import io.holdfast.v1.SessionServiceGrpc;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Opens, shows and closes sessions. A session is one lease for all its locks and places in queues. Thread safe; calls
 * block.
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
     * @param ttl how long its lease lasts without a renewal, 100 ms to 400 days
     * @param label describes the session for people; if empty, people see user, host, process id and name of this
     *     program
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
     * @param ttl how long its lease lasts without a renewal, 100 ms to 400 days
     * @param label describes the session for people; if empty, people see user, host, process id and name of this
     *     program
     * @param metadata more information for administrators, up to 1,024 bytes
     * @param namespace the namespace whose limit of sessions counts; empty for none
     * @return the session
     * @throws HoldfastException if no leader answers in time, or the request is invalid
     * @throws InterruptedException if the thread is interrupted
     */
    public SessionInfo open(Duration ttl, String label, String metadata, String namespace) throws InterruptedException {
        OpenSessionRequest.Builder request = OpenSessionRequest.newBuilder()
                .setTtlMs(ttl.toMillis())
                .setOwnerLabel(ProcessLabel.or(label))
                .setMetadata(RequestFields.text("metadata", metadata))
                .setNamespace(RequestFields.text("namespace", namespace));
        // The id of a session is as random as that of a request, and has the same purpose.
        OpenSessionResponse response = new RequestTags(router)
                .with(tag -> router.callLeader(
                        SessionServiceGrpc.getOpenSessionMethod(),
                        request.setSessionId(tag.getId())
                                .setIssuedAt(tag.getIssuedAt())
                                .build(),
                        OpenSessionResponse::getHeader));
        return ResponseReader.session(response.getSession());
    }

    /**
     * Renews a session once, and with it the grants that this client has obtained for it.
     *
     * @param id the session, 32 hexadecimal digits
     * @return whether it exists; otherwise its locks are lost
     * @throws HoldfastException if no leader answers in time, or the request is invalid
     * @throws InterruptedException if the thread is interrupted
     */
    public boolean renew(String id) throws InterruptedException {
        return SessionRenewal.run(router, watchdog.holds(), new Owner.Session(id))
                .isPresent();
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
        Owner.Session owner = new Owner.Session(session.id());
        try (HoldRegistry.Obtaining call = watchdog.holds().obtaining(owner, List.of(LocalHold.SESSION))) {
            Router.Answered<AnswerHeader> answered = SessionRenewal.run(router, watchdog.holds(), owner)
                    .orElseThrow(
                            () -> new HoldfastException.NoSuchSession("the session does not exist or has expired"));
            LocalLease lease = new LocalLease(clock, drift, answered.sent(), session.ttl());
            LocalHold local = call.granted(
                    LocalHold.SESSION,
                    0,
                    Optional.empty(),
                    lease,
                    answered.response().getClusterId());
            return SessionKeepAlive.start(watchdog, session.id(), local, lease, listener);
        }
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
     * Closes a session. Its locks are released, and it leaves all queues. A {@link SessionKeepAlive} that is still open
     * reports the loss.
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
        HoldRegistry.Giving call = watchdog.holds()
                .giving(
                        new Owner.Session(id),
                        List.of(),
                        OptionalLong.empty(),
                        null,
                        "this client has closed the session");
        var unused = HoldCalls.send(call, () -> {
            CloseSessionResponse response = router.callLeader(
                    SessionServiceGrpc.getCloseSessionMethod(), request, CloseSessionResponse::getHeader);
            call.endedUpTo(Long.MAX_VALUE);
            return response;
        });
    }
}
