package io.holdfast.redis.keyspace;

import io.holdfast.core.history.Digest;
import io.holdfast.core.keyspace.Budget;
import io.holdfast.core.keyspace.OverBudgetException;
import io.holdfast.core.keyspace.StoreShare;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.redis.keyspace.store.Databases;
import io.holdfast.redis.keyspace.store.KeyStore;
import io.holdfast.redis.keyspace.store.ListWaiters;
import io.holdfast.redis.keyspace.store.LoadedScripts;
import io.holdfast.redis.keyspace.store.StoredKey;
import io.holdfast.redis.keyspace.store.StoredValue;
import io.holdfast.redis.keyspace.store.StoredValue.Text;
import io.holdfast.redis.script.LuaDialect;
import io.holdfast.redis.script.LuaScript;
import io.holdfast.redis.script.ScriptRefusedException;
import io.holdfast.redis.value.CommandException;
import io.holdfast.redis.value.RedisReply;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/**
 * The keys that Redis clients see. A pure function of the commands and their lease times, so that every replica has the
 * same keys.
 *
 * <p>Not thread safe.
 */
public final class Keyspace {
    static final String LIMIT_REACHED = "limit reached: ";
    static final String SCRIPT_REFUSED = "ERR script refused, nothing was changed: ";

    static final String STORE_FULL = "OOM " + LIMIT_REACHED;
    static final String COMMAND_REFUSED = "ERR command refused, nothing was changed: ";

    /** The heap for one element in the copy of a value, and in a reply. */
    private static final int ELEMENT_COPY_BYTES = 48;

    private static final int ELEMENT_REPLY_BYTES = 24;

    /** The units of work for changing a key, including its hold and its events. */
    private static final int WORK_PER_CHANGE = 100;

    /** A command that changes a value without a copy cannot be undone. It has one key, and fewer messages than this. */
    private static final int MESSAGES_OF_ONE_KEY = 16;

    private static final String NO_PERMISSION = "NOPERM this user has no permissions to ";

    /** Most keys that are removed at a time because they are due. Other due keys count as missing. */
    private static final int EXPIRY_BATCH = 1_000;

    private static final long NANOS_PER_MILLI = 1_000_000;

    final KeyspaceLimits limits;
    private final KeyHolds holds;
    final KeyStore store;
    private final KeyEvents events;

    private long nowMillis;

    /** Keys as they were before the running request; null if they did not exist. */
    private Map<String, @Nullable StoredKey> before = new TreeMap<>();

    /** While a script runs, {@link #before} is that of the script, and this is that of the request. */
    private Map<String, @Nullable StoredKey> outer = new TreeMap<>();

    /** Keys that the running command has changed. */
    private final List<String> changed = new ArrayList<>();

    /** Keys that the running command has reported as read, or as missing. */
    private final Set<String> reportedReads = new TreeSet<>();

    private final List<KeyspaceMessage> messages = new ArrayList<>();
    private boolean inScript;
    private boolean inTransaction;

    /** Whether the running command cannot be refused after its first change, so that values need no copy. */
    private boolean isSureToFit;

    private Budget budget = Budget.strict();
    private long bytesPerAccessCheck;

    /** The client of the running request, and the keys that it can use. */
    private KeyAccess access = KeyAccess.ALL;

    /** What that client could still use of the store before the request. */
    private StoreShare share = StoreShare.UNLIMITED;

    private RequestOptions options = RequestOptions.NONE;
    private int database;
    private long randomDraws;

    private boolean isChanging;

    /** Elements that the running request has looked at or moved one by one. */
    private long work;

    /**
     * Creates an empty keyspace.
     *
     * @param limits its bounds
     * @param holds the lock table, which learns of each key
     */
    public Keyspace(KeyspaceLimits limits, KeyHolds holds) {
        this.limits = limits;
        this.holds = holds;
        this.store = new KeyStore(holds::countBytes);
        this.events = new KeyEvents(store);
    }

    /**
     * What a command did.
     *
     * @param reply the reply to the client
     * @param messages what the command has published or caused, in order
     */
    public record Result(RedisReply reply, List<KeyspaceMessage> messages) {}

    /**
     * Runs one command.
     *
     * @param leaseTimeNanos the lease time, not less than that of the command before
     * @param command its name and arguments
     * @param newBudget the budget of the command
     * @return the reply and published messages
     */
    public Result execute(long leaseTimeNanos, List<String> command, Budget newBudget) {
        expireDue(leaseTimeNanos); // a waiting client of another protocol gets the lock before this command
        return executeNow(command, newBudget);
    }

    /**
     * Runs a command of a log entry, which has begun with {@link #expireDue}. Expiry has no budget, so from
     * {@link FeatureLevel#CLOSED_GATES} on the commands of the entry do not repeat it (invariant I8).
     */
    Result executeInEntry(long leaseTimeNanos, List<String> command, Budget newBudget) {
        if (holds.featureLevel() < FeatureLevel.CLOSED_GATES) {
            return execute(leaseTimeNanos, command, newBudget);
        }
        nowMillis = Math.ceilDiv(leaseTimeNanos, NANOS_PER_MILLI);
        return executeNow(command, newBudget);
    }

    private Result executeNow(List<String> command, Budget newBudget) {
        budget = newBudget;
        work = 0;
        randomDraws = 0;
        try {
            access = KeyAccess.of(command);
            bytesPerAccessCheck = access.bytesPerCheck();
            List<String> request = KeyAccess.removeFrom(command);
            options = hasLibraries() ? RequestOptions.of(request) : RequestOptions.NONE;
            database = options.database();
            RedisReply reply = runWithinLimits(hasLibraries() ? RequestOptions.removeFrom(request) : request);
            return new Result(reply, List.copyOf(messages));
        } finally {
            reportHolds();
            access = KeyAccess.ALL;
            share = StoreShare.UNLIMITED;
            inTransaction = false;
            messages.clear();
        }
    }

    /** Runs a request, and undoes it if it exceeds its budget or a limit. */
    private RedisReply runWithinLimits(List<String> command) {
        long freeBytes = freeBytesFor(command);
        share = holds.share(access.principal());
        long sureBytes = Math.min(freeBytes, share.keyspaceBytes(StoreShare.Use.DATA));
        isSureToFit = !hasBudgets() || RequestLimits.isSureToFit(command, this::stored, sureBytes, bytesPerAccessCheck);
        try {
            RedisReply reply = run(command);
            if (!inTransaction) {
                chargeReply(reply);
            }
            if (budget.isOutputDropped()) {
                messages.clear();
                return new RedisReply.ErrorReply(
                        "ERR the command was executed, but its reply and messages are too large and were dropped");
            }
            Optional<String> limit =
                    hasBudgets() ? RequestLimits.exceededLimit(before, store, freeBytes) : Optional.empty();
            if (limit.isEmpty()) {
                limit = RequestLimits.exceededShare(command, this::storedBefore, before, store, share);
            }
            return limit.isEmpty() ? reply : undoRequest(limit.get());
        } catch (OverBudgetException e) {
            return undoRequest(COMMAND_REFUSED + e.getMessage() + "; send smaller commands");
        }
    }

    /** The release scripts of some libraries create a small key, which must also be possible in a full store. */
    private long freeBytesFor(List<String> command) {
        long freeBytes = Math.max(0, holds.freeBytes());
        return freeBytes < RequestLimits.MAX_HOLDER_GROWTH && HolderCommands.namesOwner(command, this::stored)
                ? Math.max(freeBytes, Math.min(RequestLimits.MAX_HOLDER_GROWTH, holds.freeBytesWithReserve()))
                : freeBytes;
    }

    private RedisReply undoRequest(String error) {
        undo(0);
        return new RedisReply.ErrorReply(error);
    }

    /** Puts back the keys in {@link #before}, and drops all messages but the first ones. */
    private void undo(int keptMessages) {
        settleChanges();
        before.forEach(this::restore);
        messages.subList(keptMessages, messages.size()).clear();
    }

    /** Charges a reply that goes to the client. */
    void chargeReply(RedisReply reply) {
        budget.chargeOutput(RedisReply.bytes(reply));
        if (hasBudgets()) {
            budget.chargeScan(ReplyEncoding.copiedBytes(reply));
        }
    }

    /** Advances the time, and removes a limited number of keys that are due. */
    public void expireDue(long leaseTimeNanos) {
        nowMillis = Math.ceilDiv(leaseTimeNanos, NANOS_PER_MILLI);
        removeDueKeys();
        reportHolds();
        store.waiters.due(nowMillis).forEach(this::endWait);
    }

    /** {@return the earliest deadline of a key or waiter, in ms, or {@link KeyHolds#NO_DEADLINE}} */
    long nextDeadlineMillis() {
        StoredKey first = store.firstToExpire();
        return Math.min(
                first == null ? KeyHolds.NO_DEADLINE : first.deadlineMillis, store.waiters.nextDeadlineMillis());
    }

    /** {@return the messages since the last call that no command has caused directly} */
    public List<KeyspaceMessage> takeMessages() {
        return events.take(nowMillis);
    }

    /** {@return whether a command looks like the renewal or release of a lock by its holder} */
    boolean isFromHolder(List<String> request) {
        List<String> command = KeyAccess.removeFrom(request);
        int number = RequestOptions.of(command).database();
        return HolderCommands.renewsOrReleases(command)
                || HolderCommands.namesOwner(
                        RequestOptions.removeFrom(command), key -> store.get(Databases.nameOf(key, number)));
    }

    int featureLevel() {
        return holds.featureLevel();
    }

    boolean hasLibraries() {
        return holds.featureLevel() >= FeatureLevel.REDIS_LIBRARIES;
    }

    LuaDialect dialect() {
        return hasLibraries() ? LuaDialect.FULL : LuaDialect.SUBSET;
    }

    /** {@return whether the keys have reached the limit that applies below feature level 5} */
    boolean isFullWithoutBudgets() {
        return !hasBudgets() && store.usedBytes() > limits.maxBytes();
    }

    private boolean hasBudgets() {
        return holds.featureLevel() >= FeatureLevel.BUDGETS;
    }

    boolean hasStrictKeys() {
        return holds.featureLevel() >= FeatureLevel.STRICT_KEYS;
    }

    /** {@return the replicated state, for snapshots} */
    public KeyStore store() {
        return store;
    }

    /** Makes the rest of the request a transaction, which charges the reply of each of its commands. */
    void beginTransaction() {
        inTransaction = true;
    }

    /** Runs a command that a client sent, on its own or in a transaction. */
    RedisReply run(List<String> command) {
        String name = CommandTable.lowerCase(command.getFirst());
        RedisCommand found = CommandTable.find(name, featureLevel());
        if (found == null) {
            return CommandTable.unknownCommand(command);
        }
        if (!found.accepts(command.size())) {
            return new RedisReply.ErrorReply("ERR wrong number of arguments for '" + name + "' command");
        }
        if (found.needsMemory() && isFullWithoutBudgets()) {
            return new RedisReply.ErrorReply(CommandTable.OUT_OF_MEMORY);
        }
        return run(found, command);
    }

    RedisReply run(RedisCommand found, List<String> command) {
        if (found.kind() == RedisCommand.Kind.SCRIPT) {
            budget.chargeWork(command.size());
        } else {
            chargeArguments(command);
        }
        long mostGrowth = found.needsMemory() ? RequestLimits.argumentBytes(command) : 0;
        budget.chargeMemory(mostGrowth);
        long heapBefore = store.keyHeapBytes();
        isChanging = found.changesKeys();
        reportedReads.clear();
        try {
            return found.handler().run(this, command);
        } catch (CommandException e) {
            return e.reply();
        } finally {
            settleChanges();
            budget.releaseMemory(mostGrowth - Math.clamp(store.keyHeapBytes() - heapBefore, 0, mostGrowth));
        }
    }

    void chargeArguments(List<String> command) {
        budget.chargeWork(RequestLimits.argumentWork(command, bytesPerAccessCheck));
    }

    /** Runs a script; its changes are undone if Holdfast cannot run it as Redis would. */
    RedisReply runScript(LuaScript script, List<String> keyArguments, List<String> otherArguments, boolean isReadOnly) {
        budget.chargeWork(4L * before.size());
        outer = before;
        int outerMessages = messages.size();
        int outerDatabase = database;
        before = new TreeMap<>();
        inScript = true;
        try {
            return script.run(
                    dialect(),
                    keyArguments,
                    otherArguments,
                    new ScriptCalls(this, isReadOnly),
                    limits.maxScriptSteps(),
                    budget);
        } catch (ScriptRefusedException e) {
            undo(outerMessages);
            return new RedisReply.ErrorReply(SCRIPT_REFUSED + e.getMessage());
        } finally {
            inScript = false;
            database = outerDatabase;
            before.putAll(outer); // the state before the whole request counts
            outer.clear();
        }
    }

    // ---- what commands use ----

    long nowMillis() {
        return nowMillis;
    }

    long wallTimeMillis() {
        return holds.wallTimeMillis();
    }

    Budget budget() {
        return budget;
    }

    int database() {
        return database;
    }

    /** Makes the following commands of the script or transaction use another database. */
    void select(int number) {
        database = number;
    }

    /** {@return a number that looks random, and is the same on every node} */
    long nextRandom() {
        return new Digest()
                .add(nowMillis)
                .add(store.revision())
                .add(++randomDraws)
                .value();
    }

    /** {@return the number of keys in the database, also of those that are due} */
    int size() {
        return hasLibraries() ? store.size(database) : store.size();
    }

    boolean canUse(String key, boolean isChange) {
        return access.canUse(nameOf(key), isChange);
    }

    boolean canPublish(String channel) {
        if (hasLibraries() && KeyEvents.isOwnChannel(channel)) {
            return access.canUse(channel, true); // the permission for a lock must not allow false reports about others
        }
        return !hasStrictKeys() || access.canUseChannel(channel, true);
    }

    /** Fails unless the client can change all keys, as it must for a command that concerns all clients. */
    void checkAllPermissions(String command) {
        if (hasStrictKeys() && !access.canUse("", true)) {
            throw new CommandException(NO_PERMISSION + "run the '" + command + "' command");
        }
    }

    /** Charges the elements that a command is going to put into its reply. */
    void chargeElements(long elements) {
        budget.chargeWork(elements);
        long bytes = ELEMENT_REPLY_BYTES * elements;
        budget.chargeMemory(bytes);
        budget.releaseMemory(bytes); // the code that keeps the reply charges it
    }

    /** Charges a new string that replaces the value of a key. The request also holds the value that it found first. */
    void chargeReplacement(String key, long bytes) {
        if (before.containsKey(nameOf(key))) {
            budget.chargeScan(bytes);
        } else {
            budget.chargeMemory(bytes);
        }
    }

    /** Counts elements that a command looks at or moves one by one, so that no script or transaction takes long. */
    void countWork(long elements) {
        budget.chargeWork(elements);
        work += elements;
        if (work > limits.maxWork()) {
            String problem = "more than " + limits.maxWork() + " elements were moved or compared";
            throw inScript ? new ScriptRefusedException(problem) : new CommandException("ERR " + problem);
        }
    }

    /** Returns the revision of a key for {@code WATCH}. A key that is not stored gets a mark. */
    long watch(String key) {
        if (hasStrictKeys() && (hasLibraries() ? live(nameOf(key)) == null : !exists(key))) {
            budget.chargeWork(WORK_PER_CHANGE);
            store.watches.mark(nameOf(key), store::nextRevision);
        }
        return revision(nameOf(key));
    }

    /** {@return a number that changes when the key with a stored name changes; not positive if there is no such key} */
    long revision(String name) {
        StoredKey key = live(name);
        if (key != null || !hasStrictKeys()) {
            return key == null ? 0 : key.revision;
        }
        return !hasLibraries() && holds.otherHold(name).isPresent() ? Long.MIN_VALUE : -store.watches.revision(name);
    }

    /** Ids are secrets. Below feature level 5, scripts see them, because a script can store what it reads. */
    private String shownOwner(String name, KeyHolds.OtherHold other) {
        if (access.equals(KeyAccess.ALL) || (inScript && !hasStrictKeys())) {
            return other.owner();
        }
        budget.chargeWork(WORK_PER_CHANGE);
        return holds.hiddenOwner(name);
    }

    boolean exists(String key) {
        return !type(key).equals("none");
    }

    /** {@return the name of a key's type in Redis, or {@code none}} */
    String type(String key) {
        String name = nameOf(key);
        StoredKey stored = find(name);
        if (stored != null) {
            return stored.value.type();
        }
        return holds.otherHold(name).isPresent() ? "string" : "none";
    }

    /** {@return the value of a key, or null if the key does not exist; a lock of another client looks like a string} */
    <T extends StoredValue> @Nullable T read(String key, Class<T> type) {
        String name = nameOf(key);
        StoredKey stored = find(name);
        if (stored == null) {
            Optional<KeyHolds.OtherHold> other = holds.otherHold(name);
            return other.isPresent() && type == Text.class
                    ? type.cast(new Text("holdfast:" + shownOwner(name, other.get())))
                    : null;
        }
        if (!type.isInstance(stored.value)) {
            throw new CommandException("WRONGTYPE Operation against a key holding the wrong kind of value");
        }
        return type.cast(stored.value);
    }

    /** {@return the value of a key that the command is going to change, or a new value} */
    <T extends StoredValue> T write(String key, Class<T> type, Supplier<T> missing) {
        String name = nameOf(key);
        StoredKey stored = live(name);
        if (stored != null) {
            read(key, type); // fails if the key has another type
            stored = withCurrentToken(stored);
            StoredKey old = remember(name);
            if (canBeUndone() && old != null && isSameObject(old.value, stored.value)) {
                stored.value = copy(stored.value);
            }
            markChanged(name);
            return type.cast(stored.value);
        }
        T created = missing.get();
        set(key, created, KeyHolds.NO_DEADLINE);
        return created;
    }

    StoredValue copy(StoredValue value) {
        budget.chargeWork(2L * value.size());
        budget.chargeMemory((long) ELEMENT_COPY_BYTES * value.size());
        return value.copy();
    }

    private boolean canBeUndone() {
        return inScript || inTransaction || !isSureToFit;
    }

    @SuppressWarnings("ReferenceEquality") // an equal copy can be changed, the remembered value cannot
    private static boolean isSameObject(StoredValue one, StoredValue other) {
        return one == other;
    }

    /** Fails if one of several keys cannot be set or deleted, so that a command changes all of them or none. */
    void checkAll(List<String> words, int step, boolean isCreating) {
        for (int i = 1; hasStrictKeys() && i < words.size(); i += step) {
            String name = nameOf(words.get(i));
            if (live(name) == null && isCreating) {
                checkCanCreate(name);
            }
        }
    }

    private void checkCanCreate(String name) {
        holds.otherHold(name).ifPresent(other -> {
            throw new CommandException(
                    "ERR the lock is held by '" + shownOwner(name, other) + "', which does not use the Redis protocol");
        });
        holds.limitReached(name, access.principal()).ifPresent(limit -> {
            String problem = LIMIT_REACHED + limit;
            throw inScript ? new ScriptRefusedException(problem) : new CommandException("ERR " + problem);
        });
    }

    /** Replaces the value of a key. If the key has another value, this is a takeover: a new grant with a new token. */
    void overwrite(String key, StoredValue value, long deadlineMillis) {
        String name = nameOf(key);
        StoredKey old = live(name);
        if (old == null || !hasStrictKeys() || value.equals(old.value)) {
            set(key, value, deadlineMillis);
            return;
        }
        takeOver(old, value, deadlineMillis);
    }

    private StoredKey takeOver(StoredKey old, StoredValue value, long deadlineMillis) {
        remove(old.name);
        StoredKey created = new StoredKey(old.name, holds.nextToken(), value, deadlineMillis, share.principal());
        created.timeOfDayMillis = deadlineMillis == old.deadlineMillis ? old.timeOfDayMillis : 0;
        store.insert(created);
        markChanged(old.name);
        return created;
    }

    /**
     * Gives a key from a backup a new token before its first change. The change can be an acquire of a client that had
     * released the lock, and others can have got greater tokens since (invariant I2).
     */
    private StoredKey withCurrentToken(StoredKey key) {
        if (!holds.isFromBackup(key.token)) {
            return key;
        }
        StoredKey current = takeOver(key, key.value, key.deadlineMillis);
        current.isOfSameHolder = true;
        return current;
    }

    /** Creates a key, or replaces its value and deadline and keeps its token. */
    void set(String key, StoredValue value, long deadlineMillis) {
        String name = nameOf(key);
        StoredKey stored = live(name);
        if (stored == null) {
            checkCanCreate(name);
            store.watches.keyChanged(name);
            if (store.get(name) != null) { // a key that is due
                remove(name);
                announce('x', "expired", key);
            }
            remember(name);
            store.insert(new StoredKey(name, holds.nextToken(), value, deadlineMillis, share.principal()));
            markChanged(name);
            events.notifications('n', "new", name).forEach(this::send);
        } else {
            stored = withCurrentToken(stored);
            remember(name);
            stored.value = value;
            store.moveDeadline(stored, deadlineMillis);
            markChanged(name);
        }
    }

    boolean delete(String key) {
        return delete(key, 'g', "del");
    }

    /** Deletes a key, and announces that as an event of some class. */
    boolean delete(String key, char eventClass, String event) {
        String name = nameOf(key);
        if (live(name) == null) {
            return false;
        }
        remove(name);
        if (store.settings.hasTracking()) {
            send(new KeyspaceMessage.KeyChanged(name, options.client()));
        }
        announce(eventClass, event, key);
        return true;
    }

    /** {@return when a key expires; empty if it does not exist} */
    OptionalLong deadlineMillis(String key) {
        String name = nameOf(key);
        StoredKey stored = find(name);
        if (stored != null) {
            return OptionalLong.of(stored.deadlineMillis);
        }
        Optional<KeyHolds.OtherHold> other = holds.otherHold(name);
        return other.isPresent() ? OptionalLong.of(nowMillis + other.get().remainingMillis()) : OptionalLong.empty();
    }

    /** Changes when a key expires; a key whose time is over is deleted. Does nothing to a lock of another client. */
    boolean setDeadline(String key, long deadlineMillis) {
        String name = nameOf(key);
        StoredKey stored = live(name);
        if (stored == null) {
            return false;
        }
        if (deadlineMillis <= nowMillis) {
            return delete(key);
        }
        remember(name);
        store.moveDeadline(withCurrentToken(stored), deadlineMillis);
        markChanged(name);
        announce('g', deadlineMillis == KeyHolds.NO_DEADLINE ? "persist" : "expire", key);
        return true;
    }

    /** {@return the deadline that a time of day is now} Later changes of the wall clock do not move it. */
    long deadlineAt(long timeOfDayMillis) {
        long rest = Math.max(0, timeOfDayMillis) - wallTimeMillis();
        return nowMillis + Math.min(rest, KeyHolds.NO_DEADLINE - 1 - nowMillis);
    }

    /** Notes the time of day from which the command has just computed the deadline of a key. */
    void noteTimeOfDay(String key, long timeOfDayMillis) {
        StoredKey stored = live(nameOf(key));
        if (stored != null) {
            stored.timeOfDayMillis = timeOfDayMillis;
        }
    }

    /** {@return the time of day that a client gave as the end of a key; 0 if it gave none} */
    long timeOfDayMillis(String key) {
        StoredKey stored = live(nameOf(key));
        return stored == null ? 0 : stored.timeOfDayMillis;
    }

    /** {@return the fencing token of a key; empty if it does not exist} */
    OptionalLong token(String key) {
        StoredKey stored = find(nameOf(key));
        return stored == null ? OptionalLong.empty() : OptionalLong.of(stored.token);
    }

    /** {@return the name of a stored key as the clients of its database know it} */
    String keyOf(StoredKey stored) {
        return database == 0 ? stored.name : Databases.keyOf(stored.name);
    }

    /** {@return the live keys of the database in the order of their creation, from a token on} */
    Iterable<StoredKey> keysFrom(long token) {
        // A stream of the collection itself would first count all keys from the token on.
        Iterable<StoredKey> tail = store.keysFrom(token);
        return () -> StreamSupport.stream(
                        Spliterators.spliteratorUnknownSize(tail.iterator(), Spliterator.ORDERED), false)
                .filter(key -> {
                    budget.chargeWork(1 + bytesPerAccessCheck / 64);
                    return key.deadlineMillis >= nowMillis
                            && access.canUse(key.name, false)
                            && (!hasLibraries() || Databases.numberOf(key.name) == database);
                })
                .iterator();
    }

    void publish(String channel, String text) {
        if (!canPublish(channel)) {
            throw new CommandException(NO_PERMISSION + "access one of the channels used as arguments");
        }
        KeyspaceMessage message = new KeyspaceMessage.Published(channel, text);
        budget.chargeOutput(message.bytes());
        if (!budget.isOutputDropped()) {
            messages.add(message);
        }
    }

    /**
     * Sends the keyspace notifications of a change, if they are switched on. A collection that has lost its last
     * element is announced as deleted too.
     */
    void announce(char eventClass, String event, String key) {
        if (store.settings.hasNotifications()) {
            String name = nameOf(key);
            events.notifications(eventClass, event, name).forEach(this::send);
            StoredKey stored = store.get(name);
            if (stored != null && stored.value.size() == 0) {
                events.notifications('g', "del", name).forEach(this::send);
            }
        }
    }

    private void send(KeyspaceMessage message) {
        if (canBeUndone() || messages.size() >= MESSAGES_OF_ONE_KEY) {
            budget.chargeScan(message.bytes());
            budget.chargeOutput(message.bytes());
        }
        messages.add(message);
    }

    LuaScript loadScript(String source) {
        long maxBytes = hasBudgets() ? LoadedScripts.MAX_SOURCE_BYTES : Long.MAX_VALUE;
        return store.scripts.load(source, dialect(), limits.maxScripts(), maxBytes, store::nextRevision, budget);
    }

    // ---- waiters ----

    /** Puts a waiter into its queues, or renews its place there. */
    void beginWait(ListWaiters.Waiter waiter) {
        if (!store.waiters.contains(waiter.id()) && waiter.heapBytes() > holds.freeBytes()) {
            throw new CommandException(
                    STORE_FULL + "the store has no room for another waiting client; raise the limit store-mib");
        }
        if (!store.waiters.contains(waiter.id())) {
            share.refusal(StoreShare.Use.FOR_LOCK, waiter.heapBytes()).ifPresent(limit -> {
                throw new CommandException(STORE_FULL + limit);
            });
        }
        store.waiters.put(waiter);
    }

    /** Removes a waiter from its queues, and calls the waiters after it. */
    void endWait(String id) {
        store.waiters.remove(id).forEach(this::callWaiter);
    }

    /** Tells the first waiter of a key that it can take an element. */
    private void callWaiter(String name) {
        StoredKey key = store.get(name);
        if (key != null) {
            store.waiters.call(key.value.type(), name, nowMillis).ifPresent(events::waiterCalled);
        }
    }

    // ---- how keys are kept ----

    /** {@return the name under which a key of the selected database is stored, which is the name of its lock} */
    String nameOf(String key) {
        return Databases.nameOf(key, database);
    }

    private @Nullable StoredKey stored(String key) {
        return store.get(nameOf(key));
    }

    private @Nullable StoredKey storedBefore(String key) {
        return before.getOrDefault(nameOf(key), stored(key));
    }

    /** Finds a key as {@link #live} does, and reports the read to the clients that want to know. */
    private @Nullable StoredKey find(String name) {
        StoredKey key = live(name);
        boolean isReported = !isChanging && (options.tracksReads() || store.settings.hasNotifications());
        if (isReported && reportedReads.add(name)) {
            if (options.tracksReads()) {
                send(new KeyspaceMessage.KeyRead(name, options.client()));
            }
            if (key == null && holds.otherHold(name).isEmpty()) {
                events.notifications('m', "keymiss", name).forEach(this::send);
            }
        }
        return key;
    }

    private void markChanged(String name) {
        boolean isRepeated = !changed.isEmpty() && changed.getLast().equals(name);
        changed.add(name);
        if (store.settings.hasTracking() && !isRepeated) {
            send(new KeyspaceMessage.KeyChanged(name, options.client()));
        }
    }

    /** Finds a key for a command. Each command finds its keys here, so this checks the permission. */
    private @Nullable StoredKey live(String name) {
        if (!access.canUse(name, isChanging)) {
            throw new CommandException(NO_PERMISSION + "access one of the keys used as arguments");
        }
        StoredKey key = store.get(name);
        return key == null || key.deadlineMillis < nowMillis ? null : key;
    }

    private void removeDueKeys() {
        for (int i = 0; i < EXPIRY_BATCH; i++) {
            StoredKey first = store.firstToExpire();
            if (first == null || first.deadlineMillis >= nowMillis) {
                return;
            }
            events.keyEnded(first);

            before.put(first.name, first);
            store.drop(first.name);
        }
    }

    /** Notes how a key is before its first change, and returns that; null if it did not exist. */
    private @Nullable StoredKey remember(String name) {
        if (!before.containsKey(name)) {
            StoredKey key = store.get(name);
            if (key != null && inScript && !hasBudgets()) {
                countWork(key.value.size());
            }
            budget.chargeWork(WORK_PER_CHANGE);
            before.put(name, key == null ? null : key.copy());
        }
        return before.get(name);
    }

    /** Deletes a key whose hold the lock table has ended. Can happen in the middle of a command. */
    void holdEnded(String name) {
        StoredKey key = store.get(name);
        if (key != null) {
            events.keyEnded(key);
        }
        store.drop(name);
        outer.remove(name);
        before.remove(name); // the lock table need not be told, and an undone script must not bring the key back
    }

    /** {@return whether anything depends on {@link #otherHoldChanged}} */
    boolean observesOtherHolds() {
        return !store.watches.isEmpty() || events.isWanted();
    }

    /** Notes that a client of another protocol has taken or queued for a lock, or that a lock has become free. */
    void otherHoldChanged(String name, boolean isFree) {
        if (store.get(name) == null) {
            store.watches.keyChanged(name);
            events.otherHoldChanged(name, isFree);
        }
    }

    private void remove(String name) {
        if (store.get(name) != null) {
            remember(name);
            store.drop(name);
        }
    }

    private void restore(String name, @Nullable StoredKey old) {
        store.drop(name);
        if (old != null) {
            store.insert(old.copy());
        }
    }

    /** Ends a command: empty values are deleted, the others are counted and get a new revision. */
    private void settleChanges() {
        for (String name : changed) {
            StoredKey key = store.get(name);
            if (key != null && key.value.size() == 0) {
                remove(name);
            } else if (key != null) {
                store.settle(key, share.principal());
            }
        }
        changed.clear();
    }

    /** Tells the lock table which keys the request created, kept longer or deleted. */
    private void reportHolds() {
        if (before.isEmpty()) {
            return;
        }
        // A new map, because the lock table answers with calls of holdEnded.
        Map<String, @Nullable StoredKey> reported = before;
        before = new TreeMap<>();
        reported.forEach((name, old) -> {
            StoredKey now = store.get(name);
            if (now == null && old != null) {
                events.holdReleased(name);
                holds.released(name, old.deadlineMillis < nowMillis);
            } else if (now != null && old != null && now.token != old.token && now.isOfSameHolder) {
                holds.tokenReplaced(name, now.token);
                holds.renewed(name, now.deadlineMillis);
            } else if (now != null && (old == null || now.token != old.token)) {
                holds.acquired(name, owner(now.value), access.principal(), now.token, now.deadlineMillis);
            } else if (now != null && old != null && now.deadlineMillis != old.deadlineMillis) {
                holds.renewed(name, now.deadlineMillis);
            }
            if (!store.waiters.isEmpty()) {
                callWaiter(name);
            }
        });
    }

    /** What lock clients identify themselves by: the string, or the first field of a hash. */
    private static String owner(StoredValue value) {
        return switch (value) {
            case Text text -> text.value();
            case StoredValue.Hash hash -> hash.fields.keySet().iterator().next();
            case StoredValue.Sequence list -> list.items.getFirst();
            case StoredValue.PlainSet set -> set.members.first();
            case StoredValue.SortedSet set -> set.members.first().name();
        };
    }
}
