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
 * <table>
 * <caption>The forms of a {@code Value}</caption>
 * <tr><th>message</th><th>form</th></tr>
 * <tr><td>command without a request id</td><td>its bytes as a string; all versions know this form</td></tr>
 * <tr><td>command with a request id</td><td>a list: that string, the id, whether it follows the previous one</td></tr>
 * <tr><td>reply</td><td>its bytes as a string</td></tr>
 * <tr><td>the feature level is too low</td><td>0; without a request id, an error reply of the door</td></tr>
 * <tr><td>already answered</td><td>null</td></tr>
 * <tr><td>too late</td><td>false</td></tr>
 * </table>
 */
final class ValueCommands {
    private static final HexFormat HEX = HexFormat.of();

    private static final Value LEVEL_TOO_LOW =
            Value.newBuilder().setNumberValue(0).build();
    private static final Value ALREADY_ANSWERED =
            Value.newBuilder().setNullValue(NullValue.NULL_VALUE).build();
    private static final Value TOO_LATE = Value.newBuilder().setBoolValue(false).build();

    // The positions in the list of a command.
    private static final int BYTES = 0;
    private static final int REQUEST_ID = 1;
    private static final int FOLLOWS_PREVIOUS = 2;
    private static final int PARTS = 3;

    // A request id consists of its two halves and its issue time, each with this many hex digits.
    private static final int DIGITS = 16;
    private static final int ID_LENGTH = 3 * DIGITS;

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
        if (parts.getValuesCount() != PARTS
                || parts.getValues(REQUEST_ID).getStringValue().length() != ID_LENGTH) {
            throw new IllegalArgumentException("its request id is incomplete");
        }
        String id = parts.getValues(REQUEST_ID).getStringValue();
        return new Command.OnKeyspace(
                keyspace,
                new Bytes(parts.getValues(BYTES).getStringValue()),
                Optional.of(new RequestIdentity.Identified(number(id, 0), number(id, 1), number(id, 2))),
                parts.getValues(FOLLOWS_PREVIOUS).getBoolValue());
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
            case Outcome.FeatureLevelTooLow it -> LEVEL_TOO_LOW;
            case Outcome.AlreadyAnswered it -> ALREADY_ANSWERED;
            case Outcome.TooLate it -> TOO_LATE;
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
