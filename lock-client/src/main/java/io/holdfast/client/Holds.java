package io.holdfast.client;

import com.google.errorprone.annotations.CheckReturnValue;
import io.grpc.MethodDescriptor;
import io.holdfast.client.internal.acquire.HoldCalls;
import io.holdfast.client.internal.acquire.Uninterruptibly;
import io.holdfast.client.internal.connect.RequestTags;
import io.holdfast.client.internal.connect.Router;
import io.holdfast.client.internal.lease.HoldRegistry;
import io.holdfast.client.internal.lease.LocalHold;
import io.holdfast.client.internal.lease.LocalLease;
import io.holdfast.client.internal.protocol.RequestFields;
import io.holdfast.client.internal.protocol.ResponseReader;
import io.holdfast.client.spi.ClientClock;
import io.holdfast.v1.AnswerHeader;
import io.holdfast.v1.CheckTokenRequest;
import io.holdfast.v1.CheckTokenResponse;
import io.holdfast.v1.ConvertRequest;
import io.holdfast.v1.ConvertResponse;
import io.holdfast.v1.HandOffRequest;
import io.holdfast.v1.HandOffResponse;
import io.holdfast.v1.Hold;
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
import io.holdfast.v1.RequestTag;
import io.holdfast.v1.RevokeRequest;
import io.holdfast.v1.RevokeResponse;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;

/** Operations on locks that are held. Thread safe; calls block. */
public final class Holds {
    private final Router router;
    private final RequestTags tags;
    private final HoldCalls calls;
    private final ClientClock clock;
    private final double drift;

    Holds(Router router, RequestTags tags, HoldCalls calls, ClientClock clock, double drift) {
        this.router = router;
        this.tags = tags;
        this.calls = calls;
        this.clock = clock;
        this.drift = drift;
    }

    private Grant grant(HoldRegistry.Obtaining call, Hold hold, AnswerHeader header, ClientClock.Reading sent) {
        LocalLease lease = new LocalLease(clock, drift, sent, Duration.ofMillis(hold.getTtlMs()));
        Holder holder = ResponseReader.holder(hold);
        LocalHold local = call.granted(holder.name(), holder.token(), holder.notice(), lease, header.getClusterId());
        return new Grant(holder, local, List.of(local), lease);
    }

    /**
     * Makes an exclusive hold shared. Clients that wait for a shared lock get it at once.
     *
     * @param grant the hold. It ends with this call, unless the cluster refuses. Close its {@link KeepAlive} first,
     *     which otherwise reports a loss, and start another one for the new grant
     * @return the new grant, or why not
     * @throws HoldfastException if no leader answers in time, or the request is invalid
     * @throws InterruptedException if the thread is interrupted; the hold may be converted nevertheless
     */
    @CheckReturnValue
    public Conversion downgrade(Grant grant) throws InterruptedException {
        return convert(grant.name(), grant.owner(), OptionalLong.of(grant.token()), Mode.SHARED);
    }

    /**
     * Makes a shared hold exclusive. Does not wait if others share the lock.
     *
     * @param grant as in {@link #downgrade}
     * @return the new grant, or why not
     * @throws HoldfastException as {@link #downgrade}
     * @throws InterruptedException as {@link #downgrade}
     */
    @CheckReturnValue
    public Conversion upgrade(Grant grant) throws InterruptedException {
        return convert(grant.name(), grant.owner(), OptionalLong.of(grant.token()), Mode.EXCLUSIVE);
    }

    /**
     * Changes the mode of a hold. No other client can get the lock in between.
     *
     * @param name the lock
     * @param owner who holds it
     * @param token if present, the hold is converted only if it has this token
     * @param mode exclusive or shared
     * @return the new grant, or why not
     * @throws HoldfastException as {@link #downgrade}
     * @throws InterruptedException as {@link #downgrade}
     */
    @CheckReturnValue
    public Conversion convert(String name, Owner owner, OptionalLong token, Mode mode) throws InterruptedException {
        if (mode instanceof Mode.Permits) {
            throw new HoldfastException.InvalidArgument("mode", "mode is " + mode + "; it must be exclusive or shared");
        }
        ConvertRequest.Builder request = ConvertRequest.newBuilder()
                .setOwner(RequestFields.owner(owner))
                .setName(RequestFields.text("name", name))
                .setToken(token.orElse(0))
                .setMode(mode instanceof Mode.Shared ? Lock.Mode.SHARED : Lock.Mode.EXCLUSIVE);
        try (HoldRegistry.Obtaining obtaining = calls.obtaining(owner, List.of(name), router.timeout())) {
            Router.Answered<ConvertResponse> answered =
                    calls.giving(owner, List.of(name), token, "this client has converted it", (tag, call) -> {
                        Router.Answered<ConvertResponse> it = router.call(
                                LockServiceGrpc.getConvertMethod(),
                                request.setTag(tag).build(),
                                0,
                                router.timeout());
                        router.cluster().learn(it.response().getHeader());
                        switch (it.response().getResultCase()) {
                            // A hold that already had the mode keeps its token.
                            case CONVERTED ->
                                call.endedUpTo(it.response().getConverted().getToken() - 1);
                            case ENDED ->
                                call.endedUpTo(it.response().getEnded().getToken());
                            case NOT_HELD -> call.notHeld();
                            case NOT_ALONE, PART_OF_SET, OTHER_KIND -> call.noEffect();
                            case RESULT_NOT_SET -> throw ResponseReader.unknownResult();
                        }
                        return it;
                    });
            return conversion(obtaining, answered.response(), answered.sent());
        }
    }

    private Conversion conversion(HoldRegistry.Obtaining call, ConvertResponse response, ClientClock.Reading sent) {
        return switch (response.getResultCase()) {
            case CONVERTED ->
                new Conversion.Converted(grant(call, response.getConverted(), response.getHeader(), sent));

            case NOT_HELD -> new Conversion.NotHeld(ResponseReader.holder(response.getNotHeld()));
            case NOT_ALONE -> new Conversion.NotAlone(response.getNotAlone().getHolders());
            case PART_OF_SET -> new Conversion.PartOfSet();
            case OTHER_KIND ->
                new Conversion.IsSemaphore(response.getOtherKind().getCapacity());
            // The response to a repeated request: the hold was converted, and has ended since.
            case ENDED -> new Conversion.NotHeld(Optional.empty());
            case RESULT_NOT_SET -> throw ResponseReader.unknownResult();
        };
    }

    /**
     * Publishes another value with a hold, as the leader of an election does.
     *
     * @param name the lock
     * @param owner who holds it
     * @param token if present, the value is published only if the hold has this token
     * @param value up to 4,096 bytes of UTF-8
     * @return published, or that the lock was not held
     * @throws HoldfastException if no leader answers in time, or the request is invalid
     * @throws InterruptedException if the thread is interrupted
     */
    public Proclamation proclaim(String name, Owner owner, OptionalLong token, String value)
            throws InterruptedException {
        ProclaimRequest.Builder request = ProclaimRequest.newBuilder()
                .setOwner(RequestFields.owner(owner))
                .setName(RequestFields.text("name", name))
                .setToken(token.orElse(0))
                .setValue(RequestFields.text("value", value));
        ProclaimResponse response;
        try (HoldRegistry.Obtaining call = calls.registry().obtaining(owner, List.of(name))) {
            response = tags.with(tag -> router.callLeader(
                    LockServiceGrpc.getProclaimMethod(), request.setTag(tag).build(), ProclaimResponse::getHeader));
            if (response.hasNotHeld()) {
                call.notHeld(token);
            }
        }

        return switch (response.getResultCase()) {
            case PROCLAIMED ->
                new Proclamation.Proclaimed(response.getProclaimed().getToken());
            case NOT_HELD -> new Proclamation.NotHeld(ResponseReader.holder(response.getNotHeld()));
            case RESULT_NOT_SET -> throw ResponseReader.unknownResult();
        };
    }

    /**
     * Hands a lock over to another owner, before all waiting clients. No other client can get the lock in between.
     * Grants of this client for the hold end with this call, unless the cluster refuses.
     *
     * @param name the lock
     * @param owner who holds it
     * @param token if present, the lock is handed over only if it has this token
     * @param to the next holder: an open session or a one-shot owner. If it waits for the lock, its acquire is granted;
     *     otherwise its first acquire in the same mode finds that it holds the lock
     * @param ttl the lease of a one-shot owner that does not wait for the lock, 100 ms to 400 days; ignored for a
     *     session
     * @param label describes the next holder for people, up to 256 bytes
     * @return handed over, or why not
     * @throws HoldfastException if no leader answers in time, or the request is invalid
     * @throws InterruptedException if the thread is interrupted
     */
    @CheckReturnValue
    public HandOff handOff(String name, Owner owner, OptionalLong token, Owner to, Duration ttl, String label)
            throws InterruptedException {
        HandOffRequest.Builder request = HandOffRequest.newBuilder()
                .setOwner(RequestFields.owner(owner))
                .setName(RequestFields.text("name", name))
                .setToken(token.orElse(0))
                .setTo(RequestFields.owner(to))
                .setTtlMs(to instanceof Owner.Session ? 0 : ttl.toMillis())
                .setToLabel(RequestFields.text("to_label", label));
        HandOffResponse response =
                calls.giving(owner, List.of(name), token, "this client has handed it off", (tag, call) -> {
                    HandOffResponse it = router.callLeader(
                            LockServiceGrpc.getHandOffMethod(),
                            request.setTag(tag).build(),
                            HandOffResponse::getHeader);
                    switch (it.getResultCase()) {
                        case HANDED_OFF -> call.endedUpTo(it.getHandedOff().getToken());
                        case NOT_HELD -> call.notHeld();
                        case NO_SUCH_TARGET, TARGET_BUSY -> call.noEffect();
                        case RESULT_NOT_SET -> throw ResponseReader.unknownResult();
                    }
                    return it;
                });

        return switch (response.getResultCase()) {
            case HANDED_OFF -> new HandOff.Done(response.getHandedOff().getToken());
            case NOT_HELD -> new HandOff.NotHeld(ResponseReader.holder(response.getNotHeld()));
            case NO_SUCH_TARGET -> new HandOff.NoSuchTarget();
            case TARGET_BUSY -> new HandOff.TargetBusy();
            case RESULT_NOT_SET -> throw ResponseReader.unknownResult();
        };
    }

    /**
     * Takes a lock away from its holder, as administrators do. Affects only the hold with the given token. An etcd or
     * ZooKeeper holder would not notice it and is refused, so use {@link #revokeWithSession} for it.
     *
     * @param name the lock
     * @param token the token of the hold
     * @param grace how long the holder may continue, 0 to 24 h
     * @param reason why, for people: 1 to 512 bytes
     * @param by who revokes the lock, for people; up to 256 bytes
     * @return revoked, about to be revoked, or that no hold has this token
     * @throws HoldfastException if no leader answers in time, or the request is invalid
     * @throws InterruptedException if the thread is interrupted
     */
    public Revocation revoke(String name, long token, Duration grace, String reason, String by)
            throws InterruptedException {
        return revoke(LockServiceGrpc.getRevokeMethod(), name, token, grace, reason, by, false);
    }

    /**
     * Does the same as {@link #revoke}, and deletes only the key or node of an etcd or ZooKeeper holder. Unless that
     * client watches it, it continues beside its successor.
     *
     * @param name the lock
     * @param token the token of the hold
     * @param grace how long the holder may continue, 0 to 24 h
     * @param reason why, for people: 1 to 512 bytes
     * @param by who revokes the lock, for people; up to 256 bytes
     * @return revoked, about to be revoked, or that no hold has this token
     * @throws HoldfastException if no leader answers in time, or the request is invalid
     * @throws InterruptedException if the thread is interrupted
     */
    public Revocation revokeKeepingSession(String name, long token, Duration grace, String reason, String by)
            throws InterruptedException {
        return revoke(LockServiceGrpc.getRevokeMethod(), name, token, grace, reason, by, true);
    }

    /**
     * Does the same as {@link #revoke}, and also ends the ZooKeeper session or the etcd lease of the holder.
     * {@linkplain Inspection#sessionKeys All its nodes or keys} are deleted at the latest after the grace period, and
     * its renewals fail at once. Needs the permission to revoke all locks.
     *
     * @param name the lock
     * @param token the token of the hold
     * @param grace how long the holder has to stop, 0 to 24 h
     * @param reason why, for people: 1 to 512 bytes
     * @param by who revokes the lock, for people; up to 256 bytes
     * @return revoked, about to be revoked, or that no hold has this token
     * @throws HoldfastException if no leader answers in time, or the request is invalid
     * @throws InterruptedException if the thread is interrupted
     */
    public Revocation revokeWithSession(String name, long token, Duration grace, String reason, String by)
            throws InterruptedException {
        return revoke(LockServiceGrpc.getRevokeWithSessionMethod(), name, token, grace, reason, by, false);
    }

    private Revocation revoke(
            MethodDescriptor<RevokeRequest, RevokeResponse> method,
            String name,
            long token,
            Duration grace,
            String reason,
            String by,
            boolean keepsSession)
            throws InterruptedException {
        RevokeRequest.Builder request = RevokeRequest.newBuilder()
                .setName(RequestFields.text("name", name))
                .setIfToken(token)
                .setKeepSession(keepsSession)
                .setGraceMs(grace.toMillis())
                .setReason(RequestFields.text("reason", reason))
                .setBy(RequestFields.text("by", by));
        RevokeResponse response =
                tags.with(tag -> router.callLeader(method, request.setTag(tag).build(), RevokeResponse::getHeader));
        return switch (response.getResultCase()) {
            case REVOKING -> new Revocation.Revoking(ResponseReader.holder(response.getRevoking()));
            case REVOKED -> new Revocation.Revoked(response.getRevoked().getToken());
            case NOT_HELD -> new Revocation.NotHeld(ResponseReader.holder(response.getNotHeld()));
            case RESULT_NOT_SET -> throw ResponseReader.unknownResult();
        };
    }

    /**
     * Releases locks whose owner is not known, by their token. With permissions, the caller must be the principal that
     * holds them, or an administrator. Grants of this client end with this call, unless the cluster refuses.
     *
     * @param names one lock, or up to 128 of a set
     * @param token the token of the holds
     * @param permits for one semaphore: how many permits to release; otherwise, and for all permits, 0
     * @return released, or why not
     * @throws HoldfastException.Denied if the holds belong to another principal
     * @throws HoldfastException if no leader answers in time, or the request is invalid
     * @throws InterruptedException if the thread is interrupted
     */
    public ReleaseResult releaseByToken(List<String> names, long token, int permits) throws InterruptedException {
        if (names.size() != 1 && permits != 0) {
            throw new HoldfastException.InvalidArgument(
                    "permits", "permits is " + permits + "; it must be 0 for " + names.size() + " locks");
        }
        RequestTags.Tagged<ReleaseResult> request = tag -> names.size() == 1
                ? sendRelease(releaseRequest(names.get(0), OptionalLong.of(token), permits)
                        .setTag(tag)
                        .build())
                : sendRelease(releaseRequest(names, OptionalLong.of(token))
                        .setTag(tag)
                        .build());
        Optional<Owner> own =
                names.isEmpty() ? Optional.empty() : calls.registry().ownerOf(names, token);
        return own.isPresent()
                ? release(List.copyOf(names), own.get(), OptionalLong.of(token), request)
                : tags.with(request);
    }

    /** Releases the whole hold, or only some permits if {@code permits} is greater than 0. */
    ReleaseResult release(String name, Owner owner, OptionalLong token, int permits) throws InterruptedException {
        ReleaseRequest.Builder request = releaseRequest(name, token, permits).setOwner(RequestFields.owner(owner));
        return release(
                List.of(name),
                owner,
                token,
                tag -> sendRelease(request.setTag(tag).build()));
    }

    ReleaseResult releaseAll(List<String> names, Owner owner, OptionalLong token) throws InterruptedException {
        ReleaseAllRequest.Builder request = releaseRequest(names, token).setOwner(RequestFields.owner(owner));
        // For the registry, no names would stand for a whole session.
        if (names.isEmpty()) {
            throw new HoldfastException.InvalidArgument("names", "names has 0 locks; it must have 1 to 128");
        }
        return release(
                List.copyOf(names),
                owner,
                token,
                tag -> sendRelease(request.setTag(tag).build()));
    }

    /**
     * Releases one lock or a set. After an interrupt it repeats the same request, because a new one would be told that
     * the lock is not held. If no node answers, it fails, and the release continues in the background.
     */
    ReleaseResult releaseUninterruptibly(List<Grant> grants) throws InterruptedException {
        List<String> names = grants.stream().map(Grant::name).toList();
        Owner owner = grants.get(0).owner();
        long token = grants.get(0).token();
        io.holdfast.v1.Owner field = RequestFields.owner(owner);
        Function<RequestTag, ReleaseRequest> one = tag -> releaseRequest(names.get(0), OptionalLong.of(token), 0)
                .setOwner(field)
                .setTag(tag)
                .build();
        Function<RequestTag, ReleaseAllRequest> set = tag -> releaseRequest(names, OptionalLong.of(token))
                .setOwner(field)
                .setTag(tag)
                .build();
        try {
            return release(
                    names,
                    owner,
                    OptionalLong.of(token),
                    tag -> Uninterruptibly.run(
                            () -> names.size() == 1 ? sendRelease(one.apply(tag)) : sendRelease(set.apply(tag))));
        } catch (HoldfastException.Unavailable e) {
            calls.releaseLater(owner, names, token, (tag, timeout) -> {
                var unused = names.size() == 1
                        ? router.call(LockServiceGrpc.getReleaseMethod(), one.apply(tag), 0, timeout)
                        : router.call(LockServiceGrpc.getReleaseAllMethod(), set.apply(tag), 0, timeout);
            });
            throw e;
        }
    }

    private ReleaseResult release(
            List<String> names, Owner owner, OptionalLong token, RequestTags.Tagged<ReleaseResult> request)
            throws InterruptedException {
        return calls.giving(owner, names, token, "this client has released it", (tag, call) -> {
            ReleaseResult result = request.run(tag);
            if (result instanceof ReleaseResult.Released released) {
                call.endedUpTo(released.token());
            } else if (result instanceof ReleaseResult.NotHeld) {
                call.notHeld();
            }
            return result;
        });
    }

    private static ReleaseRequest.Builder releaseRequest(String name, OptionalLong token, int permits) {
        return ReleaseRequest.newBuilder()
                .setName(RequestFields.text("name", name))
                .setToken(token.orElse(0))
                .setPermits(permits);
    }

    private static ReleaseAllRequest.Builder releaseRequest(List<String> names, OptionalLong token) {
        ReleaseAllRequest.Builder request = ReleaseAllRequest.newBuilder().setToken(token.orElse(0));
        names.forEach(name -> request.addNames(RequestFields.text("name", name)));
        return request;
    }

    private ReleaseResult sendRelease(ReleaseRequest request) throws InterruptedException {
        ReleaseResponse response =
                router.callLeader(LockServiceGrpc.getReleaseMethod(), request, ReleaseResponse::getHeader);

        return switch (response.getResultCase()) {
            case RELEASED -> new ReleaseResult.Released(response.getReleased().getToken());
            case NOT_HELD -> new ReleaseResult.NotHeld(ResponseReader.holder(response.getNotHeld()));
            case PERMITS_RELEASED ->
                new ReleaseResult.PermitsReleased(
                        response.getPermitsReleased().getToken(),
                        ResponseReader.holder(
                                response.getPermitsReleased().hasHold(),
                                response.getPermitsReleased().getHold()));
            case FEWER_PERMITS ->
                new ReleaseResult.FewerPermits(response.getFewerPermits().getHeld());
            case OTHER_KIND -> new ReleaseResult.NoSemaphore();
            case RESULT_NOT_SET -> throw ResponseReader.unknownResult();
        };
    }

    private ReleaseResult sendRelease(ReleaseAllRequest request) throws InterruptedException {
        ReleaseAllResponse response =
                router.callLeader(LockServiceGrpc.getReleaseAllMethod(), request, ReleaseAllResponse::getHeader);
        return switch (response.getResultCase()) {
            case RELEASED -> new ReleaseResult.Released(response.getReleased().getToken());
            case NOT_HELD -> new ReleaseResult.NotHeld(ResponseReader.holder(response.getNotHeld()));
            case RESULT_NOT_SET -> throw ResponseReader.unknownResult();
        };
    }

    Renewal renew(String name, String ownerId, OptionalLong token, Optional<Duration> ttl) throws InterruptedException {
        RenewRequest request = RequestFields.renewal(
                name, ownerId, token, ttl.map(Duration::toMillis).orElse(0L));
        try (HoldRegistry.Obtaining call =
                calls.obtaining(new Owner.OneShot(ownerId), List.of(name), router.timeout())) {
            Router.Answered<RenewResponse> answered =
                    router.call(LockServiceGrpc.getRenewMethod(), request, 0, router.timeout());
            RenewResponse response = answered.response();
            router.cluster().learn(response.getHeader());
            if (response.hasRenewed()) {
                return new Renewal.Renewed(grant(call, response.getRenewed(), response.getHeader(), answered.sent()));
            }
            call.notHeld(token);
            return new Renewal.NotHeld(ResponseReader.holder(response.getNotHeld()));
        }
    }

    TokenCheck check(String name, long token) throws InterruptedException {
        CheckTokenRequest request = CheckTokenRequest.newBuilder()
                .setName(RequestFields.text("name", name))
                .setToken(token)
                .build();
        CheckTokenResponse response =
                router.callLeader(LockServiceGrpc.getCheckTokenMethod(), request, CheckTokenResponse::getHeader);
        return switch (response.getResultCase()) {
            case CURRENT -> new TokenCheck.Current(ResponseReader.holder(response.getCurrent()));
            case STALE -> new TokenCheck.Stale(response.getStale().getNewestToken());
            case FREE -> new TokenCheck.Free();
            case RESULT_NOT_SET -> throw ResponseReader.unknownResult();
        };
    }
}
