package io.holdfast.server.doors;

import com.google.protobuf.ListValue;
import com.google.protobuf.NullValue;
import com.google.protobuf.Value;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.door.FrontDoor;
import io.holdfast.server.api.convert.ResponseMapper;
import java.util.HexFormat;
import java.util.Optional;

/**
 * The form in which nodes send each other the commands of a door and their outcomes, until the cluster has feature
 * level 9. Released versions know no other.
 *
 * <p>A command without a request id is a string, and so is its reply; all versions know this form. A command with one
 * is a list: the string, the id with its issue time, and whether it follows the previous one.
 */
final class ValueCommands {
    private static final HexFormat HEX = HexFormat.of();
    private static final int DIGITS = 16;

    private ValueCommands() {}

    static Value encode(Command.OnKeyspace command) {
        Value bytes = text(command.command().latin1());
        return command.request()
                .map(id -> Value.newBuilder()
                        .setListValue(ListValue.newBuilder()
                                .addValues(bytes)
                                .addValues(text(HEX.toHexDigits(id.high())
                                        + HEX.toHexDigits(id.low())
                                        + HEX.toHexDigits(id.issuedAtNanos())))
                                .addValues(Value.newBuilder().setBoolValue(command.followsPrevious())))
                        .build())
                .orElse(bytes);
    }

    /** Throws {@link IllegalArgumentException} if the value is no command. */
    static Command.OnKeyspace decodeCommand(String keyspace, Value value) {
        if (!value.hasListValue()) {
            return new Command.OnKeyspace(keyspace, new Bytes(value.getStringValue()));
        }
        ListValue parts = value.getListValue();
        if (parts.getValuesCount() != 3 || parts.getValues(1).getStringValue().length() != 3 * DIGITS) {
            throw new IllegalArgumentException("its request id is incomplete");
        }
        String id = parts.getValues(1).getStringValue();
        return new Command.OnKeyspace(
                keyspace,
                new Bytes(parts.getValues(0).getStringValue()),
                Optional.of(new RequestIdentity.Identified(number(id, 0), number(id, 1), number(id, 2))),
                parts.getValues(2).getBoolValue());
    }

    private static long number(String digits, int index) {
        return HexFormat.fromHexDigitsToLong(digits, index * DIGITS, (index + 1) * DIGITS);
    }

    static Value encode(FrontDoor door, Command.OnKeyspace command, Outcome outcome) {
        return switch (outcome) {
            case Outcome.KeyspaceReply it -> text(it.reply().latin1());
            case Outcome.FeatureLevelTooLow it
            when command.request().isEmpty() ->
                text(DoorEndpoint.beingUpgraded(door).latin1());
            case Outcome.FeatureLevelTooLow it ->
                Value.newBuilder().setNumberValue(0).build();
            case Outcome.AlreadyAnswered it ->
                Value.newBuilder().setNullValue(NullValue.NULL_VALUE).build();
            case Outcome.TooLate it -> Value.newBuilder().setBoolValue(false).build();
            default -> throw ResponseMapper.failure(outcome);
        };
    }

    static Outcome decodeOutcome(Value value) {
        return switch (value.getKindCase()) {
            case NUMBER_VALUE -> new Outcome.FeatureLevelTooLow(0, 0);
            case NULL_VALUE -> new Outcome.AlreadyAnswered();
            case BOOL_VALUE -> new Outcome.TooLate();
            // Earlier versions can quote a name in a reply without encoding it.
            default -> new Outcome.KeyspaceReply(Bytes.replacingInvalid(value.getStringValue()));
        };
    }

    private static Value text(String text) {
        return Value.newBuilder().setStringValue(text).build();
    }
}
