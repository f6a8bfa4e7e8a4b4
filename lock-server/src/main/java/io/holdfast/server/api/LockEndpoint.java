package io.holdfast.server.api;

import io.grpc.MethodDescriptor;
import io.grpc.stub.StreamObserver;
import io.holdfast.core.LockTable;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.view.HoldView;
import io.holdfast.core.view.LockView;
import io.holdfast.core.view.TokenStatus;
import io.holdfast.port.NodeMemory.Ceiling;
import io.holdfast.server.access.RequestProperties;
import io.holdfast.server.api.convert.CommandMapper;
import io.holdfast.server.api.convert.RequestValidator;
import io.holdfast.server.api.convert.ResponseMapper;
import io.holdfast.server.api.convert.ViewMapper;
import io.holdfast.server.error.ApiException;
import io.holdfast.server.overload.Reservation;
import io.holdfast.server.proposer.ReplicatedStore;
import io.holdfast.server.proposer.ReplicatedStore.Answer;
import io.holdfast.server.routing.LeaderRouter;
import io.holdfast.server.routing.LeaderRouter.Operation;
import io.holdfast.server.routing.LocalReads;
import io.holdfast.server.routing.Retries.Repetition;
import io.holdfast.v1.AcquireAllRequest;
import io.holdfast.v1.AcquireAllResponse;
import io.holdfast.v1.AcquireRequest;
import io.holdfast.v1.AcquireResponse;
import io.holdfast.v1.AnswerHeader;
import io.holdfast.v1.CheckTokenRequest;
import io.holdfast.v1.CheckTokenResponse;
import io.holdfast.v1.ConvertRequest;
import io.holdfast.v1.ConvertResponse;
import io.holdfast.v1.ErrorReason;
import io.holdfast.v1.GetLockRequest;
import io.holdfast.v1.GetLockResponse;
import io.holdfast.v1.GiveUpAllRequest;
import io.holdfast.v1.GiveUpAllResponse;
import io.holdfast.v1.GiveUpRequest;
import io.holdfast.v1.GiveUpResponse;
import io.holdfast.v1.HandOffRequest;
import io.holdfast.v1.HandOffResponse;
import io.holdfast.v1.ListLocksRequest;
import io.holdfast.v1.ListLocksResponse;
import io.holdfast.v1.Lock;
import io.holdfast.v1.LockServiceGrpc;
import io.holdfast.v1.ProclaimRequest;
import io.holdfast.v1.ProclaimResponse;
import io.holdfast.v1.ReleaseAllRequest;
import io.holdfast.v1.ReleaseAllResponse;
import io.holdfast.v1.ReleaseRequest;
import io.holdfast.v1.ReleaseResponse;
import io.holdfast.v1.RenewRequest;
import io.holdfast.v1.RenewResponse;
import io.holdfast.v1.RevokeRequest;
import io.holdfast.v1.RevokeResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;

/** Implements the gRPC service for locks. */
final class LockEndpoint extends LockServiceGrpc.LockServiceImplBase {
    /** A waiting acquire is answered after this part of the TTL, so that the next request renews the lease in time. */
    private static final int REQUESTS_PER_TTL = 3;

    private static final int DEFAULT_PAGE_SIZE = 100;
    private static final int DEFAULT_WAITERS = 100;
    private static final int DEFAULT_WAITERS_IN_PAGE = 10;

    /** A page ends early rather than exceed 4 MiB, the default limit of clients. */
    private static final int MAX_PAGE_BYTES = 2 << 20;

    private final ReplicatedStore store;
    private final LeaderRouter router;
    private final LocalReads reads;
    private final CommandMapper commands;
    private final ResponseMapper responses;
    private final GrpcConfig limits;
    private final HolderTraces traces = new HolderTraces();

    LockEndpoint(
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
    public void acquire(AcquireRequest request, StreamObserver<AcquireResponse> out) {
        router.route(
                LockServiceGrpc.getAcquireMethod(),
                request,
                out,
                properties -> acquire(
                        commands.acquire(request, properties),
                        properties,
                        request.getTtlMs(),
                        request.getWaitMs(),
                        request.getBlockMs(),
                        request.getTraceparent(),
                        responses::acquired,
                        (response, holder) -> response.toBuilder()
                                .setHolderTraceparent(holder)
                                .build()));
    }

    @Override
    public void acquireAll(AcquireAllRequest request, StreamObserver<AcquireAllResponse> out) {
        router.route(
                LockServiceGrpc.getAcquireAllMethod(),
                request,
                out,
                properties -> acquire(
                        commands.acquireAll(request, properties),
                        properties,
                        request.getTtlMs(),
                        request.getWaitMs(),
                        request.getBlockMs(),
                        request.getTraceparent(),
                        responses::acquiredAll,
                        (response, holder) -> response.toBuilder()
                                .setHolderTraceparent(holder)
                                .build()));
    }

    private <A> Operation<A> acquire(
            Command.Once acquire,
            RequestProperties properties,
            long ttlMillis,
            long waitMillis,
            long blockMillis,
            String traceparent,
            Function<Answer<Outcome>, A> toResponse,
            BiFunction<A, String, A> withHolderTrace) {
        Duration most = waitMillis == 0
                ? Duration.ZERO
                : Duration.ofNanos(ttl(acquire.owner(), ttlMillis).toNanos() / REQUESTS_PER_TTL);
        Duration wait = blockMillis == 0 || most.toMillis() < blockMillis ? most : Duration.ofMillis(blockMillis);
        if (!wait.isZero()) {
            admitWaiter(acquire, properties.classification().memory());
        }
        boolean isTraced = HolderTraces.isValid(traceparent);
        return new Operation<>(Repetition.WITHOUT_EFFECT, wait, limit -> {
            Optional<String> before = isTraced && !wait.isZero() ? traces.ahead(acquire, store) : Optional.empty();
            return store.acquire(router.fromCaller(acquire, properties), limit, properties.classification())
                    .thenApply(answer -> {
                        A response = toResponse.apply(answer);
                        return isTraced
                                ? traces.note(answer.value(), traceparent)
                                        .or(() -> before)
                                        .map(holder -> withHolderTrace.apply(response, holder))
                                        .orElse(response)
                                : response;
                    });
        });
    }

    /**
     * Counts an acquire that can wait as lasting memory. At the ceiling, it is refused unless it finds its lock free,
     * as most do. The error is not {@code LIMIT_REACHED}, because clients must repeat the request.
     */
    private void admitWaiter(Command.Once acquire, Reservation memory) {
        Optional<Ceiling> exceeded = memory.makeLasting();
        if (exceeded.isPresent()
                && store.readStale(table -> table.wouldWait(acquire)).value()) {
            Ceiling limit = exceeded.get();
            throw ApiException.because(
                    ErrorReason.OVERLOADED,
                    limit.refusal(),
                    Map.of("limit", limit.name(), "value", Long.toString(limit.bytes())));
        }
    }

    /**
     * {@return the TTL of the owner's lease} A follower may not know a new session yet. Its acquire must still count as
     * one that can wait.
     */
    private Duration ttl(LeaseOwner owner, long ttlMillis) {
        return switch (owner) {
            case LeaseOwner.OneShot one -> Duration.ofMillis(ttlMillis);
            case LeaseOwner.OfSession one ->
                store.readStale(table -> table.session(one.session()))
                        .value()
                        .map(session -> Duration.ofNanos(session.ttlNanos()))
                        .orElse(Duration.ofSeconds(1));
        };
    }

    @Override
    public void giveUp(GiveUpRequest request, StreamObserver<GiveUpResponse> out) {
        giveUp(
                LockServiceGrpc.getGiveUpMethod(),
                request,
                out,
                commands::giveUp,
                (answer, isShared) -> responses.gaveUp(answer).toBuilder()
                        .setIsShared(isShared)
                        .build());
    }

    @Override
    public void giveUpAll(GiveUpAllRequest request, StreamObserver<GiveUpAllResponse> out) {
        giveUp(
                LockServiceGrpc.getGiveUpAllMethod(),
                request,
                out,
                commands::giveUpAll,
                (answer, isShared) -> responses.gaveUpAll(answer).toBuilder()
                        .setIsShared(isShared)
                        .build());
    }

    private <Q, A> void giveUp(
            MethodDescriptor<Q, A> method,
            Q request,
            StreamObserver<A> out,
            Function<Q, Command> toCommand,
            BiFunction<Answer<Outcome>, Boolean, A> toResponse) {
        router.route(method, request, out, properties -> {
            Command command = toCommand.apply(request);
            return Operation.write(() -> router.submitHere(command, properties)
                    .thenCompose(answer -> isShared(answer.value()).thenApply(it -> toResponse.apply(answer, it))));
        });
    }

    /** {@return whether the outcome is a grant that another request of the same session has too} */
    private CompletionStage<Boolean> isShared(Outcome outcome) {
        List<HoldView> holds = switch (outcome) {
            case Outcome.Granted it -> List.of(it.hold());
            case Outcome.GrantedAll it -> it.holds();
            default -> List.of();
        };
        if (holds.isEmpty() || holds.getFirst().owner() instanceof LeaseOwner.OneShot) {
            return CompletableFuture.completedFuture(false);
        }
        Supplier<Boolean> read = () -> store.readStale(table -> holds.stream()
                        .flatMap(hold -> table.origin(hold.name(), hold.token()).stream())
                        .anyMatch(origin -> origin.requests() > 1))
                .value();
        // The thread of the read also makes the response. That of a set can be large, and must not delay renewals.
        return holds.size() == 1 ? reads.readAfterWrite(read) : reads.readHere(read);
    }

    @Override
    public void release(ReleaseRequest request, StreamObserver<ReleaseResponse> out) {
        if (request.hasOwner() || request.getToken() == 0) {
            router.submit(
                    LockServiceGrpc.getReleaseMethod(),
                    request,
                    out,
                    commands::release,
                    answer -> released(request, answer));
            return;
        }
        router.route(
                LockServiceGrpc.getReleaseMethod(),
                request,
                out,
                properties -> ReleaseByToken.operation(
                        store,
                        properties,
                        List.of(request.getName()),
                        request.getToken(),
                        owner -> commands.release(
                                request.toBuilder().setOwner(owner).build()),
                        answer -> released(request, answer)));
    }

    @Override
    public void releaseAll(ReleaseAllRequest request, StreamObserver<ReleaseAllResponse> out) {
        if (request.hasOwner() || request.getToken() == 0) {
            router.submit(
                    LockServiceGrpc.getReleaseAllMethod(),
                    request,
                    out,
                    commands::releaseAll,
                    answer -> released(request, answer));
            return;
        }
        router.route(
                LockServiceGrpc.getReleaseAllMethod(),
                request,
                out,
                properties -> ReleaseByToken.operation(
                        store,
                        properties,
                        request.getNamesList(),
                        request.getToken(),
                        owner -> commands.releaseAll(
                                request.toBuilder().setOwner(owner).build()),
                        answer -> released(request, answer)));
    }

    private ReleaseResponse released(ReleaseRequest request, Answer<Outcome> answer) {
        traces.noteRelease(List.of(request.getName()), answer.value());
        return responses.released(answer);
    }

    private ReleaseAllResponse released(ReleaseAllRequest request, Answer<Outcome> answer) {
        traces.noteRelease(request.getNamesList(), answer.value());
        return responses.releasedAll(answer);
    }

    @Override
    public void renew(RenewRequest request, StreamObserver<RenewResponse> out) {
        router.submit(LockServiceGrpc.getRenewMethod(), request, out, commands::renew, responses::renewed);
    }

    @Override
    public void convert(ConvertRequest request, StreamObserver<ConvertResponse> out) {
        router.submit(LockServiceGrpc.getConvertMethod(), request, out, commands::convert, responses::converted);
    }

    @Override
    public void proclaim(ProclaimRequest request, StreamObserver<ProclaimResponse> out) {
        router.submit(LockServiceGrpc.getProclaimMethod(), request, out, commands::proclaim, responses::proclaimed);
    }

    @Override
    public void handOff(HandOffRequest request, StreamObserver<HandOffResponse> out) {
        router.submit(LockServiceGrpc.getHandOffMethod(), request, out, commands::handOff, responses::handedOff);
    }

    @Override
    public void revoke(RevokeRequest request, StreamObserver<RevokeResponse> out) {
        router.route(LockServiceGrpc.getRevokeMethod(), request, out, properties -> {
            Command.Revoke command = commands.revoke(request, properties);
            return Operation.write(() -> store.read(
                            table -> table.keysOfSession(command.name(), command.token())
                                    .isEmpty(),
                            properties.classification())
                    .thenCompose(isTold -> {
                        if (!isTold.value() && !request.getKeepSession()) {
                            throw ApiException.because(
                                    ErrorReason.INVALID_FIELD,
                                    "nothing was changed, because this etcd or ZooKeeper holder would not notice the"
                                            + " revocation. End its lease or session with RevokeWithSession, or set"
                                            + " keep_session if it watches its key or node");
                        }
                        return router.submitHere(command, properties);
                    })
                    .thenApply(responses::revoked));
        });
    }

    @Override
    public void revokeWithSession(RevokeRequest request, StreamObserver<RevokeResponse> out) {
        router.route(LockServiceGrpc.getRevokeWithSessionMethod(), request, out, properties -> {
            Command command = commands.revokeWithSession(request, properties);
            return Operation.write(() -> router.submitHere(command, properties).thenApply(responses::revoked));
        });
    }

    @Override
    public void checkToken(CheckTokenRequest request, StreamObserver<CheckTokenResponse> out) {
        router.read(LockServiceGrpc.getCheckTokenMethod(), request, out, LockEndpoint::query, this::response);
    }

    private static Function<LockTable, TokenStatus> query(CheckTokenRequest request) {
        RequestValidator fields = new RequestValidator();
        fields.bound("name", Bounds.name(request.getName()));
        fields.bound("token", Bounds.token(request.getToken()));
        fields.done();
        LockName name = new LockName(request.getName());
        FencingToken token = new FencingToken(request.getToken());
        return table -> table.checkToken(name, token);
    }

    private CheckTokenResponse response(Answer<TokenStatus> answer) {
        CheckTokenResponse.Builder response = CheckTokenResponse.newBuilder().setHeader(responses.header(answer));
        switch (answer.value()) {
            case TokenStatus.Current it -> response.setCurrent(ViewMapper.hold(it.hold()));
            case TokenStatus.Stale it ->
                response.setStale(CheckTokenResponse.Stale.newBuilder()
                        .setNewestToken(it.newest().value()));
            case TokenStatus.Free it -> response.setFree(CheckTokenResponse.Free.getDefaultInstance());
        }
        return response.build();
    }

    @Override
    public void getLock(GetLockRequest request, StreamObserver<GetLockResponse> out) {
        read(LockServiceGrpc.getGetLockMethod(), request, request.getStale(), out, this::query, (lock, header) -> {
            GetLockResponse.Builder response = GetLockResponse.newBuilder().setHeader(header);
            lock.ifPresent(it -> response.setLock(ViewMapper.lock(it)));
            return response.build();
        });
    }

    private Function<LockTable, Optional<LockView>> query(GetLockRequest request) {
        RequestValidator fields = new RequestValidator();
        fields.bound("name", Bounds.name(request.getName()));
        fields.inRange("max_waiters", request.getMaxWaiters(), 0, limits.maxWaiters(), "");
        fields.done();
        LockName name = new LockName(request.getName());
        int waiters = orDefault(request.getMaxWaiters(), Math.min(DEFAULT_WAITERS, limits.maxWaiters()));
        return table -> table.lock(name, waiters);
    }

    @Override
    public void listLocks(ListLocksRequest request, StreamObserver<ListLocksResponse> out) {
        int pageSize = orDefault(request.getPageSize(), Math.min(DEFAULT_PAGE_SIZE, limits.maxPageSize()));
        read(
                LockServiceGrpc.getListLocksMethod(),
                request,
                request.getStale(),
                out,
                it -> query(it, pageSize),
                (locks, header) -> page(locks, pageSize, header));
    }

    private Function<LockTable, List<LockView>> query(ListLocksRequest request, int pageSize) {
        RequestValidator fields = new RequestValidator();
        fields.optionalName("prefix", request.getPrefix());
        fields.optionalName("after", request.getAfter());
        fields.inRange("page_size", request.getPageSize(), 0, limits.maxPageSize(), "");
        // The limit is for the whole page, because no log entry can be applied while it is read.
        int mostWaiters = limits.maxWaiters() / Math.max(1, pageSize);
        fields.inRange("max_waiters", request.getMaxWaiters(), 0, mostWaiters, "");
        fields.done();
        int waiters = orDefault(request.getMaxWaiters(), Math.min(DEFAULT_WAITERS_IN_PAGE, mostWaiters));
        // One more lock than fits on the page shows that there is a next page.
        return table -> table.locks(request.getPrefix(), request.getAfter(), pageSize + 1, waiters);
    }

    private static ListLocksResponse page(List<LockView> locks, int pageSize, AnswerHeader header) {
        ListLocksResponse.Builder response = ListLocksResponse.newBuilder().setHeader(header);
        int bytes = 0;
        for (LockView view : locks) {
            Lock lock = ViewMapper.lock(view);
            bytes += lock.getSerializedSize();
            int count = response.getLocksCount();
            if (count == pageSize || (bytes > MAX_PAGE_BYTES && count > 0)) {
                return response.setMore(true).build();
            }
            response.addLocks(lock);
        }
        return response.build();
    }

    private <Q, T, A> void read(
            MethodDescriptor<Q, A> method,
            Q request,
            boolean isStale,
            StreamObserver<A> out,
            Function<Q, Function<LockTable, T>> toQuery,
            BiFunction<T, AnswerHeader, A> toResponse) {
        if (!isStale) {
            router.read(
                    method,
                    request,
                    out,
                    toQuery,
                    (Answer<T> answer) -> toResponse.apply(answer.value(), responses.header(answer)));
            return;
        }
        reads.readHere(method, out, () -> {
            Function<LockTable, T> query = toQuery.apply(request);
            OptionalLong ageMillis = store.staleMillis(); // before the read, which is then not older
            Answer<T> answer = store.readStale(query);
            AnswerHeader.Builder header = responses.header(answer).toBuilder();
            ageMillis.ifPresent(header::setAgeMs);
            return toResponse.apply(answer.value(), header.build());
        });
    }

    private static int orDefault(int value, int usual) {
        return value == 0 ? usual : value;
    }
}
