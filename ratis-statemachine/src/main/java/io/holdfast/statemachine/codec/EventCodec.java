package io.holdfast.statemachine.codec;

import static io.holdfast.statemachine.codec.CommonRecords.id;
import static io.holdfast.statemachine.codec.CommonRecords.kind;
import static io.holdfast.statemachine.codec.CommonRecords.mode;
import static io.holdfast.statemachine.codec.CommonRecords.sessionId;
import static io.holdfast.statemachine.codec.CommonRecords.terms;
import static io.holdfast.statemachine.codec.CommonRecords.value;

import io.holdfast.core.command.Event;
import io.holdfast.core.command.LoggedEvent;
import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.snapshot.v1.EndKind;
import io.holdfast.snapshot.v1.EventKind;
import io.holdfast.snapshot.v1.EventRecord;
import io.holdfast.snapshot.v1.PartyRecord;

/**
 * Converts the events in a snapshot to protobuf and back. Reading throws {@link IllegalArgumentException} if an event
 * is invalid.
 */
final class EventCodec {
    private EventCodec() {}

    static EventRecord.Builder write(LoggedEvent logged) {
        return write(logged.event())
                .setLogIndex(logged.logIndex())
                .setLeaseTimeNanos(logged.leaseTimeNanos())
                .setWallTimeMillis(logged.wallTimeMillis());
    }

    static LoggedEvent read(long ordinal, EventRecord record) {
        LoggedEvent logged = new LoggedEvent(
                ordinal, record.getLogIndex(), record.getLeaseTimeNanos(), record.getWallTimeMillis(), event(record));
        // All kinds of events share one message. This finds unknown fields, and fields that the kind does not use.
        if (!write(logged).build().equals(record)) {
            throw new IllegalArgumentException("it has more fields than an event of its kind");
        }
        return logged;
    }

    private static EventRecord.Builder write(Event event) {
        return switch (event) {
            case Event.Acquired it ->
                record(EventKind.EVENT_KIND_ACQUIRED, it.name(), it.owner(), it.label(), it.token())
                        .setTerms(terms(new HoldTerms(it.mode(), it.value(), 0)));
            case Event.ValueChanged it ->
                record(EventKind.EVENT_KIND_VALUE_CHANGED, it.name(), it.owner(), it.label(), it.token())
                        // Terms always have a mode. It has no meaning here.
                        .setTerms(terms(new HoldTerms(HoldMode.EXCLUSIVE, it.value(), 0)));
            case Event.Converted it ->
                record(EventKind.EVENT_KIND_CONVERTED, it.name(), it.owner(), it.label(), it.token())
                        .setBefore(it.before().value())
                        .setTerms(terms(new HoldTerms(it.mode())));
            case Event.HandedOff it ->
                record(EventKind.EVENT_KIND_HANDED_OFF, it.name(), it.from(), it.fromLabel(), it.token())
                        .setBefore(it.before().value())
                        .setTo(party(it.to(), it.toLabel()))
                        .setTerms(terms(new HoldTerms(it.mode(), it.value(), 0)));
            case Event.Revoking it ->
                record(EventKind.EVENT_KIND_REVOKING, it.name(), it.owner(), it.label(), it.token())
                        .setDeadlineNanos(it.deadlineNanos())
                        .setReason(it.reason())
                        .setBy(it.by());
            case Event.HoldEnded it ->
                record(EventKind.EVENT_KIND_HOLD_ENDED, it.name(), it.owner(), it.label(), it.token())
                        .setHow(end(it.how()));
            case Event.PermitsReleased it ->
                record(EventKind.EVENT_KIND_PERMITS_RELEASED, it.name(), it.owner(), it.label(), it.token())
                        .setPermits(it.permits())
                        .setLeft(it.left());
            case Event.Queued it ->
                record(EventKind.EVENT_KIND_QUEUED, it.name(), it.owner(), it.label())
                        .setTerms(terms(new HoldTerms(it.mode())));
            case Event.LeftQueue it ->
                record(EventKind.EVENT_KIND_LEFT_QUEUE, it.name(), it.owner(), it.label())
                        .setHow(end(it.how()));
            case Event.SessionOpened it ->
                EventRecord.newBuilder()
                        .setKind(EventKind.EVENT_KIND_SESSION_OPENED)
                        .setParty(party(new LeaseOwner.OfSession(it.session()), it.label()));
            case Event.SessionEnded it ->
                EventRecord.newBuilder()
                        .setKind(EventKind.EVENT_KIND_SESSION_ENDED)
                        .setParty(party(new LeaseOwner.OfSession(it.session()), it.label()))
                        .setHow(end(it.how()));
        };
    }

    private static EventRecord.Builder record(
            EventKind kind, LockName name, LeaseOwner owner, String label, FencingToken token) {
        return record(kind, name, owner, label).setToken(token.value());
    }

    private static EventRecord.Builder record(EventKind kind, LockName name, LeaseOwner owner, String label) {
        return EventRecord.newBuilder().setKind(kind).setName(name.value()).setParty(party(owner, label));
    }

    private static Event event(EventRecord it) {
        return switch (it.getKind()) {
            case EVENT_KIND_ACQUIRED ->
                new Event.Acquired(
                        name(it),
                        owner(it),
                        label(it),
                        token(it),
                        mode(it.getTerms()),
                        it.getTerms().getValue());
            case EVENT_KIND_VALUE_CHANGED ->
                new Event.ValueChanged(
                        name(it), owner(it), label(it), token(it), it.getTerms().getValue());
            case EVENT_KIND_CONVERTED ->
                new Event.Converted(name(it), owner(it), label(it), before(it), token(it), mode(it.getTerms()));
            case EVENT_KIND_HANDED_OFF ->
                new Event.HandedOff(
                        name(it),
                        owner(it),
                        label(it),
                        before(it),
                        owner(it.getTo()),
                        it.getTo().getLabel(),
                        token(it),
                        mode(it.getTerms()),
                        it.getTerms().getValue());
            case EVENT_KIND_REVOKING ->
                new Event.Revoking(
                        name(it), owner(it), label(it), token(it), it.getDeadlineNanos(), it.getReason(), it.getBy());
            case EVENT_KIND_HOLD_ENDED ->
                new Event.HoldEnded(name(it), owner(it), label(it), token(it), end(it.getHow()));
            case EVENT_KIND_PERMITS_RELEASED ->
                new Event.PermitsReleased(name(it), owner(it), label(it), token(it), it.getPermits(), it.getLeft());
            case EVENT_KIND_QUEUED -> new Event.Queued(name(it), owner(it), label(it), mode(it.getTerms()));
            case EVENT_KIND_LEFT_QUEUE -> new Event.LeftQueue(name(it), owner(it), label(it), end(it.getHow()));
            case EVENT_KIND_SESSION_OPENED ->
                new Event.SessionOpened(sessionId(it.getParty().getSession()), label(it));
            case EVENT_KIND_SESSION_ENDED ->
                new Event.SessionEnded(sessionId(it.getParty().getSession()), label(it), end(it.getHow()));
            case EVENT_KIND_UNSPECIFIED, UNRECOGNIZED -> throw new IllegalArgumentException("it is an unknown event");
        };
    }

    private static PartyRecord.Builder party(LeaseOwner owner, String label) {
        PartyRecord.Builder out = PartyRecord.newBuilder().setLabel(label);
        return switch (owner) {
            case LeaseOwner.OfSession it -> out.setSession(id(it.session()));
            case LeaseOwner.OneShot it -> out.setOneShot(it.id());
        };
    }

    private static LeaseOwner owner(EventRecord it) {
        return owner(it.getParty());
    }

    private static LeaseOwner owner(PartyRecord party) {
        return switch (party.getOwnerCase()) {
            case SESSION -> new LeaseOwner.OfSession(sessionId(party.getSession()));
            case ONE_SHOT -> new LeaseOwner.OneShot(party.getOneShot());
            case OWNER_NOT_SET -> throw new IllegalArgumentException("it has no owner");
        };
    }

    private static LockName name(EventRecord it) {
        return new LockName(it.getName());
    }

    private static String label(EventRecord it) {
        return it.getParty().getLabel();
    }

    private static FencingToken token(EventRecord it) {
        return new FencingToken(it.getToken());
    }

    private static FencingToken before(EventRecord it) {
        return new FencingToken(it.getBefore());
    }

    static EndKind end(EndReason reason) {
        return kind(EndKind.class, "END_KIND_", reason);
    }

    static EndReason end(EndKind kind) {
        return value(EndReason.class, "END_KIND_", kind);
    }
}
