package io.holdfast.zookeeper.server;

import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * The rules by which the ZooKeeper clients of one history take locks. Each generated recipe is safe on ZooKeeper.
 *
 * @param layout the name of a node before its number, with the places {@code ID} and {@code MARK}
 * @param writerMark what all writers have in their names
 * @param readerMark the same for readers; empty if there are none
 * @param countsOnlyMarks whether it ignores children without one of the marks
 * @param wakesOnlyAtDeletion whether a waiter ignores all other notifications, like Curator's {@code LeaderLatch}
 */
record Recipe(
        Shape shape,
        IdSpelling id,
        String layout,
        String writerMark,
        String readerMark,
        Search search,
        Order order,
        Writing writing,
        boolean countsOnlyMarks,
        boolean wakesOnlyAtDeletion) {
    enum Shape {
        /** The children of the lock's path are its queue. */
        QUEUE,
        /** Several locks have their queues below one parent, and their names as marks. */
        SIBLINGS,
        /** The client that has created the lock's path holds it. */
        PLAIN
    }

    enum IdSpelling {
        NONE,
        UUID,
        HEX,
        SESSION,
        SHORT_HEX,
        HOST_AND_PID,
        HOST,
        ULID
    }

    /** How a client finds its own node after a lost reply. */
    enum Search {
        NAME,
        /** It never uses the path in the reply. */
        ALWAYS_NAME,
        DATA,
        OWNER
    }

    enum Order {
        NUMBER,
        WHOLE_NAME,
        CZXID
    }

    enum Writing {
        SINGLE,
        MULTI,
        TWO_LOCKS_IN_A_MULTI
    }

    private static final List<List<String>> MARKS = List.of(
            List.of("lock-", ""),
            List.of("lock-", ""),
            List.of("latch-", ""),
            List.of("n_", ""),
            List.of("batch-", ""),
            List.of("__WRIT__", "__READ__"),
            List.of("__lock__", "__rlock__"),
            List.of("write-", "read-"),
            List.of("W-", "R-"));

    static <T> T oneOf(Random random, List<T> values) {
        return values.get(random.nextInt(values.size()));
    }

    static Recipe generate(Random random) {
        Shape shape = oneOf(random, List.of(Shape.QUEUE, Shape.QUEUE, Shape.QUEUE, Shape.SIBLINGS, Shape.PLAIN));
        IdSpelling id = random.nextBoolean()
                ? oneOf(random, List.of(IdSpelling.NONE, IdSpelling.UUID, IdSpelling.HEX))
                : oneOf(random, List.of(IdSpelling.values()));
        boolean hasId = id != IdSpelling.NONE && shape != Shape.PLAIN;
        List<String> marks = shape == Shape.QUEUE ? oneOf(random, MARKS) : List.of("", "");
        Order order = oneOf(random, List.of(Order.values()));
        // The order of whole names is that of the requests only if all names are alike.
        boolean areAlike = !hasId && marks.getLast().isEmpty();
        return new Recipe(
                shape,
                id,
                hasId ? oneOf(random, List.of("ID-MARK", "_c_ID-MARK", "MARKID-")) : "MARK",
                marks.getFirst(),
                marks.getLast(),
                oneOf(random, hasId ? List.of(Search.values()) : List.of(Search.DATA, Search.OWNER)),
                order == Order.WHOLE_NAME && !areAlike ? Order.NUMBER : order,
                oneOf(random, List.of(Writing.values())),
                shape == Shape.SIBLINGS || random.nextBoolean(),
                random.nextBoolean());
    }

    /** {@return an id that is no part of another client's id} */
    String newId(Random random, int client, long session) {
        return switch (id) {
            case NONE -> "client" + client;
            case UUID -> new UUID(random.nextLong(), random.nextLong()).toString();
            case HEX -> HexFormat.of().toHexDigits(random.nextLong()).repeat(2);
            case SESSION -> Long.toString(session);
            case SHORT_HEX -> "a" + client + HexFormat.of().toHexDigits((short) random.nextInt());
            case HOST_AND_PID -> "web" + client + "." + random.nextInt(10_000, 60_000);
            case HOST -> List.of("alpha", "bravo", "carol", "delta").get(client);
            case ULID ->
                random.ints(26, 0, 32)
                        .mapToObj(i -> "0123456789ABCDEFGHJKMNPQRSTVWXYZ".substring(i, i + 1))
                        .collect(Collectors.joining());
        };
    }

    /** {@return whether the manual promises that its clients wait for other protocols, and are never refused} */
    boolean mustWait() {
        boolean hasKnownId = List.of(IdSpelling.NONE, IdSpelling.UUID, IdSpelling.HEX, IdSpelling.SESSION)
                .contains(id);
        return shape == Shape.PLAIN
                || (shape == Shape.QUEUE
                        && hasKnownId
                        && !List.of("batch-", "W-").contains(writerMark));
    }

    String pathOfQueue(String lock) {
        return shape == Shape.SIBLINGS ? "/locks" : "/locks/" + lock;
    }

    String writerMarkOf(String lock) {
        return shape == Shape.SIBLINGS ? lock + "-" : writerMark;
    }
}
