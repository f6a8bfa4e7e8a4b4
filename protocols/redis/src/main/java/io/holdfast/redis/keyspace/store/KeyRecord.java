package io.holdfast.redis.keyspace.store;

import io.holdfast.redis.keyspace.store.StoredValue.Hash;
import io.holdfast.redis.keyspace.store.StoredValue.Sequence;
import io.holdfast.redis.keyspace.store.StoredValue.SortedSet;
import io.holdfast.redis.keyspace.store.StoredValue.Text;
import java.util.ArrayList;
import java.util.List;

/**
 * The record of a key in snapshots: token, deadline, revision, type and then the elements of the value. Each part is
 * written as its length, a colon and its bytes. A deadline that a client gave as a time of day is followed by an at
 * sign and that time. The type is followed in the same way by the principal, if the key has one.
 */
public final class KeyRecord {
    private static final int HEADER_PARTS = 4;

    private KeyRecord() {}

    static String write(StoredKey key) {
        List<String> parts = new ArrayList<>(List.of(
                Long.toString(key.token),
                key.deadlineMillis + (key.timeOfDayMillis == 0 ? "" : "@" + key.timeOfDayMillis),
                Long.toString(key.revision),
                key.value.type() + (key.principal.isEmpty() ? "" : "@" + key.principal)));
        switch (key.value) {
            case Text text -> parts.add(text.value());
            case Hash hash ->
                hash.fields.forEach((field, value) -> {
                    parts.add(field);
                    parts.add(value);
                });
            case Sequence list -> parts.addAll(list.items);
            case StoredValue.PlainSet set -> parts.addAll(set.members);
            case SortedSet set ->
                set.members.forEach(member -> {
                    parts.add(member.name());
                    parts.add(Double.toString(member.score()));
                });
        }
        return join(parts);
    }

    static StoredKey read(String name, String record) {
        List<String> parts = split(record);
        if (parts.size() <= HEADER_PARTS) {
            throw new IllegalArgumentException("the record of the key '" + name + "' has no value");
        }
        String[] type = parts.get(3).split("@", 2);
        StoredValue value = value(type[0], parts.subList(HEADER_PARTS, parts.size()));
        String[] times = parts.get(1).split("@", 2);
        StoredKey key = new StoredKey(
                name, Long.parseLong(parts.get(0)), value, Long.parseLong(times[0]), type.length > 1 ? type[1] : "");
        key.timeOfDayMillis = times.length > 1 ? Long.parseLong(times[1]) : 0;
        key.revision = Long.parseLong(parts.get(2));
        return key;
    }

    private static StoredValue value(String type, List<String> elements) {
        switch (type) {
            case "string" -> {
                return new Text(elements.getFirst());
            }
            case "hash" -> {
                Hash hash = new Hash();
                for (int i = 0; i + 1 < elements.size(); i += 2) {
                    hash.put(elements.get(i), elements.get(i + 1));
                }
                return hash;
            }
            case "list" -> {
                Sequence list = new Sequence();
                list.addAll(0, elements);
                return list;
            }
            case "set" -> {
                StoredValue.PlainSet set = new StoredValue.PlainSet();
                elements.forEach(set::add);
                return set;
            }
            case "zset" -> {
                SortedSet set = new SortedSet();
                for (int i = 0; i + 1 < elements.size(); i += 2) {
                    set.put(elements.get(i), Double.parseDouble(elements.get(i + 1)));
                }
                return set;
            }
            default -> throw new IllegalArgumentException("unknown type '" + type + "'");
        }
    }

    /** Encodes a list. Lengths need no escaping, so a part can contain any byte. Commands in the log use it too. */
    public static String join(List<String> parts) {
        StringBuilder record = new StringBuilder();
        for (String part : parts) {
            record.append(part.length()).append(':').append(part);
        }
        return record.toString();
    }

    public static List<String> split(String record) {
        List<String> parts = new ArrayList<>();
        int at = 0;
        while (at < record.length()) {
            int colon = record.indexOf(':', at);
            int end = colon < 0 ? -1 : colon + 1 + Integer.parseInt(record, at, colon, 10);
            if (end <= colon || end > record.length()) {
                throw new IllegalArgumentException("a part of the record has an invalid length");
            }
            parts.add(record.substring(colon + 1, end));
            at = end;
        }
        return parts;
    }
}
