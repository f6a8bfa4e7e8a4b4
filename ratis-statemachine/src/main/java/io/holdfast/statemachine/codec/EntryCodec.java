package io.holdfast.statemachine.codec;

import static io.holdfast.statemachine.codec.CommonRecords.known;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import io.holdfast.core.command.Command;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.log.v1.BodyRecord;
import io.holdfast.log.v1.CommandRecord;
import io.holdfast.log.v1.EntryRecord;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * Converts log entries to bytes and back. {@code holdfast/log/v1/log.proto} describes the format.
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
        int format = entry.wallTimeMillis() == 0 ? FIRST_FORMAT : ReplayLevels.WALL_TIMES;
        BodyRecord.Builder body = BodyRecord.newBuilder()
                .setProposalId(entry.proposalId())
                .setLeaseTimeNanos(entry.leaseTimeNanos())
                .setWallTimeMillis(entry.wallTimeMillis());
        for (Command command : entry.commands()) {
            format = Math.max(format, CommandCodec.lowestFormat(command));
            body.addCommands(CommandCodec.write(command));
        }
        if (format > NEWEST_FORMAT) {
            // Such an entry would stop every node of this version.
            throw new IllegalArgumentException("the cluster cannot use feature level " + format
                    + ": this version knows levels up to " + FeatureLevel.NEWEST);
        }
        return envelope(format, body.build().toByteString());
    }

    /** Adds format and checksum to an encoded body. */
    static byte[] envelope(int format, ByteString body) {
        return EntryRecord.newBuilder()
                .setFormat(format)
                .setCrc32C(crc32c(format, body))
                .setBody(body)
                .build()
                .toByteArray();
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
        try {
            EntryRecord envelope = parseEnvelope(bytes.slice());
            int format = envelope.getFormat();
            int checksum = crc32c(format, envelope.getBody());
            if (checksum != envelope.getCrc32C()) {
                throw new IllegalArgumentException("its checksum is " + Integer.toHexString(checksum) + " instead of "
                        + Integer.toHexString(envelope.getCrc32C()));
            }
            if (Integer.compareUnsigned(format, NEWEST_FORMAT) > 0) {
                throw UnsupportedFormatException.ofLogFormat(format);
            }
            if (format < FIRST_FORMAT) {
                throw new IllegalArgumentException("log format " + format + " does not exist");
            }
            return read(known(envelope).getFormat(), known(BodyRecord.parseFrom(envelope.getBody())));
        } catch (IOException | IllegalArgumentException e) {
            throw new UnreadableRecordException("the log entry is damaged: " + e.getMessage(), e);
        }
    }

    /**
     * Decodes an entry.
     *
     * @param bytes what {@link #encode} returned
     * @return the entry
     * @throws UnreadableRecordException as the other method does
     */
    public static Entry decode(byte[] bytes) {
        return decode(ByteBuffer.wrap(bytes));
    }

    private static EntryRecord parseEnvelope(ByteBuffer bytes) throws IOException {
        // With aliasing the body is a view of the bytes instead of a copy. Nothing uses this view after decode().
        CodedInputStream in = UnsafeByteOperations.unsafeWrap(bytes).newCodedInput();
        in.enableAliasing(true);
        EntryRecord envelope = EntryRecord.parseFrom(in);
        in.checkLastTagWas(0);
        return envelope;
    }

    private static Entry read(int format, BodyRecord body) {
        if (body.getWallTimeMillis() > 0 && format < ReplayLevels.WALL_TIMES) {
            throw new IllegalArgumentException("log format " + format + " does not support a wall time");
        }
        List<Command> commands = new ArrayList<>(body.getCommandsCount());
        for (CommandRecord command : body.getCommandsList()) {
            try {
                commands.add(CommandCodec.read(format, command));
            } catch (IllegalArgumentException e) {
                throw new IllegalArgumentException("command " + commands.size() + ": " + e.getMessage(), e);
            }
        }
        return new Entry(body.getProposalId(), body.getLeaseTimeNanos(), body.getWallTimeMillis(), commands);
    }

    /**
     * Calculates how many bytes a command adds to an entry.
     *
     * @param command the command
     * @return the number of bytes
     */
    public static int sizeOf(Command command) {
        return CodedOutputStream.computeMessageSize(BodyRecord.COMMANDS_FIELD_NUMBER, CommandCodec.write(command));
    }

    private static int crc32c(int format, ByteString body) {
        CRC32C crc = new CRC32C();
        for (int shift = 0; shift < Integer.SIZE; shift += Byte.SIZE) {
            crc.update(format >>> shift);
        }
        for (ByteBuffer part : body.asReadOnlyByteBufferList()) {
            crc.update(part);
        }
        return (int) crc.getValue();
    }
}
