package io.holdfast.redis.server;

import io.holdfast.port.ConnectionLimits;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.redis.ArrayHeaderRedisMessage;
import io.netty.handler.codec.redis.BulkStringHeaderRedisMessage;
import io.netty.handler.codec.redis.BulkStringRedisContent;
import io.netty.handler.codec.redis.FullBulkStringRedisMessage;
import io.netty.handler.codec.redis.InlineCommandRedisMessage;
import io.netty.handler.codec.redis.LastBulkStringRedisContent;
import io.netty.util.ReferenceCountUtil;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** Assembles commands from the messages of Netty's Redis decoder and refuses what is not a command or is too large. */
final class RequestDecoder extends ChannelInboundHandlerAdapter {
    /** Most words of one command. */
    private static final int MAX_WORDS = 100_000;

    /** The heap of a word without its characters. */
    private static final int WORD_BYTES = 48;

    private final int maxBytes;
    private final ConnectionLimits limits;
    private List<String> words = new ArrayList<>();
    private final StringBuilder word = new StringBuilder();
    private long missingWords;
    private long bytes;

    /** The memory of the command that is not complete yet, and how much of it the account knows. */
    private long heldBytes;

    private long reportedBytes;

    /** Whether the client broke the protocol; the connection is being closed. */
    private boolean broken;

    /** Messages received so far, which shows that the decoder makes progress. */
    private long messages;

    private long commands;

    RequestDecoder(int maxBytes, ConnectionLimits limits) {
        this.limits = limits;
        this.maxBytes = maxBytes;
    }

    /** {@return the number of complete commands so far} */
    long commands() {
        return commands;
    }

    boolean isWithinCommand() {
        return missingWords > 0;
    }

    long messages() {
        return messages;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        messages++;
        try {
            if (!broken) {
                read(context, message);
            }
        } catch (DecoderException e) {
            broken = true;
            throw e;
        } finally {
            ReferenceCountUtil.release(message);
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        limits.add(heldBytes - reportedBytes);
        reportedBytes = heldBytes;
        context.fireChannelReadComplete();
    }

    /** {@return the heap of a command} */
    static long bytes(List<String> command) {
        long sum = 0;
        for (String part : command) {
            sum += WORD_BYTES + part.length();
        }
        return sum;
    }

    private void read(ChannelHandlerContext context, Object message) {
        if (message instanceof InlineCommandRedisMessage inline && missingWords == 0) {
            List<String> command = InlineCommand.split(inline.content());
            commands++;
            if (!command.isEmpty()) {
                context.fireChannelRead(command);
            }
        } else if (message instanceof ArrayHeaderRedisMessage header && missingWords == 0) {
            if (header.length() > MAX_WORDS) {
                throw new DecoderException("invalid multibulk length");
            }
            missingWords = Math.max(header.length(), 0);
            bytes = 0;
        } else if (message instanceof BulkStringHeaderRedisMessage header && missingWords > 0) {
            // The announced length counts, so that an oversized command is refused before it is buffered.
            count(header.bulkStringLength());
        } else if (message instanceof FullBulkStringRedisMessage full && full.isNull()) {
            throw new DecoderException("invalid bulk length");
        } else if (message instanceof BulkStringRedisContent part && missingWords > 0) {
            heldBytes += part.content().readableBytes();
            word.append(part.content().toString(StandardCharsets.ISO_8859_1));
            if (part instanceof LastBulkStringRedisContent) {
                endWord(context);
            }
        } else {
            throw new DecoderException("expected '$'");
        }
    }

    private void count(int length) {
        bytes += length;
        if (bytes > maxBytes) {
            limits.tooLarge();
            throw new DecoderException("command too large: at most " + maxBytes + " bytes");
        }
    }

    private void endWord(ChannelHandlerContext context) {
        words.add(word.toString());
        heldBytes += WORD_BYTES;
        word.setLength(0);
        // An idle connection must not keep the buffer of its largest word.
        if (word.capacity() > 4096) {
            word.trimToSize();
        }
        if (--missingWords == 0) {
            List<String> command = List.copyOf(words);
            words = new ArrayList<>(); // a list keeps its capacity
            heldBytes = 0;
            commands++;
            context.fireChannelRead(command);
        }
    }
}
