package io.holdfast.redis.keyspace.store;

import io.holdfast.core.keyspace.UnsavedRecords;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The clients of all nodes that wait in a blocking command, in the order of their arrival.
 *
 * <p>An element is never handed to a waiter, because its client may have gone. Instead the first waiter of a key is
 * <em>called</em>, and its node takes the element with another command if the client is still connected. A waiter that
 * does not come in time is removed, so that a node that has died delays the others only briefly.
 */
public final class ListWaiters {
    /** The prefix of the id of the snapshot record of a waiter. */
    static final String RECORD = "wait:";

    /** How long a place lasts unless its node renews it, in ms. */
    public static final long LEASE_MILLIS = 6_000;

    /** How long a waiter has to come after it was called, in ms. Lock libraries keep their signal for a second. */
    public static final long TURN_MILLIS = 500;

    /** The most waiters that one command removes because they are due. */
    private static final int EXPIRY_BATCH = 100;

    private static final int HEADER_PARTS = 3;

    /**
     * A waiting client.
     *
     * @param id the random name that its node has chosen
     * @param ticket orders the waiters by their arrival
     * @param deadlineMillis the lease time after which it is removed
     * @param type the type of the values that it waits for
     * @param names the stored names of its keys
     */
    public record Waiter(String id, long ticket, long deadlineMillis, String type, List<String> names) {
        /** {@return an upper estimate of its heap, with its places} */
        public long heapBytes() {
            return 384
                    + StoredValue.heapBytes(id)
                    + names.stream()
                            .mapToLong(name -> 96 + StoredValue.heapBytes(name))
                            .sum();
        }
    }

    private record Place(String type, String name, long ticket, String id) {}

    private final Map<String, Waiter> byId = new TreeMap<>();
    private final TreeSet<Waiter> byDeadline =
            new TreeSet<>(Comparator.comparingLong(Waiter::deadlineMillis).thenComparing(Waiter::id));
    private final TreeSet<Place> places = new TreeSet<>(Comparator.comparing(Place::name)
            .thenComparing(Place::type)
            .thenComparingLong(Place::ticket)
            .thenComparing(Place::id));

    private final UnsavedRecords<String> unsaved = new UnsavedRecords<>(String::length);

    private long heapBytes;

    ListWaiters() {}

    public boolean isEmpty() {
        return byId.isEmpty();
    }

    public boolean contains(String id) {
        return byId.containsKey(id);
    }

    /** {@return whether no waiter for a key has an earlier ticket} */
    public boolean isFirst(String type, String name, long ticket) {
        return first(type, name).filter(first -> first.ticket < ticket).isEmpty();
    }

    private Optional<Place> first(String type, String name) {
        return Optional.ofNullable(places.ceiling(new Place(type, name, Long.MIN_VALUE, "")))
                .filter(first -> first.name.equals(name) && first.type.equals(type));
    }

    /** Adds a waiter, or replaces the one with the same id. */
    public void put(Waiter waiter) {
        remove(waiter.id);
        add(waiter);
        unsaved.changed(waiter.id, false);
    }

    private void add(Waiter waiter) {
        byId.put(waiter.id, waiter);
        byDeadline.add(waiter);
        waiter.names.forEach(name -> places.add(new Place(waiter.type, name, waiter.ticket, waiter.id)));
        heapBytes += waiter.heapBytes();
    }

    /** Removes a waiter if it exists, and returns the names of its keys. */
    public List<String> remove(String id) {
        Waiter waiter = byId.remove(id);
        if (waiter == null) {
            return List.of();
        }
        byDeadline.remove(waiter);
        waiter.names.forEach(name -> places.remove(new Place(waiter.type, name, waiter.ticket, id)));
        heapBytes -= waiter.heapBytes();
        unsaved.deleted(id);
        return waiter.names;
    }

    /** Starts the turn of the first waiter for a key, unless it has begun, and returns the id of that waiter. */
    public Optional<String> call(String type, String name, long nowMillis) {
        Optional<String> id = first(type, name).map(Place::id);
        Waiter waiter = id.map(byId::get).orElse(null);
        if (waiter != null && waiter.deadlineMillis > nowMillis + TURN_MILLIS) {
            Waiter called = new Waiter(waiter.id, waiter.ticket, nowMillis + TURN_MILLIS, type, waiter.names);
            byDeadline.remove(waiter);
            byDeadline.add(called);
            byId.put(waiter.id, called);
            unsaved.changed(waiter.id, true);
        }
        return id;
    }

    /** {@return the ids of a limited number of waiters whose time is over} */
    public List<String> due(long nowMillis) {
        return nextDeadlineMillis() >= nowMillis
                ? List.of()
                : byDeadline.stream()
                        .limit(EXPIRY_BATCH)
                        .filter(waiter -> waiter.deadlineMillis < nowMillis)
                        .map(Waiter::id)
                        .toList();
    }

    public long nextDeadlineMillis() {
        return byDeadline.isEmpty() ? StoredKey.NO_DEADLINE : byDeadline.first().deadlineMillis;
    }

    long heapBytes() {
        return heapBytes;
    }

    int changeCount() {
        return unsaved.size();
    }

    /** Passes on the ids of the snapshot records that have changed since the last call. */
    void drainChanges(Consumer<String> recordIds) {
        unsaved.drain(id -> recordIds.accept(RECORD + id));
    }

    /** {@return the ids of all snapshot records, in order} */
    Stream<String> recordIds() {
        return byId.keySet().stream().map(id -> RECORD + id);
    }

    Optional<String> record(String recordId) {
        return Optional.ofNullable(byId.get(recordId.substring(RECORD.length())))
                .map(waiter -> {
                    List<String> parts = new ArrayList<>(
                            List.of(Long.toString(waiter.ticket), Long.toString(waiter.deadlineMillis), waiter.type));
                    parts.addAll(waiter.names);
                    return KeyRecord.join(parts);
                });
    }

    void restore(String recordId, String content) {
        List<String> parts = KeyRecord.split(content);
        if (parts.size() <= HEADER_PARTS) {
            throw new IllegalArgumentException("the record '" + recordId + "' has no keys");
        }
        add(new Waiter(
                recordId.substring(RECORD.length()),
                Long.parseLong(parts.get(0)),
                Long.parseLong(parts.get(1)),
                parts.get(2),
                List.copyOf(parts.subList(HEADER_PARTS, parts.size()))));
    }
}
