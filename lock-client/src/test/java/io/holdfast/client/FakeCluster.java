package io.holdfast.client;

import com.google.protobuf.Any;
import com.google.rpc.BadRequest;
import com.google.rpc.ErrorInfo;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.StatusRuntimeException;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.protobuf.StatusProto;
import io.grpc.stub.StreamObserver;
import io.holdfast.client.internal.lease.HoldRegistry;
import io.holdfast.client.internal.lease.LocalHold;
import io.holdfast.client.internal.lease.LocalLease;
import io.holdfast.client.internal.protocol.ResponseReader;
import io.holdfast.client.spi.ClientClock;
import io.holdfast.client.spi.ClientPorts;
import io.holdfast.client.spi.Endpoints;
import io.holdfast.client.spi.RenewalScheduler;
import io.holdfast.v1.AcquireAllRequest;
import io.holdfast.v1.AcquireAllResponse;
import io.holdfast.v1.AcquireRequest;
import io.holdfast.v1.AcquireResponse;
import io.holdfast.v1.AnswerHeader;
import io.holdfast.v1.CheckTokenRequest;
import io.holdfast.v1.CheckTokenResponse;
import io.holdfast.v1.ClusterServiceGrpc;
import io.holdfast.v1.ConvertRequest;
import io.holdfast.v1.ConvertResponse;
import io.holdfast.v1.ErrorReason;
import io.holdfast.v1.GetLockRequest;
import io.holdfast.v1.GetLockResponse;
import io.holdfast.v1.GetNodeStatusRequest;
import io.holdfast.v1.GetNodeStatusResponse;
import io.holdfast.v1.GiveUpAllRequest;
import io.holdfast.v1.GiveUpAllResponse;
import io.holdfast.v1.GiveUpRequest;
import io.holdfast.v1.GiveUpResponse;
import io.holdfast.v1.GrantedAll;
import io.holdfast.v1.Hold;
import io.holdfast.v1.LockServiceGrpc;
import io.holdfast.v1.Member;
import io.holdfast.v1.Owner;
import io.holdfast.v1.ProclaimRequest;
import io.holdfast.v1.ProclaimResponse;
import io.holdfast.v1.ReleaseAllRequest;
import io.holdfast.v1.ReleaseAllResponse;
import io.holdfast.v1.ReleaseRequest;
import io.holdfast.v1.ReleaseResponse;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** A cluster of one node in this process. It answers as the test defines, and records all requests. */
public final class FakeCluster extends LockServiceGrpc.LockServiceImplBase implements Endpoints {
    public final List<AcquireRequest> acquires = Collections.synchronizedList(new ArrayList<>());
    public final List<GiveUpRequest> giveUps = Collections.synchronizedList(new ArrayList<>());
    public final List<ReleaseRequest> releases = Collections.synchronizedList(new ArrayList<>());

    /** Creates the response to an acquire; throws a StatusRuntimeException to fail. */
    public Function<AcquireRequest, AcquireResponse> onAcquire = request -> granted(request, 65_536);

    public final List<AcquireAllRequest> setAcquires = Collections.synchronizedList(new ArrayList<>());
    public final List<GiveUpAllRequest> setGiveUps = Collections.synchronizedList(new ArrayList<>());
    public final List<ReleaseAllRequest> setReleases = Collections.synchronizedList(new ArrayList<>());
    public final List<ConvertRequest> conversions = Collections.synchronizedList(new ArrayList<>());
    public final List<ProclaimRequest> proclamations = Collections.synchronizedList(new ArrayList<>());
    public Function<AcquireAllRequest, AcquireAllResponse> onAcquireAll = request -> grantedAll(request, 65_536);
    public Function<GiveUpAllRequest, GiveUpAllResponse> onGiveUpAll =
            request -> GiveUpAllResponse.getDefaultInstance();
    public Function<ReleaseRequest, ReleaseResponse> onRelease = request -> ReleaseResponse.newBuilder()
            .setReleased(ReleaseResponse.Released.newBuilder().setToken(request.getToken()))
            .build();
    public Function<ReleaseAllRequest, ReleaseAllResponse> onReleaseAll = request -> ReleaseAllResponse.newBuilder()
            .setReleased(ReleaseResponse.Released.newBuilder().setToken(request.getToken()))
            .build();
    public Function<ConvertRequest, ConvertResponse> onConvert = request -> ConvertResponse.getDefaultInstance();
    public Function<ProclaimRequest, ProclaimResponse> onProclaim = request -> ProclaimResponse.getDefaultInstance();
    public Function<CheckTokenRequest, CheckTokenResponse> onCheck = request -> CheckTokenResponse.getDefaultInstance();

    public Function<GiveUpRequest, GiveUpResponse> onGiveUp = request -> GiveUpResponse.getDefaultInstance();
    public Function<GetLockRequest, GetLockResponse> onGetLock = request -> GetLockResponse.getDefaultInstance();
    long leaseTime = 7_000;
    private final Server server;
    private final ManagedChannel channel;

    public FakeCluster(String name) {
        try {
            server = InProcessServerBuilder.forName(name)
                    .addService(this)
                    .addService(new Status())
                    .build()
                    .start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        channel = InProcessChannelBuilder.forName(name).build();
    }

    private final class Status extends ClusterServiceGrpc.ClusterServiceImplBase {
        @Override
        public void getNodeStatus(GetNodeStatusRequest request, StreamObserver<GetNodeStatusResponse> out) {
            out.onNext(GetNodeStatusResponse.newBuilder()
                    .setNodeId("n1")
                    .setLeaderId("n1")
                    .setServing(true)
                    .setLeaseTime(leaseTime)
                    .addMembers(Member.newBuilder().setNodeId("n1").setEndpoint("n1:1"))
                    .build());
            out.onCompleted();
        }
    }

    /** Creates a client of these nodes. */
    public static HoldfastClient client(Endpoints nodes, ClientClock clock) {
        return client(nodes, clock, Duration.ofSeconds(2));
    }

    public static HoldfastClient client(Endpoints nodes, ClientClock clock, Duration timeout) {
        return HoldfastClient.builder()
                .endpoints(List.of("n1:1"))
                .timeout(timeout)
                .ports(new ClientPorts(clock, RenewalScheduler.thread(), nodes, ClientBuilder.daemonThreads("calls")))
                .build();
    }

    /** Creates a grant that was requested just now. */
    public static Grant grant(ClientClock clock, String name, long token, Duration ttl) {
        LocalLease lease = new LocalLease(clock, 0.01, clock.read(), ttl);
        try (HoldRegistry.Obtaining call = new HoldRegistry(clock, () -> "")
                .obtaining(new io.holdfast.client.Owner.OneShot("me"), List.of(name))) {
            LocalHold local = call.granted(name, token, Optional.empty(), lease, "");
            return new Grant(
                    ResponseReader.holder(hold(name, owner("me"), token, ttl.toMillis())),
                    local,
                    List.of(local),
                    lease);
        }
    }

    @Override
    public Channel to(String endpoint) {
        return channel;
    }

    @Override
    public void acquire(AcquireRequest request, StreamObserver<AcquireResponse> out) {
        acquires.add(request);
        answer(out, () -> onAcquire.apply(request));
    }

    @Override
    public void giveUp(GiveUpRequest request, StreamObserver<GiveUpResponse> out) {
        giveUps.add(request);
        answer(out, () -> onGiveUp.apply(request));
    }

    @Override
    public void release(ReleaseRequest request, StreamObserver<ReleaseResponse> out) {
        releases.add(request);
        answer(out, () -> onRelease.apply(request));
    }

    @Override
    public void acquireAll(AcquireAllRequest request, StreamObserver<AcquireAllResponse> out) {
        setAcquires.add(request);
        answer(out, () -> onAcquireAll.apply(request));
    }

    @Override
    public void giveUpAll(GiveUpAllRequest request, StreamObserver<GiveUpAllResponse> out) {
        setGiveUps.add(request);
        answer(out, () -> onGiveUpAll.apply(request));
    }

    @Override
    public void releaseAll(ReleaseAllRequest request, StreamObserver<ReleaseAllResponse> out) {
        setReleases.add(request);
        answer(out, () -> onReleaseAll.apply(request));
    }

    @Override
    public void convert(ConvertRequest request, StreamObserver<ConvertResponse> out) {
        conversions.add(request);
        answer(out, () -> onConvert.apply(request));
    }

    @Override
    public void proclaim(ProclaimRequest request, StreamObserver<ProclaimResponse> out) {
        proclamations.add(request);
        answer(out, () -> onProclaim.apply(request));
    }

    @Override
    public void getLock(GetLockRequest request, StreamObserver<GetLockResponse> out) {
        answer(out, () -> onGetLock.apply(request));
    }

    @Override
    public void checkToken(CheckTokenRequest request, StreamObserver<CheckTokenResponse> out) {
        answer(out, () -> onCheck.apply(request));
    }

    private static <T> void answer(StreamObserver<T> out, java.util.function.Supplier<T> answer) {
        try {
            out.onNext(answer.get());
            out.onCompleted();
        } catch (StatusRuntimeException e) {
            out.onError(e);
        }
    }

    public AcquireResponse granted(AcquireRequest request, long token) {
        return AcquireResponse.newBuilder()
                .setHeader(AnswerHeader.newBuilder().setNodeId("n1").setLeaseTime(leaseTime))
                .setGranted(hold(request.getName(), request.getOwner(), token, request.getTtlMs()))
                .build();
    }

    AcquireAllResponse grantedAll(AcquireAllRequest request, long token) {
        GrantedAll.Builder all = GrantedAll.newBuilder().setToken(token);
        request.getWantsList()
                .forEach(want -> all.addHolds(hold(want.getName(), request.getOwner(), token, request.getTtlMs())));
        return AcquireAllResponse.newBuilder()
                .setHeader(AnswerHeader.newBuilder().setNodeId("n1").setLeaseTime(leaseTime))
                .setGranted(all)
                .build();
    }

    public AcquireResponse waiting(AcquireRequest request) {
        return AcquireResponse.newBuilder()
                .setWaiting(AcquireResponse.Waiting.newBuilder()
                        .setHolder(hold(request.getName(), owner("other"), 1, 10_000)))
                .build();
    }

    public static Owner owner(String id) {
        return Owner.newBuilder().setId(id).build();
    }

    public static Hold hold(String name, Owner owner, long token, long ttlMillis) {
        return Hold.newBuilder()
                .setName(name)
                .setOwner(owner)
                .setToken(token)
                .setLogIndex(token / 65_536)
                .setTtlMs(ttlMillis)
                .setRemainingMs(ttlMillis)
                .build();
    }

    public static StatusRuntimeException error(int code, ErrorReason reason, String field) {
        com.google.rpc.Status.Builder status = com.google.rpc.Status.newBuilder()
                .setCode(code)
                .setMessage(field + " is wrong")
                .addDetails(Any.pack(ErrorInfo.newBuilder()
                        .setDomain("holdfast")
                        .setReason(reason.name())
                        .build()));
        if (!field.isEmpty()) {
            status.addDetails(Any.pack(BadRequest.newBuilder()
                    .addFieldViolations(BadRequest.FieldViolation.newBuilder().setField(field))
                    .build()));
        }
        return StatusProto.toStatusRuntimeException(status.build());
    }

    @Override
    public void close() {
        channel.shutdownNow();
        server.shutdownNow();
    }
}
