package io.holdfast.statemachine.codec;

import io.holdfast.core.command.Command;
import io.holdfast.core.model.FeatureLevel;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * Converts log entries to bytes and back. {@code holdfast/log/v1/log.proto} describes the format. It writes and reads
 * the bytes directly, because the generated classes would copy each command several times.
 *
 * <p>Decoding is strict: an entry is read completely or rejected. A value that the lock table's types reject counts as
 * damage. Their limits may therefore be raised later, but never lowered.
 */
public final class EntryCodec {
    /** The first log format. All entries have it while the cluster is at feature level 1. */
    static final int FIRST_FORMAT = 1;

    /**
     * The newest log format that this version knows. A log format has the number of the feature level that needs it.
     */
    static final int NEWEST_FORMAT = FeatureLevel.NEWEST;

    private EntryCodec() {}

    /**
     * Encodes an entry in the lowest log format that supports its content. Nodes of an older version can therefore read
     * all entries until the cluster raises its feature level.
     *
     * @param entry the entry
     * @return its bytes in a new array
     * @throws IllegalArgumentException if the entry raises the feature level to one that this version does not know
     */
    public static byte[] encode(Entry entry) {
        int format = entry.wallTimeMillis() == 0 ? FIRST_FORMAT : FeatureLevel.WALL_TIMES;
        for (Command command : entry.commands()) {
            format = Math.max(format, CommandReader.lowestFormat(command));
        }
        if (format > NEWEST_FORMAT) {
            // Such an entry would stop every node of this version.
            throw new IllegalArgumentException("the cluster cannot use feature level " + format
                    + ": this version knows levels up to " + FeatureLevel.NEWEST);
        }
        int bodySize = writeBody(entry, FieldWriter.counting()).size();
        int headerSize =
                writeHeader(format, 0, bodySize, FieldWriter.counting()).size();
        byte[] bytes = new byte[headerSize + bodySize];
        writeBody(entry, writeHeader(format, 0, bodySize, FieldWriter.into(bytes)));
        int checksum = crc32c(format, ByteBuffer.wrap(bytes, headerSize, bodySize));
        writeHeader(format, checksum, bodySize, FieldWriter.into(bytes));
        return bytes;
    }

    /** Writes an {@code EntryRecord} up to the content of its body. */
    private static FieldWriter writeHeader(int format, int checksum, int bodySize, FieldWriter out) {
        return out.number(1, format).fixed32(2, checksum).header(3, bodySize);
    }

    /** Writes a {@code BodyRecord}. */
    private static FieldWriter writeBody(Entry entry, FieldWriter out) {
        out.fixed64(1, entry.proposalId()).number(2, entry.leaseTimeNanos());
        entry.commands().forEach(new CommandWriter(out)::write);
        return out.number(4, entry.wallTimeMillis());
    }

    /**
     * Decodes an entry.
     *
     * @param bytes what {@link #encode} returned, from position to limit. Both stay as they are
     * @return the entry
     * @throws UnsupportedFormatException if a newer version wrote the entry
     * @throws UnreadableRecordException if the bytes are damaged
     */
    public static Entry decode(ByteBuffer bytes) {
        byte[] copy = new byte[bytes.remaining()];
        bytes.get(bytes.position(), copy);
        return decode(copy);
    }

    /**
     * Decodes an entry.
     *
     * @param bytes what {@link #encode} returned
     * @return the entry
     * @throws UnreadableRecordException as the other method does
     */
    public static Entry decode(byte[] bytes) {
        try {
            FieldReader envelope = new FieldReader(bytes, 0, bytes.length);
            int format = envelope.smallNumber(1);
            int written = envelope.fixed32(2);
            ByteBuffer body = envelope.buffer(3);
            int checksum = crc32c(format, body.duplicate());
            if (checksum != written) {
                throw new IllegalArgumentException("its checksum is " + Integer.toHexString(checksum) + " instead of "
                        + Integer.toHexString(written));
            }
            if (Integer.compareUnsigned(format, NEWEST_FORMAT) > 0) {
                throw UnsupportedFormatException.ofLogFormat(format);
            }
            if (format < FIRST_FORMAT) {
                throw new IllegalArgumentException("log format " + format + " does not exist");
            }
            envelope.requireEnd("EntryRecord");
            return readBody(format, new FieldReader(bytes, body.position(), body.limit()));
        } catch (IllegalArgumentException e) {
            throw new UnreadableRecordException("the log entry is damaged: " + e.getMessage(), e);
        }
    }

    private static Entry readBody(int format, FieldReader body) {
        long proposalId = body.fixed64(1);
        long leaseTimeNanos = body.number(2);
        List<Command> commands = new ArrayList<>();
        CommandReader reader = new CommandReader(body, format);
        while (reader.hasNext()) {
            try {
                commands.add(reader.next());
            } catch (IllegalArgumentException e) {
                throw new IllegalArgumentException("command " + commands.size() + ": " + e.getMessage(), e);
            }
        }
        long wallTimeMillis = body.number(4);
        body.requireEnd("BodyRecord");
        if (wallTimeMillis > 0 && format < FeatureLevel.WALL_TIMES) {
            throw new IllegalArgumentException("log format " + format + " does not support a wall time");
        }
        return new Entry(proposalId, leaseTimeNanos, wallTimeMillis, commands);
    }

    /**
     * Calculates how many bytes a command adds to an entry.
     *
     * @param command the command
     * @return the number of bytes
     */
    public static int sizeOf(Command command) {
        FieldWriter counter = FieldWriter.counting();
        new CommandWriter(counter).write(command);
        return counter.size();
    }

    private static int crc32c(int format, ByteBuffer body) {
        CRC32C crc = new CRC32C();
        for (int shift = 0; shift < Integer.SIZE; shift += Byte.SIZE) {
            crc.update(format >>> shift);
        }
        crc.update(body);
        return (int) crc.getValue();
    }
}
