package io.holdfast.core.command;

import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.ClientOrigin;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.Limit;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.RecordChecks;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.model.RequestedLock;
import io.holdfast.core.model.SessionId;
import java.util.List;
import java.util.Optional;

/** A command in a log entry. The lock table executes the commands of an entry in order. */
public sealed interface Command {
    /**
     * {@return the feature level that the store needs for this command. At a lower level the outcome is
     * {@link Outcome.FeatureLevelTooLow}}
     */
    default int featureLevel() {
        if (plain() instanceof Acquire it && it.job.isPresent()) {
            return it.job.get().featureLevel();
        }
        if (wantedTtlNanos() > Bounds.MAX_TTL_BELOW_LEVEL_9_NANOS) {
            return ReplayLevels.LONG_LEASES;
        }
        return switch (this) {
            case Acquire it when it.transactionId != 0 -> ReplayLevels.TRANSACTIONS;
            case AcquireAll it when it.transactionId != 0 -> ReplayLevels.TRANSACTIONS;
            case Acquire it when ClientOrigin.isIn(it.label) -> ReplayLevels.CLIENT_ORIGINS;
            case AcquireAll it when ClientOrigin.isIn(it.label) -> ReplayLevels.CLIENT_ORIGINS;
            case OpenSession it when ClientOrigin.isIn(it.label) -> ReplayLevels.CLIENT_ORIGINS;
            case OnKeyspace it when !it.origin.isEmpty() -> ReplayLevels.CLIENT_ORIGINS;
            case Acquire it when !it.principal.isEmpty() -> ReplayLevels.PRINCIPALS;
            case AcquireAll it when !it.principal.isEmpty() -> ReplayLevels.PRINCIPALS;
            case OpenSession it when !it.principal.isEmpty() -> ReplayLevels.PRINCIPALS;
            case Acquire it when it.allowDeadlock -> ReplayLevels.DEADLOCK_CHECK;
            case Acquire it -> it.terms.equals(HoldTerms.PLAIN) ? ReplayLevels.FIRST : ReplayLevels.HOLD_TERMS;
            case Convert it -> ReplayLevels.HOLD_CHANGES;
            case Proclaim it -> ReplayLevels.HOLD_TERMS;
            case HandOff it -> ReplayLevels.HOLD_CHANGES;
            case Revoke it -> it.endsSession ? ReplayLevels.REVOKED_SESSIONS : ReplayLevels.HOLD_CHANGES;
            case AcquireAll it -> ReplayLevels.LOCK_SETS;
            case GiveUpAll it -> ReplayLevels.LOCK_SETS;
            case ReleaseAll it -> ReplayLevels.LOCK_SETS;
            case GiveUp it -> ReplayLevels.FIRST;
            case Release it -> it.permits == 0 ? ReplayLevels.FIRST : ReplayLevels.HOLD_TERMS;
            case RenewHold it -> ReplayLevels.FIRST;
            case OpenSession it ->
                it.metadata.isEmpty() && it.namespace.isEmpty() ? ReplayLevels.FIRST : ReplayLevels.SESSION_METADATA;
            case CloseSession it -> ReplayLevels.FIRST;
            case RenewSessions it -> ReplayLevels.FIRST;
            case RaiseFeatureLevel it -> ReplayLevels.FIRST;
            case SetLimit it -> it.limit.featureLevel();
            case FromPrincipal it -> ReplayLevels.LEASE_OWNERSHIP;
            case OnKeyspace it when it.request.isPresent() -> ReplayLevels.KEYSPACE_REQUEST_IDS;
            case OnKeyspace it -> ReplayLevels.KEYSPACES; // its keyspace can need more: KeyspaceType.featureLevel
        };
    }

    private long wantedTtlNanos() {
        return switch (this) {
            case Acquire it when it.owner instanceof LeaseOwner.OneShot -> it.ttlNanos;
            case AcquireAll it when it.owner instanceof LeaseOwner.OneShot -> it.ttlNanos;
            case HandOff it when it.to instanceof LeaseOwner.OneShot -> it.ttlNanos;
            case OpenSession it -> it.ttlNanos;
            case RenewHold it -> it.ttlNanos;
            default -> 0;
        };
    }

    /** {@return the command without the name of its sender} */
    default Command plain() {
        return this instanceof FromPrincipal it ? it.command : this;
    }

    /** {@return whether the command can change or renew a session or hold whose id it names} */
    default boolean usesLease() {
        return this instanceof Once
                || this instanceof OpenSession
                || this instanceof CloseSession
                || this instanceof RenewSessions
                || this instanceof RenewHold;
    }

    /**
     * Executes a command if its sender may use the sessions and holds that it names. Otherwise the outcome is
     * {@link Outcome.NotPermitted}.
     *
     * @param principal the sender, which is no administrator
     * @param command a command that {@linkplain #usesLease uses a lease}
     */
    record FromPrincipal(String principal, Command command) implements Command {
        /** Refuses an empty name and other commands. */
        public FromPrincipal {
            if (principal.isEmpty() || !command.usesLease()) {
                throw new IllegalArgumentException("principal '" + principal + "' cannot be the sender of this "
                        + command.getClass().getSimpleName());
            }
        }
    }

    /** A command that has one effect even if it arrives several times. */
    sealed interface Once extends Command {
        /** {@return the owner that sent the command} */
        LeaseOwner owner();

        /** {@return the lock that the command refers to} */
        LockName name();

        /** {@return all locks that the command refers to, sorted} */
        default List<LockName> names() {
            return List.of(name());
        }

        /** {@return the identity that all retries of this request share} */
        RequestIdentity request();
    }

    /**
     * Opens a session. A retry finds the session open, because a session id is never used twice.
     *
     * @param session the session id
     * @param issuedAtNanos as in {@link RequestIdentity.Identified#issuedAtNanos()}
     * @param ttlNanos the TTL of its lease, 100 ms to 400 days, in ns
     * @param label a description for people, such as host and process; may be empty
     * @param metadata further information from the client, 0 to 1,024 bytes of UTF-8
     * @param namespace the namespace in whose {@linkplain Limit#SESSIONS_PER_NAMESPACE limit} the session counts; may
     *     be empty
     * @param principal the principal for whose limits the session and its locks count; empty without credentials
     */
    record OpenSession(
            SessionId session,
            long issuedAtNanos,
            long ttlNanos,
            String label,
            String metadata,
            String namespace,
            String principal)
            implements Command {
        /** Refuses values that {@link Bounds} does not allow. */
        public OpenSession {
            RecordChecks.ttl(ttlNanos);
            RecordChecks.storedLabel(label);
            RecordChecks.metadata(metadata);
            RecordChecks.namespace(namespace);
        }

        /** Creates a command without metadata, namespace and principal. */
        public OpenSession(SessionId session, long issuedAtNanos, long ttlNanos, String label) {
            this(session, issuedAtNanos, ttlNanos, label, "", "", "");
        }
    }

    /**
     * Closes a session. It releases all its locks and leaves all queues.
     *
     * @param session the session id
     */
    record CloseSession(SessionId session) implements Command {}

    /**
     * Renews the leases of sessions.
     *
     * @param sessions the session ids
     */
    record RenewSessions(List<SessionId> sessions) implements Command {
        public RenewSessions {
            sessions = List.copyOf(sessions);
        }
    }

    /**
     * Acquires a lock, or queues for it. A waiting client repeats this command with the same request identity. This
     * keeps its place in the queue and renews its lease.
     *
     * @param owner the owner that sends the command
     * @param name the name of the lock
     * @param request the identity that all retries share
     * @param ttlNanos the TTL of a one-shot lease, 100 ms to 400 days, in ns; ignored for a session, which has its own
     *     lease
     * @param waitNanos the maximum time in the queue, in ns of lease time from the first time that this request is
     *     applied. 0 does not wait, {@link Bounds#WAIT_FOREVER} has no limit
     * @param label a description of the owner for people; may be empty
     * @param terms the mode, value and lock-delay
     * @param allowDeadlock whether a session may wait even if this causes a deadlock. Otherwise such a wait is refused,
     *     from feature level 2 on
     * @param principal the principal for whose limits the lock of a one-shot owner counts; empty without credentials,
     *     and for a session, which has its own
     * @param transactionId names the transaction of a one-shot owner, which releases none of its locks while it waits
     *     for another one; 0 if there is none
     * @param job present if the hold of a one-shot owner is a run of a job
     */
    record Acquire(
            LeaseOwner owner,
            LockName name,
            RequestIdentity request,
            long ttlNanos,
            long waitNanos,
            String label,
            HoldTerms terms,
            boolean allowDeadlock,
            String principal,
            long transactionId,
            Optional<JobTerms> job)
            implements Once {
        /** Refuses values that {@link Bounds} does not allow, and a negative wait. */
        public Acquire {
            RecordChecks.leaseRequest(owner, ttlNanos, waitNanos, label);
        }

        /** Creates the command without a job. */
        public Acquire(
                LeaseOwner owner,
                LockName name,
                RequestIdentity request,
                long ttlNanos,
                long waitNanos,
                String label,
                HoldTerms terms,
                boolean allowDeadlock,
                String principal,
                long transactionId) {
            this(
                    owner,
                    name,
                    request,
                    ttlNanos,
                    waitNanos,
                    label,
                    terms,
                    allowDeadlock,
                    principal,
                    transactionId,
                    Optional.empty());
        }

        /** Creates the command without a transaction. */
        public Acquire(
                LeaseOwner owner,
                LockName name,
                RequestIdentity request,
                long ttlNanos,
                long waitNanos,
                String label,
                HoldTerms terms,
                boolean allowDeadlock,
                String principal) {
            this(owner, name, request, ttlNanos, waitNanos, label, terms, allowDeadlock, principal, 0);
        }

        /** Creates the command for exclusive mode, without a value, a lock-delay and a principal. */
        public Acquire(
                LeaseOwner owner, LockName name, RequestIdentity request, long ttlNanos, long waitNanos, String label) {
            this(owner, name, request, ttlNanos, waitNanos, label, HoldTerms.PLAIN, false, "");
        }
    }

    /**
     * Acquires several locks at the same time, with one token. The owner joins all queues in one entry. It gets all
     * locks in one entry when it is the first in each queue and each lock has room; until then it holds none of them.
     * Therefore two such requests never deadlock each other, and none starves.
     *
     * @param owner the owner that sends the command
     * @param locks the locks, 2 to {@link Bounds#MAX_SET}, each once; sorted by name
     * @param request the identity that all retries share
     * @param ttlNanos the TTL of the one-shot lease for all these holds, 100 ms to 400 days, in ns; ignored for a
     *     session, which has its own lease
     * @param waitNanos as in {@link Acquire}
     * @param label a description of the owner for people; may be empty
     * @param allowDeadlock as in {@link Acquire}
     * @param principal as in {@link Acquire}
     * @param transactionId as in {@link Acquire}
     */
    record AcquireAll(
            LeaseOwner owner,
            List<RequestedLock> locks,
            RequestIdentity request,
            long ttlNanos,
            long waitNanos,
            String label,
            boolean allowDeadlock,
            String principal,
            long transactionId)
            implements Once {
        /**
         * Sorts and copies the list. Refuses values that {@link Bounds} does not allow, a negative wait, and a
         * duplicate lock.
         */
        public AcquireAll {
            locks = RecordChecks.lockSet(2, locks);
            RecordChecks.leaseRequest(owner, ttlNanos, waitNanos, label);
        }

        /** Creates the command without a transaction. */
        public AcquireAll(
                LeaseOwner owner,
                List<RequestedLock> locks,
                RequestIdentity request,
                long ttlNanos,
                long waitNanos,
                String label,
                boolean allowDeadlock,
                String principal) {
            this(owner, locks, request, ttlNanos, waitNanos, label, allowDeadlock, principal, 0);
        }

        /** {@return the first lock of the command} */
        @Override
        public LockName name() {
            return locks.get(0).name();
        }

        @Override
        public List<LockName> names() {
            return locks.stream().map(RequestedLock::name).toList();
        }
    }

    /**
     * Releases several locks. Ignores those that the owner does not hold.
     *
     * @param owner the owner that holds them
     * @param names the locks, 1 to {@link Bounds#MAX_SET}, each once; sorted
     * @param request the identity that all retries share
     * @param token if present, only holds with this token are released
     */
    record ReleaseAll(LeaseOwner owner, List<LockName> names, RequestIdentity request, Optional<FencingToken> token)
            implements Once {
        /** Sorts and copies the list. Refuses an empty list, too many names and duplicates. */
        public ReleaseAll {
            names = RecordChecks.names(names);
        }

        /** {@return the first lock of the command} */
        @Override
        public LockName name() {
            return names.get(0);
        }
    }

    /**
     * Stops waiting for a lock. If the lock was granted meanwhile, the owner keeps it and the outcome says so. If the
     * acquire arrives after this command, it does not wait.
     *
     * @param owner the owner that waits
     * @param name the lock
     * @param request the identity of the {@link Acquire}
     */
    record GiveUp(LeaseOwner owner, LockName name, RequestIdentity request) implements Once {}

    /**
     * Stops waiting for several locks, like {@link GiveUp} for one.
     *
     * @param owner the owner that waits
     * @param names the locks, 1 to {@link Bounds#MAX_SET}, each once; sorted
     * @param request the identity of the {@link AcquireAll}
     */
    record GiveUpAll(LeaseOwner owner, List<LockName> names, RequestIdentity request) implements Once {
        /** Sorts and copies the list. Refuses an empty list, too many names and duplicates. */
        public GiveUpAll {
            names = RecordChecks.names(names);
        }

        /** {@return the first lock of the command} */
        @Override
        public LockName name() {
            return names.get(0);
        }
    }

    /**
     * Releases a lock, or some permits of a semaphore.
     *
     * @param owner the owner that holds the lock
     * @param name the lock
     * @param request the identity that all retries share
     * @param token if present, the hold must have this token
     * @param permits the number of permits to release; 0 releases all and ends the hold
     */
    record Release(LeaseOwner owner, LockName name, RequestIdentity request, Optional<FencingToken> token, int permits)
            implements Once {
        /** Refuses a negative number of permits. */
        public Release {
            RecordChecks.atLeast(0, permits, "permits");
        }

        /** Creates a command that ends the hold with all its permits. */
        public Release(LeaseOwner owner, LockName name, RequestIdentity request, Optional<FencingToken> token) {
            this(owner, name, request, token, 0);
        }
    }

    /**
     * Changes the mode of a hold, without a moment in which another owner could get the lock. Shared mode is always
     * possible, exclusive mode only without other holders. The hold gets a new token and its lease is renewed.
     *
     * @param owner the owner that holds the lock
     * @param name the lock
     * @param request the identity that all retries share
     * @param token if present, the hold must have this token
     * @param mode the new mode: exclusive or shared
     */
    record Convert(
            LeaseOwner owner, LockName name, RequestIdentity request, Optional<FencingToken> token, HoldMode mode)
            implements Once {
        /** Refuses permits, because a lock cannot become a semaphore. */
        public Convert {
            if (mode instanceof HoldMode.Permits) {
                throw new IllegalArgumentException(
                        "a hold cannot be converted to " + mode + "; the mode must be exclusive or shared");
            }
        }
    }

    /**
     * Publishes another value with a hold, for example as the leader of an election. Does not renew the lease.
     *
     * @param owner the owner that holds the lock
     * @param name the lock
     * @param request the identity that all retries share
     * @param token if present, the hold must have this token
     * @param value the value, as in {@link HoldTerms#value()}
     */
    record Proclaim(
            LeaseOwner owner, LockName name, RequestIdentity request, Optional<FencingToken> token, String value)
            implements Once {
        /** Refuses values that {@link Bounds#value} does not allow. */
        public Proclaim {
            RecordChecks.value(value);
        }
    }

    /**
     * Hands a lock off to another owner, ahead of the queue and without a moment in which a third owner could get it.
     * The new hold has a new token and no revocation notice. If the new owner was waiting for the lock, its acquire is
     * granted; otherwise its first acquire finds that it holds the lock.
     *
     * @param owner the owner that holds the lock
     * @param name the lock
     * @param request the identity that all retries share
     * @param token if present, the hold must have this token
     * @param to the new holder: an existing session, or a one-shot owner
     * @param ttlNanos the TTL of a one-shot owner that is not waiting for the lock, 100 ms to 400 days, in ns; ignored
     *     for a session
     * @param label a description of the new holder for people; may be empty; ignored for a session
     */
    record HandOff(
            LeaseOwner owner,
            LockName name,
            RequestIdentity request,
            Optional<FencingToken> token,
            LeaseOwner to,
            long ttlNanos,
            String label)
            implements Once {
        /** Refuses values that {@link Bounds} does not allow. */
        public HandOff {
            RecordChecks.leaseRequest(to, ttlNanos, 0, label);
        }
    }

    /**
     * Revokes a hold after a grace period, for operators. Only the hold with the given token is revoked. A later notice
     * can end the hold earlier than an earlier one, but not later.
     *
     * @param name the lock
     * @param token the token of the hold
     * @param request the identity that all retries share
     * @param graceNanos the time that the holder has to release the lock itself, 0 to 24 h, in ns of lease time
     * @param reason the reason, for people
     * @param by a description of the person or program that revokes it; may be empty
     * @param endsSession whether the ZooKeeper session or the etcd lease of the holder ends too
     */
    record Revoke(
            LockName name,
            FencingToken token,
            RequestIdentity.Identified request,
            long graceNanos,
            String reason,
            String by,
            boolean endsSession)
            implements Command {
        /** Revokes only the hold. */
        public Revoke(
                LockName name,
                FencingToken token,
                RequestIdentity.Identified request,
                long graceNanos,
                String reason,
                String by) {
            this(name, token, request, graceNanos, reason, by, false);
        }

        /** Refuses values that {@link Bounds} does not allow. */
        public Revoke {
            RecordChecks.grace(graceNanos);
            RecordChecks.reason(reason);
            RecordChecks.label(by);
        }
    }

    /**
     * Renews the lease of a one-shot hold. Never shortens the lease, because the holder relies on the time that it was
     * given.
     *
     * @param owner the holder
     * @param name the lock
     * @param token if present, the hold must have this token
     * @param ttlNanos a new TTL, 100 ms to 400 days, in ns; 0 keeps the current one
     */
    record RenewHold(LeaseOwner.OneShot owner, LockName name, Optional<FencingToken> token, long ttlNanos)
            implements Command {
        /** Refuses values that {@link Bounds} does not allow. */
        public RenewHold {
            if (ttlNanos != 0) {
                RecordChecks.ttl(ttlNanos);
            }
        }
    }

    /**
     * Raises the feature level of the store, so that nodes may use the commands of that level. Never lowers it.
     *
     * @param level the new level, ≥ 1. Every node must support it; a node that does not stops at this entry
     * @param storeMib the value for {@link Limit#STORE_MIB} if this command makes the store reach
     *     {@link ReplayLevels#STORE_BYTES}; 0 for the default, and for lower levels
     */
    record RaiseFeatureLevel(int level, int storeMib) implements Command {
        /** Refuses a level below 1, and a limit that the level does not have. */
        public RaiseFeatureLevel {
            RecordChecks.atLeast(1, level, "feature level");
            RecordChecks.limit(Limit.STORE_MIB, storeMib);
            if (storeMib != 0) {
                RecordChecks.atLeast(ReplayLevels.STORE_BYTES, level, "feature level with a memory limit");
            }
        }

        /**
         * Creates a command that keeps the default limit.
         *
         * @param level as above
         */
        public RaiseFeatureLevel(int level) {
            this(level, 0);
        }
    }

    /**
     * Changes a limit of the store, for operators. Existing locks and sessions stay.
     *
     * @param limit the limit
     * @param most the new value, 0 to {@link Limit#highest}
     * @param request the identity that all retries share
     */
    record SetLimit(Limit limit, int most, RequestIdentity.Identified request) implements Command {
        /** Refuses values that {@link Bounds#most} does not allow. */
        public SetLimit {
            RecordChecks.limit(limit, most);
        }
    }

    /**
     * Executes a command of another protocol on its keyspace. Without a request id, it has one effect each time that it
     * is applied. With one, a duplicate gets {@link Outcome.AlreadyAnswered}; the store does not keep the reply.
     *
     * @param keyspace the id of the keyspace
     * @param command the command as the keyspace encodes it
     * @param request the identity that all retries share
     * @param followsPrevious whether it needs the request whose id is lower by 1. If that has not been executed, this
     *     one gets {@link Outcome.TooLate}, so the commands of a connection keep their order through retries
     * @param origin the encoded {@link ClientOrigin} for the locks that it requests; can be empty
     */
    record OnKeyspace(
            String keyspace,
            Bytes command,
            Optional<RequestIdentity.Identified> request,
            boolean followsPrevious,
            String origin)
            implements Command {
        /** Refuses an invalid id, and an order without a request id. */
        public OnKeyspace {
            RecordChecks.keyspace(keyspace);
            RecordChecks.origin(origin);
            if (followsPrevious && request.isEmpty()) {
                throw new IllegalArgumentException("a command without a request id cannot follow another one");
            }
        }

        /** Creates a command without an origin. */
        public OnKeyspace(
                String keyspace, Bytes command, Optional<RequestIdentity.Identified> request, boolean followsPrevious) {
            this(keyspace, command, request, followsPrevious, "");
        }

        /** Creates a command without a request id. */
        public OnKeyspace(String keyspace, Bytes command) {
            this(keyspace, command, Optional.empty(), false);
        }
    }
}
