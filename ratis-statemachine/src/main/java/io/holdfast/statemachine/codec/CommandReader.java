package io.holdfast.statemachine.codec;

import static io.holdfast.statemachine.codec.CommandWriter.SESSION_ID_BYTES;

import io.holdfast.core.command.Command;
import io.holdfast.core.model.FeatureLevel;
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
import io.holdfast.log.v1.BodyRecord;
import io.holdfast.log.v1.CommandRecord.CommandCase;
import io.holdfast.log.v1.LimitKind;
import io.holdfast.log.v1.ModeKind;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.IntFunction;

/**
 * Reads what {@link CommandWriter} writes. Each method reads its fields in the order of their numbers, and throws
 * {@link IllegalArgumentException} if a value is invalid.
 */
final class CommandReader {
    private final FieldReader in;
    private final int format;

    /** Reads commands from the body of an entry that has a log format. */
    CommandReader(FieldReader in, int format) {
        this.in = in;
        this.format = format;
    }

    /** {@return the lowest log format that supports the command} */
    static int lowestFormat(Command command) {
        // Format 1 cannot raise the feature level. An older node must stop at the entry that raises it too far.
        return command instanceof Command.RaiseFeatureLevel raise ? Math.max(2, raise.level()) : command.featureLevel();
    }

    boolean hasNext() {
        return in.has(BodyRecord.COMMANDS_FIELD_NUMBER);
    }

    Command next() {
        return command(BodyRecord.COMMANDS_FIELD_NUMBER, true);
    }

    private Command command(int outerField, boolean canHaveSender) {
        int field = in.begin(outerField).nextField();
        CommandCase kind = CommandCase.forNumber(field);
        if (kind == CommandCase.FROM_PRINCIPAL && !canHaveSender) {
            throw new IllegalArgumentException("it has two senders");
        }
        if (kind == null || !in.has(field)) {
            in.requireEnd("CommandRecord");
            throw new IllegalArgumentException("it has no command");
        }
        in.begin(field);
        Command command = in.end("CommandRecord", in.end(kind.name(), read(kind)));
        if (lowestFormat(command) > format) {
            throw new IllegalArgumentException("log format " + format + " does not support this " + kind);
        }
        return command;
    }

    private Command read(CommandCase kind) {
        return switch (kind) {
            case OPEN_SESSION ->
                new Command.OpenSession(
                        session(1), in.number(2), in.number(3), in.text(4), in.text(5), in.text(6), in.text(7));
            case CLOSE_SESSION -> new Command.CloseSession(session(1));
            case RENEW_SESSIONS -> new Command.RenewSessions(unpack(in.buffer(1)));
            case ACQUIRE ->
                new Command.Acquire(
                        owner(1),
                        name(2),
                        request(3),
                        in.number(4),
                        in.number(5),
                        in.text(6),
                        terms(7),
                        in.flag(8),
                        in.text(9));
            case GIVE_UP -> new Command.GiveUp(owner(1), name(2), request(3));
            case RELEASE -> new Command.Release(owner(1), name(2), request(3), token(4), in.smallNumber(5));
            case RENEW_HOLD ->
                new Command.RenewHold(new LeaseOwner.OneShot(in.text(1)), name(2), token(3), in.number(4));
            case RAISE_FEATURE_LEVEL -> new Command.RaiseFeatureLevel(featureLevel(1), in.smallNumber(2));
            case CONVERT -> new Command.Convert(owner(1), name(2), request(3), token(4), CommonRecords.mode(mode(5)));
            case ACQUIRE_ALL ->
                new Command.AcquireAll(
                        owner(1),
                        repeated(2, this::requestedLock),
                        request(3),
                        in.number(4),
                        in.number(5),
                        in.text(6),
                        in.flag(7),
                        in.text(8));
            case GIVE_UP_ALL -> new Command.GiveUpAll(owner(1), repeated(2, this::name), request(3));
            case RELEASE_ALL -> new Command.ReleaseAll(owner(1), repeated(2, this::name), request(3), token(4));
            case PROCLAIM -> new Command.Proclaim(owner(1), name(2), request(3), token(4), in.text(5));
            case HAND_OFF ->
                new Command.HandOff(owner(1), name(2), request(3), token(4), owner(5), in.number(6), in.text(7));
            case REVOKE ->
                new Command.Revoke(
                        name(1), new FencingToken(in.number(2)), identified(3), in.number(4), in.text(5), in.text(6));
            case SET_LIMIT -> new Command.SetLimit(limit(1), in.smallNumber(2), identified(3));
            case ON_KEYSPACE ->
                new Command.OnKeyspace(
                        in.text(1), in.bytes(2), in.has(3) ? Optional.of(identified(3)) : Optional.empty(), in.flag(4));
            case FROM_PRINCIPAL -> new Command.FromPrincipal(in.text(1), command(2, false));
            case COMMAND_NOT_SET -> throw new IllegalArgumentException("it has no command");
        };
    }

    private static List<SessionId> unpack(ByteBuffer packed) {
        if (packed.remaining() % SESSION_ID_BYTES != 0) {
            throw new IllegalArgumentException("the session ids have " + packed.remaining()
                    + " bytes, which is not a multiple of " + SESSION_ID_BYTES);
        }
        List<SessionId> sessions = new ArrayList<>(packed.remaining() / SESSION_ID_BYTES);
        while (packed.hasRemaining()) {
            sessions.add(new SessionId(packed.getLong(), packed.getLong()));
        }
        return sessions;
    }

    private int featureLevel(int field) {
        int level = in.smallNumber(field);
        if (level > FeatureLevel.NEWEST) {
            throw UnsupportedFormatException.ofFeatureLevel(level);
        }
        return level;
    }

    private <T> List<T> repeated(int field, IntFunction<T> element) {
        List<T> all = new ArrayList<>();
        while (in.has(field)) {
            all.add(element.apply(field));
        }
        return all;
    }

    private LockName name(int field) {
        return new LockName(in.text(field));
    }

    private RequestedLock requestedLock(int field) {
        in.begin(field);
        return in.end("WantRecord", new RequestedLock(name(1), terms(2)));
    }

    private LeaseOwner owner(int field) {
        if (in.begin(field).has(1)) {
            return in.end("OwnerRecord", new LeaseOwner.OneShot(in.text(1)));
        }
        if (in.has(2)) {
            return in.end("OwnerRecord", new LeaseOwner.OfSession(session(2)));
        }
        throw new IllegalArgumentException("it has no owner");
    }

    private RequestIdentity request(int field) {
        if (in.begin(field).has(2)) {
            return in.end("RequestRecord", identified(2));
        }
        if (in.has(1)) {
            RequestIdentity numbered = new RequestIdentity.Numbered(in.begin(1).number(1), in.number(2));
            return in.end("RequestRecord", in.end("NumberedRecord", numbered));
        }
        throw new IllegalArgumentException("the request has neither number nor id");
    }

    private RequestIdentity.Identified identified(int field) {
        RequestId id = in.end("IdRecord", new RequestId(in.begin(field).begin(1).fixed64(1), in.fixed64(2)));
        return in.end("IdentifiedRecord", new RequestIdentity.Identified(id, in.number(2)));
    }

    private SessionId session(int field) {
        return in.end("IdRecord", new SessionId(in.begin(field).fixed64(1), in.fixed64(2)));
    }

    private HoldTerms terms(int field) {
        if (!in.has(field)) {
            return HoldTerms.PLAIN;
        }
        in.begin(field);
        HoldMode mode = CommonRecords.mode(mode(1), in.smallNumber(2), in.smallNumber(3));
        return in.end("TermsRecord", new HoldTerms(mode, in.text(4), in.number(5)));
    }

    private ModeKind mode(int field) {
        return Objects.requireNonNullElse(ModeKind.forNumber(in.smallNumber(field)), ModeKind.UNRECOGNIZED);
    }

    private Limit limit(int field) {
        return CommonRecords.limit(
                Objects.requireNonNullElse(LimitKind.forNumber(in.smallNumber(field)), LimitKind.UNRECOGNIZED));
    }

    /** 0 means that there is no token. */
    private Optional<FencingToken> token(int field) {
        long value = in.number(field);
        return value == 0 ? Optional.empty() : Optional.of(new FencingToken(value));
    }
}
