package io.holdfast.server.api.convert;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.ClientOrigin;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.SessionId;
import io.holdfast.core.view.HoldView;
import io.holdfast.core.view.LockView;
import io.holdfast.core.view.RevocationNoticeView;
import io.holdfast.core.view.SessionView;
import io.holdfast.core.view.WaiterView;
import io.holdfast.server.access.AccessTokens;
import io.holdfast.v1.Hold;
import io.holdfast.v1.Lock;
import io.holdfast.v1.Notice;
import io.holdfast.v1.Origin;
import io.holdfast.v1.Session;
import io.holdfast.v1.Terms;
import io.holdfast.v1.WaitEdge;
import io.holdfast.v1.Waiter;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Converts views of the lock table to messages of the public API. Times are rounded down to milliseconds. */
public final class ViewMapper {
    private static final long NANOS_PER_MILLI = 1_000_000;

    /**
     * Limit for the holders of one lock, and for its waiters. A response with both is smaller than 4 MiB, the default
     * limit of clients.
     */
    private static final int MAX_LIST_BYTES = 1 << 20;

    private static final int HANDLE_BYTES = 8;

    private ViewMapper() {}

    public static Hold hold(HoldView hold) {
        Hold.Builder shown = Hold.newBuilder()
                .setName(hold.name().value())
                .setOwner(owner(hold.owner()))
                .setOwnerLabel(ClientOrigin.labelOf(hold.label()))
                .setToken(hold.token().value())
                .setLogIndex(hold.logIndex())
                .setTtlMs(millis(hold.ttlNanos()))
                .setHeldMs(millis(hold.heldNanos()))
                .setRemainingMs(millis(hold.remainingNanos()))
                .setTerms(terms(hold.terms()))
                .setFromBackup(hold.isFromBackup());
        hold.notice().ifPresent(notice -> shown.setNotice(notice(notice)));
        return shown.build();
    }

    private static Hold holdWithOrigin(HoldView hold) {
        Hold.Builder shown = hold(hold).toBuilder();
        origin(hold.label()).ifPresent(shown::setOrigin);
        return shown.build();
    }

    /** {@return the origin in a stored label} Only for a response that needs the permission to read its lock. */
    public static Optional<Origin> origin(String label) {
        return ClientOrigin.of(label).map(ViewMapper::origin);
    }

    public static Origin origin(ClientOrigin origin) {
        return Origin.newBuilder()
                .setProtocol(origin.protocol())
                .setAddress(origin.address())
                .setPrincipal(origin.principal())
                .setName(origin.name())
                .build();
    }

    public static Notice notice(RevocationNoticeView notice) {
        return Notice.newBuilder()
                .setRemainingMs(millis(notice.remainingNanos()))
                .setReason(notice.reason())
                .setBy(notice.by())
                .build();
    }

    public static Waiter waiter(WaiterView waiter) {
        long wait = waiter.waitRemainingNanos();
        Waiter.Builder shown = Waiter.newBuilder()
                .setOwner(owner(waiter.owner()))
                .setOwnerLabel(ClientOrigin.labelOf(waiter.label()))
                .setLogIndex(waiter.logIndex())
                .setWaitedMs(millis(waiter.waitedNanos()))
                .setWaitRemainingMs(wait == Bounds.WAIT_FOREVER ? -1 : millis(wait))
                .setLeaseRemainingMs(millis(waiter.leaseRemainingNanos()))
                .setTerms(terms(waiter.terms()));
        origin(waiter.label()).ifPresent(shown::setOrigin);
        return shown.build();
    }

    public static Lock lock(LockView lock) {
        Lock.Builder shown = Lock.newBuilder()
                .setName(lock.name().value())
                .setHolderCount(lock.holders().size())
                .addAllHolders(fitting(lock.holders(), ViewMapper::holdWithOrigin))
                .addAllWaiters(fitting(lock.waiters(), ViewMapper::waiter))
                .setWaiterCount(lock.waiterCount())
                .setDelayRemainingMs(millis(lock.delayRemainingNanos()));
        for (HoldView holder : lock.holders()) {
            shown.setMode(mode(holder.terms().mode()));
            if (holder.terms().mode() instanceof HoldMode.Permits some) {
                shown.setCapacity(some.capacity()).setPermitsOut(shown.getPermitsOut() + some.permits());
            }
        }
        return shown.build();
    }

    public static WaitEdge edge(io.holdfast.core.view.WaitForEdge edge) {
        return WaitEdge.newBuilder()
                .setWaiter(owner(edge.waiter()))
                .setWaiterLabel(ClientOrigin.labelOf(edge.waiterLabel()))
                .setName(edge.name().value())
                .setBlocker(owner(edge.blocker()))
                .setBlockerLabel(ClientOrigin.labelOf(edge.blockerLabel()))
                .setIsHolder(edge.isHolder())
                .build();
    }

    public static WaitEdge edgeWithOrigins(io.holdfast.core.view.WaitForEdge edge) {
        WaitEdge.Builder shown = edge(edge).toBuilder()
                .setBlocking(WaitEdge.Blocking.valueOf(edge.blocking().name()));
        origin(edge.waiterLabel()).ifPresent(shown::setWaiterOrigin);
        origin(edge.blockerLabel()).ifPresent(shown::setBlockerOrigin);
        return shown.build();
    }

    /** Converts as many views as fit into a response. */
    public static <V, M extends MessageLite> List<M> fitting(List<V> views, Function<V, M> show) {
        List<M> shown = new ArrayList<>();
        int bytes = 0;
        for (V view : views) {
            M message = show.apply(view);
            bytes += message.getSerializedSize();
            if (bytes > MAX_LIST_BYTES) {
                break;
            }
            shown.add(message);
        }
        return shown;
    }

    private static Terms terms(io.holdfast.core.model.HoldTerms terms) {
        Terms.Builder shown = Terms.newBuilder()
                .setMode(mode(terms.mode()))
                .setValue(terms.value())
                .setLockDelayMs(millis(terms.lockDelayNanos()));
        if (terms.mode() instanceof HoldMode.Permits some) {
            shown.setPermits(some.permits()).setCapacity(some.capacity());
        }
        return shown.build();
    }

    private static Lock.Mode mode(HoldMode mode) {
        return switch (mode) {
            case HoldMode.Exclusive it -> Lock.Mode.EXCLUSIVE;
            case HoldMode.Shared it -> Lock.Mode.SHARED;
            case HoldMode.Permits it -> Lock.Mode.SEMAPHORE;
        };
    }

    public static Session session(SessionView session) {
        return Session.newBuilder()
                .setSessionId(id(session.session()))
                .setOwnerLabel(ClientOrigin.labelOf(session.label()))
                .setTtlMs(millis(session.ttlNanos()))
                .setRemainingMs(millis(session.remainingNanos()))
                .setHolds(session.holds())
                .setWaits(session.waits())
                .setHandle(handle(session.session()))
                .setMetadata(session.metadata())
                .setNamespace(session.namespace())
                .build();
    }

    /** {@return a name of the session that does not reveal its id} */
    static String handle(SessionId session) {
        return HexFormat.of().formatHex(AccessTokens.digest(id(session).toByteArray()), 0, HANDLE_BYTES);
    }

    public static ByteString id(SessionId session) {
        ByteBuffer bytes = ByteBuffer.allocate(2 * Long.BYTES);
        bytes.putLong(session.high()).putLong(session.low()).flip();
        return ByteString.copyFrom(bytes);
    }

    public static io.holdfast.v1.Owner owner(LeaseOwner owner) {
        return switch (owner) {
            case LeaseOwner.OneShot one ->
                io.holdfast.v1.Owner.newBuilder().setId(one.id()).build();
            case LeaseOwner.OfSession one ->
                io.holdfast.v1.Owner.newBuilder()
                        .setSessionId(id(one.session()))
                        .build();
        };
    }

    static long millis(long nanos) {
        return nanos / NANOS_PER_MILLI;
    }
}
