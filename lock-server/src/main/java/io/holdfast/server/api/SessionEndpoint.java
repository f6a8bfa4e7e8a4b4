package io.holdfast.server.api;

import com.google.protobuf.ByteString;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.holdfast.core.LockTable;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.SessionId;
import io.holdfast.core.view.HoldView;
import io.holdfast.core.view.SessionLocksView;
import io.holdfast.core.view.SessionView;
import io.holdfast.core.view.TokenStatus;
import io.holdfast.server.api.convert.CommandMapper;
import io.holdfast.server.api.convert.RequestValidator;
import io.holdfast.server.api.convert.ResponseMapper;
import io.holdfast.server.api.convert.ViewMapper;
import io.holdfast.server.error.ApiException;
import io.holdfast.server.error.StatusMapper;
import io.holdfast.server.proposer.ReplicatedStore;
import io.holdfast.server.proposer.ReplicatedStore.Answer;
import io.holdfast.server.routing.LeaderRouter;
import io.holdfast.server.routing.LeaderRouter.Operation;
import io.holdfast.server.routing.LocalReads;
import io.holdfast.v1.CloseSessionRequest;
import io.holdfast.v1.CloseSessionResponse;
import io.holdfast.v1.ErrorReason;
import io.holdfast.v1.GetSessionRequest;
import io.holdfast.v1.GetSessionResponse;
import io.holdfast.v1.KeepAliveRequest;
import io.holdfast.v1.KeepAliveResponse;
import io.holdfast.v1.ListSessionsRequest;
import io.holdfast.v1.ListSessionsResponse;
import io.holdfast.v1.OpenSessionRequest;
import io.holdfast.v1.OpenSessionResponse;
import io.holdfast.v1.RenewLeasesRequest;
import io.holdfast.v1.RenewLeasesResponse;
import io.holdfast.v1.RenewSessionsRequest;
import io.holdfast.v1.RenewSessionsResponse;
import io.holdfast.v1.SessionServiceGrpc;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/** Implements the gRPC service for sessions and for the renewal of leases. */
final class SessionEndpoint extends SessionServiceGrpc.SessionServiceImplBase {
    private static final int MAX_HOLDS = 100;
    private static final int DEFAULT_PAGE_SIZE = 100;
    private static final int ID_BYTES = 16;
    private static final String KEEP_ALIVE =
            SessionServiceGrpc.getKeepAliveMethod().getFullMethodName();

    private final ReplicatedStore store;
    private final LeaderRouter router;
    private final LocalReads reads;
    private final CommandMapper commands;
    private final ResponseMapper responses;
    private final GrpcConfig limits;
    private final Set<KeepAliveStream> streams = ConcurrentHashMap.newKeySet();

    SessionEndpoint(
            ReplicatedStore store,
            LeaderRouter router,
            LocalReads reads,
            CommandMapper commands,
            ResponseMapper responses,
            GrpcConfig limits) {
        this.store = store;
        this.router = router;
        this.reads = reads;
        this.commands = commands;
        this.responses = responses;
        this.limits = limits;
    }

    @Override
    public void openSession(OpenSessionRequest request, StreamObserver<OpenSessionResponse> out) {
        router.route(SessionServiceGrpc.getOpenSessionMethod(), request, out, properties -> {
            Command command = commands.openSession(request, properties);
            return Operation.write(() -> router.submitHere(command, properties).thenApply(responses::sessionOpened));
        });
    }

    @Override
    public void closeSession(CloseSessionRequest request, StreamObserver<CloseSessionResponse> out) {
        router.submit(
                SessionServiceGrpc.getCloseSessionMethod(),
                request,
                out,
                commands::closeSession,
                responses::sessionClosed);
    }

    @Override
    public void renewSessions(RenewSessionsRequest request, StreamObserver<RenewSessionsResponse> out) {
        router.route(SessionServiceGrpc.getRenewSessionsMethod(), request, out, properties -> {
            Command command = commands.renewSessions(request);
            return Operation.write(() -> router.submitHere(command, properties)
                    .thenApply(responses::sessionsRenewed)
                    .thenCompose(renewed -> reads.readAfterWrite(() -> withRevocations(request, renewed))));
        });
    }

    private RenewSessionsResponse withRevocations(RenewSessionsRequest request, RenewSessionsResponse renewed) {
        Set<ByteString> live = new TreeSet<>(ByteString.unsignedLexicographicalComparator());
        live.addAll(request.getSessionIdsList());
        renewed.getGoneList().forEach(live::remove);
        List<ByteString> revoking = store.readStale(table -> live.stream()
                        .filter(id -> table.hasRevocationNotice(CommandMapper.session(id)))
                        .toList())
                .value();
        return renewed.toBuilder().addAllRevoking(revoking).build();
    }

    /** Renews many leases. If one command fails, the whole request fails. */
    @Override
    public void renewLeases(RenewLeasesRequest request, StreamObserver<RenewLeasesResponse> out) {
        router.route(SessionServiceGrpc.getRenewLeasesMethod(), request, out, properties -> {
            List<Command> renewals = commands.renewLeases(request);
            return Operation.write(() -> {
                List<CompletableFuture<Answer<Outcome>>> answers = renewals.stream()
                        .map(renewal -> router.submitHere(renewal, properties).toCompletableFuture())
                        .toList();
                return CompletableFuture.allOf(answers.toArray(CompletableFuture[]::new))
                        .thenApply(done -> responses.leasesRenewed(
                                answers.stream().map(CompletableFuture::join).toList()))
                        .thenCompose(renewed -> withSessionHolds(request, renewed));
            });
        });
    }

    /**
     * Adds which holds of the sessions have ended or have a notice. They are read after the entry with the renewals was
     * applied, so they cost no space in the log and no time in apply, however many holds a session has.
     */
    private CompletionStage<RenewLeasesResponse> withSessionHolds(
            RenewLeasesRequest request, RenewLeasesResponse renewed) {
        if (request.getSessionHoldsCount() == 0) {
            return CompletableFuture.completedFuture(renewed);
        }
        return reads.readAfterWrite(() -> renewed.toBuilder()
                .setSessionHolds(
                        store.readStale(table -> sessionHolds(request, table)).value())
                .build());
    }

    private static RenewLeasesResponse.SessionHolds sessionHolds(RenewLeasesRequest request, LockTable table) {
        RenewLeasesResponse.SessionHolds.Builder found = RenewLeasesResponse.SessionHolds.newBuilder();
        for (int i = 0; i < request.getSessionHoldsCount(); i++) {
            RenewLeasesRequest.SessionHold hold = request.getSessionHolds(i);
            LeaseOwner owner =
                    new LeaseOwner.OfSession(CommandMapper.session(request.getSessionIds(hold.getSession())));
            TokenStatus status = table.checkToken(new LockName(hold.getName()), new FencingToken(hold.getToken()));
            // A session learns nothing about the holds of others, for which its principal may have no permission.
            if (!(status instanceof TokenStatus.Current(HoldView current)
                    && current.owner().equals(owner))) {
                found.addGone(i);
            } else if (current.notice().isPresent()) {
                found.addRevoking(RenewLeasesResponse.Revoking.newBuilder()
                        .setHold(i)
                        .setNotice(ViewMapper.notice(current.notice().get())));
            }
        }
        return found.build();
    }

    @Override
    public void getSession(GetSessionRequest request, StreamObserver<GetSessionResponse> out) {
        router.read(SessionServiceGrpc.getGetSessionMethod(), request, out, SessionEndpoint::query, this::response);
    }

    private static Function<LockTable, Optional<SessionLocksView>> query(GetSessionRequest request) {
        RequestValidator fields = new RequestValidator();
        fields.id("session_id", request.getSessionId());
        fields.done();
        SessionId id = CommandMapper.session(request.getSessionId());
        return table -> table.sessionLocks(id, MAX_HOLDS);
    }

    private GetSessionResponse response(Answer<Optional<SessionLocksView>> answer) {
        SessionLocksView claims = answer.value().orElseThrow(() -> ResponseMapper.failure(new Outcome.NoSuchSession()));
        return GetSessionResponse.newBuilder()
                .setHeader(responses.header(answer))
                .setSession(ViewMapper.session(claims.session()))
                .addAllHolds(ViewMapper.fitting(claims.holds(), ViewMapper::hold))
                .addAllWaits(claims.waits().stream().map(LockName::value).toList())
                .build();
    }

    @Override
    public void listSessions(ListSessionsRequest request, StreamObserver<ListSessionsResponse> out) {
        int pageSize =
                request.getPageSize() == 0 ? Math.min(DEFAULT_PAGE_SIZE, limits.maxPageSize()) : request.getPageSize();
        router.read(
                SessionServiceGrpc.getListSessionsMethod(),
                request,
                out,
                it -> query(it, pageSize),
                answer -> page(answer, pageSize));
    }

    private Function<LockTable, List<SessionView>> query(ListSessionsRequest request, int pageSize) {
        RequestValidator fields = new RequestValidator();
        fields.inRange("page_size", request.getPageSize(), 0, limits.maxPageSize(), "");
        int bytes = request.getPage().size();
        fields.require(bytes == 0 || bytes == ID_BYTES, "page", bytes + " bytes", "next_page of the previous page");
        fields.done();
        Optional<SessionId> after =
                bytes == 0 ? Optional.empty() : Optional.of(CommandMapper.session(request.getPage()));
        // One more session than fits on the page shows that there is a next page.
        return table -> table.sessions(after, pageSize + 1);
    }

    private ListSessionsResponse page(Answer<List<SessionView>> answer, int pageSize) {
        List<SessionView> page = answer.value().stream().limit(pageSize).toList();
        ListSessionsResponse.Builder response = ListSessionsResponse.newBuilder()
                .setHeader(responses.header(answer))
                .addAllSessions(page.stream().map(ViewMapper::session).toList());
        if (answer.value().size() > pageSize) {
            response.setNextPage(ViewMapper.id(page.get(pageSize - 1).session()));
        }
        return response.build();
    }

    @Override
    public StreamObserver<KeepAliveRequest> keepAlive(StreamObserver<KeepAliveResponse> out) {
        KeepAliveStream stream = new KeepAliveStream((ServerCallStreamObserver<KeepAliveResponse>) out);
        streams.add(stream);
        return stream;
    }

    /** Ends the open streams. */
    void close() {
        ApiException reason = ApiException.because(ErrorReason.SHUTTING_DOWN, "the node is stopping");
        streams.forEach(stream -> stream.fail(reason));
    }

    /**
     * A stream on which a client renews leases. Each message is one renewal; an open stream without messages renews
     * nothing.
     *
     * <p>This object guards its fields and the calls of {@code client}, which is not thread safe.
     */
    private final class KeepAliveStream implements StreamObserver<KeepAliveRequest> {
        private final ServerCallStreamObserver<KeepAliveResponse> client;
        private boolean isRenewing;
        private boolean isClientDone;
        private boolean isOver;

        KeepAliveStream(ServerCallStreamObserver<KeepAliveResponse> client) {
            this.client = client;
            client.setOnCancelHandler(this::leave);
            // Reads one message at a time, so that a client that sends too fast has to wait.
            client.disableAutoRequest();
            client.request(1);
        }

        @Override
        public void onNext(KeepAliveRequest message) {
            synchronized (this) {
                isRenewing = true;
            }
            renewLeases(message.getLeases(), new StreamObserver<>() {
                @Override
                public void onNext(RenewLeasesResponse renewed) {
                    answer(KeepAliveResponse.newBuilder()
                            .setNumber(message.getNumber())
                            .setLeases(renewed)
                            .build());
                }

                @Override
                public void onError(Throwable failure) {
                    fail(failure);
                }

                @Override
                public void onCompleted() {}
            });
        }

        private synchronized void answer(KeepAliveResponse response) {
            isRenewing = false;
            if (isOver || client.isCancelled()) {
                return;
            }
            client.onNext(response);
            if (isClientDone) {
                complete();
            } else {
                client.request(1);
            }
        }

        @Override
        public synchronized void onCompleted() {
            isClientDone = true;
            if (!isRenewing) {
                complete();
            }
        }

        private void complete() {
            if (!isOver && !client.isCancelled()) {
                client.onCompleted();
            }
            leave();
        }

        synchronized void fail(Throwable failure) {
            if (!isOver && !client.isCancelled()) {
                client.onError(StatusMapper.of(failure, KEEP_ALIVE));
            }
            leave();
        }

        @Override
        public void onError(Throwable failure) {
            leave();
        }

        private synchronized void leave() {
            isOver = true;
            streams.remove(this);
        }
    }
}
