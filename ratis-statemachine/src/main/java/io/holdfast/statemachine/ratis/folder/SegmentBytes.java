package io.holdfast.statemachine.ratis.folder;

import io.holdfast.statemachine.ratis.config.RaftSettings;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;

/**
 * Reads the records in a log file of Ratis 3.3.1. The file consists of a header, consecutive records, and zeros that
 * Ratis has allocated in advance.
 *
 * <p>It is stricter than the reader of Ratis: a record is invalid if its size field is longer than necessary, or its
 * entry has no content.
 */
final class SegmentBytes {
    static final int CHECKSUM_BYTES = 4;

    private static final byte[] HEADER = {'R', 'a', 'f', 't', 'L', 'o', 'g', '1'};
    private static final int MAX_SIZE_BYTES = 5;

    // Each entry starts with its term as a varint in field 1. The term is never 0.
    private static final byte TERM_TAG = 8;

    private final byte[] bytes;

    // The position after the last byte that is not zero.
    private final int written;

    /**
     * A complete record in a log file: the size of the entry as a varint, the entry, and a CRC32C of both.
     *
     * @param offset position of its first byte in the file
     * @param end position after its last byte
     * @param term term of the entry
     * @param index log index of the entry
     */
    record LogRecord(int offset, int end, long term, long index) {}

    /** Uses the array without a copy. */
    SegmentBytes(byte[] bytes) {
        this.bytes = bytes;
        int end = bytes.length;
        while (end > 0 && bytes[end - 1] == 0) {
            end--;
        }
        this.written = end;
    }

    int length() {
        return bytes.length;
    }

    int written() {
        return written;
    }

    ByteBuffer upTo(int end) {
        return ByteBuffer.wrap(bytes, 0, end);
    }

    static int headerLength() {
        return HEADER.length;
    }

    boolean hasHeader() {
        return bytes.length >= HEADER.length && Arrays.equals(bytes, 0, HEADER.length, HEADER, 0, HEADER.length);
    }

    /**
     * Returns whether the file contains only a header or a part of it, which a crash can leave behind. Ratis deletes
     * such a file.
     */
    boolean isUnused() {
        return written <= HEADER.length && Arrays.equals(bytes, 0, written, HEADER, 0, written);
    }

    boolean isZero(int from, int to) {
        for (int i = from; i < to; i++) {
            if (bytes[i] != 0) {
                return false;
            }
        }
        return true;
    }

    /** {@return the record at this position; empty if there is no complete one} */
    Optional<LogRecord> recordAt(int offset) {
        OptionalInt end = endBySize(offset);
        if (end.isEmpty() || end.getAsInt() > bytes.length) {
            return Optional.empty();
        }
        int entry = offset + sizeBytes(offset);
        int checksum = end.getAsInt() - CHECKSUM_BYTES;
        if (bytes[entry] != TERM_TAG || checksumDifference(offset, checksum) != 0) {
            return Optional.empty();
        }
        return parse(offset, entry, checksum);
    }

    private Optional<LogRecord> parse(int offset, int entry, int checksum) {
        try {
            LogEntryProto logged = LogEntryProto.parseFrom(ByteBuffer.wrap(bytes, entry, checksum - entry));
            return logged.getLogEntryBodyCase() == LogEntryProto.LogEntryBodyCase.LOGENTRYBODY_NOT_SET
                    ? Optional.empty()
                    : Optional.of(
                            new LogRecord(offset, checksum + CHECKSUM_BYTES, logged.getTerm(), logged.getIndex()));
        } catch (InvalidProtocolBufferException e) {
            return Optional.empty();
        }
    }

    /** {@return the entry in a record of this file} */
    LogEntryProto entryOf(LogRecord record) throws InvalidProtocolBufferException {
        int entry = record.offset() + sizeBytes(record.offset());
        return LogEntryProto.parseFrom(ByteBuffer.wrap(bytes, entry, record.end() - CHECKSUM_BYTES - entry));
    }

    /**
     * {@return the end of the record at this position according to its size field, which can be after the end of the
     * file; empty if the size is invalid}
     */
    OptionalInt endBySize(int offset) {
        int sizeBytes = sizeBytes(offset);
        if (sizeBytes == 0) {
            return OptionalInt.empty();
        }
        long size = 0;
        for (int i = 0; i < sizeBytes; i++) {
            size |= (bytes[offset + i] & 0x7fL) << (7 * i);
        }
        return size == 0 || size > RaftSettings.MAX_RECORD_BYTES
                ? OptionalInt.empty()
                : OptionalInt.of(offset + sizeBytes + (int) size + CHECKSUM_BYTES);
    }

    /** {@return the length of the size field; 0 if it is invalid or incomplete} */
    private int sizeBytes(int offset) {
        for (int i = 0; i < MAX_SIZE_BYTES && offset + i < bytes.length; i++) {
            if (bytes[offset + i] >= 0) {
                return bytes[offset + i] == 0 ? 0 : i + 1;
            }
        }
        return 0;
    }

    /** Returns whether these bytes are the start of an incomplete size field. */
    boolean isStartOfSize(int from, int to) {
        for (int i = from; i < to; i++) {
            if (bytes[i] >= 0) {
                return false;
            }
        }
        return to - from < MAX_SIZE_BYTES;
    }

    /** {@return the checksum of these bytes XOR the stored one after them; 0 if they match} */
    int checksumDifference(int from, int checksum) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, from, checksum - from);
        return (int) crc.getValue() ^ storedChecksum(checksum);
    }

    private int storedChecksum(int offset) {
        return (bytes[offset] & 0xff) << 24
                | (bytes[offset + 1] & 0xff) << 16
                | (bytes[offset + 2] & 0xff) << 8
                | (bytes[offset + 3] & 0xff);
    }

    /** {@return a complete record that starts after this position and has a greater log index} */
    Optional<LogRecord> laterRecord(int offset, long index) {
        for (int at = offset + 1; at < written; at++) {
            Optional<LogRecord> found = recordAt(at).filter(record -> record.index() > index);
            if (found.isPresent()) {
                return found;
            }
        }
        return Optional.empty();
    }

    /**
     * Returns whether there is a record from this position to the last written byte that is complete except for its
     * size field.
     */
    boolean isWholeExceptSize(int offset) {
        // The record can end up to four bytes later, because the checksum can end with zeros.
        for (int end = written; end <= Math.min(written + CHECKSUM_BYTES, bytes.length); end++) {
            for (int sizeBytes = 1; sizeBytes <= MAX_SIZE_BYTES; sizeBytes++) {
                int size = end - offset - CHECKSUM_BYTES - sizeBytes;
                if (size > 0 && isWhole(offset, sizeField(size), sizeBytes, end)) {
                    return true;
                }
            }
        }
        return false;
    }

    private boolean isWhole(int offset, byte[] sizeField, int sizeBytes, int end) {
        if (sizeField.length != sizeBytes) {
            return false;
        }
        int entry = offset + sizeBytes;
        int checksum = end - CHECKSUM_BYTES;
        CRC32C crc = new CRC32C();
        crc.update(sizeField);
        crc.update(bytes, entry, checksum - entry);
        return (int) crc.getValue() == storedChecksum(checksum);
    }

    private static byte[] sizeField(int size) {
        byte[] field = new byte[MAX_SIZE_BYTES];
        int length = 0;
        for (int left = size; ; left >>>= 7) {
            field[length++] = (byte) (left < 0x80 ? left : (left & 0x7f) | 0x80);
            if (left < 0x80) {
                return Arrays.copyOf(field, length);
            }
        }
    }
}
