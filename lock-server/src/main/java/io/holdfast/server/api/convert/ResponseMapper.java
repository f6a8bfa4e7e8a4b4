package io.holdfast.server.api.convert;

import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.Bounds.Violation;
import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.view.HoldView;
import io.holdfast.server.error.ApiException;
import io.holdfast.server.proposer.ReplicatedStore.Answer;
import io.holdfast.v1.AcquireAllResponse;
import io.holdfast.v1.AcquireResponse;
import io.holdfast.v1.AcquireResponse.NotGranted;
import io.holdfast.v1.AnswerHeader;
import io.holdfast.v1.CloseSessionResponse;
import io.holdfast.v1.ConvertResponse;
import io.holdfast.v1.Ended;
import io.holdfast.v1.ErrorReason;
import io.holdfast.v1.GiveUpAllResponse;
import io.holdfast.v1.GiveUpResponse;
import io.holdfast.v1.GrantedAll;
import io.holdfast.v1.HandOffResponse;
import io.holdfast.v1.NotHeld;
import io.holdfast.v1.OpenSessionResponse;
import io.holdfast.v1.OtherKind;
import io.holdfast.v1.PartOfSet;
import io.holdfast.v1.ProclaimResponse;
import io.holdfast.v1.ReleaseAllResponse;
import io.holdfast.v1.ReleaseResponse;
import io.holdfast.v1.RenewLeasesResponse;
import io.holdfast.v1.RenewResponse;
import io.holdfast.v1.RenewSessionsResponse;
import io.holdfast.v1.RevokeResponse;
import io.holdfast.v1.SetLimitResponse;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/** Converts the outcomes of commands to responses of the public API. Outcomes that are errors in the API are thrown. */
public final class ResponseMapper {
    private final String nodeId;
    private final Supplier<String> clusterId;

    /**
     * Creates a mapper.
     *
     * @param nodeId the node that every response names
     * @param clusterId returns the id of its cluster
     */
    public ResponseMapper(String nodeId, Supplier<String> clusterId) {
        this.clusterId = clusterId;
        this.nodeId = nodeId;
    }

    public AnswerHeader header(Answer<?> answer) {
        return AnswerHeader.newBuilder()
                .setAppliedIndex(answer.appliedIndex())
                .setLeaseTime(answer.leaseTimeNanos())
                .setNodeId(nodeId)
                .setClusterId(clusterId.get())
                .build();
    }

    public AcquireResponse acquired(Answer<Outcome> answer) {
        AcquireResponse.Builder response = AcquireResponse.newBuilder().setHeader(header(answer));
        switch (answer.value()) {
            case Outcome.Granted it -> response.setGranted(ViewMapper.hold(it.hold()));
            case Outcome.Queued it -> response.setWaiting(waiting(it));
            case Outcome.Ended it -> response.setEnded(ended(it.how(), it.token()));
            case Outcome other -> response.setNotGranted(notGranted(other));
        }
        return response.build();
    }

    public AcquireAllResponse acquiredAll(Answer<Outcome> answer) {
        AcquireAllResponse.Builder response = AcquireAllResponse.newBuilder().setHeader(header(answer));
        switch (answer.value()) {
            case Outcome.GrantedAll it -> response.setGranted(grantedAll(it));
            case Outcome.Queued it -> response.setWaiting(waiting(it));
            case Outcome.Ended it -> response.setEnded(ended(it.how(), it.token()));
            case Outcome other -> response.setNotGranted(notGranted(other));
        }
        return response.build();
    }

    public GiveUpResponse gaveUp(Answer<Outcome> answer) {
        GiveUpResponse.Builder response = GiveUpResponse.newBuilder().setHeader(header(answer));
        switch (answer.value()) {
            case Outcome.Granted it -> response.setGranted(ViewMapper.hold(it.hold()));
            case Outcome other -> response.setEnded(gaveUp(other));
        }
        return response.build();
    }

    public GiveUpAllResponse gaveUpAll(Answer<Outcome> answer) {
        GiveUpAllResponse.Builder response = GiveUpAllResponse.newBuilder().setHeader(header(answer));
        switch (answer.value()) {
            case Outcome.GrantedAll it -> response.setGranted(grantedAll(it));
            case Outcome other -> response.setEnded(gaveUp(other));
        }
        return response.build();
    }

    public ReleaseResponse released(Answer<Outcome> answer) {
        ReleaseResponse.Builder response = ReleaseResponse.newBuilder().setHeader(header(answer));
        switch (answer.value()) {
            case Outcome.Released it -> response.setReleased(released(it));
            case Outcome.NotHeld it -> response.setNotHeld(notHeld(it));
            case Outcome.PermitsReleased it -> {
                ReleaseResponse.PermitsReleased.Builder some = ReleaseResponse.PermitsReleased.newBuilder()
                        .setToken(it.token().value());
                it.hold().ifPresent(hold -> some.setHold(ViewMapper.hold(hold)));
                response.setPermitsReleased(some);
            }
            case Outcome.FewerPermits it ->
                response.setFewerPermits(
                        ReleaseResponse.FewerPermits.newBuilder().setHeld(it.held()));
            case Outcome.OtherKind it -> response.setOtherKind(otherKind(it));
            case Outcome other -> throw failure(other);
        }
        return response.build();
    }

    public ReleaseAllResponse releasedAll(Answer<Outcome> answer) {
        ReleaseAllResponse.Builder response = ReleaseAllResponse.newBuilder().setHeader(header(answer));
        switch (answer.value()) {
            case Outcome.Released it -> response.setReleased(released(it));
            case Outcome.NotHeld it -> response.setNotHeld(notHeld(it));
            case Outcome other -> throw failure(other);
        }
        return response.build();
    }

    public ConvertResponse converted(Answer<Outcome> answer) {
        ConvertResponse.Builder response = ConvertResponse.newBuilder().setHeader(header(answer));
        switch (answer.value()) {
            case Outcome.Granted it -> response.setConverted(ViewMapper.hold(it.hold()));
            case Outcome.NotHeld it -> response.setNotHeld(notHeld(it));
            case Outcome.NotAlone it ->
                response.setNotAlone(ConvertResponse.NotAlone.newBuilder().setHolders(it.holders()));
            case Outcome.PartOfSet it ->
                response.setPartOfSet(PartOfSet.newBuilder().setName(it.name().value()));
            case Outcome.OtherKind it -> response.setOtherKind(otherKind(it));
            case Outcome.Ended it -> response.setEnded(ended(it.how(), it.token()));
            case Outcome other -> throw failure(other);
        }
        return response.build();
    }

    public ProclaimResponse proclaimed(Answer<Outcome> answer) {
        ProclaimResponse.Builder response = ProclaimResponse.newBuilder().setHeader(header(answer));
        switch (answer.value()) {
            case Outcome.Proclaimed it -> {
                ProclaimResponse.Proclaimed.Builder proclaimed = ProclaimResponse.Proclaimed.newBuilder()
                        .setToken(it.token().value());
                it.hold().ifPresent(hold -> proclaimed.setHold(ViewMapper.hold(hold)));
                response.setProclaimed(proclaimed);
            }
            case Outcome.NotHeld it -> response.setNotHeld(notHeld(it));
            case Outcome other -> throw failure(other);
        }
        return response.build();
    }

    public HandOffResponse handedOff(Answer<Outcome> answer) {
        HandOffResponse.Builder response = HandOffResponse.newBuilder().setHeader(header(answer));
        switch (answer.value()) {
            case Outcome.HandedOff it ->
                response.setHandedOff(HandOffResponse.HandedOff.newBuilder()
                        .setToken(it.token().value()));
            case Outcome.NotHeld it -> response.setNotHeld(notHeld(it));
            case Outcome.NoSuchTarget it -> response.setNoSuchTarget(HandOffResponse.NoSuchTarget.getDefaultInstance());
            case Outcome.TargetBusy it -> response.setTargetBusy(HandOffResponse.TargetBusy.getDefaultInstance());
            case Outcome other -> throw failure(other);
        }
        return response.build();
    }

    public RevokeResponse revoked(Answer<Outcome> answer) {
        RevokeResponse.Builder response = RevokeResponse.newBuilder().setHeader(header(answer));
        switch (answer.value()) {
            case Outcome.Revoking it -> response.setRevoking(ViewMapper.hold(it.hold()));
            case Outcome.Revoked it ->
                response.setRevoked(
                        RevokeResponse.Revoked.newBuilder().setToken(it.token().value()));
            case Outcome.NotHeld it -> response.setNotHeld(notHeld(it));
            case Outcome other -> throw failure(other);
        }
        return response.build();
    }

    public RenewResponse renewed(Answer<Outcome> answer) {
        RenewResponse.Builder response = RenewResponse.newBuilder().setHeader(header(answer));
        switch (answer.value()) {
            case Outcome.Renewed it -> response.setRenewed(ViewMapper.hold(it.hold()));
            case Outcome.NotHeld it -> response.setNotHeld(notHeld(it));
            case Outcome other -> throw failure(other);
        }
        return response.build();
    }

    /**
     * Answers a renewal of many leases.
     *
     * @param answers the answers to the commands of {@link CommandMapper#renewLeases}, in their order
     */
    public RenewLeasesResponse leasesRenewed(List<Answer<Outcome>> answers) {
        RenewLeasesResponse.Builder response = RenewLeasesResponse.newBuilder();
        for (int i = 0; i < answers.size(); i++) {
            switch (answers.get(i).value()) {
                case Outcome.Renewed it -> {
                    if (it.hold().notice().isPresent()) {
                        response.addRevoking(RenewLeasesResponse.Revoking.newBuilder()
                                .setHold(i)
                                .setNotice(ViewMapper.notice(it.hold().notice().get())));
                    }
                }
                case Outcome.NotHeld it -> response.addGoneHolds(i);
                case Outcome.NotPermitted it -> response.addGoneHolds(i);
                case Outcome.SessionsRenewed it ->
                    it.gone().forEach(session -> response.addGoneSessions(ViewMapper.id(session)));
                case Outcome other -> throw failure(other);
            }
        }
        return response.setHeader(header(answers.get(answers.size() - 1))).build();
    }

    public OpenSessionResponse sessionOpened(Answer<Outcome> answer) {
        if (answer.value() instanceof Outcome.SessionOpened it) {
            return OpenSessionResponse.newBuilder()
                    .setHeader(header(answer))
                    .setSession(ViewMapper.session(it.session()))
                    .build();
        }
        throw failure(answer.value());
    }

    public RenewSessionsResponse sessionsRenewed(Answer<Outcome> answer) {
        if (answer.value() instanceof Outcome.SessionsRenewed it) {
            return RenewSessionsResponse.newBuilder()
                    .setHeader(header(answer))
                    .addAllGone(it.gone().stream().map(ViewMapper::id).toList())
                    .build();
        }
        throw failure(answer.value());
    }

    public CloseSessionResponse sessionClosed(Answer<Outcome> answer) {
        if (answer.value() instanceof Outcome.SessionClosed) {
            return CloseSessionResponse.newBuilder().setHeader(header(answer)).build();
        }
        throw failure(answer.value());
    }

    public SetLimitResponse limitSet(Answer<Outcome> answer) {
        if (answer.value() instanceof Outcome.LimitSet it) {
            return SetLimitResponse.newBuilder()
                    .setHeader(header(answer))
                    .setMost(it.most())
                    .build();
        }
        throw failure(answer.value());
    }

    private static AcquireResponse.Waiting waiting(Outcome.Queued queued) {
        AcquireResponse.Waiting.Builder waiting = AcquireResponse.Waiting.newBuilder();
        queued.holder().ifPresent(it -> waiting.setHolder(ViewMapper.hold(it)));
        return waiting.build();
    }

    private static GrantedAll grantedAll(Outcome.GrantedAll granted) {
        return GrantedAll.newBuilder()
                .setToken(granted.token().value())
                .addAllHolds(granted.holds().stream().map(ViewMapper::hold).toList())
                .build();
    }

    private static NotGranted notGranted(Outcome outcome) {
        NotGranted.Builder no = NotGranted.newBuilder();
        Optional<HoldView> holder = Optional.empty();
        switch (outcome) {
            case Outcome.Held it -> {
                no.setReason(NotGranted.Reason.HELD);
                holder = it.holder();
            }
            case Outcome.OwnerBusy it -> {
                no.setReason(NotGranted.Reason.OWNER_BUSY);
                holder = it.holder();
            }
            case Outcome.OtherMode it -> {
                no.setReason(NotGranted.Reason.OTHER_MODE);
                holder = it.holder();
            }
            case Outcome.OtherKind it ->
                no.setReason(NotGranted.Reason.OTHER_KIND)
                        .setName(it.name().value())
                        .setCapacity(it.capacity());
            case Outcome.Deadlock it ->
                no.setReason(NotGranted.Reason.DEADLOCK).addAllCycle(ViewMapper.fitting(it.cycle(), ViewMapper::edge));
            case Outcome.PartOfSet it ->
                no.setReason(NotGranted.Reason.PART_OF_SET).setName(it.name().value());
            case Outcome other -> throw failure(other);
        }
        holder.ifPresent(it -> no.setHolder(ViewMapper.hold(it)));
        return no.build();
    }

    /** Answers a client that gives up. If its acquire was refused before, it has also ended. */
    private static Ended gaveUp(Outcome outcome) {
        if (outcome instanceof Outcome.Ended it) {
            return ended(it.how(), it.token());
        }
        NotGranted unused = notGranted(outcome);
        return ended(EndReason.GAVE_UP, Optional.empty());
    }

    private static Ended ended(EndReason how, Optional<FencingToken> token) {
        return Ended.newBuilder()
                .setHow(how(how))
                .setToken(token.map(FencingToken::value).orElse(0L))
                .build();
    }

    public static Ended.How how(EndReason how) {
        return switch (how) {
            case RELEASED -> Ended.How.RELEASED;
            case EXPIRED -> Ended.How.EXPIRED;
            case TIMED_OUT -> Ended.How.TIMED_OUT;
            case GAVE_UP -> Ended.How.GAVE_UP;
            case CONVERTED -> Ended.How.CONVERTED;
            case HANDED_OFF -> Ended.How.HANDED_OFF;
            case REVOKED -> Ended.How.REVOKED;
        };
    }

    private static ReleaseResponse.Released released(Outcome.Released released) {
        return ReleaseResponse.Released.newBuilder()
                .setToken(released.token().value())
                .build();
    }

    private static NotHeld notHeld(Outcome.NotHeld outcome) {
        NotHeld.Builder notHeld = NotHeld.newBuilder();
        outcome.holder().ifPresent(it -> notHeld.setHolder(ViewMapper.hold(it)));
        return notHeld.build();
    }

    private static OtherKind otherKind(Outcome.OtherKind other) {
        return OtherKind.newBuilder()
                .setName(other.name().value())
                .setCapacity(other.capacity())
                .build();
    }

    /** {@return the exception for an outcome that is an error in the API, or that does not belong to the request} */
    public static RuntimeException failure(Outcome outcome) {
        return switch (outcome) {
            case Outcome.NoSuchSession it ->
                ApiException.because(
                        ErrorReason.NO_SUCH_SESSION, "the session does not exist, has expired or was closed");
            case Outcome.TooLate it ->
                ApiException.because(
                        ErrorReason.TOO_LATE,
                        "the request was first sent too long ago: it was not executed now, but may have been before");
            case Outcome.AlreadyAnswered it ->
                ApiException.because(
                        ErrorReason.ALREADY_ANSWERED,
                        "the client has reported that it received the answer to this request");
            case Outcome.OtherRequest it ->
                ApiException.invalid(List.of(new Violation(
                        "tag",
                        "that of a request with other locks, mode, permits, TTL or token",
                        "a new one, or a new Idempotency-Key, unless the request is an unchanged retry")));
            case Outcome.OtherSpelling it -> ApiException.because(ErrorReason.INVALID_FIELD, it.message());
            case Outcome.NotPermitted it -> denied(it);
            case Outcome.LimitReached it -> ApiException.limit(it.what(), it.limit());
            case Outcome.Deferred it -> throw new IllegalArgumentException("the proposer answers no deferred command");
            case Outcome.FeatureLevelTooLow it ->
                ApiException.because(
                        ErrorReason.FEATURE_LEVEL_TOO_LOW,
                        "this request needs feature level " + it.needed() + ", but the cluster is at level "
                                + it.level()
                                + "; the level rises automatically when all members run and permit the higher one",
                        Map.of("needed", Integer.toString(it.needed()), "level", Integer.toString(it.level())));
            // No request with a tag has these outcomes.
            case Outcome.Renewed it -> mismatch(it);
            case Outcome.SessionsRenewed it -> mismatch(it);
            case Outcome.SessionOpened it -> mismatch(it);
            case Outcome.SessionClosed it -> mismatch(it);
            case Outcome.LimitSet it -> mismatch(it);
            case Outcome.FeatureLevel it -> mismatch(it);
            default ->
                ApiException.invalid(List.of(new Violation(
                        "tag", "that of another request", "one that only this request and its retries use")));
        };
    }

    private static ApiException denied(Outcome.NotPermitted refusal) {
        // The name of the lock is left out, because the caller may have no permission to read it.
        String why = refusal.lock().isPresent()
                ? "does not have the permission acquire for each lock that the session holds or would get"
                : "cannot use this session or owner id, because it belongs to another principal; use the same principal"
                        + " for all requests of an owner, or allow this with 'holdfast auth unbind'";
        return ApiException.because(
                ErrorReason.ACCESS_DENIED,
                (refusal.principal().isEmpty()
                                ? "the principal of the session "
                                : "principal '" + refusal.principal() + "' ")
                        + why,
                Map.of(
                        "permission",
                        refusal.lock().isPresent() ? "acquire" : "admin",
                        "principal",
                        refusal.principal()));
    }

    private static RuntimeException mismatch(Outcome outcome) {
        return new IllegalStateException("the outcome does not belong to the request: " + outcome);
    }
}
