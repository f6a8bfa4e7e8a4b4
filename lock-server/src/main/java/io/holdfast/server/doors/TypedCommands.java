package io.holdfast.server.doors;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.ByteString;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.internal.v1.DoorCommands;
import io.holdfast.internal.v1.DoorOutcomes;
import io.holdfast.server.api.convert.ResponseMapper;
import java.util.List;
import java.util.Optional;

/** Converts the commands of a door and their outcomes to and from the messages between nodes. */
final class TypedCommands {
    private TypedCommands() {}

    static DoorCommands encodeCommands(List<Command.OnKeyspace> commands, String client) {
        DoorCommands.Builder message = DoorCommands.newBuilder().setClient(client);
        for (Command.OnKeyspace command : commands) {
            DoorCommands.Item.Builder item = DoorCommands.Item.newBuilder()
                    .setCommand(encode(command.command()))
                    .setFollowsPrevious(command.followsPrevious())
                    .setOrigin(command.origin());
            command.request()
                    .ifPresent(
                            id -> item.setIdHigh(id.high()).setIdLow(id.low()).setIssuedAtNanos(id.issuedAtNanos()));
            message.addCommands(item);
        }
        return message.build();
    }

    /** Throws {@link IllegalArgumentException} if a part is no command. */
    static List<Command.OnKeyspace> decodeCommands(String keyspace, DoorCommands message) {
        return message.getCommandsList().stream()
                .map(it -> new Command.OnKeyspace(
                        keyspace,
                        decode(it.getCommand()),
                        it.getIdHigh() == 0 && it.getIdLow() == 0
                                ? Optional.empty()
                                : Optional.of(new RequestIdentity.Identified(
                                        it.getIdHigh(), it.getIdLow(), it.getIssuedAtNanos())),
                        it.getFollowsPrevious(),
                        it.getOrigin()))
                .toList();
    }

    static DoorOutcomes encodeOutcomes(List<Outcome> outcomes) {
        DoorOutcomes.Builder message = DoorOutcomes.newBuilder();
        for (Outcome outcome : outcomes) {
            DoorOutcomes.Item.Builder item = DoorOutcomes.Item.newBuilder();
            message.addOutcomes(
                    switch (outcome) {
                        case Outcome.KeyspaceReply it ->
                            item.setKind(DoorOutcomes.Kind.REPLIED).setReply(encode(it.reply()));
                        case Outcome.AlreadyAnswered it -> item.setKind(DoorOutcomes.Kind.EXECUTED);
                        case Outcome.TooLate it -> item.setKind(DoorOutcomes.Kind.TOO_LATE);
                        case Outcome.FeatureLevelTooLow it -> item.setKind(DoorOutcomes.Kind.FEATURE_LEVEL_TOO_LOW);
                        default -> throw ResponseMapper.failure(outcome);
                    });
        }
        return message.build();
    }

    static List<Outcome> decodeOutcomes(DoorOutcomes message) {
        return message.getOutcomesList().stream()
                .<Outcome>map(it -> switch (it.getKind()) {
                    case REPLIED -> new Outcome.KeyspaceReply(decode(it.getReply()));
                    case EXECUTED -> new Outcome.AlreadyAnswered();
                    case TOO_LATE -> new Outcome.TooLate();
                    case FEATURE_LEVEL_TOO_LOW -> new Outcome.FeatureLevelTooLow(0, 0);
                    case KIND_UNSPECIFIED, UNRECOGNIZED ->
                        throw new IllegalStateException("the leader has sent the outcome " + it.getKindValue());
                })
                .toList();
    }

    private static ByteString encode(Bytes bytes) {
        return ByteString.copyFrom(bytes.latin1(), ISO_8859_1);
    }

    private static Bytes decode(ByteString bytes) {
        return new Bytes(bytes.toString(ISO_8859_1));
    }
}
