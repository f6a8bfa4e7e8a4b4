package io.holdfast.statemachine.codec;

import static io.holdfast.statemachine.codec.CommonRecords.known;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.UnsafeByteOperations;
import io.holdfast.core.command.Command;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.log.v1.BodyRecord;
import io.holdfast.log.v1.CommandRecord;
import io.holdfast.log.v1.EntryRecord;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * Converts log entries with the classes that protobuf generates from {@code log.proto}, as the released versions do. It
 * is the oracle for {@link EntryCodec}.
 */
final class ProtobufEntries {
    static final int FIRST_FORMAT = 1;

    static final int NEWEST_FORMAT = FeatureLevel.NEWEST;

    private ProtobufEntries() {}

    static byte[] encode(Entry entry) {
        int format = entry.wallTimeMillis() == 0 ? FIRST_FORMAT : FeatureLevel.WALL_TIMES;
        BodyRecord.Builder body = BodyRecord.newBuilder()
                .setProposalId(entry.proposalId())
                .setLeaseTimeNanos(entry.leaseTimeNanos())
                .setWallTimeMillis(entry.wallTimeMillis());
        for (Command command : entry.commands()) {
            format = Math.max(format, ProtobufCommands.lowestFormat(command));
            body.addCommands(ProtobufCommands.write(command));
        }
        if (format > NEWEST_FORMAT) {
            // Such an entry would stop every node of this version.
            throw new IllegalArgumentException("the cluster cannot use feature level " + format
                    + ": this version knows levels up to " + FeatureLevel.NEWEST);
        }
        return envelope(format, body.build().toByteString());
    }

    static byte[] envelope(int format, ByteString body) {
        return EntryRecord.newBuilder()
                .setFormat(format)
                .setCrc32C(crc32c(format, body))
                .setBody(body)
                .build()
                .toByteArray();
    }

    static Entry decode(ByteBuffer bytes) {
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

    static Entry decode(byte[] bytes) {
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
        if (body.getWallTimeMillis() > 0 && format < FeatureLevel.WALL_TIMES) {
            throw new IllegalArgumentException("log format " + format + " does not support a wall time");
        }
        List<Command> commands = new ArrayList<>(body.getCommandsCount());
        for (CommandRecord command : body.getCommandsList()) {
            try {
                commands.add(ProtobufCommands.read(format, command));
            } catch (IllegalArgumentException e) {
                throw new IllegalArgumentException("command " + commands.size() + ": " + e.getMessage(), e);
            }
        }
        return new Entry(body.getProposalId(), body.getLeaseTimeNanos(), body.getWallTimeMillis(), commands);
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
