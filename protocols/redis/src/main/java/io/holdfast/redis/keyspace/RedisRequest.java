package io.holdfast.redis.keyspace;

import io.holdfast.core.history.Digest;
import io.holdfast.core.keyspace.Budget;
import io.holdfast.core.keyspace.OverBudgetException;
import io.holdfast.core.keyspace.StoreShare;
import io.holdfast.redis.keyspace.library.LibrarySleeps;
import io.holdfast.redis.keyspace.library.SpringChannels;
import io.holdfast.redis.keyspace.store.Databases;
import io.holdfast.redis.keyspace.store.KeyStore;
import io.holdfast.redis.keyspace.store.ListWaiters;
import io.holdfast.redis.keyspace.store.LoadedScripts;
import io.holdfast.redis.keyspace.store.StoredKey;
import io.holdfast.redis.keyspace.store.StoredValue;
import io.holdfast.redis.keyspace.store.StoredValue.Text;
import io.holdfast.redis.keyspace.store.UndoLog;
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
 * Runs one command, script or transaction of a client, and gives the commands access to the keys. Not thread safe.
 *
 * <p>Each access checks the permission of the client and charges its budget. If the request exceeds its budget or a
 * limit, all its changes are undone. The charges decide which requests fail, so they must stay the same on each feature
 * level (invariant I5).
 */
final class RedisRequest {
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

    final KeyspaceLimits limits;
    final KeyStore store;
    final LevelRules rules;

    private final Keyspace keyspace;
    private final KeyHolds holds;
    private final KeyEvents events;
    private final UndoLog undoLog;
    private final long nowMillis;
    private final Budget budget;
    private final RequestOptions options;

    /** The client, and the keys that it can use. */
    private final KeyAccess access;

    private final long bytesPerAccessCheck;

    /** What the client could still use of the store before this request. */
    private final StoreShare share;

    /** Keys that the running command has changed. */
    private final List<String> changed = new ArrayList<>();

    /** Keys that the running command has reported as read, or as missing. */
    private final Set<String> reportedReads = new TreeSet<>();

    private final List<KeyspaceMessage> messages = new ArrayList<>();

    /** The locks of other protocols that scripts have found, and whether a script of Spring Integration has. */
    private final Map<String, Boolean> awaited = new TreeMap<>();

    /** Those of these locks for which the running script has called {@code HEXISTS}. */
    private final Set<String> expectedHashes = new TreeSet<>();

    /** The locks of other protocols that the running script has found, other than by asking for their TTL. */
    private final Set<String> foundByScript = new TreeSet<>();

    private int database;
    private long randomDraws;
    private boolean inScript;
    private String scriptSource = "";
    private boolean hasScriptFoundOtherHold;
    private boolean inTransaction;

    /** Whether this request cannot be refused after its first change, so that values need no copy. */
    private boolean isSureToFit;

    /** Whether the running command can change keys. It then needs the permission to change each key that it finds. */
    private boolean isChanging;

    /** Elements that this request has looked at or moved one by one. */
    private long work;

    RedisRequest(Keyspace keyspace, LevelRules rules, KeyAccess access, RequestOptions options, Budget budget) {
        this.keyspace = keyspace;
        this.limits = keyspace.limits;
        this.store = keyspace.store;
        this.holds = keyspace.holds;
        this.events = keyspace.events;
        this.undoLog = keyspace.undoLog;
        this.nowMillis = keyspace.nowMillis();
        this.rules = rules;
        this.access = access;
        this.bytesPerAccessCheck = access.bytesPerCheck();
        this.share = holds.share(access.principal());
        this.options = options;
        this.database = options.database();
        this.budget = budget;
    }

    /** Runs the command of the client. Call it once. */
    Keyspace.Result execute(List<String> command) {
        RedisReply reply = runWithinLimits(command);
        awaited.forEach((name, isOfSpring) -> store.awaited.mark(name, isOfSpring, holds.freeBytes()));
        return new Keyspace.Result(reply, List.copyOf(messages));
    }

    /** Runs a request, and undoes it if it exceeds its budget or a limit. */
    private RedisReply runWithinLimits(List<String> command) {
        long freeBytes = freeBytesFor(command);
        long sureBytes = Math.min(freeBytes, share.keyspaceBytes(StoreShare.Use.DATA));
        isSureToFit =
                !rules.hasBudgets() || RequestLimits.isSureToFit(command, this::stored, sureBytes, bytesPerAccessCheck);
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
            Optional<String> limit = rules.hasBudgets()
                    ? RequestLimits.exceededLimit(undoLog.keys(), store, freeBytes)
                    : Optional.empty();
            if (limit.isEmpty()) {
                limit = RequestLimits.exceededShare(command, this::storedBefore, undoLog.keys(), store, share);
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

    /** Puts back the keys in the {@link #undoLog}, and drops all messages but the first ones. */
    private void undo(int keptMessages) {
        settleChanges();
        undoLog.keys().forEach(this::restore);
        messages.subList(keptMessages, messages.size()).clear();
    }

    /** Charges a reply that goes to the client. */
    void chargeReply(RedisReply reply) {
        budget.chargeOutput(RedisReply.bytes(reply));
        if (rules.hasBudgets()) {
            budget.chargeScan(ReplyEncoding.copiedBytes(reply));
        }
    }

    /** {@return whether the keys have reached the limit that applies below feature level 5} */
    boolean isFullWithoutBudgets() {
        return !rules.hasBudgets() && store.usedBytes() > limits.maxBytes();
    }

    /** Makes the rest of the request a transaction, which charges the reply of each of its commands. */
    void beginTransaction() {
        inTransaction = true;
    }

    /** Runs a command that a client sent, on its own or in a transaction. */
    RedisReply run(List<String> command) {
        String name = CommandTable.lowerCase(command.getFirst());
        RedisCommand found = CommandTable.find(name, rules.featureLevel());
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
        budget.chargeWork(4L * undoLog.keys().size());
        int outerMessages = messages.size();
        int outerDatabase = database;
        undoLog.beginScript();
        inScript = true;
        scriptSource = script.source();
        hasScriptFoundOtherHold = false;
        expectedHashes.clear();
        foundByScript.clear();
        try {
            RedisReply reply = script.run(
                    rules.dialect(),
                    keyArguments,
                    otherArguments,
                    new ScriptCalls(this, isReadOnly),
                    limits.maxScriptSteps(),
                    budget);
            return hasScriptFoundOtherHold && rules.limitsSleeps() ? LibrarySleeps.limited(scriptSource, reply) : reply;
        } catch (ScriptRefusedException e) {
            undo(outerMessages);
            return new RedisReply.ErrorReply(SCRIPT_REFUSED + e.getMessage());
        } finally {
            inScript = false;
            database = outerDatabase;
            undoLog.endScript();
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
        return rules.hasLibraries() ? store.size(database) : store.size();
    }

    boolean canUse(String key, boolean isChange) {
        return access.canUse(nameOf(key), isChange);
    }

    boolean canPublish(String channel) {
        if (rules.hasLibraries() && KeyEvents.isOwnChannel(channel)) {
            return access.canUse(channel, true); // the permission for a lock must not allow false reports about others
        }
        return !rules.hasStrictKeys() || access.canUseChannel(channel, true);
    }

    /** Fails unless the client can change all keys, as it must for a command that concerns all clients. */
    void checkAllPermissions(String command) {
        if (rules.hasStrictKeys() && !access.canUse("", true)) {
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
        if (undoLog.keys().containsKey(nameOf(key))) {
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
        if (rules.hasStrictKeys() && (rules.hasLibraries() ? live(nameOf(key)) == null : !exists(key))) {
            budget.chargeWork(WORK_PER_CHANGE);
            store.watches.mark(nameOf(key), store::nextRevision);
        }
        return revision(nameOf(key));
    }

    /** {@return a number that changes when the key with a stored name changes; not positive if there is no such key} */
    long revision(String name) {
        StoredKey key = live(name);
        if (key != null || !rules.hasStrictKeys()) {
            return key == null ? 0 : key.revision;
        }
        return !rules.hasLibraries() && holds.otherHold(name).isPresent()
                ? Long.MIN_VALUE
                : -store.watches.revision(name);
    }

    /** Ids are secrets. Below feature level 5, scripts see them, because a script can store what it reads. */
    private String shownOwner(String name, KeyHolds.OtherHold other) {
        if (access.equals(KeyAccess.ALL) || (inScript && !rules.hasStrictKeys())) {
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
        return findOtherHold(name).isPresent() ? "string" : "none";
    }

    /** {@return the value of a key, or null if the key does not exist; a lock of another client looks like a string} */
    <T extends StoredValue> @Nullable T read(String key, Class<T> type) {
        String name = nameOf(key);
        StoredKey stored = find(name);
        if (stored == null) {
            Optional<KeyHolds.OtherHold> other = findOtherHold(name);
            if (type == StoredValue.Hash.class
                    && other.filter(KeyHolds.OtherHold::isRevokedKey).isPresent()) {
                // Without a mode, Redisson takes its read-write lock for free, and fails when it writes the key.
                StoredValue.Hash held = new StoredValue.Hash();
                var unused = held.put("mode", "write");
                return type.cast(held);
            }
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
        for (int i = 1; rules.hasStrictKeys() && i < words.size(); i += step) {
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
        if (old == null || !rules.hasStrictKeys() || value.equals(old.value)) {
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

    /** Notes that the running command has asked for a field of a key, which it has just read. */
    void expectHash(String key) {
        if (inScript && awaited.containsKey(nameOf(key))) {
            expectedHashes.add(nameOf(key));
        }
    }

    /** {@return when a key expires; empty if it does not exist} */
    OptionalLong deadlineMillis(String key) {
        String name = nameOf(key);
        StoredKey stored = find(name);
        if (stored != null) {
            return OptionalLong.of(stored.deadlineMillis);
        }
        Optional<KeyHolds.OtherHold> other = noteOtherHold(name);
        long longest = inScript
                ? rules.longestTtlInScript(scriptSource, foundByScript.contains(name), expectedHashes.contains(name))
                : Long.MAX_VALUE;
        return other.isPresent()
                ? OptionalLong.of(nowMillis + Math.min(longest, other.get().remainingMillis()))
                : OptionalLong.empty();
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
                            && (!rules.hasLibraries() || Databases.numberOf(key.name) == database);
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
        long maxBytes = rules.hasBudgets() ? LoadedScripts.MAX_SOURCE_BYTES : Long.MAX_VALUE;
        return store.scripts.load(source, rules.dialect(), limits.maxScripts(), maxBytes, store::nextRevision, budget);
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

    void endWait(String id) {
        keyspace.endWait(id);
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
        return undoLog.keys().getOrDefault(nameOf(key), stored(key));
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

    private Optional<KeyHolds.OtherHold> findOtherHold(String name) {
        Optional<KeyHolds.OtherHold> other = noteOtherHold(name);
        if (other.isPresent() && inScript) {
            foundByScript.add(name);
        }
        return other;
    }

    /** Finds the lock of another protocol. Libraries acquire with a script, and can then wait for a message. */
    private Optional<KeyHolds.OtherHold> noteOtherHold(String name) {
        Optional<KeyHolds.OtherHold> other = holds.otherHold(name);
        if (other.isPresent() && inScript && rules.hasReleaseMessages()) {
            budget.chargeWork(awaited.containsKey(name) ? 0 : WORK_PER_CHANGE);
            awaited.merge(name, SpringChannels.isOwnScript(scriptSource), Boolean::logicalOr);
            hasScriptFoundOtherHold = true;
        }
        return other;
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

    /** Notes how a key is before its first change, and returns that; null if it did not exist. */
    private @Nullable StoredKey remember(String name) {
        if (!undoLog.keys().containsKey(name)) {
            StoredKey key = store.get(name);
            if (key != null && inScript && !rules.hasBudgets()) {
                countWork(key.value.size());
            }
            budget.chargeWork(WORK_PER_CHANGE);
            undoLog.put(name, key == null ? null : key.copy());
        }
        return undoLog.keys().get(name);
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
}
