package io.holdfast.redis.keyspace;

import io.holdfast.redis.value.RedisReply;
import java.util.ArrayList;
import java.util.List;

/**
 * Converts replies to binary strings and back, for the way from the replicated state to the server of the client. The
 * first character is the type.
 */
final class ReplyEncoding {
    private ReplyEncoding() {}

    static String encode(RedisReply reply) {
        return switch (reply) {
            case RedisReply.Status it -> '+' + it.text();
            case RedisReply.ErrorReply it -> '-' + it.text();
            case RedisReply.Int it -> ":" + it.value();
            case RedisReply.Bool it -> it.value() ? "t" : "f";
            case RedisReply.Decimal it -> "," + it.value();
            case RedisReply.Bulk it -> '$' + it.value();
            case RedisReply.Null it -> it.isArray() ? "0" : "_";
            case RedisReply.Array it -> '*' + join(it.items());
            case RedisReply.Members it -> '~' + join(it.items());
            case RedisReply.Mapping it -> '%' + join(it.items());
            case RedisReply.Pairs it -> '=' + join(it.items());
        };
    }

    static RedisReply decode(String encoded) {
        return decode(encoded, 0, encoded.length());
    }

    /** Decodes a part of a string. Lists are not copied, because they can be nested deeply. */
    private static RedisReply decode(String encoded, int from, int to) {
        int start = from + 1;
        return switch (encoded.charAt(from)) {
            case '+' -> new RedisReply.Status(encoded.substring(start, to));
            case '-' -> new RedisReply.ErrorReply(encoded.substring(start, to));
            case ':' -> new RedisReply.Int(Long.parseLong(encoded, start, to, 10));
            case ',' -> new RedisReply.Decimal(Double.parseDouble(encoded.substring(start, to)));
            case '$' -> new RedisReply.Bulk(encoded.substring(start, to));
            case '0' -> RedisReply.NULL_ARRAY;
            case '_' -> RedisReply.NULL;
            case 't' -> new RedisReply.Bool(true);
            case 'f' -> new RedisReply.Bool(false);
            case '~' -> new RedisReply.Members(split(encoded, start, to));
            case '*' -> new RedisReply.Array(split(encoded, start, to));
            case '%' -> new RedisReply.Mapping(split(encoded, start, to));
            case '=' -> new RedisReply.Pairs(split(encoded, start, to));
            default -> throw new IllegalArgumentException("unknown type of reply '" + encoded.charAt(from) + "'");
        };
    }

    private static String join(List<? extends RedisReply> items) {
        StringBuilder joined = new StringBuilder();
        for (RedisReply item : items) {
            String part = encode(item);
            joined.append(part.length()).append(':').append(part);
        }
        return joined.toString();
    }

    private static List<RedisReply> split(String encoded, int from, int to) {
        List<RedisReply> items = new ArrayList<>();
        int at = from;
        while (at < to) {
            int colon = encoded.indexOf(':', at);
            at = colon + 1 + Integer.parseInt(encoded, at, colon, 10);
            items.add(decode(encoded, colon + 1, at));
        }
        return items;
    }

    /** {@return the bytes that {@link #encode} copies: each item once for each list around it} */
    static long copiedBytes(RedisReply reply) {
        return copiedBytes(reply, 1);
    }

    private static long copiedBytes(RedisReply reply, int depth) {
        List<? extends RedisReply> items = switch (reply) {
            case RedisReply.Array it -> it.items();
            case RedisReply.Members it -> it.items();
            case RedisReply.Mapping it -> it.items();
            case RedisReply.Pairs it -> it.items();
            default -> List.of();
        };
        long bytes = items.isEmpty() ? depth * RedisReply.bytes(reply) : 0;
        for (RedisReply item : items) {
            bytes += copiedBytes(item, depth + 1);
        }
        return bytes;
    }
}
