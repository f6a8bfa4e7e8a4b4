package io.holdfast.redis.keyspace;

import io.holdfast.core.history.Digest;
import io.holdfast.redis.keyspace.StoredValue.Text;
import io.holdfast.redis.script.LuaScript;
import io.holdfast.redis.script.ScriptRefusedException;
import io.holdfast.redis.value.CommandException;
import io.holdfast.redis.value.RedisReply;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The keys that Redis clients see. A pure function of the commands and their lease times, so that every replica has the same keys.
 *
 * <p>Not thread safe.
 */
public final class Keyspace {
    static final String LIMIT_REACHED = "limit reached: ";
    static final String SCRIPT_REFUSED = "ERR script refused, nothing was changed: ";

    /** Most keys that one command removes because they are due. Other due keys count as missing. */
    private static final int EXPIRY_BATCH = 1_000;

    private static final long NANOS_PER_MILLI = 1_000_000;

    /** How the ids of snapshot records begin. */
    private static final String KEY_RECORD = "key:";

    private static final String SCRIPT_RECORD = "script:";
    private static final String REVISION_RECORD = "revision";

    final KeyspaceLimits limits;
    private final KeyHolds holds;
    /** The order of this map differs between nodes, so all loops over it must sort the names. Colliding names cost O(log n), because strings are comparable. */
    private final Map<String, StoredKey> keys = new LinkedHashMap<>();

    private final TreeMap<Long, StoredKey> byToken = new TreeMap<>();
    private final TreeSet<StoredKey> byDeadline = new TreeSet<>();
    /** Scripts by their hash, the oldest first. */
    private final Map<String, LoadedScript> scripts = new LinkedHashMap<>();

    /** Ids of the snapshot records of scripts and of the revision that have changed since {@link #takeChanges}. */
    private final Set<String> dirty = new LinkedHashSet<>();

    /** Keys that have changed since then, and whether the snapshot contains them. A key that was created and deleted meanwhile is not listed. */
    private final Map<String, Boolean> dirtyKeys = new LinkedHashMap<>();

    private long revision;
    private long usedBytes;
    private long nowMillis;

    /** Keys as they were before the running request; null if they did not exist. */
    private Map<String, @Nullable StoredKey> before = new TreeMap<>();

    /** Keys that the running command has changed. */
    private final List<String> changed = new ArrayList<>();

    private final List<PublishedMessage> messages = new ArrayList<>();
    private boolean inScript;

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
     * @return the reply and published messages
     */
    public Result execute(long leaseTimeNanos, List<String> command) {
        nowMillis = Math.ceilDiv(leaseTimeNanos, NANOS_PER_MILLI);
        work = 0;
        removeDueKeys();
        reportHolds(); // a waiting client of another protocol gets the lock before this command
        try {
            access = KeyAccess.of(command);
            RedisReply reply = run(KeyAccess.removeFrom(command));
            return new Result(reply, List.copyOf(messages));
        } finally {
            reportHolds();
            access = KeyAccess.ALL;
            messages.clear();
        }
    }

    /** {@return the number of keys, also of those that are due} */
    public int size() {
        return keys.size();
    }

    // ---- snapshots ----

    private record LoadedScript(long revision, LuaScript script) {}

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
     * Adds a snapshot record to a new keyspace. The records come in any order, and {@link #finishLoading} follows them.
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
        } else if (id.startsWith(SCRIPT_RECORD)) {
            List<String> parts = KeyRecord.split(content);
            LuaScript script = LuaScript.compile(parts.get(1));
            scripts.put(script.sha1(), new LoadedScript(Long.parseLong(parts.get(0)), script));
        } else if (id.equals(REVISION_RECORD)) {
            revision = Math.max(revision, Long.parseLong(content));
        } else {
            throw new IllegalArgumentException("unknown record '" + id + "'");
        }
    }

    /** Ends the loading. The keyspace then gives the same replies as the one that wrote the records. */
    public void finishLoading() {
        List<LoadedScript> oldestFirst = scripts.values().stream()
                .sorted(Comparator.comparingLong(LoadedScript::revision))
                .toList();
        scripts.clear();
        oldestFirst.forEach(script -> scripts.put(script.script().sha1(), script));
    }

    /** {@return the heap that the keys need} */
    long bytes() {
        return usedBytes;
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
                    scripts.keySet().stream().sorted().map(sha1 -> SCRIPT_RECORD + sha1));
            return Stream.concat(ofKeys, others)
                    .map(id -> Map.entry(id, record(id).orElseThrow()))
                    .iterator();
        };
    }

    /** {@return a hash of all keys and scripts, which is the same on every node; 0 if there was never a key or script} */
    public long digest() {
        if (revision == 0) {
            return 0;
        }
        Digest digest = new Digest().add(revision);
        new TreeMap<>(keys).forEach((name, key) -> digest.add(name).add(KeyRecord.write(key)));
        scripts.forEach((sha1, script) -> digest.add(sha1).add(script.revision()));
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
        return Optional.ofNullable(scripts.get(id.substring(SCRIPT_RECORD.length())))
                .map(loaded -> KeyRecord.join(List.of(
                        Long.toString(loaded.revision()), loaded.script().source())));
    }

    private long nextRevision() {
        dirty.add(REVISION_RECORD);
        return ++revision;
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
        if (found.needsMemory() && usedBytes > limits.maxBytes()) {
            return new RedisReply.ErrorReply(CommandTable.OUT_OF_MEMORY);
        }
        return run(found, command);
    }

    private RedisReply run(RedisCommand found, List<String> command) {
        isChanging = found.kind() == RedisCommand.Kind.WRITE || found.kind() == RedisCommand.Kind.GROW;
        try {
            return found.handler().run(this, command);
        } catch (CommandException e) {
            return e.reply();
        } finally {
            settleChanges();
        }
    }

    /** Runs a script; its changes are undone if Holdfast cannot run it as Redis would. */
    RedisReply runScript(LuaScript script, List<String> keyArguments, List<String> otherArguments) {
        Map<String, @Nullable StoredKey> outer = new TreeMap<>(before);
        int outerMessages = messages.size();
        before.clear();
        inScript = true;
        try {
            return script.run(keyArguments, otherArguments, this::runFromScript, limits.maxScriptSteps());
        } catch (ScriptRefusedException e) {
            settleChanges();
            before.forEach(this::restore);
            messages.subList(outerMessages, messages.size()).clear();
            return new RedisReply.ErrorReply(SCRIPT_REFUSED + e.getMessage());
        } finally {
            inScript = false;
            before.putAll(outer); // the state before the whole request counts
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
        if (found.needsMemory() && usedBytes > limits.maxBytes()) {
            throw new ScriptRefusedException("the keyspace has reached its limit of " + limits.maxBytes() + " bytes");
        }
        return run(found, command);
    }

    // ---- what commands use ----

    long nowMillis() {
        return nowMillis;
    }

    /** Counts elements that a command looks at or moves one by one, so that no script or transaction takes long. */
    void countWork(long elements) {
        work += elements;
        if (work > limits.maxWork()) {
            String problem = "more than " + limits.maxWork() + " elements were moved or compared";
            throw inScript ? new ScriptRefusedException(problem) : new CommandException("ERR " + problem);
        }
    }

    long revision(String name) {
        StoredKey key = live(name);
        return key == null ? 0 : key.revision;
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
                    ? type.cast(new Text("holdfast:" + other.get().owner()))
                    : null;
        }
        if (!type.isInstance(key.value)) {
            throw new CommandException("WRONGTYPE Operation against a key holding the wrong kind of value");
        }
        return type.cast(key.value);
    }

    /** {@return the value of a key that the command is going to change, or a new value} */
    <T extends StoredValue> T write(String name, Class<T> type, Supplier<T> missing) {
        T value = live(name) == null ? null : read(name, type);
        if (value != null) {
            remember(name);
            changed.add(name);
            return value;
        }
        T created = missing.get();
        set(name, created, KeyHolds.NO_DEADLINE);
        return created;
    }

    /** Creates a key or replaces its value and deadline. */
    void set(String name, StoredValue value, long deadlineMillis) {
        StoredKey key = live(name);
        if (key == null) {
            holds.otherHold(name).ifPresent(other -> {
                throw new CommandException(
                        "ERR the lock is held by '" + other.owner() + "', which does not use the Redis protocol");
            });
            holds.limitReached(name, access.principal()).ifPresent(limit -> {
                String problem = LIMIT_REACHED + limit;
                throw inScript ? new ScriptRefusedException(problem) : new CommandException("ERR " + problem);
            });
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
        return () -> byToken.tailMap(token, true).values().stream()
                .filter(key -> key.deadlineMillis >= nowMillis && access.canUse(key.name, false))
                .iterator();
    }

    void publish(String channel, String text) {
        messages.add(new PublishedMessage(channel, text));
    }

    @Nullable
    LuaScript script(String sha1) {
        LoadedScript loaded = scripts.get(sha1);
        return loaded == null ? null : loaded.script();
    }

    LuaScript loadScript(String source) {
        LuaScript known = script(LuaScript.sha1(source));
        if (known != null) {
            return known;
        }
        LuaScript script = LuaScript.compile(source);
        if (scripts.size() >= limits.maxScripts()) {
            forgetScript(scripts.keySet().iterator().next());
        }
        scripts.put(script.sha1(), new LoadedScript(nextRevision(), script));
        dirty.add(SCRIPT_RECORD + script.sha1());
        return script;
    }

    void forgetScripts() {
        List.copyOf(scripts.keySet()).forEach(this::forgetScript);
    }

    private void forgetScript(String sha1) {
        scripts.remove(sha1);
        dirty.add(SCRIPT_RECORD + sha1);
    }

    // ---- how keys are kept ----

    /** Finds a key for a command. Each command finds its keys here, so this checks the permission. */
    private @Nullable StoredKey live(String name) {
        if (!access.canUse(name, isChanging)) {
            throw new CommandException(
                    "NOPERM this user has no permissions to access one of the keys used as arguments");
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
            remove(first.name);
        }
    }

    private void remember(String name) {
        if (!before.containsKey(name)) {
            StoredKey key = keys.get(name);
            if (key != null && inScript) {
                countWork(key.value.size());
            }
            before.put(name, key == null ? null : key.copy(inScript));
        }
    }

    /** Deletes a key whose hold the lock table has ended. Can happen in the middle of a command. */
    void holdEnded(String name) {
        drop(name);
        before.remove(name); // the lock table need not be told, and an undone script must not bring the key back
    }

    private void insert(StoredKey key) {
        dirtyKeys.putIfAbsent(key.name, false);
        keys.put(key.name, key);
        byToken.put(key.token, key);
        if (key.deadlineMillis != KeyHolds.NO_DEADLINE) {
            byDeadline.add(key);
        }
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
        }
    }

    private void restore(String name, @Nullable StoredKey old) {
        remove(name);
        if (old != null) {
            insert(old.copy(true));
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
    }

    /** Ends a command: empty values are deleted, the others are counted and get a new revision. */
    private void settleChanges() {
        for (String name : changed) {
            StoredKey key = keys.get(name);
            if (key != null && key.value.size() == 0) {
                remove(name);
            } else if (key != null) {
                countBytes(key);
                key.revision = nextRevision();
                dirtyKeys.putIfAbsent(name, true);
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
