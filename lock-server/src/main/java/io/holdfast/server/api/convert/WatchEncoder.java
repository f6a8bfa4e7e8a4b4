package io.holdfast.server.api.convert;

import io.holdfast.core.command.Event;
import io.holdfast.core.command.LoggedEvent;
import io.holdfast.core.model.ClientOrigin;
import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.SessionId;
import io.holdfast.server.access.OwnerPrivacy;
import io.holdfast.server.watch.EventEncoder;
import io.holdfast.server.watch.PositionedEvent;
import io.holdfast.v1.Ended;
import io.holdfast.v1.WatchEvent;
import io.holdfast.v1.WatchEvent.Kind;
import io.holdfast.v1.WatchResponse;

/**
 * Converts events to messages of the public API. Concatenated protobuf messages are one message, so each event is not
 * encoded again for each watcher.
 */
public final class WatchEncoder implements EventEncoder {
    @Override
    public byte[] head(long completeTo) {
        return WatchResponse.newBuilder().setCompleteTo(completeTo).build().toByteArray();
    }

    @Override
    public byte[] event(PositionedEvent positioned, boolean showsIds) {
        WatchEvent.Builder event = withoutOrigins(event(positioned.event()))
                .setLogIndex(positioned.position().logIndex())
                .setNumber(positioned.position().number())
                .setLeaseTime(positioned.leaseTimeNanos())
                .setWallTimeMs(positioned.wallTimeMillis());
        WatchResponse message = WatchResponse.newBuilder().addEvents(event).build();
        return (showsIds ? message : OwnerPrivacy.hide(message, null)).toByteArray();
    }

    /** Converts an event of the history, which does not contain its number within the log entry. */
    public static WatchEvent remembered(LoggedEvent logged) {
        WatchEvent.Builder event = event(logged.event());
        ViewMapper.origin(event.getOwnerLabel()).ifPresent(event::setOrigin);
        return withoutOrigins(event)
                .setLogIndex(logged.logIndex())
                .setLeaseTime(logged.leaseTimeNanos())
                .setWallTimeMs(logged.wallTimeMillis())
                .build();
    }

    private static WatchEvent.Builder withoutOrigins(WatchEvent.Builder event) {
        return event.setOwnerLabel(ClientOrigin.labelOf(event.getOwnerLabel()))
                .setOwnerBeforeLabel(ClientOrigin.labelOf(event.getOwnerBeforeLabel()));
    }

    /** {@return the message with the stored labels} */
    private static WatchEvent.Builder event(Event event) {
        return switch (event) {
            case Event.Acquired it ->
                moded(hold(Kind.ACQUIRED, it.name(), it.owner(), it.label(), it.token()), it.mode())
                        .setValue(it.value());
            case Event.ValueChanged it ->
                hold(Kind.VALUE_CHANGED, it.name(), it.owner(), it.label(), it.token())
                        .setValue(it.value());
            case Event.Converted it ->
                moded(hold(Kind.CONVERTED, it.name(), it.owner(), it.label(), it.token()), it.mode())
                        .setTokenBefore(it.before().value());
            case Event.HoldEnded it -> hold(ended(it.how()), it.name(), it.owner(), it.label(), it.token());
            case Event.HandedOff it ->
                moded(hold(Kind.HANDED_OFF, it.name(), it.to(), it.toLabel(), it.token()), it.mode())
                        .setTokenBefore(it.before().value())
                        .setOwnerBefore(ViewMapper.owner(it.from()))
                        .setOwnerBeforeLabel(it.fromLabel())
                        .setValue(it.value());
            case Event.Revoking it ->
                hold(Kind.REVOKING, it.name(), it.owner(), it.label(), it.token())
                        .setDeadline(it.deadlineNanos())
                        .setReason(it.reason())
                        .setBy(it.by());
            case Event.PermitsReleased it ->
                hold(Kind.PERMITS_RELEASED, it.name(), it.owner(), it.label(), it.token())
                        .setPermits(it.permits())
                        .setPermitsLeft(it.left());
            case Event.Queued it -> moded(about(Kind.QUEUED, it.name(), it.owner(), it.label()), it.mode());
            case Event.LeftQueue it ->
                about(Kind.LEFT_QUEUE, it.name(), it.owner(), it.label()).setLeft(left(it.how()));
            case Event.SessionOpened it -> session(Kind.SESSION_OPENED, it.session(), it.label());
            case Event.SessionEnded it ->
                session(
                        it.how() == EndReason.EXPIRED ? Kind.SESSION_EXPIRED : Kind.SESSION_CLOSED,
                        it.session(),
                        it.label());
        };
    }

    private static Kind ended(EndReason how) {
        return switch (how) {
            case EXPIRED -> Kind.EXPIRED;
            case REVOKED -> Kind.REVOKED;
            case RELEASED, TIMED_OUT, GAVE_UP, CONVERTED, HANDED_OFF -> Kind.RELEASED;
        };
    }

    private static Ended.How left(EndReason how) {
        return switch (how) {
            case RELEASED, CONVERTED, HANDED_OFF, REVOKED -> Ended.How.RELEASED;
            case EXPIRED -> Ended.How.EXPIRED;
            case TIMED_OUT -> Ended.How.TIMED_OUT;
            case GAVE_UP -> Ended.How.GAVE_UP;
        };
    }

    private static WatchEvent.Builder hold(
            Kind kind, LockName name, LeaseOwner owner, String label, FencingToken token) {
        return about(kind, name, owner, label).setToken(token.value());
    }

    private static WatchEvent.Builder about(Kind kind, LockName name, LeaseOwner owner, String label) {
        return WatchEvent.newBuilder()
                .setKind(kind)
                .setName(name.value())
                .setOwner(ViewMapper.owner(owner))
                .setOwnerLabel(label);
    }

    private static WatchEvent.Builder session(Kind kind, SessionId session, String label) {
        return WatchEvent.newBuilder()
                .setKind(kind)
                .setOwner(ViewMapper.owner(new LeaseOwner.OfSession(session)))
                .setOwnerLabel(label);
    }

    private static WatchEvent.Builder moded(WatchEvent.Builder event, HoldMode mode) {
        return switch (mode) {
            case HoldMode.Exclusive it -> event.setMode(io.holdfast.v1.Lock.Mode.EXCLUSIVE);
            case HoldMode.Shared it -> event.setMode(io.holdfast.v1.Lock.Mode.SHARED);
            case HoldMode.Permits it ->
                event.setMode(io.holdfast.v1.Lock.Mode.SEMAPHORE).setPermits(it.permits());
        };
    }
}
