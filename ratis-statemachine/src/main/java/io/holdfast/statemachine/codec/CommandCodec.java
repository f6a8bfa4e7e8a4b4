package io.holdfast.statemachine.codec;

import static io.holdfast.statemachine.codec.CommonRecords.bytes;
import static io.holdfast.statemachine.codec.CommonRecords.id;
import static io.holdfast.statemachine.codec.CommonRecords.identified;
import static io.holdfast.statemachine.codec.CommonRecords.known;
import static io.holdfast.statemachine.codec.CommonRecords.limit;
import static io.holdfast.statemachine.codec.CommonRecords.mode;
import static io.holdfast.statemachine.codec.CommonRecords.request;
import static io.holdfast.statemachine.codec.CommonRecords.sessionId;
import static io.holdfast.statemachine.codec.CommonRecords.terms;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.JobTerms;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.SessionId;
import io.holdfast.log.v1.AcquireAllRecord;
import io.holdfast.log.v1.AcquireRecord;
import io.holdfast.log.v1.CloseSessionRecord;
import io.holdfast.log.v1.CommandRecord;
import io.holdfast.log.v1.ConvertRecord;
import io.holdfast.log.v1.FromPrincipalRecord;
import io.holdfast.log.v1.GiveUpAllRecord;
import io.holdfast.log.v1.GiveUpRecord;
import io.holdfast.log.v1.HandOffRecord;
import io.holdfast.log.v1.JobPeriodRecord;
import io.holdfast.log.v1.JobTermsRecord;
import io.holdfast.log.v1.OnKeyspaceRecord;
import io.holdfast.log.v1.OpenSessionRecord;
import io.holdfast.log.v1.OwnerRecord;
import io.holdfast.log.v1.ProclaimRecord;
import io.holdfast.log.v1.RaiseFeatureLevelRecord;
import io.holdfast.log.v1.ReleaseAllRecord;
import io.holdfast.log.v1.ReleaseRecord;
import io.holdfast.log.v1.RenewHoldRecord;
import io.holdfast.log.v1.RenewSessionsRecord;
import io.holdfast.log.v1.RevokeRecord;
import io.holdfast.log.v1.SetLimitRecord;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Converts the commands of log entries to records and back. */
final class CommandCodec {
    /** The size of one id in the packed list of a {@link Command.RenewSessions}. */
    private static final int SESSION_ID_BYTES = 2 * Long.BYTES;

    private CommandCodec() {}

    /** {@return the lowest log format that supports the command} */
    static int lowestFormat(Command command) {
        // Format 1 cannot raise the feature level. An older node must stop at the entry that raises it too far.
        return command instanceof Command.RaiseFeatureLevel raise ? Math.max(2, raise.level()) : command.featureLevel();
    }

    static CommandRecord write(Command command) {
        CommandRecord.Builder out = CommandRecord.newBuilder();
        switch (command) {
            case Command.OpenSession it -> out.setOpenSession(openSession(it));
            case Command.CloseSession it ->
                out.setCloseSession(CloseSessionRecord.newBuilder().setSession(id(it.session())));
            case Command.RenewSessions it ->
                out.setRenewSessions(RenewSessionsRecord.newBuilder().setSessions(pack(it.sessions())));
            case Command.Acquire it -> out.setAcquire(acquire(it));
            case Command.GiveUp it -> out.setGiveUp(giveUp(it));
            case Command.Release it -> out.setRelease(release(it));
            case Command.RenewHold it -> out.setRenewHold(renewHold(it));
            case Command.RaiseFeatureLevel it ->
                out.setRaiseFeatureLevel(RaiseFeatureLevelRecord.newBuilder()
                        .setLevel(it.level())
                        .setStoreMib(it.storeMib()));
            case Command.Convert it -> out.setConvert(convert(it));
            case Command.AcquireAll it -> out.setAcquireAll(acquireAll(it));
            case Command.GiveUpAll it -> out.setGiveUpAll(giveUpAll(it));
            case Command.ReleaseAll it -> out.setReleaseAll(releaseAll(it));
            case Command.Proclaim it -> out.setProclaim(proclaim(it));
            case Command.HandOff it -> out.setHandOff(handOff(it));
            case Command.Revoke it -> out.setRevoke(revoke(it));
            case Command.FromPrincipal it ->
                out.setFromPrincipal(FromPrincipalRecord.newBuilder()
                        .setPrincipal(text(it.principal()))
                        .setCommand(write(it.command())));
            case Command.SetLimit it -> out.setSetLimit(setLimit(it));
            case Command.OnKeyspace it -> out.setOnKeyspace(onKeyspace(it));
        }
        return out.build();
    }

    static Command read(int format, CommandRecord record) {
        Command command = read(record);
        if (lowestFormat(command) > format) {
            throw new IllegalArgumentException(
                    "log format " + format + " does not support this " + record.getCommandCase());
        }
        return command;
    }

    private static Command read(CommandRecord record) {
        return switch (known(record).getCommandCase()) {
            case OPEN_SESSION -> openSession(known(record.getOpenSession()));
            case CLOSE_SESSION ->
                new Command.CloseSession(
                        sessionId(known(record.getCloseSession()).getSession()));
            case RENEW_SESSIONS ->
                new Command.RenewSessions(
                        unpack(known(record.getRenewSessions()).getSessions()));
            case ACQUIRE -> acquire(known(record.getAcquire()));
            case GIVE_UP -> giveUp(known(record.getGiveUp()));
            case RELEASE -> release(known(record.getRelease()));
            case RENEW_HOLD -> renewHold(known(record.getRenewHold()));
            case RAISE_FEATURE_LEVEL -> raiseFeatureLevel(known(record.getRaiseFeatureLevel()));
            case CONVERT -> convert(known(record.getConvert()));
            case ACQUIRE_ALL -> acquireAll(known(record.getAcquireAll()));
            case GIVE_UP_ALL -> giveUpAll(known(record.getGiveUpAll()));
            case RELEASE_ALL -> releaseAll(known(record.getReleaseAll()));
            case PROCLAIM -> proclaim(known(record.getProclaim()));
            case HAND_OFF -> handOff(known(record.getHandOff()));
            case REVOKE -> revoke(known(record.getRevoke()));
            case SET_LIMIT -> setLimit(known(record.getSetLimit()));
            case ON_KEYSPACE -> onKeyspace(known(record.getOnKeyspace()));
            case FROM_PRINCIPAL ->
                new Command.FromPrincipal(
                        known(record.getFromPrincipal()).getPrincipal(),
                        read(record.getFromPrincipal().getCommand()));
            case COMMAND_NOT_SET -> throw new IllegalArgumentException("it has no command");
        };
    }

    private static OpenSessionRecord.Builder openSession(Command.OpenSession open) {
        return OpenSessionRecord.newBuilder()
                .setSession(id(open.session()))
                .setIssuedAtNanos(open.issuedAtNanos())
                .setTtlNanos(open.ttlNanos())
                .setLabel(text(open.label()))
                .setMetadata(text(open.metadata()))
                .setNamespace(text(open.namespace()))
                .setPrincipal(text(open.principal()));
    }

    private static Command openSession(OpenSessionRecord open) {
        return new Command.OpenSession(
                sessionId(open.getSession()),
                open.getIssuedAtNanos(),
                open.getTtlNanos(),
                open.getLabel(),
                open.getMetadata(),
                open.getNamespace(),
                open.getPrincipal());
    }

    private static ByteString pack(List<SessionId> sessions) {
        ByteBuffer out = ByteBuffer.allocate(Math.multiplyExact(sessions.size(), SESSION_ID_BYTES));
        for (SessionId session : sessions) {
            out.putLong(session.high()).putLong(session.low());
        }
        return UnsafeByteOperations.unsafeWrap(out.flip());
    }

    private static List<SessionId> unpack(ByteString packed) {
        if (packed.size() % SESSION_ID_BYTES != 0) {
            throw new IllegalArgumentException(
                    "the session ids have " + packed.size() + " bytes, which is not a multiple of " + SESSION_ID_BYTES);
        }
        List<SessionId> sessions = new ArrayList<>(packed.size() / SESSION_ID_BYTES);
        ByteBuffer in = packed.asReadOnlyByteBuffer();
        while (in.hasRemaining()) {
            sessions.add(new SessionId(in.getLong(), in.getLong()));
        }
        return sessions;
    }

    private static AcquireRecord.Builder acquire(Command.Acquire acquire) {
        AcquireRecord.Builder out = AcquireRecord.newBuilder()
                .setOwner(owner(acquire.owner()))
                .setName(acquire.name().value())
                .setRequest(request(acquire.request()))
                .setTtlNanos(acquire.ttlNanos())
                .setWaitNanos(acquire.waitNanos())
                .setLabel(text(acquire.label()))
                .setAllowDeadlock(acquire.allowDeadlock())
                .setPrincipal(text(acquire.principal()))
                .setTransactionId(acquire.transactionId());
        acquire.job().ifPresent(job -> out.setJob(job(job)));
        // The first version wrote no terms. Plain terms are therefore left out.
        return acquire.terms().equals(HoldTerms.PLAIN) ? out : out.setTerms(terms(acquire.terms()));
    }

    private static Command acquire(AcquireRecord acquire) {
        return new Command.Acquire(
                owner(acquire.getOwner()),
                new LockName(acquire.getName()),
                request(acquire.getRequest()),
                acquire.getTtlNanos(),
                acquire.getWaitNanos(),
                acquire.getLabel(),
                acquire.hasTerms() ? terms(acquire.getTerms()) : HoldTerms.PLAIN,
                acquire.getAllowDeadlock(),
                acquire.getPrincipal(),
                acquire.getTransactionId(),
                acquire.hasJob() ? Optional.of(job(known(acquire.getJob()))) : Optional.empty());
    }

    private static JobTerms job(JobTermsRecord job) {
        return new JobTerms(
                job.getHost(),
                job.getExpectedMillis(),
                Optional.of(job.getName()).filter(it -> !it.isEmpty()).map(LockName::new),
                job.getMaxTimeMillis(),
                job.hasPeriod() ? Optional.of(period(known(job.getPeriod()))) : Optional.empty());
    }

    private static JobTerms.Period period(JobPeriodRecord period) {
        return new JobTerms.Period(
                period.getSchedule(),
                period.getZone(),
                period.getBeginMillis(),
                period.getEndMillis(),
                period.getStartMillis(),
                period.getGraceMillis(),
                period.getToleranceMillis(),
                period.getRepeatsFailed(),
                period.getMarker());
    }

    private static JobTermsRecord.Builder job(JobTerms job) {
        JobTermsRecord.Builder out = JobTermsRecord.newBuilder()
                .setHost(job.host())
                .setExpectedMillis(job.expectedMillis())
                .setName(job.name().map(LockName::value).orElse(""))
                .setMaxTimeMillis(job.maxTimeMillis());
        job.period()
                .ifPresent(it -> out.setPeriod(JobPeriodRecord.newBuilder()
                        .setSchedule(it.schedule())
                        .setZone(it.zone())
                        .setBeginMillis(it.beginMillis())
                        .setEndMillis(it.endMillis())
                        .setStartMillis(it.startMillis())
                        .setGraceMillis(it.graceMillis())
                        .setToleranceMillis(it.toleranceMillis())
                        .setRepeatsFailed(it.repeatsFailed())
                        .setMarker(it.marker())));
        return out;
    }

    private static GiveUpRecord.Builder giveUp(Command.GiveUp giveUp) {
        return GiveUpRecord.newBuilder()
                .setOwner(owner(giveUp.owner()))
                .setName(giveUp.name().value())
                .setRequest(request(giveUp.request()));
    }

    private static Command giveUp(GiveUpRecord giveUp) {
        return new Command.GiveUp(
                owner(giveUp.getOwner()), new LockName(giveUp.getName()), request(giveUp.getRequest()));
    }

    private static ReleaseRecord.Builder release(Command.Release release) {
        return ReleaseRecord.newBuilder()
                .setOwner(owner(release.owner()))
                .setName(release.name().value())
                .setRequest(request(release.request()))
                .setToken(token(release.token()))
                .setPermits(release.permits());
    }

    private static Command release(ReleaseRecord release) {
        return new Command.Release(
                owner(release.getOwner()),
                new LockName(release.getName()),
                request(release.getRequest()),
                token(release.getToken()),
                release.getPermits());
    }

    private static RenewHoldRecord.Builder renewHold(Command.RenewHold renew) {
        return RenewHoldRecord.newBuilder()
                .setOneShotOwner(renew.owner().id())
                .setName(renew.name().value())
                .setToken(token(renew.token()))
                .setTtlNanos(renew.ttlNanos());
    }

    private static Command renewHold(RenewHoldRecord renew) {
        return new Command.RenewHold(
                new LeaseOwner.OneShot(renew.getOneShotOwner()),
                new LockName(renew.getName()),
                token(renew.getToken()),
                renew.getTtlNanos());
    }

    private static Command raiseFeatureLevel(RaiseFeatureLevelRecord raise) {
        if (raise.getLevel() > FeatureLevel.NEWEST) {
            throw UnsupportedFormatException.ofFeatureLevel(raise.getLevel());
        }
        return new Command.RaiseFeatureLevel(raise.getLevel(), raise.getStoreMib());
    }

    private static ConvertRecord.Builder convert(Command.Convert convert) {
        return ConvertRecord.newBuilder()
                .setOwner(owner(convert.owner()))
                .setName(convert.name().value())
                .setRequest(request(convert.request()))
                .setToken(token(convert.token()))
                .setMode(mode(convert.mode()));
    }

    private static Command convert(ConvertRecord convert) {
        return new Command.Convert(
                owner(convert.getOwner()),
                new LockName(convert.getName()),
                request(convert.getRequest()),
                token(convert.getToken()),
                mode(convert.getMode()));
    }

    private static AcquireAllRecord.Builder acquireAll(Command.AcquireAll all) {
        return AcquireAllRecord.newBuilder()
                .setOwner(owner(all.owner()))
                .addAllWants(
                        all.locks().stream().map(CommonRecords::requestedLock).toList())
                .setRequest(request(all.request()))
                .setTtlNanos(all.ttlNanos())
                .setWaitNanos(all.waitNanos())
                .setLabel(text(all.label()))
                .setAllowDeadlock(all.allowDeadlock())
                .setPrincipal(text(all.principal()))
                .setTransactionId(all.transactionId());
    }

    private static Command acquireAll(AcquireAllRecord all) {
        return new Command.AcquireAll(
                owner(all.getOwner()),
                all.getWantsList().stream().map(CommonRecords::requestedLock).toList(),
                request(all.getRequest()),
                all.getTtlNanos(),
                all.getWaitNanos(),
                all.getLabel(),
                all.getAllowDeadlock(),
                all.getPrincipal(),
                all.getTransactionId());
    }

    private static GiveUpAllRecord.Builder giveUpAll(Command.GiveUpAll all) {
        return GiveUpAllRecord.newBuilder()
                .setOwner(owner(all.owner()))
                .addAllNames(all.names().stream().map(LockName::value).toList())
                .setRequest(request(all.request()));
    }

    private static Command giveUpAll(GiveUpAllRecord all) {
        return new Command.GiveUpAll(owner(all.getOwner()), names(all.getNamesList()), request(all.getRequest()));
    }

    private static ReleaseAllRecord.Builder releaseAll(Command.ReleaseAll all) {
        return ReleaseAllRecord.newBuilder()
                .setOwner(owner(all.owner()))
                .addAllNames(all.names().stream().map(LockName::value).toList())
                .setRequest(request(all.request()))
                .setToken(token(all.token()));
    }

    private static Command releaseAll(ReleaseAllRecord all) {
        return new Command.ReleaseAll(
                owner(all.getOwner()), names(all.getNamesList()), request(all.getRequest()), token(all.getToken()));
    }

    private static ProclaimRecord.Builder proclaim(Command.Proclaim proclaim) {
        return ProclaimRecord.newBuilder()
                .setOwner(owner(proclaim.owner()))
                .setName(proclaim.name().value())
                .setRequest(request(proclaim.request()))
                .setToken(token(proclaim.token()))
                .setValue(text(proclaim.value()));
    }

    private static Command proclaim(ProclaimRecord proclaim) {
        return new Command.Proclaim(
                owner(proclaim.getOwner()),
                new LockName(proclaim.getName()),
                request(proclaim.getRequest()),
                token(proclaim.getToken()),
                proclaim.getValue());
    }

    private static HandOffRecord.Builder handOff(Command.HandOff handOff) {
        return HandOffRecord.newBuilder()
                .setOwner(owner(handOff.owner()))
                .setName(handOff.name().value())
                .setRequest(request(handOff.request()))
                .setToken(token(handOff.token()))
                .setTo(owner(handOff.to()))
                .setTtlNanos(handOff.ttlNanos())
                .setLabel(text(handOff.label()));
    }

    private static Command handOff(HandOffRecord handOff) {
        return new Command.HandOff(
                owner(handOff.getOwner()),
                new LockName(handOff.getName()),
                request(handOff.getRequest()),
                token(handOff.getToken()),
                owner(handOff.getTo()),
                handOff.getTtlNanos(),
                handOff.getLabel());
    }

    private static RevokeRecord.Builder revoke(Command.Revoke revoke) {
        return RevokeRecord.newBuilder()
                .setName(revoke.name().value())
                .setToken(revoke.token().value())
                .setRequest(identified(revoke.request()))
                .setGraceNanos(revoke.graceNanos())
                .setReason(text(revoke.reason()))
                .setBy(text(revoke.by()))
                .setEndsSession(revoke.endsSession());
    }

    private static Command revoke(RevokeRecord revoke) {
        return new Command.Revoke(
                new LockName(revoke.getName()),
                new FencingToken(revoke.getToken()),
                identified(revoke.getRequest()),
                revoke.getGraceNanos(),
                revoke.getReason(),
                revoke.getBy(),
                revoke.getEndsSession());
    }

    private static SetLimitRecord.Builder setLimit(Command.SetLimit set) {
        return SetLimitRecord.newBuilder()
                .setLimit(limit(set.limit()))
                .setMost(set.most())
                .setRequest(identified(set.request()));
    }

    private static Command setLimit(SetLimitRecord set) {
        return new Command.SetLimit(limit(set.getLimit()), set.getMost(), identified(set.getRequest()));
    }

    private static OnKeyspaceRecord.Builder onKeyspace(Command.OnKeyspace on) {
        OnKeyspaceRecord.Builder out = OnKeyspaceRecord.newBuilder()
                .setKeyspace(text(on.keyspace()))
                .setCommand(bytes(on.command().latin1()))
                .setFollowsPrevious(on.followsPrevious())
                .setOrigin(on.origin());
        on.request().ifPresent(request -> out.setRequest(identified(request)));
        return out;
    }

    private static Command onKeyspace(OnKeyspaceRecord on) {
        return new Command.OnKeyspace(
                on.getKeyspace(),
                new Bytes(bytes(on.getCommand())),
                on.hasRequest() ? Optional.of(identified(on.getRequest())) : Optional.empty(),
                on.getFollowsPrevious(),
                on.getOrigin());
    }

    private static OwnerRecord owner(LeaseOwner owner) {
        OwnerRecord.Builder out = OwnerRecord.newBuilder();
        return switch (owner) {
            case LeaseOwner.OneShot it -> out.setOneShot(it.id()).build();
            case LeaseOwner.OfSession it -> out.setSession(id(it.session())).build();
        };
    }

    private static LeaseOwner owner(OwnerRecord owner) {
        return switch (known(owner).getOwnerCase()) {
            case ONE_SHOT -> new LeaseOwner.OneShot(owner.getOneShot());
            case SESSION -> new LeaseOwner.OfSession(sessionId(owner.getSession()));
            case OWNER_NOT_SET -> throw new IllegalArgumentException("it has no owner");
        };
    }

    /** The leader applies the command itself and not its bytes, so a reader must get the same text. */
    private static String text(String value) {
        if (Bounds.utf8Length(value) < 0) {
            throw new IllegalArgumentException("a text of the command has an unpaired surrogate");
        }
        return value;
    }

    private static List<LockName> names(List<String> names) {
        return names.stream().map(LockName::new).toList();
    }

    private static long token(Optional<FencingToken> token) {
        return token.map(FencingToken::value).orElse(0L);
    }

    /** Reads an optional token. 0 means that there is none. */
    private static Optional<FencingToken> token(long value) {
        return value == 0 ? Optional.empty() : Optional.of(new FencingToken(value));
    }
}
