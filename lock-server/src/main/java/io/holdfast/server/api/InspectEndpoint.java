package io.holdfast.server.api;

import io.grpc.stub.StreamObserver;
import io.holdfast.core.LockTable;
import io.holdfast.core.history.HeldAt;
import io.holdfast.core.history.HistoryView;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.ClientOrigin;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.view.WaitExplanation;
import io.holdfast.server.api.convert.CommandMapper;
import io.holdfast.server.api.convert.RequestValidator;
import io.holdfast.server.api.convert.ResponseMapper;
import io.holdfast.server.api.convert.ViewMapper;
import io.holdfast.server.api.convert.WatchEncoder;
import io.holdfast.server.proposer.ReplicatedStore;
import io.holdfast.server.proposer.ReplicatedStore.Answer;
import io.holdfast.server.routing.CallAnswers;
import io.holdfast.server.routing.LeaderRouter;
import io.holdfast.server.routing.LocalReads;
import io.holdfast.v1.GetHistoryRequest;
import io.holdfast.v1.GetHistoryResponse;
import io.holdfast.v1.GetPastHoldersRequest;
import io.holdfast.v1.GetPastHoldersResponse;
import io.holdfast.v1.GetWaitRequest;
import io.holdfast.v1.GetWaitResponse;
import io.holdfast.v1.InspectServiceGrpc;
import io.holdfast.v1.ListClientsRequest;
import io.holdfast.v1.ListClientsResponse;
import io.holdfast.v1.ListSessionKeysRequest;
import io.holdfast.v1.ListSessionKeysResponse;
import io.holdfast.v1.ListTopLocksRequest;
import io.holdfast.v1.ListTopLocksResponse;
import io.holdfast.v1.ListUnknownRecipesRequest;
import io.holdfast.v1.ListUnknownRecipesResponse;
import io.holdfast.v1.ListWaitsRequest;
import io.holdfast.v1.ListWaitsResponse;
import io.holdfast.v1.Lock;
import io.holdfast.v1.PastHold;
import io.holdfast.v1.TopLock;
import io.holdfast.v1.WatchEvent;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Implements the gRPC service that explains waits and shows the history of locks. */
final class InspectEndpoint extends InspectServiceGrpc.InspectServiceImplBase {
    private static final int DEFAULT_AHEAD = 10;
    private static final int DEFAULT_EDGES = 1_000;
    private static final int MAX_EDGES = 10_000;
    private static final int DEFAULT_TOP = 10;
    private static final int DEFAULT_EVENTS = 100;
    private static final int MAX_EVENTS = 1_000;
    private static final int MAX_SESSION_KEYS = 100;
    private static final int MAX_KEY_BYTES = 600;
    private static final long NANOS_PER_MILLI = 1_000_000;

    private final ReplicatedStore store;
    private final LeaderRouter router;
    private final ResponseMapper responses;
    private final GrpcConfig limits;
    private final TopLocks topLocks;
    private final RecipeSearch recipes;
    private final ClientList clients;

    InspectEndpoint(
            ReplicatedStore store,
            LeaderRouter router,
            LocalReads reads,
            ResponseMapper responses,
            GrpcConfig limits,
            ClientList clients) {
        this.clients = clients;
        this.store = store;
        this.router = router;
        this.responses = responses;
        this.limits = limits;
        this.topLocks = new TopLocks(store, reads::readHere);
        this.recipes = new RecipeSearch(store, reads);
    }

    @Override
    public void getWait(GetWaitRequest request, StreamObserver<GetWaitResponse> out) {
        router.read(InspectServiceGrpc.getGetWaitMethod(), request, out, this::query, this::wait);
    }

    private Function<LockTable, Optional<WaitExplanation>> query(GetWaitRequest request) {
        RequestValidator fields = new RequestValidator();
        fields.bound("name", Bounds.name(request.getName()));
        fields.owner("owner", request.getOwner());
        fields.inRange("max_ahead", request.getMaxAhead(), 0, limits.maxWaiters(), "");
        fields.done();
        LockName name = new LockName(request.getName());
        LeaseOwner owner = CommandMapper.owner(request.getOwner());
        int most = request.getMaxAhead() == 0 ? Math.min(DEFAULT_AHEAD, limits.maxWaiters()) : request.getMaxAhead();
        return table -> table.explainWait(name, owner, most);
    }

    private GetWaitResponse wait(Answer<Optional<WaitExplanation>> answer) {
        GetWaitResponse.Builder response = GetWaitResponse.newBuilder().setHeader(responses.header(answer));
        answer.value()
                .ifPresent(why -> response.setLock(ViewMapper.lock(why.lock()))
                        .setWaiter(ViewMapper.waiter(why.waiter()))
                        .setPlace(why.place())
                        .addAllAhead(ViewMapper.fitting(why.ahead(), ViewMapper::waiter))
                        .addAllOthers(why.others().stream().map(LockName::value).toList()));
        return response.build();
    }

    @Override
    public void listWaits(ListWaitsRequest request, StreamObserver<ListWaitsResponse> out) {
        router.read(InspectServiceGrpc.getListWaitsMethod(), request, out, InspectEndpoint::query, this::waits);
    }

    private static Function<LockTable, WaitGraphReport> query(ListWaitsRequest request) {
        RequestValidator fields = new RequestValidator();
        fields.inRange("max_edges", request.getMaxEdges(), 0, MAX_EDGES, "");
        fields.done();
        int most = request.getMaxEdges() == 0 ? DEFAULT_EDGES : request.getMaxEdges();
        return table -> WaitGraphReport.read(table, most, request.getName());
    }

    private ListWaitsResponse waits(Answer<WaitGraphReport> answer) {
        return answer.value().response().setHeader(responses.header(answer)).build();
    }

    @Override
    public void listClients(ListClientsRequest request, StreamObserver<ListClientsResponse> out) {
        CallAnswers.answer(InspectServiceGrpc.getListClientsMethod(), out, clients.list(request));
    }

    @Override
    public void listUnknownRecipes(ListUnknownRecipesRequest request, StreamObserver<ListUnknownRecipesResponse> out) {
        CallAnswers.answer(InspectServiceGrpc.getListUnknownRecipesMethod(), out, recipes.run());
    }

    @Override
    public void listSessionKeys(ListSessionKeysRequest request, StreamObserver<ListSessionKeysResponse> out) {
        router.read(
                InspectServiceGrpc.getListSessionKeysMethod(), request, out, InspectEndpoint::query, this::sessionKeys);
    }

    private static Function<LockTable, ListSessionKeysResponse.Builder> query(ListSessionKeysRequest request) {
        RequestValidator fields = new RequestValidator();
        fields.bound("name", Bounds.name(request.getName()));
        fields.bound("token", Bounds.token(request.getToken()));
        fields.done();
        return table -> {
            Collection<String> keys =
                    table.keysOfSession(new LockName(request.getName()), new FencingToken(request.getToken()));
            List<String> shown = keys.stream()
                    .limit(MAX_SESSION_KEYS)
                    .map(key -> Bytes.decodeUtf8(key.substring(0, Math.min(key.length(), MAX_KEY_BYTES))))
                    .toList();
            return ListSessionKeysResponse.newBuilder().addAllKeys(shown).setKeyCount(keys.size());
        };
    }

    private ListSessionKeysResponse sessionKeys(Answer<ListSessionKeysResponse.Builder> answer) {
        return answer.value().setHeader(responses.header(answer)).build();
    }

    @Override
    public void listTopLocks(ListTopLocksRequest request, StreamObserver<ListTopLocksResponse> out) {
        CompletionStage<ListTopLocksResponse> response;
        try {
            RequestValidator fields = new RequestValidator();
            fields.inRange("size", request.getSize(), 0, TopLocks.MAX_SIZE, "");
            fields.require(
                    request.getBy() != ListTopLocksRequest.Ranking.UNRECOGNIZED,
                    "by",
                    Integer.toString(request.getByValue()),
                    "WAITERS, HELD_LONGEST or EXPIRIES");
            fields.done();
            int size = request.getSize() == 0 ? DEFAULT_TOP : request.getSize();
            response = topLocks.latest().thenApply(it -> topLocks(request, it, size));
        } catch (RuntimeException e) {
            response = CompletableFuture.failedFuture(e);
        }
        CallAnswers.answer(InspectServiceGrpc.getListTopLocksMethod(), out, response);
    }

    private ListTopLocksResponse topLocks(ListTopLocksRequest request, TopLocks.Rankings rankings, int size) {
        boolean isByExpiries = request.getBy() == ListTopLocksRequest.Ranking.EXPIRIES;
        List<TopLocks.Ranked> ranked = isByExpiries
                ? rankings.expiries()
                : request.getBy() == ListTopLocksRequest.Ranking.HELD_LONGEST ? rankings.held() : rankings.waiters();
        Answer<List<TopLock>> locks = store.readStale(table -> ViewMapper.fitting(
                ranked.subList(0, Math.min(size, ranked.size())),
                it -> TopLock.newBuilder()
                        .setLock(table.lock(it.name(), 0)
                                .map(ViewMapper::lock)
                                .orElseGet(() -> Lock.newBuilder()
                                        .setName(it.name().value())
                                        .build()))
                        .setExpiries(isByExpiries ? (int) it.value() : 0)
                        .build()));
        ListTopLocksResponse.Builder response = ListTopLocksResponse.newBuilder()
                .setHeader(responses.header(locks))
                .addAllLocks(locks.value());
        if (isByExpiries) {
            response.setFirstIndex(rankings.firstIndex()).setFirstWallTimeMs(rankings.firstWallTimeMillis());
        }
        return response.build();
    }

    @Override
    public void getHistory(GetHistoryRequest request, StreamObserver<GetHistoryResponse> out) {
        router.read(InspectServiceGrpc.getGetHistoryMethod(), request, out, InspectEndpoint::query, this::history);
    }

    private static Function<LockTable, HistoryView> query(GetHistoryRequest request) {
        RequestValidator fields = new RequestValidator();
        fields.bound("name", Bounds.name(request.getName()));
        fields.inRange("max_events", request.getMaxEvents(), 0, MAX_EVENTS, "");
        fields.done();
        LockName name = new LockName(request.getName());
        int most = request.getMaxEvents() == 0 ? DEFAULT_EVENTS : request.getMaxEvents();
        return table -> table.history(name, most);
    }

    private GetHistoryResponse history(Answer<HistoryView> answer) {
        List<WatchEvent> latestFirst =
                ViewMapper.fitting(answer.value().events().reversed(), WatchEncoder::remembered);
        return GetHistoryResponse.newBuilder()
                .setHeader(responses.header(answer))
                .addAllEvents(latestFirst.reversed())
                .setFirstIndex(answer.value().firstIndex())
                .build();
    }

    @Override
    public void getPastHolders(GetPastHoldersRequest request, StreamObserver<GetPastHoldersResponse> out) {
        router.readAfterTick(
                InspectServiceGrpc.getGetPastHoldersMethod(), request, out, InspectEndpoint::query, this::pastHolders);
    }

    /**
     * The holders of a lock at an earlier moment.
     *
     * @param wallTimeMillis the leader's wall clock at the time of this read, in ms since 1970; 0 if log entries have
     *     no wall time
     */
    private record Past(HeldAt held, long wallTimeMillis) {}

    private static Function<LockTable, Past> query(GetPastHoldersRequest request) {
        RequestValidator fields = new RequestValidator();
        fields.bound("name", Bounds.name(request.getName()));
        switch (request.getMomentCase()) {
            case LOG_INDEX -> fields.inRange("log_index", request.getLogIndex(), 1, Long.MAX_VALUE, "");
            case LEASE_TIME -> fields.inRange("lease_time", request.getLeaseTime(), 0, Long.MAX_VALUE, " ns");
            case AGO_MS -> fields.inRange("ago_ms", request.getAgoMs(), 0, RequestValidator.MAX_WAIT_MILLIS, " ms");
            case WALL_TIME_MS -> fields.inRange("wall_time_ms", request.getWallTimeMs(), 1, Long.MAX_VALUE, " ms");
            case MOMENT_NOT_SET ->
                fields.require(false, "moment", "missing", "a log_index, a wall_time_ms, an ago_ms or a lease_time");
        }
        fields.done();
        LockName name = new LockName(request.getName());
        return table -> new Past(heldAt(table, name, request), table.wallTimeMillis());
    }

    private static HeldAt heldAt(LockTable table, LockName name, GetPastHoldersRequest request) {
        return switch (request.getMomentCase()) {
            case LOG_INDEX -> table.heldAt(name, request.getLogIndex());
            case LEASE_TIME -> table.heldAtTime(name, request.getLeaseTime());
            case WALL_TIME_MS -> table.heldAtWallTime(name, request.getWallTimeMs());
            case AGO_MS, MOMENT_NOT_SET -> heldAgo(table, name, request.getAgoMs());
        };
    }

    /** Uses the wall clock of the last log entry, or lease time if the entry has no wall time. */
    private static HeldAt heldAgo(LockTable table, LockName name, long agoMillis) {
        long now = table.wallTimeMillis();
        return now == 0
                ? table.heldAtTime(name, Math.max(0, table.clockNanos() - agoMillis * NANOS_PER_MILLI))
                : table.heldAtWallTime(name, Math.max(1, now - agoMillis));
    }

    private GetPastHoldersResponse pastHolders(Answer<Past> answer) {
        GetPastHoldersResponse.Builder response = GetPastHoldersResponse.newBuilder()
                .setHeader(responses.header(answer))
                .setWallTimeMs(answer.value().wallTimeMillis());
        switch (answer.value().held()) {
            case HeldAt.Known it ->
                response.setKnown(GetPastHoldersResponse.Known.newBuilder()
                        .addAllHolds(ViewMapper.fitting(it.holds(), InspectEndpoint::pastHold))
                        .setIsAmbiguous(it.isAmbiguous()));
            case HeldAt.TooOld it ->
                response.setTooOld(GetPastHoldersResponse.TooOld.newBuilder()
                        .setFirstIndex(it.firstIndex())
                        .setFirstWallTimeMs(it.firstWallTimeMillis()));
            case HeldAt.NotYet it -> response.setNotYet(GetPastHoldersResponse.NotYet.getDefaultInstance());
        }
        return response.build();
    }

    private static PastHold pastHold(HeldAt.PastHold hold) {
        PastHold.Builder shown = PastHold.newBuilder()
                .setOwner(ViewMapper.owner(hold.owner()))
                .setOwnerLabel(ClientOrigin.labelOf(hold.label()))
                .setToken(hold.token().value())
                .setGrantedWallTimeMs(hold.grantedWallTimeMillis());
        ViewMapper.origin(hold.label()).ifPresent(shown::setOrigin);
        hold.ending()
                .ifPresent(ending -> shown.setEnding(PastHold.Ending.newBuilder()
                        .setHow(ResponseMapper.how(ending.how()))
                        .setLogIndex(ending.logIndex())
                        .setLeaseTime(ending.leaseTimeNanos())
                        .setWallTimeMs(ending.wallTimeMillis())));
        return shown.build();
    }
}
