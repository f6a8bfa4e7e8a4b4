package io.holdfast.server.access;

import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The records of the {@link AccessKeyspace} that contain only a time, in ms since 1970. The prefix of a record's id
 * says what happened at that time: {@code used:HASH}, for example, is the last use of a token.
 */
final class StoredTimes {
    /**
     * The prefix for something that was withdrawn. It is followed by the hash of a token from {@code access.tokens}, by
     * the hash of a host's key, or by {@link #MEMBER} and the id of a removed member.
     */
    static final String WITHDRAWN = "withdrawn:";

    static final String MEMBER = "member:";
    static final String REMOVED_HOST = "removed-host:";
    static final String USED = "used:";
    static final String FILE_TOKEN = "file-token:";
    static final String EXPOSED = "exposed:";

    private static final String EVENT = "event:";
    static final String IMPORTED = EVENT + "tokens-imported";
    static final String BACKUPS_BEGUN = EVENT + "backups-begun";
    static final String BACKUP_FETCHED = EVENT + "backup-fetched";

    private final NavigableMap<String, Long> times = new TreeMap<>();
    private final Consumer<String> onChange;

    /** Creates an instance without records. {@code onChange} receives the id of each record that changes. */
    StoredTimes(Consumer<String> onChange) {
        this.onChange = onChange;
    }

    static boolean isId(String id) {
        return Stream.of(WITHDRAWN, REMOVED_HOST, USED, FILE_TOKEN, EXPOSED, EVENT)
                .anyMatch(id::startsWith);
    }

    void load(String id, long millis) {
        times.put(id, millis);
    }

    boolean has(String id) {
        return times.containsKey(id);
    }

    Optional<Long> get(String id) {
        return Optional.ofNullable(times.get(id));
    }

    void raise(String id, long millis) {
        times.merge(id, millis, Math::max);
        onChange.accept(id);
    }

    void remove(String id) {
        if (times.remove(id) != null) {
            onChange.accept(id);
        }
    }

    /** {@return a copy of the times whose ids have a prefix, by the rest of their ids} */
    NavigableMap<String, Long> of(String prefix) {
        NavigableMap<String, Long> found = new TreeMap<>();
        times.subMap(prefix, prefix + Character.MAX_VALUE)
                .forEach((id, millis) -> found.put(id.substring(prefix.length()), millis));
        return found;
    }

    Set<String> ids() {
        return times.keySet();
    }
}
