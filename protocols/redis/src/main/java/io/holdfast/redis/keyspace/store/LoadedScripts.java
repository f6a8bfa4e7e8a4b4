package io.holdfast.redis.keyspace.store;

import io.holdfast.core.history.Digest;
import io.holdfast.core.keyspace.Budget;
import io.holdfast.redis.script.LuaDialect;
import io.holdfast.redis.script.LuaScript;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The scripts that {@code EVALSHA} knows. Their sources are replicated state. Their syntax trees are many times larger,
 * so each node keeps only those that it has used last, and every call is charged as if it had to parse its script.
 */
public final class LoadedScripts {
    /** How the ids of snapshot records begin. */
    static final String RECORD = "script:";

    /** The most bytes of all sources, from feature level 5 on. */
    public static final long MAX_SOURCE_BYTES = 4L << 20;

    /** The most bytes of the sources whose syntax trees are kept. */
    private static final long MAX_PARSED_BYTES = 64 << 10;

    /** An upper estimate of the heap of a syntax tree, for each byte of its source. */
    private static final int TREE_HEAP = 96;

    /** The hash, the nodes of the maps, and the root of the syntax tree. */
    private static final int SCRIPT_HEAP = 512;

    private record Source(long revision, String text) {}

    private final Map<String, Source> sources = new TreeMap<>();
    private final TreeMap<Long, String> byAge = new TreeMap<>();
    private final LinkedHashMap<String, LuaScript> parsed = new LinkedHashMap<>(16, 0.75f, true);
    private final Consumer<String> changedRecord;
    private long sourceBytes;
    private long sourceHeapBytes;
    private long parsedBytes;

    /** Creates an empty set, which reports the id of each snapshot record that changes. */
    LoadedScripts(Consumer<String> changedRecord) {
        this.changedRecord = changedRecord;
    }

    public boolean contains(String sha1) {
        return sources.containsKey(sha1);
    }

    /** {@return the script with this hash; null if it is not loaded} */
    public @Nullable LuaScript find(String sha1, LuaDialect dialect, Budget budget) {
        Source source = sources.get(sha1);
        if (source == null) {
            return null;
        }
        budget.chargeWork(source.text.length());
        LuaScript script = parsed.get(sha1);
        return script != null ? script : keepTree(LuaScript.compile(source.text, dialect));
    }

    /** Loads a script unless it is known, and forgets the oldest ones above the limits. */
    public LuaScript load(
            String source,
            LuaDialect dialect,
            int maxScripts,
            long maxSourceBytes,
            LongSupplier nextRevision,
            Budget budget) {
        LuaScript known = find(LuaScript.sha1(source), dialect, budget);
        if (known != null) {
            return known;
        }
        budget.chargeWork(source.length());
        long treeBytes = (long) TREE_HEAP * source.length();
        budget.chargeMemory(treeBytes);
        budget.releaseMemory(treeBytes); // a transaction holds one tree at a time
        LuaScript script = LuaScript.compile(source, dialect);
        while (!sources.isEmpty() && (sources.size() >= maxScripts || sourceBytes + source.length() > maxSourceBytes)) {
            forget(byAge.firstEntry().getValue());
        }
        add(script.sha1(), new Source(nextRevision.getAsLong(), source));
        changedRecord.accept(RECORD + script.sha1());
        return keepTree(script);
    }

    private LuaScript keepTree(LuaScript script) {
        parsed.put(script.sha1(), script);
        parsedBytes += script.source().length();
        while (parsedBytes > MAX_PARSED_BYTES) {
            parsedBytes -= parsed.pollFirstEntry().getValue().source().length();
        }
        return script;
    }

    private void add(String sha1, Source source) {
        sources.put(sha1, source);
        byAge.put(source.revision, sha1);
        sourceBytes += source.text.length();
        sourceHeapBytes += SCRIPT_HEAP + StoredValue.heapBytes(source.text);
    }

    public void forgetAll() {
        List.copyOf(sources.keySet()).forEach(this::forget);
    }

    private void forget(String sha1) {
        Source source = Objects.requireNonNull(sources.remove(sha1));
        byAge.remove(source.revision);
        sourceBytes -= source.text.length();
        sourceHeapBytes -= SCRIPT_HEAP + StoredValue.heapBytes(source.text);
        if (parsed.remove(sha1) != null) {
            parsedBytes -= source.text.length();
        }
        changedRecord.accept(RECORD + sha1);
    }

    /** {@return an upper estimate of the heap, which does not depend on the trees that this node keeps} */
    long heapBytes() {
        return sourceHeapBytes + TREE_HEAP * Math.min(sourceBytes, MAX_PARSED_BYTES);
    }

    /** Adds a script from its snapshot record. */
    void restore(String content) {
        List<String> parts = KeyRecord.split(content);
        add(LuaScript.sha1(parts.get(1)), new Source(Long.parseLong(parts.get(0)), parts.get(1)));
    }

    /** {@return the ids of all snapshot records, in order} */
    Stream<String> recordIds() {
        return sources.keySet().stream().map(sha1 -> RECORD + sha1);
    }

    Optional<String> record(String id) {
        return Optional.ofNullable(sources.get(id.substring(RECORD.length())))
                .map(source -> KeyRecord.join(List.of(Long.toString(source.revision), source.text)));
    }

    void addTo(Digest digest) {
        byAge.forEach((revision, sha1) -> digest.add(sha1).add(revision));
    }
}
