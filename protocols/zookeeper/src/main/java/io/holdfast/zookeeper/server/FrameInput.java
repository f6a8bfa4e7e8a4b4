package io.holdfast.zookeeper.server;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.holdfast.port.ConnectionLimits;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.TooLongFrameException;
import java.util.Optional;

/** Collects the bytes of one connection, and splits them into frames. Only the thread of the connection uses it. */
final class FrameInput {
    private final ByteBufAllocator allocator;
    private final ConnectionLimits limits;
    private ByteBuf unread = Unpooled.EMPTY_BUFFER;
    private int countedBytes;

    FrameInput(ByteBufAllocator allocator, ConnectionLimits limits) {
        this.allocator = allocator;
        this.limits = limits;
    }

    void add(ByteBuf bytes) {
        unread = ByteToMessageDecoder.MERGE_CUMULATOR.cumulate(allocator, unread, bytes);
    }

    /** {@return the number of unread bytes} */
    int size() {
        return unread.readableBytes();
    }

    /** {@return the next four bytes, if they are lower-case letters} No frame is that long. */
    Optional<String> word() {
        return unread.readableBytes() < Integer.BYTES
                ? Optional.empty()
                : Optional.of(unread.toString(unread.readerIndex(), Integer.BYTES, ISO_8859_1))
                        .filter(word -> word.chars().allMatch(c -> c >= 'a' && c <= 'z'));
    }

    /**
     * Takes the next frame, without its length.
     *
     * @return empty if it has not arrived completely
     * @throws TooLongFrameException as soon as its length shows that it has more than {@code maxBytes}
     */
    Optional<String> next(int maxBytes) {
        if (unread.readableBytes() < Integer.BYTES) {
            return Optional.empty();
        }
        long length = unread.getUnsignedInt(unread.readerIndex());
        if (length > maxBytes) {
            limits.tooLarge();
            throw new TooLongFrameException("a frame has " + length + " bytes; at most " + maxBytes + " are allowed");
        }
        return unread.readableBytes() < Integer.BYTES + length
                ? Optional.empty()
                : Optional.of(unread.skipBytes(Integer.BYTES)
                        .readCharSequence((int) length, ISO_8859_1)
                        .toString());
    }

    /** Frees the frames that were taken, and counts the memory of the rest. */
    void compact() {
        if (unread.isReadable()) {
            unread.discardSomeReadBytes();
        } else {
            release();
        }
        limits.add(unread.capacity() - countedBytes);
        countedBytes = unread.capacity();
    }

    void release() {
        unread.release();
        unread = Unpooled.EMPTY_BUFFER;
    }
}
