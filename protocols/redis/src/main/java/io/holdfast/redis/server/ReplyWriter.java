package io.holdfast.redis.server;

import io.holdfast.redis.value.RedisNumbers;
import io.holdfast.redis.value.RedisReply;
import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** Writes replies in version 2 or 3 of the protocol. */
final class ReplyWriter {
    private ReplyWriter() {}

    static void write(ByteBuf output, RedisReply reply, int version) {
        switch (reply) {
            case RedisReply.Status status -> line(output, '+', status.text());
            case RedisReply.ErrorReply error -> line(output, '-', error.text());
            case RedisReply.Int number -> line(output, ':', Long.toString(number.value()));
            case RedisReply.Bulk bulk -> bulk(output, bulk.value());
            case RedisReply.Bool condition when version >= 3 -> line(output, '#', condition.value() ? "t" : "f");
            case RedisReply.Bool condition -> line(output, ':', condition.value() ? "1" : "0");
            case RedisReply.Members members ->
                items(output, version >= 3 ? '~' : '*', members.items().size(), members.items(), version);
            case RedisReply.Decimal number
            when version >= 3 -> line(output, ',', RedisNumbers.text(number.value(), 17));
            case RedisReply.Decimal number -> bulk(output, RedisNumbers.text(number.value(), 17));
            case RedisReply.Null ignored when version >= 3 -> line(output, '_', "");
            case RedisReply.Null missing -> line(output, missing.isArray() ? '*' : '$', "-1");
            case RedisReply.Array array -> items(output, '*', array.items().size(), array.items(), version);
            case RedisReply.Mapping mapping
            when version >= 3 -> items(output, '%', mapping.items().size() / 2, mapping.items(), version);
            case RedisReply.Mapping mapping ->
                items(output, '*', mapping.items().size(), mapping.items(), version);
            case RedisReply.Pairs pairs
            when version >= 3 -> {
                line(output, '*', Integer.toString(pairs.items().size() / 2));
                for (int i = 0; i < pairs.items().size(); i += 2) {
                    items(output, '*', 2, pairs.items().subList(i, i + 2), version);
                }
            }
            case RedisReply.Pairs pairs -> items(output, '*', pairs.items().size(), pairs.items(), version);
        }
    }

    /** Writes a message that is not the reply to a command. */
    static void writePush(ByteBuf output, List<? extends RedisReply> items, int version) {
        items(output, version >= 3 ? '>' : '*', items.size(), items, version);
    }

    private static void items(ByteBuf output, char type, int count, List<? extends RedisReply> items, int version) {
        line(output, type, Integer.toString(count));
        for (RedisReply item : items) {
            write(output, item, version);
        }
    }

    private static void bulk(ByteBuf output, String value) {
        line(output, '$', Integer.toString(value.length()));
        output.writeCharSequence(value, StandardCharsets.ISO_8859_1);
        output.writeShort('\r' << 8 | '\n');
    }

    private static void line(ByteBuf output, char type, String text) {
        output.writeByte(type);
        output.writeCharSequence(text, StandardCharsets.ISO_8859_1);
        output.writeShort('\r' << 8 | '\n');
    }
}
