package io.holdfast.zookeeper.tree;

import io.holdfast.core.keyspace.KeyspaceLocks;
import io.holdfast.core.keyspace.UnsavedRecords;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.zookeeper.tree.SessionStep.Result;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The sessions: when they start and expire (invariants I3 and I4), and whose commands they accept.
 *
 * <p>A client sends its credentials only after the handshake. A handshake without them can therefore open a session
 * that holds nothing, and can extend an existing one for a limited time, but it takes no session from its connection.
 */
final class TreeSessions {
    /** The most sessions whose clients have not sent credentials yet. A further one replaces the oldest. */
    static final int MAX_NOT_ADMITTED = 4_096;

    private static final int SESSION_BYTES = 500;

    /** In a full store, sessions can use the reserve down to this, so that a client can connect and delete nodes. */
    private static final long MIN_RESERVE_BYTES = 3_584L << 10;

    private final KeyspaceLocks locks;
    private final Map<Long, TreeSession> byId = new TreeMap<>();
    private final NavigableSet<TreeSession> byDeadline = new TreeSet<>(
            Comparator.<TreeSession>comparingLong(it -> it.deadlineNanos).thenComparingLong(it -> it.id));
    private final NavigableSet<TreeSession> notAdmitted = new TreeSet<>(
            Comparator.<TreeSession>comparingLong(it -> it.renewedNanos).thenComparingLong(it -> it.id));
    private final UnsavedRecords<Long> unsaved = new UnsavedRecords<>(id -> Long.BYTES);
    private final List<SessionChange> unpublished = new ArrayList<>();

    TreeSessions(KeyspaceLocks locks) {
        this.locks = locks;
    }

    @Nullable
    TreeSession get(long id) {
        return byId.get(id);
    }

    /** A session that is due counts as expired, even if it is not removed yet. */
    @Nullable
    TreeSession live(long id, long nowNanos) {
        TreeSession session = byId.get(id);
        return session == null || session.deadlineNanos <= nowNanos ? null : session;
    }

    Result execute(SessionStep step, long nowNanos) {
        return switch (step) {
            case SessionStep.Handshake it -> {
                // After a restore, only the next token is greater than those of the lost history.
                if (it.seenZxid() > locks.lastToken()
                        && it.seenZxid() > locks.nextToken().value()) {
                    yield Result.REFUSED;
                }
                yield it.timeoutMillis() > 0 ? open(it, nowNanos) : resume(it, nowNanos);
            }
            case SessionStep.Renewal it -> {
                TreeSession session = live(it.session(), nowNanos);
                if (session == null || session.connection != it.connection()) {
                    yield Result.REFUSED;
                }
                renew(session, nowNanos - Math.max(0, it.ageMillis()) * 1_000_000L);
                yield new Result(session.timeoutMillis, session.connection);
            }
        };
    }

    private Result open(SessionStep.Handshake handshake, long nowNanos) {
        if (handshake.session() <= 0
                || byId.containsKey(handshake.session())
                || (locks.freeBytes() < SESSION_BYTES && locks.freeBytesWithReserve() < MIN_RESERVE_BYTES)) {
            return Result.REFUSED;
        }
        if (!handshake.isAdmitted() && notAdmitted.size() >= MAX_NOT_ADMITTED) {
            remove(notAdmitted.first(), 0);
        }
        TreeSession session = new TreeSession(handshake.session(), handshake.secret(), handshake.timeoutMillis());
        session.isAdmitted = handshake.isAdmitted();
        session.renewedNanos = nowNanos;
        session.deadlineNanos = nowNanos + session.timeoutNanos();
        session.zxid = locks.lastToken();
        add(session);
        unsaved.changed(session.id, false);
        return new Result(session.timeoutMillis, session.connection);
    }

    private Result resume(SessionStep.Handshake handshake, long nowNanos) {
        TreeSession session = live(handshake.session(), nowNanos);
        boolean isEnding = session == null ? byId.containsKey(handshake.session()) : session.secret.isEmpty();
        if (isEnding && locks.featureLevel() >= ReplayLevels.EXPIRY_AFTER_NODES) {
            // It is due or revoked. After "expired", kazoo would take the remaining nodes for those of its next
            // session.
            return Result.REFUSED;
        }
        if (session == null || !session.secret.equals(handshake.secret())) {
            return Result.EXPIRED;
        }
        if (handshake.seenZxid() > session.zxid && !handshake.isSeenAfterRestore()) {
            // The store was restored from a backup that lacks what the client believes it holds. Let the session
            // expire.
            return Result.REFUSED;
        }
        if (handshake.isAdmitted() && session.caller.isEmpty()) {
            move(session, ++session.handshakes);
            renew(session, nowNanos);
        } else if (nowNanos - session.renewedNanos < session.timeoutNanos()) {
            session.handshakes++;
            extend(session, nowNanos);
        } else {
            return Result.REFUSED;
        }
        return new Result(session.timeoutMillis, session.handshakes);
    }

    /** Accepts a command if it is the next one of the session's newest connection, and renews the session. */
    boolean accept(TreeSession session, TreeCommand.OfSession command, long nowNanos) {
        if (command.connection() != session.connection
                && command.connection() == session.handshakes
                && command.number() == 0) {
            move(session, command.connection());
        }
        if (command.connection() != session.connection || command.number() != session.nextCommand) {
            return false;
        }
        session.nextCommand++;
        session.caller = command.access().caller();
        renew(session, nowNanos);
        return true;
    }

    /**
     * Takes a session from its connection for good. To its client, this is a network partition until the session
     * expires at the deadline. The deadline can be later than the timeout, because a client counts that only from now.
     */
    void revoke(TreeSession session, long deadlineNanos) {
        boolean isExtended = locks.featureLevel() >= ReplayLevels.REFUSED_RENEWALS && !session.secret.isEmpty();
        session.secret = "";
        move(session, ++session.handshakes); // no connection has this number
        byDeadline.remove(session);
        session.deadlineNanos = isExtended ? deadlineNanos : Math.min(session.deadlineNanos, deadlineNanos);
        byDeadline.add(session);
        unsaved.changed(session.id, true);
    }

    /** Records the zxid of the reply to a command that was just accepted. */
    void replied(TreeSession session, long zxid) {
        session.zxid = zxid;
    }

    /** {@return a number that no other request of a session has in the lock table} */
    long nextClaim(TreeSession session) {
        unsaved.changed(session.id, true);
        return ++session.claims;
    }

    private void move(TreeSession session, long connection) {
        session.connection = connection;
        session.nextCommand = 0;
        publish(new SessionChange(session.id, connection, false));
    }

    private void publish(SessionChange change) {
        if (locks.featureLevel() >= ReplayLevels.ZOOKEEPER_SESSION_CHANGES) {
            unpublished.add(change);
        }
    }

    /** Passes on one message about the sessions that have ended or moved since the last call, if there are any. */
    void takeMessage(Consumer<Bytes> receiver) {
        if (!unpublished.isEmpty()) {
            receiver.accept(SessionChange.encode(unpublished));
            unpublished.clear();
        }
    }

    private void renew(TreeSession session, long sinceNanos) {
        if (!session.isAdmitted) {
            notAdmitted.remove(session);
            session.isAdmitted = true;
        }
        session.renewedNanos = Math.max(session.renewedNanos, sinceNanos);
        extend(session, sinceNanos);
    }

    private void extend(TreeSession session, long sinceNanos) {
        if (sinceNanos + session.timeoutNanos() > session.deadlineNanos) {
            byDeadline.remove(session);
            session.deadlineNanos = sinceNanos + session.timeoutNanos();
            byDeadline.add(session);
        }
        unsaved.changed(session.id, true);
    }

    private void add(TreeSession session) {
        byId.put(session.id, session);
        byDeadline.add(session);
        if (!session.isAdmitted) {
            notAdmitted.add(session);
        }
    }

    /**
     * Removes a session. The caller deletes its nodes.
     *
     * @param closedBy the number of the connection that has asked for this; 0 if none has
     */
    void remove(TreeSession session, long closedBy) {
        publish(new SessionChange(session.id, closedBy, true));
        byId.remove(session.id);
        byDeadline.remove(session);
        notAdmitted.remove(session);
        unsaved.deleted(session.id);
    }

    Optional<TreeSession> firstDue() {
        return byDeadline.isEmpty() ? Optional.empty() : Optional.of(byDeadline.first());
    }

    int size() {
        return byId.size();
    }

    long bytes() {
        return (long) SESSION_BYTES * byId.size();
    }

    int changeCount() {
        return unsaved.size();
    }

    /** Adds the session of a snapshot record. */
    void load(String key, String record) {
        add(TreeSession.decode(HexFormat.fromHexDigitsToLong(key), record));
    }

    /** Passes on the keys and contents of the records that have changed since the last call. */
    void takeChanges(BiConsumer<String, Optional<String>> receiver) {
        unsaved.drain(
                id -> receiver.accept(key(id), Optional.ofNullable(get(id)).map(TreeSession::encode)));
    }

    /** {@return the keys and contents of all records, sorted by key} */
    Stream<Map.Entry<String, String>> records() {
        return byId.values().stream().map(it -> Map.entry(key(it.id), it.encode()));
    }

    private static String key(long id) {
        return HexFormat.of().toHexDigits(id);
    }
}
