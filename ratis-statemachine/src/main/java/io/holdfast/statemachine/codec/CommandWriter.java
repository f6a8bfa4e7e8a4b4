package io.holdfast.statemachine.codec;

import io.holdfast.core.command.Command;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.model.RequestedLock;
import io.holdfast.core.model.SessionId;
import io.holdfast.log.v1.BodyRecord;
import io.holdfast.log.v1.CommandRecord.CommandCase;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/** Writes commands with the field numbers of {@code holdfast/log/v1/log.proto}. {@link CommandReader} reads them. */
final class CommandWriter {
    /** The size of one id in the packed list of a {@link Command.RenewSessions}. */
    static final int SESSION_ID_BYTES = 2 * Long.BYTES;

    private final FieldWriter out;

    CommandWriter(FieldWriter out) {
        this.out = out;
    }

    /** Writes a command as an element of the list in the body of an entry. */
    void write(Command command) {
        write(BodyRecord.COMMANDS_FIELD_NUMBER, command);
    }

    private void write(int field, Command command) {
        out.begin(field);
        switch (command) {
            case Command.FromPrincipal it -> {
                begin(CommandCase.FROM_PRINCIPAL).text(1, it.principal());
                write(2, it.command());
            }
            case Command.Acquire it -> acquire(it);
            case Command.Release it ->
                begin(CommandCase.RELEASE, it).number(4, token(it.token())).number(5, it.permits());
            case Command.OnKeyspace it -> onKeyspace(it);
            case Command.RenewHold it ->
                begin(CommandCase.RENEW_HOLD)
                        .text(1, it.owner().id())
                        .text(2, it.name().value())
                        .number(3, token(it.token()))
                        .number(4, it.ttlNanos());
            case Command.OpenSession it -> openSession(it);
            case Command.CloseSession it -> {
                begin(CommandCase.CLOSE_SESSION);
                session(1, it.session());
            }
            case Command.RenewSessions it -> begin(CommandCase.RENEW_SESSIONS).bytes(1, pack(it.sessions()));
            case Command.GiveUp it -> begin(CommandCase.GIVE_UP, it);
            case Command.RaiseFeatureLevel it ->
                begin(CommandCase.RAISE_FEATURE_LEVEL).number(1, it.level()).number(2, it.storeMib());
            case Command.Convert it ->
                begin(CommandCase.CONVERT, it)
                        .number(4, token(it.token()))
                        .number(5, CommonRecords.mode(it.mode()).getNumber());
            case Command.AcquireAll it -> acquireAll(it);
            case Command.GiveUpAll it -> beginSet(CommandCase.GIVE_UP_ALL, it, it.names());
            case Command.ReleaseAll it ->
                beginSet(CommandCase.RELEASE_ALL, it, it.names()).number(4, token(it.token()));
            case Command.Proclaim it ->
                begin(CommandCase.PROCLAIM, it).number(4, token(it.token())).text(5, it.value());
            case Command.HandOff it -> {
                begin(CommandCase.HAND_OFF, it).number(4, token(it.token()));
                owner(5, it.to()).number(6, it.ttlNanos()).text(7, it.label());
            }
            case Command.Revoke it -> {
                begin(CommandCase.REVOKE)
                        .text(1, it.name().value())
                        .number(2, it.token().value());
                identified(3, it.request())
                        .number(4, it.graceNanos())
                        .text(5, it.reason())
                        .text(6, it.by());
            }
            case Command.SetLimit it -> {
                begin(CommandCase.SET_LIMIT)
                        .number(1, CommonRecords.limit(it.limit()).getNumber())
                        .number(2, it.most());
                identified(3, it.request());
            }
        }
        out.end().end();
    }

    private FieldWriter begin(CommandCase kind) {
        return out.begin(kind.getNumber());
    }

    /** Writes the three fields with which each command for one lock begins. */
    private FieldWriter begin(CommandCase kind, Command.Once command) {
        begin(kind);
        owner(1, command.owner()).text(2, command.name().value());
        return request(3, command.request());
    }

    private FieldWriter beginSet(CommandCase kind, Command.Once command, List<LockName> names) {
        begin(kind);
        owner(1, command.owner());
        names.forEach(name -> out.text(2, name.value()));
        return request(3, command.request());
    }

    private void acquire(Command.Acquire acquire) {
        begin(CommandCase.ACQUIRE, acquire)
                .number(4, acquire.ttlNanos())
                .number(5, acquire.waitNanos())
                .text(6, acquire.label());
        terms(7, acquire.terms()).flag(8, acquire.allowDeadlock()).text(9, acquire.principal());
    }

    private void acquireAll(Command.AcquireAll all) {
        begin(CommandCase.ACQUIRE_ALL);
        owner(1, all.owner());
        for (RequestedLock lock : all.locks()) {
            out.begin(2).text(1, lock.name().value());
            terms(2, lock.terms()).end();
        }
        request(3, all.request())
                .number(4, all.ttlNanos())
                .number(5, all.waitNanos())
                .text(6, all.label())
                .flag(7, all.allowDeadlock())
                .text(8, all.principal());
    }

    private void openSession(Command.OpenSession open) {
        begin(CommandCase.OPEN_SESSION);
        session(1, open.session())
                .number(2, open.issuedAtNanos())
                .number(3, open.ttlNanos())
                .text(4, open.label())
                .text(5, open.metadata())
                .text(6, open.namespace())
                .text(7, open.principal());
    }

    private void onKeyspace(Command.OnKeyspace on) {
        begin(CommandCase.ON_KEYSPACE).text(1, on.keyspace()).bytes(2, on.command());
        on.request().ifPresent(request -> identified(3, request));
        out.flag(4, on.followsPrevious());
    }

    private static byte[] pack(List<SessionId> sessions) {
        ByteBuffer packed = ByteBuffer.allocate(Math.multiplyExact(sessions.size(), SESSION_ID_BYTES));
        for (SessionId session : sessions) {
            packed.putLong(session.high()).putLong(session.low());
        }
        return packed.array();
    }

    private FieldWriter owner(int field, LeaseOwner owner) {
        out.begin(field);
        return switch (owner) {
            case LeaseOwner.OneShot it -> out.text(1, it.id()).end();
            case LeaseOwner.OfSession it -> session(2, it.session()).end();
        };
    }

    private FieldWriter request(int field, RequestIdentity request) {
        out.begin(field);
        return switch (request) {
            case RequestIdentity.Numbered it ->
                out.begin(1)
                        .number(1, it.number())
                        .number(2, it.seenUpTo())
                        .end()
                        .end();
            case RequestIdentity.Identified it -> identified(2, it).end();
        };
    }

    private FieldWriter identified(int field, RequestIdentity.Identified request) {
        out.begin(field);
        return id(1, request.id().high(), request.id().low())
                .number(2, request.issuedAtNanos())
                .end();
    }

    private FieldWriter session(int field, SessionId session) {
        return id(field, session.high(), session.low());
    }

    private FieldWriter id(int field, long high, long low) {
        return out.begin(field).fixed64(1, high).fixed64(2, low).end();
    }

    /** The first version wrote no terms. Plain terms are therefore left out. */
    private FieldWriter terms(int field, HoldTerms terms) {
        if (terms.equals(HoldTerms.PLAIN)) {
            return out;
        }
        out.begin(field).number(1, CommonRecords.mode(terms.mode()).getNumber());
        if (terms.mode() instanceof HoldMode.Permits it) {
            out.number(2, it.permits()).number(3, it.capacity());
        }
        return out.text(4, terms.value()).number(5, terms.lockDelayNanos()).end();
    }

    /** 0 means that there is no token. */
    private static long token(Optional<FencingToken> token) {
        return token.isPresent() ? token.get().value() : 0;
    }
}
