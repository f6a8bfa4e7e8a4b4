package io.holdfast.redis.keyspace;

import io.holdfast.core.command.Outcome;
import io.holdfast.core.keyspace.Budget;
import io.holdfast.core.keyspace.HostedKeyspace;
import io.holdfast.core.keyspace.KeyspaceLocks;
import io.holdfast.core.keyspace.KeyspaceType;
import io.holdfast.core.keyspace.LockChange;
import io.holdfast.core.keyspace.NamePrefixes;
import io.holdfast.core.keyspace.StoreShare;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.port.OwnerPseudonyms;
import io.holdfast.redis.keyspace.store.KeyRecord;
import io.holdfast.redis.value.RedisReply;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.regex.Pattern;

/** The keyspace of Redis clients as part of the replicated state. Its keys are locks in the lock table. */
public final class ReplicatedKeyspace implements HostedKeyspace {
    /** Creates the keyspace in a lock table. */
    public static final KeyspaceType TYPE = new KeyspaceType() {
        @Override
        public String id() {
            return "redis";
        }

        @Override
        public int featureLevel() {
            return ReplayLevels.KEYSPACES;
        }

        @Override
        public Loader loader(KeyspaceLocks locks) {
            Keyspace keyspace = new Keyspace(KeyspaceLimits.DEFAULT, new LockHolds(locks));
            return Loader.of(keyspace.store::load, () -> new ReplicatedKeyspace(keyspace));
        }
    };

    private final Keyspace keyspace;

    private ReplicatedKeyspace(Keyspace keyspace) {
        this.keyspace = keyspace;
    }

    /**
     * Encodes a command for {@link #execute}.
     *
     * @param command its name and arguments
     * @return the encoded command
     */
    public static Bytes encode(List<String> command) {
        return new Bytes(KeyRecord.join(command));
    }

    /**
     * Adds the permissions and the principal of the client to a command. It fails with {@code NOPERM} if it needs other
     * keys.
     *
     * @param command its name and arguments
     * @param readable the name prefixes of the locks that the client can read
     * @param writable the name prefixes of the locks that the client can acquire and release
     * @param principal the principal for whose limit new keys count; empty if there is none
     * @return the command to encode
     */
    public static List<String> restrict(
            List<String> command, List<String> readable, List<String> writable, String principal) {
        return new KeyAccess(NamePrefixes.encode(readable), NamePrefixes.encode(writable), principal).addTo(command);
    }

    /**
     * Encodes a reply as {@link #execute} does.
     *
     * @param reply the reply for the client
     * @return the encoded reply
     */
    public static Bytes encodeReply(RedisReply reply) {
        return Bytes.replacingInvalid(ReplyEncoding.encode(reply)); // an error can quote the name of a principal
    }

    /** {@return whether an encoded reply refuses a command or script because of a limit; false for a transaction} */
    private static boolean isOverLimit(String reply) {
        return reply.startsWith("-ERR " + RedisRequest.LIMIT_REACHED)
                || reply.startsWith("-" + RedisRequest.STORE_FULL)
                || reply.startsWith("-" + RedisRequest.SCRIPT_REFUSED + RedisRequest.LIMIT_REACHED);
    }

    /**
     * Decodes a reply of {@link #execute}.
     *
     * @param reply the encoded reply
     * @return the reply for the client
     */
    public static RedisReply decodeReply(Bytes reply) {
        return ReplyEncoding.decode(reply.latin1());
    }

    @Override
    public Outcome.KeyspaceReply execute(long leaseTimeNanos, Bytes command, Budget budget) {
        Keyspace.Result result;
        Optional<RuntimeException> bug = Optional.empty();
        try {
            result = keyspace.executeInEntry(leaseTimeNanos, KeyRecord.split(command.latin1()), budget);
        } catch (RuntimeException e) {
            // A bug. It happens on every node, and must not stop all of them at this log entry.
            bug = Optional.of(e);
            result = new Keyspace.Result(
                    new RedisReply.ErrorReply(
                            "ERR internal error: " + e.getClass().getSimpleName()),
                    List.of());
        }
        Bytes reply = encodeReply(result.reply());
        return new Outcome.KeyspaceReply(reply, encodeMessages(result.messages()), isOverLimit(reply.latin1()), bug);
    }

    private static List<Bytes> encodeMessages(List<KeyspaceMessage> messages) {
        return messages.isEmpty()
                ? List.of()
                : messages.stream().map(KeyspaceMessage::encode).toList();
    }

    @Override
    public List<Bytes> takeMessages() {
        return encodeMessages(keyspace.takeMessages());
    }

    @Override
    public void onLockChange(long leaseTimeNanos, LockChange change) {
        boolean isFree = change instanceof LockChange.Freed;
        if ((isFree || change instanceof LockChange.UsedByOther) && keyspace.observesOtherHolds()) {
            keyspace.otherHoldChanged(key(change.name()), isFree);
        }
    }

    @Override
    public boolean isFromHolder(Bytes command) {
        try {
            return command.length() <= HolderCommands.MAX_BYTES
                    && keyspace.isFromHolder(KeyRecord.split(command.latin1()));
        } catch (RuntimeException e) {
            return false; // a malformed command, for which execute replies with an error
        }
    }

    @Override
    public OptionalLong nextDeadlineNanos() {
        long next = LockHolds.nanos(keyspace.nextDeadlineMillis());
        return next == KeyspaceLocks.NO_DEADLINE ? OptionalLong.empty() : OptionalLong.of(next);
    }

    @Override
    public void expireDue(long leaseTimeNanos) {
        keyspace.expireDue(leaseTimeNanos);
    }

    /**
     * Tells whether a client can subscribe to a channel.
     *
     * @param channel the channel, with one byte in each character
     * @param readable the name prefixes of the locks that the client can read
     * @return whether the channel is named after one of these locks
     */
    public static boolean canSubscribe(String channel, List<String> readable) {
        return new KeyAccess(NamePrefixes.encode(readable), List.of(), "").canUseChannel(channel, false);
    }

    /**
     * Tells whether a client can read a key.
     *
     * @param name the name under which the key is stored, with one byte in each character
     * @param readable the name prefixes of the locks that the client can read
     * @return whether the key is one of these locks
     */
    public static boolean canRead(String name, List<String> readable) {
        return readable.stream().anyMatch(prefix -> name.startsWith(Bytes.encodeUtf8(prefix)));
    }

    @Override
    public void holdEnded(LockName name) {
        keyspace.holdEnded(key(name));
    }

    @Override
    public long bytes() {
        return keyspace.store.heapBytes();
    }

    @Override
    public int changeCount() {
        return keyspace.store.changeCount();
    }

    @Override
    public long deletedBytes() {
        return keyspace.store.deletedBytes();
    }

    @Override
    public SortedMap<String, Optional<String>> takeChanges() {
        return keyspace.store.takeChanges();
    }

    @Override
    public Iterable<Map.Entry<String, String>> records() {
        return keyspace.store.records();
    }

    @Override
    public long digest() {
        return keyspace.store.digest();
    }

    /**
     * Returns the key that is a lock.
     *
     * @param name the name of the lock
     * @return the key, with one byte in each character
     */
    public static String key(LockName name) {
        return Bytes.encodeUtf8(name.value());
    }

    /**
     * Reports keys as holds of the locks with their names. A key whose name cannot be the name of a lock has no hold.
     */
    private static final class LockHolds implements KeyHolds {
        private static final String LABEL = "Redis client";
        private static final int MAX_SHOWN = 8;
        private static final Pattern UNPRINTABLE = Pattern.compile("[^!-~]");
        private static final long NANOS_PER_MILLI = 1_000_000;

        private final KeyspaceLocks locks;

        // The last key and its lock. A command needs the same one several times.
        private String lastKey = "";
        private Optional<LockName> lastName = Optional.empty();

        LockHolds(KeyspaceLocks locks) {
            this.locks = locks;
        }

        private Optional<LockName> lockName(String key) {
            if (!key.equals(lastKey)) {
                lastName = toLockName(key);
                lastKey = key;
            }
            return lastName;
        }

        private static Optional<LockName> toLockName(String key) {
            if (key.length() > Bounds.MAX_NAME_BYTES) {
                return Optional.empty(); // without a copy, because expiry has no budget
            }
            String name = Bytes.decodeUtf8(key);
            // Invalid UTF-8 is replaced, so the bytes differ.
            return Bounds.name(name).isEmpty() && Bytes.encodeUtf8(name).equals(key)
                    ? Optional.of(new LockName(name))
                    : Optional.empty();
        }

        @Override
        public Optional<OtherHold> otherHold(String name) {
            return lockName(name)
                    .flatMap(locks::otherOwner)
                    .map(it -> new OtherHold(
                            Bytes.encodeUtf8(it.name()),
                            Math.ceilDiv(it.remainingNanos(), NANOS_PER_MILLI),
                            it.isRevokedKey()));
        }

        @Override
        public Optional<String> limitReached(String name, String principal) {
            return lockName(name).flatMap(it -> locks.limitReached(it, principal));
        }

        @Override
        public String hiddenOwner(String name) {
            KeyspaceLocks.OtherOwner other =
                    lockName(name).flatMap(locks::otherOwner).orElseThrow();
            return other.owner().map(OwnerPseudonyms::of).orElse(other.name());
        }

        @Override
        public long freeBytes() {
            return locks.freeBytes();
        }

        @Override
        public long freeBytesWithReserve() {
            return locks.freeBytesWithReserve();
        }

        @Override
        public StoreShare share(String principal) {
            return locks.share(principal);
        }

        @Override
        public void countBytes(String principal, long growth) {
            locks.countBytes(principal, growth);
        }

        @Override
        public int featureLevel() {
            return locks.featureLevel();
        }

        @Override
        public long wallTimeMillis() {
            return locks.wallTimeMillis();
        }

        @Override
        public long nextToken() {
            return locks.nextToken().value();
        }

        @Override
        public boolean isFromBackup(long token) {
            return locks.isFromBackup(token);
        }

        @Override
        public void acquired(String name, String owner, String principal, long token, long deadlineMillis) {
            lockName(name)
                    .ifPresent(it -> locks.grant(
                            it,
                            new FencingToken(token),
                            new LeaseOwner.OneShot(shown(owner)),
                            LABEL,
                            principal,
                            nanos(deadlineMillis)));
        }

        @Override
        public void tokenReplaced(String name, long token) {
            lockName(name).ifPresent(it -> locks.replaceToken(it, new FencingToken(token)));
        }

        @Override
        public void renewed(String name, long deadlineMillis) {
            lockName(name).ifPresent(it -> locks.moveDeadline(it, nanos(deadlineMillis)));
        }

        @Override
        public void released(String name, boolean expired) {
            lockName(name).ifPresent(it -> locks.release(it, expired));
        }

        /** Shows only the beginning of the value, because a client that knows all of it can release the lock. */
        private static String shown(String owner) {
            String start = owner.substring(0, Math.min(MAX_SHOWN, owner.length() / 2));
            return start.isEmpty()
                    ? "redis"
                    : "redis:" + UNPRINTABLE.matcher(start).replaceAll("?");
        }

        /** A key is due after its deadline, and a lease at its deadline. */
        private static long nanos(long deadlineMillis) {
            return deadlineMillis >= KeyspaceLocks.NO_DEADLINE / NANOS_PER_MILLI
                    ? KeyspaceLocks.NO_DEADLINE
                    : deadlineMillis * NANOS_PER_MILLI + 1;
        }
    }
}
