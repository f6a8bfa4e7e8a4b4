package io.holdfast.redis.value;

import java.util.ArrayList;
import java.util.List;

/** The reply to a Redis command, before it is written in version 2 or 3 of the protocol. */
public sealed interface RedisReply {
    /** The usual reply to a command that changed something. */
    Status OK = new Status("OK");

    /** A missing value. */
    Null NULL = new Null(false);

    /** A missing list, which version 2 of the protocol writes differently from a missing value. */
    Null NULL_ARRAY = new Null(true);

    /** A short text such as {@code OK}. */
    record Status(String text) implements RedisReply {
        /** Replaces line ends, which would end the reply. */
        public Status {
            text = oneLine(text);
        }
    }

    /** An error; the text begins with its code, such as {@code ERR}. */
    record ErrorReply(String text) implements RedisReply {
        /** Replaces line ends, which would end the reply. */
        public ErrorReply {
            text = oneLine(text);
        }
    }

    /** An integer. */
    record Int(long value) implements RedisReply {}

    /** True or false, which version 2 of the protocol writes as 1 or 0. */
    record Bool(boolean value) implements RedisReply {}

    /** A floating-point number, which version 2 of the protocol writes as a string. */
    record Decimal(double value) implements RedisReply {}

    /** A binary string. */
    record Bulk(String value) implements RedisReply {}

    /** Nothing: a missing value, or a missing list. */
    record Null(boolean isArray) implements RedisReply {}

    /** A list of replies. */
    record Array(List<? extends RedisReply> items) implements RedisReply {}

    /** The members of a set, which version 2 of the protocol writes as a list. */
    record Members(List<? extends RedisReply> items) implements RedisReply {}

    /** Names and values in turn: a map in version 3 of the protocol, a list in version 2. */
    record Mapping(List<? extends RedisReply> items) implements RedisReply {}

    /** First and second items in turn: a list of pairs in version 3 of the protocol, one flat list in version 2. */
    record Pairs(List<? extends RedisReply> items) implements RedisReply {}

    /**
     * Estimates the size of a reply, in memory and in the protocol.
     *
     * @param reply the reply
     * @return its bytes
     */
    static long bytes(RedisReply reply) {
        int own = 32;
        return own
                + switch (reply) {
                    case Bulk bulk -> bulk.value().length();
                    case Status status -> status.text().length();
                    case ErrorReply error -> error.text().length();
                    case Array array -> bytes(array.items());
                    case Members members -> bytes(members.items());
                    case Mapping mapping -> bytes(mapping.items());
                    case Pairs pairs -> bytes(pairs.items());
                    case Int ignored -> 0L;
                    case Bool ignored -> 0L;
                    case Decimal ignored -> 0L;
                    case Null ignored -> 0L;
                };
    }

    private static long bytes(List<? extends RedisReply> items) {
        long bytes = 0;
        for (RedisReply item : items) {
            bytes += bytes(item);
        }
        return bytes;
    }

    private static String oneLine(String text) {
        return text.replace('\r', ' ').replace('\n', ' ');
    }

    /**
     * Makes an integer reply of a condition.
     *
     * @param condition the condition
     * @return 1 or 0
     */
    static Int of(boolean condition) {
        return new Int(condition ? 1 : 0);
    }

    /**
     * Makes a list of binary strings.
     *
     * @param values the strings
     * @return the list
     */
    static Array strings(Iterable<String> values) {
        List<Bulk> items = new ArrayList<>();
        for (String value : values) {
            items.add(new Bulk(value));
        }
        return new Array(items);
    }
}
