package io.holdfast.core.command;

import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.Limit;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.SessionId;
import io.holdfast.core.view.HoldView;
import io.holdfast.core.view.SessionView;
import io.holdfast.core.view.WaitForEdge;
import java.util.List;
import java.util.Optional;

/** The result of one command. Refusals are results too; an exception means a damaged log or a bug. */
public sealed interface Outcome {
    /**
     * The owner holds the lock, because of this request or, for a session, an earlier one.
     *
     * @param hold the hold with its token and lease
     */
    record Granted(HoldView hold) implements Outcome {}

    /**
     * The owner holds the locks of a set.
     *
     * @param token the token that all these holds share
     * @param holds the holds in the order of their names; for a retry, only those that have not ended yet
     */
    record GrantedAll(FencingToken token, List<HoldView> holds) implements Outcome {
        public GrantedAll {
            holds = List.copyOf(holds);
        }
    }

    /**
     * The owner waits in the queue.
     *
     * @param holder the current holder of the lock. Empty during a lock-delay, and if the lock is free but reserved for
     *     a set that is the first in the queue. For a set: the holder of the first lock that the owner cannot get yet
     */
    record Queued(Optional<HoldView> holder) implements Outcome {}

    /**
     * The lock is held by another owner, and the request does not wait. Retries get the same answer.
     *
     * @param holder the current holder of the lock; empty for a retry if the lock is free by then
     */
    record Held(Optional<HoldView> holder) implements Outcome {}

    /**
     * The same one-shot owner already holds the lock or waits for it through <em>another</em> request. This is refused
     * because two processes with the same owner name must not both hold the lock.
     *
     * @param holder the current holder of the lock; empty for a retry if the lock is free by then
     */
    record OwnerBusy(Optional<HoldView> holder) implements Outcome {}

    /**
     * The owner already holds the lock or waits for it in another mode; nothing changed. A holder can change its mode
     * with {@link Command.Convert}; a waiting owner must give up first. Retries get the same answer.
     *
     * @param holder the current holder of the lock; empty for a retry if the lock is free by then
     */
    record OtherMode(Optional<HoldView> holder) implements Outcome {}

    /**
     * The request mixes a single lock with a set; nothing changed. Either the session already has one of the requested
     * locks, but not as part of the same set, or it requests or converts a single lock that it has as part of a set.
     * Retries get the same answer.
     *
     * @param name the lock; for a retry, the first lock of the set
     */
    record PartOfSet(LockName name) implements Outcome {}

    /**
     * The lock is in use with another capacity, or it is a lock and the request is for a semaphore, or the reverse;
     * nothing changed. The name can be used differently as soon as nobody holds it or waits for it. Retries get the
     * same answer.
     *
     * @param name the name; for a retry, the first lock of the set
     * @param capacity the current number of permits; 0 for a lock, and for a retry if nobody holds it by then
     */
    record OtherKind(LockName name, int capacity) implements Outcome {}

    /**
     * The holder has fewer permits than it wanted to release; nothing changed. Retries get the same answer.
     *
     * @param held the number of permits that the owner holds
     */
    record FewerPermits(int held) implements Outcome {}

    /**
     * Some permits were released. The owner keeps the others, with the same token.
     *
     * @param token its token
     * @param hold the hold after the change; empty for a retry if it has ended by then
     */
    record PermitsReleased(FencingToken token, Optional<HoldView> hold) implements Outcome {}

    /**
     * The holder published another value.
     *
     * @param token the token of the hold
     * @param hold the hold after the change; empty for a retry if it has ended by then
     */
    record Proclaimed(FencingToken token, Optional<HoldView> hold) implements Outcome {}

    /**
     * The session would wait for itself, which is a deadlock; nothing changed. The client can release its locks and try
     * again, or allow deadlocks. Retries get the same answer.
     *
     * @param cycle the edges of the wait-for graph from the session or transaction back to itself, at most 100; empty
     *     for a retry
     */
    record Deadlock(List<WaitForEdge> cycle) implements Outcome {
        public Deadlock {
            cycle = List.copyOf(cycle);
        }
    }

    /**
     * The lock was handed off.
     *
     * @param token the token of the new holder
     */
    record HandedOff(FencingToken token) implements Outcome {}

    /**
     * The session that should get the lock by a hand-off does not exist; nothing changed. Retries get the same answer.
     */
    record NoSuchTarget() implements Outcome {}

    /**
     * The owner that should get the lock by a hand-off already holds it, or waits for it in another mode, as part of a
     * set or through another protocol; nothing changed. Retries get the same answer.
     */
    record TargetBusy() implements Outcome {}

    /**
     * The hold will be revoked after a grace period.
     *
     * @param hold the hold with the revocation notice
     */
    record Revoking(HoldView hold) implements Outcome {}

    /**
     * The hold has ended, by this revocation or before it.
     *
     * @param token the token, which is no longer valid
     */
    record Revoked(FencingToken token) implements Outcome {}

    /**
     * The hold cannot become exclusive while others share the lock; nothing changed. Waiting is not offered, because
     * two holders that wait for each other would wait forever. Retries get the same answer.
     *
     * @param holders the number of owners that hold the lock
     */
    record NotAlone(int holders) implements Outcome {}

    /**
     * The acquire has ended: the hold ended, the owner gave up, or the wait timed out. It will not be granted any more.
     *
     * @param how the reason
     * @param token the token of the hold, if the lock was granted
     */
    record Ended(EndReason how, Optional<FencingToken> token) implements Outcome {}

    /**
     * The owner released the lock.
     *
     * @param token the token, which is no longer valid
     */
    record Released(FencingToken token) implements Outcome {}

    /**
     * The owner does not hold the lock, or not with this token; nothing changed.
     *
     * @param holder the current holder of the lock, if there is one
     */
    record NotHeld(Optional<HoldView> holder) implements Outcome {}

    /**
     * The lease of a hold was renewed.
     *
     * @param hold the hold with its new deadline
     */
    record Renewed(HoldView hold) implements Outcome {}

    /**
     * The sessions were renewed, except those that do not exist.
     *
     * @param gone the sessions that do not exist (expired, closed, or never opened), or that the sender may not renew
     */
    record SessionsRenewed(List<SessionId> gone) implements Outcome {
        public SessionsRenewed {
            gone = List.copyOf(gone);
        }
    }

    /**
     * The session is open, because of this command or an earlier copy of it.
     *
     * @param session the session
     */
    record SessionOpened(SessionView session) implements Outcome {}

    /** The session was closed. */
    record SessionClosed() implements Outcome {}

    /**
     * The store has at least the requested feature level.
     *
     * @param level the current level
     */
    record FeatureLevel(int level) implements Outcome {}

    /**
     * The limit was set, by this command or an earlier copy of it.
     *
     * @param limit the limit
     * @param most the current value
     */
    record LimitSet(Limit limit, int most) implements Outcome {}

    /**
     * A keyspace has executed the command. Refusals of its protocol are replies too.
     *
     * @param reply the reply for the client as the keyspace encodes it
     * @param messages messages for subscribers on every node, encoded in the same way
     * @param isOverLimit whether the reply is a refusal because of a limit of the cluster, for metrics
     * @param failure a bug that the keyspace has caught, so that it does not stop all nodes; the node must report it
     */
    record KeyspaceReply(Bytes reply, List<Bytes> messages, boolean isOverLimit, Optional<RuntimeException> failure)
            implements Outcome {
        public KeyspaceReply {
            messages = List.copyOf(messages);
        }

        /** Creates a reply without a failure. */
        public KeyspaceReply(Bytes reply, List<Bytes> messages, boolean isOverLimit) {
            this(reply, messages, isOverLimit, Optional.empty());
        }

        /** Creates a reply without messages. */
        public KeyspaceReply(Bytes reply) {
            this(reply, List.of(), false);
        }
    }

    /**
     * The command was not executed, because earlier commands have used the budget of its log entry. The leader puts it
     * into a later entry, so no client sees this outcome.
     */
    record Deferred() implements Outcome {}

    /**
     * The command needs a higher feature level; nothing changed. The level is raised when all nodes have a version that
     * supports it.
     *
     * @param needed the level that the command needs
     * @param level the current level
     */
    record FeatureLevelTooLow(int needed, int level) implements Outcome {}

    /** The session does not exist: it expired, was closed, or was never opened. */
    record NoSuchSession() implements Outcome {}

    /**
     * The request is older than the remembered requests, so it may have been executed before. It was not executed now.
     */
    record TooLate() implements Outcome {}

    /**
     * The client has already confirmed the answer to this request. The command is a late duplicate; nothing changed.
     */
    record AlreadyAnswered() implements Outcome {}

    /** Another request had the same id or number, but asked for something else; nothing changed. */
    record OtherRequest() implements Outcome {}

    /**
     * ZooKeeper clients use the requested name as their path; nothing changed.
     *
     * @param name the requested name
     * @param lock the lock that they hold or wait for
     */
    record OtherSpelling(LockName name, LockName lock) implements Outcome {
        /** {@return the reason and the remedy, for people} */
        public String message() {
            return "ZooKeeper clients lock the path " + name + ", which is the lock " + lock
                    + "; use that name to wait for them";
        }
    }

    /**
     * A principal may not use this session or hold; nothing changed.
     *
     * @param principal the sender; empty if the principal of the session lacks the permission
     * @param lock a lock for which it has no permission; empty if the lease belongs to another principal
     */
    record NotPermitted(String principal, Optional<LockName> lock) implements Outcome {}

    /**
     * A limit of the store is reached; nothing changed.
     *
     * @param what a description of the limit
     * @param limit the value of the limit
     */
    record LimitReached(String what, long limit) implements Outcome {}
}
