package io.holdfast.client.internal.protocol;

import com.google.protobuf.ByteString;
import io.holdfast.client.Acquisition;
import io.holdfast.client.Clients;
import io.holdfast.client.Holder;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.LockEvent;
import io.holdfast.client.LockInfo;
import io.holdfast.client.Mode;
import io.holdfast.client.Notice;
import io.holdfast.client.Origin;
import io.holdfast.client.PastHolders;
import io.holdfast.client.SessionInfo;
import io.holdfast.client.Terms;
import io.holdfast.client.WaitEdge;
import io.holdfast.client.Waiter;
import io.holdfast.v1.AcquireResponse;
import io.holdfast.v1.Ended;
import io.holdfast.v1.GetPastHoldersResponse;
import io.holdfast.v1.Hold;
import io.holdfast.v1.ListClientsResponse;
import io.holdfast.v1.Lock;
import io.holdfast.v1.NotHeld;
import io.holdfast.v1.OpenConnection;
import io.holdfast.v1.PastHold;
import io.holdfast.v1.Session;
import io.holdfast.v1.WatchEvent;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Optional;

/** Converts the parts of responses to the types of this library. */
public final class ResponseReader {
    private ResponseReader() {}

    public static Holder holder(Hold hold) {
        return new Holder(
                hold.getName(),
                ownerId(hold.getOwner()),
                hold.getOwner().hasSessionId(),
                ProcessLabel.given(hold.getOwnerLabel()),
                hold.getToken(),
                hold.getLogIndex(),
                Duration.ofMillis(hold.getTtlMs()),
                Duration.ofMillis(hold.getHeldMs()),
                Duration.ofMillis(hold.getRemainingMs()),
                terms(hold.getTerms()),
                hold.hasNotice() ? Optional.of(notice(hold.getNotice())) : Optional.empty(),
                hold.getOwnerLabel(),
                origin(hold.getOrigin()),
                hold.getFromBackup());
    }

    private static Optional<Origin> origin(io.holdfast.v1.Origin origin) {
        return origin.getProtocol().isEmpty()
                ? Optional.empty()
                : Optional.of(
                        new Origin(origin.getProtocol(), origin.getAddress(), origin.getPrincipal(), origin.getName()));
    }

    public static Clients.Connection connection(OpenConnection it) {
        return new Clients.Connection(
                it.getNode(),
                it.getId(),
                origin(it.getOrigin()).orElseThrow(ResponseReader::unknownResult),
                Duration.ofMillis(it.getAgeMs()),
                it.getHolds(),
                it.getWaits(),
                it.getRequests(),
                it.getRequestsPerSecond());
    }

    public static Optional<Holder> holder(NotHeld no) {
        return holder(no.hasHolder(), no.getHolder());
    }

    public static Optional<Holder> holder(boolean isPresent, Hold hold) {
        return isPresent ? Optional.of(holder(hold)) : Optional.empty();
    }

    public static Notice notice(io.holdfast.v1.Notice notice) {
        return new Notice(Duration.ofMillis(notice.getRemainingMs()), notice.getReason(), notice.getBy());
    }

    public static LockInfo lock(Lock lock) {
        return new LockInfo(
                lock.getName(),
                lock.getMode() == Lock.Mode.MODE_UNSPECIFIED
                        ? "NONE"
                        : lock.getMode().name(),
                lock.getHoldersList().stream().map(ResponseReader::holder).toList(),
                lock.getHolderCount(),
                lock.getWaitersList().stream().map(ResponseReader::waiter).toList(),
                lock.getWaiterCount(),
                lock.getCapacity(),
                lock.getPermitsOut(),
                Duration.ofMillis(lock.getDelayRemainingMs()));
    }

    public static Waiter waiter(io.holdfast.v1.Waiter waiter) {
        return new Waiter(
                ownerId(waiter.getOwner()),
                waiter.getOwner().hasSessionId(),
                ProcessLabel.given(waiter.getOwnerLabel()),
                waiter.getLogIndex(),
                Duration.ofMillis(waiter.getWaitedMs()),
                waiter.getWaitRemainingMs() < 0
                        ? Optional.empty()
                        : Optional.of(Duration.ofMillis(waiter.getWaitRemainingMs())),
                Duration.ofMillis(waiter.getLeaseRemainingMs()),
                terms(waiter.getTerms()),
                waiter.getOwnerLabel(),
                origin(waiter.getOrigin()));
    }

    private static Terms terms(io.holdfast.v1.Terms terms) {
        Mode mode = switch (terms.getMode()) {
            case SEMAPHORE -> new Mode.Permits(terms.getPermits(), terms.getCapacity());
            case SHARED -> Mode.SHARED;
            case EXCLUSIVE, MODE_UNSPECIFIED, UNRECOGNIZED -> Mode.EXCLUSIVE;
        };
        return new Terms(mode, terms.getValue(), Duration.ofMillis(terms.getLockDelayMs()));
    }

    public static Acquisition.NotGranted notGranted(AcquireResponse.NotGranted no) {
        Acquisition.Reason reason = switch (no.getReason()) {
            case OWNER_BUSY -> Acquisition.Reason.OWNER_BUSY;
            case OTHER_MODE -> Acquisition.Reason.OTHER_MODE;
            case OTHER_KIND -> Acquisition.Reason.OTHER_KIND;
            case PART_OF_SET -> Acquisition.Reason.PART_OF_SET;
            case DEADLOCK -> Acquisition.Reason.DEADLOCK;
            // A newer node may send a reason that this client does not know.
            case HELD, REASON_UNSPECIFIED, UNRECOGNIZED -> Acquisition.Reason.HELD;
        };
        return new Acquisition.NotGranted(
                reason,
                holder(no.hasHolder(), no.getHolder()),
                no.getName(),
                no.getCapacity(),
                no.getCycleList().stream().map(ResponseReader::edge).toList());
    }

    /** Converts the response to a repeated acquire whose grant or wait has ended. */
    public static Acquisition.NotGranted ended(Ended ended) {
        Acquisition.Reason reason = switch (ended.getHow()) {
            case RELEASED -> Acquisition.Reason.RELEASED;
            case TIMED_OUT -> Acquisition.Reason.TIMED_OUT;
            case GAVE_UP -> Acquisition.Reason.GAVE_UP;
            case CONVERTED -> Acquisition.Reason.CONVERTED;
            case HANDED_OFF -> Acquisition.Reason.HANDED_OFF;
            case REVOKED -> Acquisition.Reason.REVOKED;
            // A newer node may send a reason that this client does not know. The lease has ended in any case.
            case EXPIRED, HOW_UNSPECIFIED, UNRECOGNIZED -> Acquisition.Reason.EXPIRED;
        };
        return new Acquisition.NotGranted(reason, Optional.empty());
    }

    public static HoldfastException unknownResult() {
        return new HoldfastException.ServerFault(
                "the node sent a result that this client does not know; use a newer client");
    }

    public static SessionInfo session(Session session) {
        return new SessionInfo(
                hex(session.getSessionId()),
                session.getHandle(),
                ProcessLabel.given(session.getOwnerLabel()),
                Duration.ofMillis(session.getTtlMs()),
                Duration.ofMillis(session.getRemainingMs()),
                session.getHolds(),
                session.getWaits(),
                session.getMetadata(),
                session.getNamespace(),
                session.getOwnerLabel());
    }

    public static WaitEdge edge(io.holdfast.v1.WaitEdge edge) {
        return new WaitEdge(
                ownerId(edge.getWaiter()),
                edge.getWaiter().hasSessionId(),
                ProcessLabel.given(edge.getWaiterLabel()),
                edge.getName(),
                ownerId(edge.getBlocker()),
                edge.getBlocker().hasSessionId(),
                ProcessLabel.given(edge.getBlockerLabel()),
                edge.getIsHolder(),
                edge.getWaiterLabel(),
                edge.getBlockerLabel(),
                origin(edge.getWaiterOrigin()),
                origin(edge.getBlockerOrigin()),
                switch (edge.getBlocking()) {
                    case CERTAIN, BLOCKING_UNSPECIFIED -> WaitEdge.Blocking.CERTAIN;
                    case PROBABLE, UNRECOGNIZED -> WaitEdge.Blocking.PROBABLE;
                    case NONE -> WaitEdge.Blocking.NONE;
                });
    }

    public static Clients.Unsupported unsupported(ListClientsResponse.Unsupported seen) {
        return new Clients.Unsupported(
                seen.getNode(),
                seen.getKind(),
                seen.getCount(),
                origin(seen.getOrigin()).orElseThrow(),
                Duration.ofMillis(seen.getAgoMs()));
    }

    public static PastHolders pastHolders(GetPastHoldersResponse response, Optional<Instant> time) {
        return switch (response.getResultCase()) {
            case KNOWN ->
                new PastHolders.Known(
                        response.getKnown().getHoldsList().stream()
                                .map(hold -> pastHold(hold, response))
                                .toList(),
                        response.getKnown().getIsAmbiguous(),
                        time);
            case TOO_OLD ->
                new PastHolders.TooOld(
                        response.getTooOld().getFirstIndex(),
                        time(response.getTooOld().getFirstWallTimeMs()));
            case NOT_YET -> new PastHolders.NotYet();
            case RESULT_NOT_SET -> throw unknownResult();
        };
    }

    private static PastHolders.PastHold pastHold(PastHold hold, GetPastHoldersResponse response) {
        return new PastHolders.PastHold(
                ownerId(hold.getOwner()),
                hold.getOwner().hasSessionId(),
                ProcessLabel.given(hold.getOwnerLabel()),
                hold.getToken(),
                hold.hasEnding() ? Optional.of(ending(hold.getEnding(), response)) : Optional.empty(),
                time(hold.getGrantedWallTimeMs()),
                hold.getOwnerLabel(),
                origin(hold.getOrigin()));
    }

    private static PastHolders.Ending ending(PastHold.Ending ending, GetPastHoldersResponse response) {
        // Lease time stands still while there are no leases. So it is used only if no wall time was recorded.
        Duration ago = ending.getWallTimeMs() == 0
                ? Duration.ofNanos(response.getHeader().getLeaseTime() - ending.getLeaseTime())
                : Duration.ofMillis(Math.max(0, response.getWallTimeMs() - ending.getWallTimeMs()));
        return new PastHolders.Ending(ending.getHow().name(), ending.getLogIndex(), ago, time(ending.getWallTimeMs()));
    }

    public static LockEvent event(WatchEvent event) {
        return new LockEvent(
                event.getLogIndex(),
                event.getNumber(),
                event.getLeaseTime(),
                kind(event.getKind()),
                event.getName(),
                ownerId(event.getOwner()),
                event.getOwner().hasSessionId(),
                ProcessLabel.given(event.getOwnerLabel()),
                event.getToken(),
                event.getTokenBefore(),
                event.getMode() == Lock.Mode.MODE_UNSPECIFIED
                        ? ""
                        : event.getMode().name(),
                event.getValue(),
                event.getPermits(),
                event.getPermitsLeft(),
                event.getLeft() == Ended.How.HOW_UNSPECIFIED
                        ? ""
                        : event.getLeft().name(),
                ownerId(event.getOwnerBefore()),
                event.getReason(),
                event.getBy(),
                time(event.getWallTimeMs()),
                event.getOwnerLabel(),
                origin(event.getOrigin()));
    }

    /** Both enums have the same names. A newer node may send a kind that this client does not know. */
    private static LockEvent.Kind kind(WatchEvent.Kind kind) {
        return Arrays.stream(LockEvent.Kind.values())
                .filter(it -> it.name().equals(kind.name()))
                .findFirst()
                .orElse(LockEvent.Kind.OTHER);
    }

    /** Converts a time in ms since 1970 UTC; 0 means that the time is unknown. */
    public static Optional<Instant> time(long wallTimeMillis) {
        return wallTimeMillis == 0 ? Optional.empty() : Optional.of(Instant.ofEpochMilli(wallTimeMillis));
    }

    public static String ownerId(io.holdfast.v1.Owner owner) {
        return owner.hasSessionId() ? hex(owner.getSessionId()) : owner.getId();
    }

    public static String hex(ByteString bytes) {
        return HexFormat.of().formatHex(bytes.toByteArray());
    }
}
