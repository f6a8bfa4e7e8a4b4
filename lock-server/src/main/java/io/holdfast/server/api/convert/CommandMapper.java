package io.holdfast.server.api.convert;

import com.google.protobuf.ByteString;
import io.holdfast.core.command.Command;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.ClientOrigin;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.Limit;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.RequestId;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.model.RequestedLock;
import io.holdfast.core.model.SessionId;
import io.holdfast.server.access.RequestProperties;
import io.holdfast.server.error.ApiException;
import io.holdfast.v1.AcquireAllRequest;
import io.holdfast.v1.AcquireRequest;
import io.holdfast.v1.CloseSessionRequest;
import io.holdfast.v1.ConvertRequest;
import io.holdfast.v1.GiveUpAllRequest;
import io.holdfast.v1.GiveUpRequest;
import io.holdfast.v1.HandOffRequest;
import io.holdfast.v1.Lock;
import io.holdfast.v1.OpenSessionRequest;
import io.holdfast.v1.Owner;
import io.holdfast.v1.ProclaimRequest;
import io.holdfast.v1.ReleaseAllRequest;
import io.holdfast.v1.ReleaseRequest;
import io.holdfast.v1.RenewLeasesRequest;
import io.holdfast.v1.RenewRequest;
import io.holdfast.v1.RenewSessionsRequest;
import io.holdfast.v1.RequestTag;
import io.holdfast.v1.RevokeRequest;
import io.holdfast.v1.SetLimitRequest;
import io.holdfast.v1.Terms;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;

/**
 * Converts requests of the public API to commands of the lock table.
 *
 * <p>Each method first checks all fields of the request, and throws an {@link ApiException} that lists everything that
 * is wrong.
 */
public final class CommandMapper {
    /** Maximum number of leases of each kind that one request renews. */
    private static final int MAX_RENEWALS = 10_000;

    /** No entry is applied while they are read, and their notices must fit into one answer. */
    private static final int MAX_SESSION_HOLDS = 2_000;

    private static final long NANOS_PER_MILLI = 1_000_000;

    private final LongSupplier leaseTimeNanos;
    private final IntSupplier featureLevel;

    /**
     * Creates a mapper.
     *
     * @param leaseTimeNanos the present lease time, for requests that do not say when they were issued
     * @param featureLevel the present level of the store
     */
    public CommandMapper(LongSupplier leaseTimeNanos, IntSupplier featureLevel) {
        this.featureLevel = featureLevel;
        this.leaseTimeNanos = leaseTimeNanos;
    }

    public Command.Acquire acquire(AcquireRequest request, RequestProperties from) {
        RequestValidator fields = new RequestValidator();
        fields.owner("owner", request.getOwner());
        fields.bound("name", Bounds.name(request.getName()));
        fields.acquire(
                request.getOwner(),
                request.getTag(),
                request.getTtlMs(),
                request.getWaitMs(),
                request.getOwnerLabel(),
                request.getBlockMs());
        fields.terms("terms.", request.getTerms());
        if (request.hasJob()) {
            JobMapper.check(fields, "job", request.getJob());
            fields.require(!request.getOwner().hasSessionId(), "owner", "a session", "a one-shot owner for a job");
        }
        fields.done();
        return new Command.Acquire(
                owner(request.getOwner()),
                new LockName(request.getName()),
                request(request.getTag()),
                request.getTtlMs() * NANOS_PER_MILLI,
                waitNanos(request.getWaitMs()),
                withOrigin(request.getOwnerLabel(), from),
                terms(request.getTerms()),
                request.getAllowDeadlock(),
                principal(request.getOwner(), from),
                transactionId(request.getTransactionId(), request.getOwner(), request.getAllowDeadlock()),
                request.hasJob()
                        ? Optional.of(JobMapper.terms(request.getJob(), request.getName(), featureLevel.getAsInt()))
                        : Optional.empty());
    }

    public Command.AcquireAll acquireAll(AcquireAllRequest request, RequestProperties from) {
        RequestValidator fields = new RequestValidator();
        fields.owner("owner", request.getOwner());
        fields.wants(request.getWantsList());
        fields.acquire(
                request.getOwner(),
                request.getTag(),
                request.getTtlMs(),
                request.getWaitMs(),
                request.getOwnerLabel(),
                request.getBlockMs());
        fields.done();
        return new Command.AcquireAll(
                owner(request.getOwner()),
                request.getWantsList().stream()
                        .map(want -> new RequestedLock(new LockName(want.getName()), terms(want.getTerms())))
                        .toList(),
                request(request.getTag()),
                request.getTtlMs() * NANOS_PER_MILLI,
                waitNanos(request.getWaitMs()),
                withOrigin(request.getOwnerLabel(), from),
                request.getAllowDeadlock(),
                principal(request.getOwner(), from),
                transactionId(request.getTransactionId(), request.getOwner(), request.getAllowDeadlock()));
    }

    public Command.GiveUp giveUp(GiveUpRequest request) {
        hold(request.getOwner(), request.getName(), request.getTag(), 0).done();
        return new Command.GiveUp(
                owner(request.getOwner()), new LockName(request.getName()), request(request.getTag()));
    }

    public Command.GiveUpAll giveUpAll(GiveUpAllRequest request) {
        holds(request.getOwner(), request.getNamesList(), request.getTag(), 0);
        return new Command.GiveUpAll(
                owner(request.getOwner()), names(request.getNamesList()), request(request.getTag()));
    }

    public Command.Release release(ReleaseRequest request) {
        RequestValidator fields = hold(request.getOwner(), request.getName(), request.getTag(), request.getToken());
        fields.inRange("permits", request.getPermits(), 0, Bounds.MAX_CAPACITY, "");
        fields.done();
        return new Command.Release(
                owner(request.getOwner()),
                new LockName(request.getName()),
                request(request.getTag()),
                token(request.getToken()),
                request.getPermits());
    }

    public Command.ReleaseAll releaseAll(ReleaseAllRequest request) {
        holds(request.getOwner(), request.getNamesList(), request.getTag(), request.getToken());
        return new Command.ReleaseAll(
                owner(request.getOwner()),
                names(request.getNamesList()),
                request(request.getTag()),
                token(request.getToken()));
    }

    public Command.Convert convert(ConvertRequest request) {
        RequestValidator fields = hold(request.getOwner(), request.getName(), request.getTag(), request.getToken());
        Lock.Mode mode = request.getMode();
        fields.require(
                mode == Lock.Mode.EXCLUSIVE || mode == Lock.Mode.SHARED,
                "mode",
                mode == Lock.Mode.UNRECOGNIZED ? Integer.toString(request.getModeValue()) : mode.name(),
                "EXCLUSIVE or SHARED");
        fields.done();
        return new Command.Convert(
                owner(request.getOwner()),
                new LockName(request.getName()),
                request(request.getTag()),
                token(request.getToken()),
                mode == Lock.Mode.SHARED ? HoldMode.SHARED : HoldMode.EXCLUSIVE);
    }

    public Command.Proclaim proclaim(ProclaimRequest request) {
        RequestValidator fields = hold(request.getOwner(), request.getName(), request.getTag(), request.getToken());
        fields.bound("value", Bounds.value(request.getValue()));
        fields.done();
        return new Command.Proclaim(
                owner(request.getOwner()),
                new LockName(request.getName()),
                request(request.getTag()),
                token(request.getToken()),
                request.getValue());
    }

    public Command.HandOff handOff(HandOffRequest request) {
        RequestValidator fields = hold(request.getOwner(), request.getName(), request.getTag(), request.getToken());
        fields.owner("to", request.getTo());
        fields.ttl(request.getTo(), request.getTtlMs());
        fields.bound("to_label", Bounds.label(request.getToLabel()));
        fields.done();
        return new Command.HandOff(
                owner(request.getOwner()),
                new LockName(request.getName()),
                request(request.getTag()),
                token(request.getToken()),
                owner(request.getTo()),
                request.getTtlMs() * NANOS_PER_MILLI,
                request.getToLabel());
    }

    public Command.Revoke revoke(RevokeRequest request, RequestProperties from) {
        return revoke(request, from, false);
    }

    public Command.Revoke revokeWithSession(RevokeRequest request, RequestProperties from) {
        return revoke(request, from, true);
    }

    private Command.Revoke revoke(RevokeRequest request, RequestProperties from, boolean endsSession) {
        RequestValidator fields = new RequestValidator();
        fields.bound("name", Bounds.name(request.getName()));
        fields.bound("if_token", Bounds.token(request.getIfToken()));
        fields.idTag(request.getTag());
        fields.bound("grace_ms", Bounds.graceMillis(request.getGraceMs()));
        fields.bound("reason", Bounds.reason(request.getReason()));
        fields.bound("by", Bounds.label(request.getBy()));
        fields.done();
        return new Command.Revoke(
                new LockName(request.getName()),
                new FencingToken(request.getIfToken()),
                identified(request.getTag()),
                request.getGraceMs() * NANOS_PER_MILLI,
                request.getReason(),
                revoker(request.getBy(), from.caller().principal()),
                endsSession);
    }

    /**
     * Returns the name to record for a revocation, such as {@code alice (principal ops)}. The authenticated principal
     * is appended because a caller can type any name. If the result would exceed the limit for labels, the typed name
     * is shortened.
     */
    private static String revoker(String typed, String principal) {
        if (principal.isEmpty() || typed.equals(principal)) {
            return typed;
        }
        if (typed.isBlank()) {
            return principal;
        }
        String proof = " (principal " + principal + ")";
        String name = typed;
        while (Bounds.utf8Length(name) + proof.length() > Bounds.MAX_LABEL_BYTES) {
            name = name.substring(0, name.offsetByCodePoints(name.length(), -1));
        }
        return name + proof;
    }

    public Command.RenewHold renew(RenewRequest request) {
        RequestValidator fields = new RequestValidator();
        renewal(fields, "", request);
        fields.done();
        return renewHold(request);
    }

    public Command.RenewSessions renewSessions(RenewSessionsRequest request) {
        RequestValidator fields = new RequestValidator();
        fields.inRange("session_ids", request.getSessionIdsCount(), 1, MAX_RENEWALS, " ids");
        sessionIds(fields, request.getSessionIdsList());
        fields.done();
        return new Command.RenewSessions(sessions(request.getSessionIdsList()));
    }

    /** {@return one command for each one-shot hold in the order of the request, then one for all sessions} */
    public List<Command> renewLeases(RenewLeasesRequest request) {
        RequestValidator fields = new RequestValidator();
        int sessions = request.getSessionIdsCount();
        fields.inRange("session_ids", sessions, 0, MAX_RENEWALS, " ids");
        fields.inRange("holds", request.getHoldsCount(), sessions == 0 ? 1 : 0, MAX_RENEWALS, " holds");
        sessionIds(fields, request.getSessionIdsList());
        for (int i = 0; i < Math.min(request.getHoldsCount(), MAX_RENEWALS); i++) {
            renewal(fields, "holds[" + i + "].", request.getHolds(i));
        }
        fields.inRange(
                "session_holds", request.getSessionHoldsCount(), 0, sessions == 0 ? 0 : MAX_SESSION_HOLDS, " holds");
        for (int i = 0; i < Math.min(request.getSessionHoldsCount(), sessions == 0 ? 0 : MAX_SESSION_HOLDS); i++) {
            RenewLeasesRequest.SessionHold hold = request.getSessionHolds(i);
            String prefix = "session_holds[" + i + "].";
            fields.inRange(prefix + "session", hold.getSession(), 0, sessions - 1, "");
            fields.bound(prefix + "name", Bounds.name(hold.getName()));
            fields.bound(prefix + "token", Bounds.token(hold.getToken()));
        }
        fields.done();
        List<Command> commands = new ArrayList<>(request.getHoldsCount() + 1);
        request.getHoldsList().forEach(hold -> commands.add(renewHold(hold)));
        if (sessions > 0) {
            commands.add(new Command.RenewSessions(sessions(request.getSessionIdsList())));
        }
        return commands;
    }

    public Command.OpenSession openSession(OpenSessionRequest request, RequestProperties from) {
        RequestValidator fields = new RequestValidator();
        fields.id("session_id", request.getSessionId());
        fields.bound("ttl_ms", Bounds.ttlMillis(request.getTtlMs()));
        fields.bound("owner_label", Bounds.label(request.getOwnerLabel()));
        fields.bound("metadata", Bounds.metadata(request.getMetadata()));
        fields.bound("namespace", Bounds.namespace(request.getNamespace()));
        fields.issuedAt("issued_at", request.getIssuedAt());
        fields.done();
        return new Command.OpenSession(
                session(request.getSessionId()),
                issuedAt(request.getIssuedAt()),
                request.getTtlMs() * NANOS_PER_MILLI,
                withOrigin(request.getOwnerLabel(), from),
                request.getMetadata(),
                request.getNamespace(),
                from.caller().principal());
    }

    public Command.CloseSession closeSession(CloseSessionRequest request) {
        RequestValidator fields = new RequestValidator();
        fields.id("session_id", request.getSessionId());
        fields.done();
        return new Command.CloseSession(session(request.getSessionId()));
    }

    public Command.SetLimit setLimit(SetLimitRequest request) {
        RequestValidator fields = new RequestValidator();
        boolean isKnown = switch (request.getName()) {
            case NAME_UNSPECIFIED, UNRECOGNIZED -> false;
            default -> true;
        };
        fields.require(isKnown, "name", Integer.toString(request.getNameValue()), "one of Limit.Name");
        if (isKnown) {
            fields.bound("most", Bounds.most(limit(request), request.getMost()));
        }
        fields.idTag(request.getTag());
        fields.done();
        return new Command.SetLimit(limit(request), request.getMost(), identified(request.getTag()));
    }

    /** The API and the lock table use the same names. */
    private static Limit limit(SetLimitRequest request) {
        return Limit.valueOf(request.getName().name());
    }

    private static RequestValidator hold(Owner owner, String name, RequestTag tag, long token) {
        RequestValidator fields = new RequestValidator();
        fields.owner("owner", owner);
        fields.bound("name", Bounds.name(name));
        fields.tag(tag, owner);
        fields.optionalToken("token", token);
        return fields;
    }

    private static void holds(Owner owner, List<String> names, RequestTag tag, long token) {
        RequestValidator fields = new RequestValidator();
        fields.owner("owner", owner);
        fields.names(names);
        fields.tag(tag, owner);
        fields.optionalToken("token", token);
        fields.done();
    }

    private static void renewal(RequestValidator fields, String prefix, RenewRequest request) {
        fields.bound(prefix + "owner_id", Bounds.owner(request.getOwnerId()));
        fields.bound(prefix + "name", Bounds.name(request.getName()));
        fields.optionalToken(prefix + "token", request.getToken());
        if (request.getTtlMs() != 0) {
            fields.bound(prefix + "ttl_ms", Bounds.ttlMillis(request.getTtlMs()));
        }
    }

    private static Command.RenewHold renewHold(RenewRequest request) {
        return new Command.RenewHold(
                new LeaseOwner.OneShot(request.getOwnerId()),
                new LockName(request.getName()),
                token(request.getToken()),
                request.getTtlMs() * NANOS_PER_MILLI);
    }

    private static void sessionIds(RequestValidator fields, List<ByteString> ids) {
        for (int i = 0; i < Math.min(ids.size(), MAX_RENEWALS); i++) {
            fields.id("session_ids[" + i + "]", ids.get(i));
        }
    }

    private static List<SessionId> sessions(List<ByteString> ids) {
        return ids.stream().map(CommandMapper::session).toList();
    }

    public static SessionId session(ByteString id) {
        return new SessionId(longAt(id, 0), longAt(id, Long.BYTES));
    }

    public static LeaseOwner owner(Owner owner) {
        return owner.hasSessionId()
                ? new LeaseOwner.OfSession(session(owner.getSessionId()))
                : new LeaseOwner.OneShot(owner.getId());
    }

    private static String withOrigin(String label, RequestProperties from) {
        return ClientOrigin.attach(label, from.origin());
    }

    /** The id only serves the search for deadlocks, so a request is not refused where the store cannot use it. */
    private static long transactionId(long id, Owner owner, boolean allowsDeadlock) {
        return owner.hasSessionId() || allowsDeadlock ? 0 : id;
    }

    /** The locks of a session count for the principal that opened it. */
    private static String principal(Owner owner, RequestProperties from) {
        return owner.hasSessionId() ? "" : from.caller().principal();
    }

    private static List<LockName> names(List<String> names) {
        return names.stream().map(LockName::new).toList();
    }

    private static HoldTerms terms(Terms terms) {
        HoldMode mode = switch (terms.getMode()) {
            case SEMAPHORE -> new HoldMode.Permits(terms.getPermits(), terms.getCapacity());
            case SHARED -> HoldMode.SHARED;
            case EXCLUSIVE, MODE_UNSPECIFIED, UNRECOGNIZED -> HoldMode.EXCLUSIVE;
        };
        boolean isPlain =
                mode instanceof HoldMode.Exclusive && terms.getValue().isEmpty() && terms.getLockDelayMs() == 0;
        return isPlain
                ? HoldTerms.PLAIN
                : new HoldTerms(mode, terms.getValue(), terms.getLockDelayMs() * NANOS_PER_MILLI);
    }

    private static long waitNanos(long millis) {
        return millis < 0 ? Bounds.WAIT_FOREVER : millis * NANOS_PER_MILLI;
    }

    private RequestIdentity request(RequestTag tag) {
        return tag.hasNumber() ? new RequestIdentity.Numbered(tag.getNumber(), tag.getSeenUpTo()) : identified(tag);
    }

    static RequestIdentity.Identified identified(RequestTag tag) {
        return new RequestIdentity.Identified(
                new RequestId(longAt(tag.getId(), 0), longAt(tag.getId(), Long.BYTES)),
                tag.getIssuedAt() == 0 ? RequestIdentity.Identified.UNDATED : tag.getIssuedAt());
    }

    private long issuedAt(long leaseTime) {
        return leaseTime == 0 ? leaseTimeNanos.getAsLong() : leaseTime;
    }

    private static Optional<FencingToken> token(long token) {
        return token == 0 ? Optional.empty() : Optional.of(new FencingToken(token));
    }

    private static long longAt(ByteString bytes, int from) {
        long value = 0;
        for (int i = from; i < from + Long.BYTES; i++) {
            value = (value << Byte.SIZE) | (bytes.byteAt(i) & 0xff);
        }
        return value;
    }
}
