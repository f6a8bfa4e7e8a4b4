package io.holdfast.redis.keyspace;

import io.holdfast.core.history.Digest;
import io.holdfast.core.keyspace.Budget;
import io.holdfast.core.keyspace.OverBudgetException;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.redis.keyspace.StoredValue.Text;
import io.holdfast.redis.script.CommandCaller;
import io.holdfast.redis.script.LuaScript;
import io.holdfast.redis.script.ScriptRefusedException;
import io.holdfast.redis.value.CommandException;
import io.holdfast.redis.value.RedisReply;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Stream;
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

    /** The most bytes that one command of a lock's holder can take from the reserve of a full store. */
    private static final long MAX_HOLDER_GROWTH = 4 << 10;

    private static final String NO_PERMISSION = "NOPERM this user has no permissions to ";

    /** Most keys that one command removes because they are due. Other due keys count as missing. */
    private static final int EXPIRY_BATCH = 1_000;

    private static final long NANOS_PER_MILLI = 1_000_000;

    /** How the ids of snapshot records begin. */
    private static final String KEY_RECORD = "key:";

    private static final String REVISION_RECORD = "revision";

    final KeyspaceLimits limits;
    private final KeyHolds holds;
    /**
     * The order of this map differs between nodes, so all loops over it must sort the names. Colliding names cost O(log
     * n), because strings are comparable.
     */
    private final Map<String, StoredKey> keys = new LinkedHashMap<>();

    private final TreeMap<Long, StoredKey> byToken = new TreeMap<>();
    private final TreeSet<StoredKey> byDeadline = new TreeSet<>();

    /** Ids of the snapshot records of scripts and of the revision that have changed since {@link #takeChanges}. */
    private final Set<String> dirty = new LinkedHashSet<>();

    final LoadedScripts scripts = new LoadedScripts(dirty::add);
    private final MissingKeyWatches watches = new MissingKeyWatches(dirty::add);

    /**
     * Keys that have changed since then, and whether the snapshot contains them. A key that was created and deleted
     * meanwhile is not listed.
     */
    private final Map<String, Boolean> dirtyKeys = new LinkedHashMap<>();

    private long revision;
    private long usedBytes;
    private long keyHeapBytes;
    private long nowMillis;

    /** Keys as they were before the running request; null if they did not exist. */
    private Map<String, @Nullable StoredKey> before = new TreeMap<>();

    /** While a script runs, {@link #before} is that of the script, and this is that of the request. */
    private Map<String, @Nullable StoredKey> outer = new TreeMap<>();

    /** Keys that the running command has changed. */
    private final List<String> changed = new ArrayList<>();

    private final List<PublishedMessage> messages = new ArrayList<>();
    private boolean inScript;
    private boolean inTransaction;

    /** Whether the running command cannot be refused after its first change, so that values need no copy. */
    private boolean isSureToFit;

    private Budget budget = Budget.strict();
    private long bytesPerAccessCheck;

    /** The client of the running request, and the keys that it can use. */
    private KeyAccess access = KeyAccess.ALL;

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
    }

    /**
     * What a command did.
     *
     * @param reply the reply to the client
     * @param messages what the command published, in order
     */
    public record Result(RedisReply reply, List<PublishedMessage> messages) {}

    /**
     * A message for the subscribers of a channel.
     *
     * @param channel the channel
     * @param text the message
     */
    public record PublishedMessage(String channel, String text) {}

    /**
     * Runs one command.
     *
     * @param leaseTimeNanos the lease time, not less than that of the command before
     * @param command its name and arguments
     * @param newBudget the budget of the command
     * @return the reply and published messages
     */
    public Result execute(long leaseTimeNanos, List<String> command, Budget newBudget) {
        budget = newBudget;
        work = 0;
        expireDue(leaseTimeNanos); // a waiting client of another protocol gets the lock before this command
        try {
            access = KeyAccess.of(command);
            bytesPerAccessCheck = access.bytesPerCheck();
            RedisReply reply = runWithinLimits(KeyAccess.removeFrom(command));
            return new Result(reply, List.copyOf(messages));
        } finally {
            reportHolds();
            access = KeyAccess.ALL;
            inTransaction = false;
            messages.clear();
        }
    }

    /** Runs a request, and undoes it if it exceeds its budget or a limit. */
    private RedisReply runWithinLimits(List<String> command) {
        long freeBytes = freeBytesFor(command);
        isSureToFit = !hasBudgets() || RequestLimits.isSureToFit(command, keys, freeBytes, bytesPerAccessCheck);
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
                    hasBudgets() ? RequestLimits.exceededLimit(before, keys, freeBytes) : Optional.empty();
            return limit.isEmpty() ? reply : undoRequest(limit.get());
        } catch (OverBudgetException e) {
            return undoRequest(COMMAND_REFUSED + e.getMessage() + "; send smaller commands");
        }
    }

    /** The release scripts of some libraries create a small key, which must also be possible in a full store. */
    private long freeBytesFor(List<String> command) {
        long freeBytes = Math.max(0, holds.freeBytes());
        return freeBytes < MAX_HOLDER_GROWTH && HolderCommands.namesOwner(command, keys)
                ? Math.max(freeBytes, Math.min(MAX_HOLDER_GROWTH, holds.freeBytesWithReserve()))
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
    void expireDue(long leaseTimeNanos) {
        nowMillis = Math.ceilDiv(leaseTimeNanos, NANOS_PER_MILLI);
        removeDueKeys();
        reportHolds();
    }

    /** {@return the earliest deadline of a key, in ms, or {@link KeyHolds#NO_DEADLINE}} */
    long nextDeadlineMillis() {
        return byDeadline.isEmpty() ? KeyHolds.NO_DEADLINE : byDeadline.first().deadlineMillis;
    }

    /** {@return whether a command looks like the renewal or release of a lock by its holder} */
    boolean isFromHolder(List<String> request) {
        List<String> command = KeyAccess.removeFrom(request);
        return HolderCommands.renewsOrReleases(command) || HolderCommands.namesOwner(command, keys);
    }

    private boolean hasBudgets() {
        return holds.featureLevel() >= FeatureLevel.BUDGETS;
    }

    private boolean hasStrictKeys() {
        return holds.featureLevel() >= FeatureLevel.STRICT_KEYS;
    }

    /** {@return an upper estimate of the heap of all keys and scripts, without their holds. The same on every node} */
    public long heapBytes() {
        return keyHeapBytes + scripts.heapBytes() + watches.heapBytes();
    }

    /** {@return the number of keys, also of those that are due} */
    public int size() {
        return keys.size();
    }

    // ---- snapshots ----

    /**
     * Takes the snapshot records that have changed since the last call, or since the keyspace was created or restored.
     *
     * @return records by id, in order; an empty one means that the record must be deleted
     */
    public SortedMap<String, Optional<String>> takeChanges() {
        SortedMap<String, Optional<String>> changes = new TreeMap<>();
        dirty.forEach(id -> changes.put(id, record(id)));
        dirtyKeys.keySet().forEach(name -> changes.put(KEY_RECORD + name, record(KEY_RECORD + name)));
        dirty.clear();
        dirtyKeys.clear();
        return changes;
    }

    /**
     * Adds a snapshot record to a new keyspace. The records come in any order.
     *
     * @param id the id of the record
     * @param content its content
     * @throws IllegalArgumentException if the record is damaged
     */
    public void load(String id, String content) {
        if (id.startsWith(KEY_RECORD)) {
            StoredKey key = KeyRecord.read(id.substring(KEY_RECORD.length()), content);
            insert(key);
            dirtyKeys.remove(key.name);
            revision = Math.max(revision, key.revision);
        } else if (id.startsWith(LoadedScripts.RECORD)) {
            scripts.restore(content);
        } else if (id.startsWith(MissingKeyWatches.RECORD)) {
            watches.restore(id, Long.parseLong(content));
        } else if (id.equals(REVISION_RECORD)) {
            revision = Math.max(revision, Long.parseLong(content));
        } else {
            throw new IllegalArgumentException("unknown record '" + id + "'");
        }
    }

    /** {@return the number of records that {@link #takeChanges} would return} */
    int changeCount() {
        return dirty.size() + dirtyKeys.size();
    }

    /** {@return all snapshot records, sorted by id. Each is created when the iterator reaches it} */
    Iterable<Map.Entry<String, String>> records() {
        return () -> {
            Stream<String> ofKeys = keys.keySet().stream().sorted().map(name -> KEY_RECORD + name);
            Stream<String> others = Stream.concat(
                    Stream.of(REVISION_RECORD).filter(id -> revision > 0),
                    Stream.concat(scripts.recordIds(), watches.recordIds()));
            return Stream.concat(ofKeys, others)
                    .map(id -> Map.entry(id, record(id).orElseThrow()))
                    .iterator();
        };
    }

    /**
     * {@return a hash of all keys and scripts, which is the same on every node; 0 if there was never a key or script}
     */
    public long digest() {
        if (revision == 0) {
            return 0;
        }
        Digest digest = new Digest().add(revision);
        new TreeMap<>(keys).forEach((name, key) -> digest.add(name).add(KeyRecord.write(key)));
        scripts.addTo(digest);
        watches.addTo(digest);
        return digest.value();
    }

    private Optional<String> record(String id) {
        if (id.equals(REVISION_RECORD)) {
            return Optional.of(Long.toString(revision));
        }
        if (id.startsWith(KEY_RECORD)) {
            return Optional.ofNullable(keys.get(id.substring(KEY_RECORD.length())))
                    .map(KeyRecord::write);
        }
        return id.startsWith(LoadedScripts.RECORD) ? scripts.record(id) : watches.record(id);
    }

    private long nextRevision() {
        dirty.add(REVISION_RECORD);
        return ++revision;
    }

    /** Makes the rest of the request a transaction, which charges the reply of each of its commands. */
    void beginTransaction() {
        inTransaction = true;
    }

    /** Runs a command that a client sent, on its own or in a transaction. */
    RedisReply run(List<String> command) {
        String name = CommandTable.lowerCase(command.getFirst());
        RedisCommand found = CommandTable.COMMANDS.get(name);
        if (found == null) {
            return CommandTable.unknownCommand(command);
        }
        if (!found.accepts(command.size())) {
            return new RedisReply.ErrorReply("ERR wrong number of arguments for '" + name + "' command");
        }
        if (found.needsMemory() && !hasBudgets() && usedBytes > limits.maxBytes()) {
            return new RedisReply.ErrorReply(CommandTable.OUT_OF_MEMORY);
        }
        return run(found, command);
    }

    private RedisReply run(RedisCommand found, List<String> command) {
        budget.chargeWork(
                found.kind() == RedisCommand.Kind.SCRIPT
                        ? command.size()
                        : RequestLimits.argumentWork(command, bytesPerAccessCheck));
        long mostGrowth = found.needsMemory() ? RequestLimits.argumentBytes(command) : 0;
        budget.chargeMemory(mostGrowth);
        long heapBefore = keyHeapBytes;
        isChanging = found.kind() == RedisCommand.Kind.WRITE || found.kind() == RedisCommand.Kind.GROW;
        try {
            return found.handler().run(this, command);
        } catch (CommandException e) {
            return e.reply();
        } finally {
            settleChanges();
            budget.releaseMemory(mostGrowth - Math.clamp(keyHeapBytes - heapBefore, 0, mostGrowth));
        }
    }

    /** Runs a script; its changes are undone if Holdfast cannot run it as Redis would. */
    RedisReply runScript(LuaScript script, List<String> keyArguments, List<String> otherArguments) {
        budget.chargeWork(4L * before.size());
        outer = before;
        int outerMessages = messages.size();
        before = new TreeMap<>();
        inScript = true;
        try {
            return script.run(keyArguments, otherArguments, new ScriptCalls(), limits.maxScriptSteps(), budget);
        } catch (ScriptRefusedException e) {
            undo(outerMessages);
            return new RedisReply.ErrorReply(SCRIPT_REFUSED + e.getMessage());
        } finally {
            inScript = false;
            before.putAll(outer); // the state before the whole request counts
            outer.clear();
        }
    }

    private final class ScriptCalls implements CommandCaller {
        @Override
        public RedisReply call(List<String> command) {
            return runFromScript(command);
        }

        @Override
        public boolean returnsToken(String name) {
            return hasStrictKeys()
                    && (name.equalsIgnoreCase("holdfast.lock") || name.equalsIgnoreCase("holdfast.token"));
        }
    }

    private RedisReply runFromScript(List<String> command) {
        String name = CommandTable.lowerCase(command.getFirst());
        RedisCommand found = CommandTable.COMMANDS.get(name);
        if (found == null) {
            if (CommandTable.isUnsupported(name)) {
                throw new ScriptRefusedException("Holdfast does not support the command '" + name + "' in scripts");
            }
            return new RedisReply.ErrorReply(
                    CommandTable.isConnectionCommand(name)
                            ? CommandTable.NOT_IN_SCRIPTS
                            : "ERR Unknown Redis command called from script");
        }
        if (!found.accepts(command.size())) {
            return new RedisReply.ErrorReply("ERR Wrong number of args calling Redis command from script");
        }
        if (!found.allowedInScripts()) {
            return new RedisReply.ErrorReply(CommandTable.NOT_IN_SCRIPTS);
        }
        if (found.needsMemory() && !hasBudgets() && usedBytes > limits.maxBytes()) {
            throw new ScriptRefusedException("the keyspace has reached its limit of " + limits.maxBytes() + " bytes");
        }
        return run(found, command);
    }

    // ---- what commands use ----

    long nowMillis() {
        return nowMillis;
    }

    Budget budget() {
        return budget;
    }

    /** Charges the elements that a command is going to put into its reply. */
    void chargeElements(long elements) {
        budget.chargeWork(elements);
        long bytes = ELEMENT_REPLY_BYTES * elements;
        budget.chargeMemory(bytes);
        budget.releaseMemory(bytes); // the code that keeps the reply charges it
    }

    /** Charges a new string that replaces the value of a key. The request also holds the value that it found first. */
    void chargeReplacement(String name, long bytes) {
        if (before.containsKey(name)) {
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

    /** Returns the revision of a key for {@code WATCH}. A key that is missing gets a mark. */
    long watch(String name) {
        if (hasStrictKeys() && !exists(name)) {
            budget.chargeWork(WORK_PER_CHANGE);
            watches.mark(name, this::nextRevision);
        }
        return revision(name);
    }

    /** {@return a number that changes when the key changes; not positive if there is no such key} */
    long revision(String name) {
        StoredKey key = live(name);
        if (key != null || !hasStrictKeys()) {
            return key == null ? 0 : key.revision;
        }
        return holds.otherHold(name).isPresent() ? Long.MIN_VALUE : -watches.revision(name);
    }

    /** Ids are secrets. Below feature level 5, scripts see them, because a script can store what it reads. */
    private String shownOwner(String name, KeyHolds.OtherHold other) {
        if (access.equals(KeyAccess.ALL) || (inScript && !hasStrictKeys())) {
            return other.owner();
        }
        budget.chargeWork(WORK_PER_CHANGE);
        return holds.hiddenOwner(name);
    }

    boolean exists(String name) {
        return live(name) != null || holds.otherHold(name).isPresent();
    }

    /** {@return the name of a key's type in Redis, or {@code none}} */
    String type(String name) {
        StoredKey key = live(name);
        if (key != null) {
            return key.value.type();
        }
        return holds.otherHold(name).isPresent() ? "string" : "none";
    }

    /** {@return the value of a key, or null if the key does not exist; a lock of another client looks like a string} */
    <T extends StoredValue> @Nullable T read(String name, Class<T> type) {
        StoredKey key = live(name);
        if (key == null) {
            Optional<KeyHolds.OtherHold> other = holds.otherHold(name);
            return other.isPresent() && type == Text.class
                    ? type.cast(new Text("holdfast:" + shownOwner(name, other.get())))
                    : null;
        }
        if (!type.isInstance(key.value)) {
            throw new CommandException("WRONGTYPE Operation against a key holding the wrong kind of value");
        }
        return type.cast(key.value);
    }

    /** {@return the value of a key that the command is going to change, or a new value} */
    <T extends StoredValue> T write(String name, Class<T> type, Supplier<T> missing) {
        StoredKey key = live(name);
        if (key != null) {
            read(name, type); // fails if the key has another type
            StoredKey old = remember(name);
            boolean canBeUndone = inScript || inTransaction || !isSureToFit;
            if (canBeUndone && old != null && isSameObject(old.value, key.value)) {
                budget.chargeWork(2L * key.value.size());
                budget.chargeMemory((long) ELEMENT_COPY_BYTES * key.value.size());
                key.value = key.value.copy();
            }
            changed.add(name);
            return type.cast(key.value);
        }
        T created = missing.get();
        set(name, created, KeyHolds.NO_DEADLINE);
        return created;
    }

    @SuppressWarnings("ReferenceEquality") // an equal copy can be changed, the remembered value cannot
    private static boolean isSameObject(StoredValue one, StoredValue other) {
        return one == other;
    }

    /** Fails if one of several keys cannot be set or deleted, so that a command changes all of them or none. */
    void checkAll(List<String> words, int step, boolean isCreating) {
        for (int i = 1; hasStrictKeys() && i < words.size(); i += step) {
            if (live(words.get(i)) == null && isCreating) {
                checkCanCreate(words.get(i));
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

    /** Sets a key to a string. If the key has another value, this is a takeover: a new grant with a new token. */
    void overwrite(String name, Text value, long deadlineMillis) {
        StoredKey key = live(name);
        if (key == null || !hasStrictKeys() || value.equals(key.value)) {
            set(name, value, deadlineMillis);
            return;
        }
        remove(name);
        insert(new StoredKey(name, holds.nextToken(), value, deadlineMillis));
        changed.add(name);
    }

    /** Creates a key, or replaces its value and deadline and keeps its token. */
    void set(String name, StoredValue value, long deadlineMillis) {
        StoredKey key = live(name);
        if (key == null) {
            checkCanCreate(name);
            watches.keyCreated(name);
            remove(name); // a key that is due
            remember(name);
            insert(new StoredKey(name, holds.nextToken(), value, deadlineMillis));
        } else {
            remember(name);
            key.value = value;
            moveDeadline(key, deadlineMillis);
        }
        changed.add(name);
    }

    boolean delete(String name) {
        if (live(name) == null) {
            return false;
        }
        remove(name);
        return true;
    }

    /** {@return when a key expires; empty if it does not exist} */
    OptionalLong deadlineMillis(String name) {
        StoredKey key = live(name);
        if (key != null) {
            return OptionalLong.of(key.deadlineMillis);
        }
        Optional<KeyHolds.OtherHold> other = holds.otherHold(name);
        return other.isPresent() ? OptionalLong.of(nowMillis + other.get().remainingMillis()) : OptionalLong.empty();
    }

    /** Changes when a key expires; a key whose time is over is deleted. Does nothing to a lock of another client. */
    boolean setDeadline(String name, long deadlineMillis) {
        StoredKey key = live(name);
        if (key == null) {
            return false;
        }
        if (deadlineMillis <= nowMillis) {
            return delete(name);
        }
        remember(name);
        moveDeadline(key, deadlineMillis);
        changed.add(name);
        return true;
    }

    /** {@return the fencing token of a key; empty if it does not exist} */
    OptionalLong token(String name) {
        StoredKey key = live(name);
        return key == null ? OptionalLong.empty() : OptionalLong.of(key.token);
    }

    /** {@return live keys in the order of their creation, from a token on} */
    Iterable<StoredKey> keysFrom(long token) {
        // A stream of the collection itself would first count all keys from the token on.
        Iterable<StoredKey> tail = byToken.tailMap(token, true).values();
        return () -> StreamSupport.stream(
                        Spliterators.spliteratorUnknownSize(tail.iterator(), Spliterator.ORDERED), false)
                .filter(key -> {
                    budget.chargeWork(1 + bytesPerAccessCheck / 64);
                    return key.deadlineMillis >= nowMillis && access.canUse(key.name, false);
                })
                .iterator();
    }

    void publish(String channel, String text) {
        if (hasStrictKeys() && !access.canUseChannel(channel, true)) {
            throw new CommandException(NO_PERMISSION + "access one of the channels used as arguments");
        }
        budget.chargeOutput(2L * ELEMENT_COPY_BYTES + channel.length() + text.length());
        if (!budget.isOutputDropped()) {
            messages.add(new PublishedMessage(channel, text));
        }
    }

    LuaScript loadScript(String source) {
        long maxBytes = hasBudgets() ? LoadedScripts.MAX_SOURCE_BYTES : Long.MAX_VALUE;
        return scripts.load(source, limits.maxScripts(), maxBytes, this::nextRevision, budget);
    }

    /** Forgets the scripts of all clients, which needs the permission to change all keys. */
    void forgetScripts() {
        if (hasStrictKeys() && !access.canUse("", true)) {
            throw new CommandException(NO_PERMISSION + "run the 'script|flush' command");
        }
        scripts.forgetAll();
    }

    // ---- how keys are kept ----

    /** Finds a key for a command. Each command finds its keys here, so this checks the permission. */
    private @Nullable StoredKey live(String name) {
        if (!access.canUse(name, isChanging)) {
            throw new CommandException(NO_PERMISSION + "access one of the keys used as arguments");
        }
        StoredKey key = keys.get(name);
        return key == null || key.deadlineMillis < nowMillis ? null : key;
    }

    private void removeDueKeys() {
        for (int i = 0; i < EXPIRY_BATCH && !byDeadline.isEmpty(); i++) {
            StoredKey first = byDeadline.first();
            if (first.deadlineMillis >= nowMillis) {
                return;
            }
            before.put(first.name, first);
            drop(first.name);
        }
    }

    /** Notes how a key is before its first change, and returns that; null if it did not exist. */
    private @Nullable StoredKey remember(String name) {
        if (!before.containsKey(name)) {
            StoredKey key = keys.get(name);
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
        drop(name);
        outer.remove(name);
        before.remove(name); // the lock table need not be told, and an undone script must not bring the key back
    }

    private void insert(StoredKey key) {
        dirtyKeys.putIfAbsent(key.name, false);
        keys.put(key.name, key);
        byToken.put(key.token, key);
        if (key.deadlineMillis != KeyHolds.NO_DEADLINE) {
            byDeadline.add(key);
        }
        key.countedHeapBytes = 0;
        countBytes(key);
    }

    private void remove(String name) {
        if (keys.containsKey(name)) {
            remember(name);
            drop(name);
        }
    }

    private void drop(String name) {
        StoredKey key = keys.remove(name);
        if (key != null) {
            if (!dirtyKeys.remove(name, false)) {
                dirtyKeys.put(name, true);
            }
            byToken.remove(key.token);
            byDeadline.remove(key);
            usedBytes -= key.countedBytes;
            keyHeapBytes -= key.countedHeapBytes;
        }
    }

    private void restore(String name, @Nullable StoredKey old) {
        drop(name);
        if (old != null) {
            insert(old.copy());
        }
    }

    private void moveDeadline(StoredKey key, long deadlineMillis) {
        byDeadline.remove(key);
        key.deadlineMillis = deadlineMillis;
        if (deadlineMillis != KeyHolds.NO_DEADLINE) {
            byDeadline.add(key);
        }
    }

    private void countBytes(StoredKey key) {
        usedBytes += key.bytes() - key.countedBytes;
        key.countedBytes = key.bytes();
        keyHeapBytes += key.heapBytes() - key.countedHeapBytes;
        key.countedHeapBytes = key.heapBytes();
    }

    /** Ends a command: empty values are deleted, the others are counted and get a new revision. */
    private void settleChanges() {
        for (String name : changed) {
            StoredKey key = keys.get(name);
            if (key != null && key.value.size() == 0) {
                remove(name);
            } else if (key != null) {
                key.value.compact();
                countBytes(key);
                key.revision = nextRevision();
                dirtyKeys.putIfAbsent(key.name, true);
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
            StoredKey now = keys.get(name);
            if (now == null && old != null) {
                holds.released(name, old.deadlineMillis < nowMillis);
            } else if (now != null && (old == null || now.token != old.token)) {
                holds.acquired(name, owner(now.value), access.principal(), now.token, now.deadlineMillis);
            } else if (now != null && old != null && now.deadlineMillis != old.deadlineMillis) {
                holds.renewed(name, now.deadlineMillis);
            }
        });
    }

    /** What lock clients identify themselves by: the string, or the first field of a hash. */
    private static String owner(StoredValue value) {
        return switch (value) {
            case Text text -> text.value();
            case StoredValue.Hash hash -> hash.fields.keySet().iterator().next();
            case StoredValue.Sequence list -> list.items.getFirst();
            case StoredValue.SortedSet set -> set.members.first().name();
        };
    }
}
