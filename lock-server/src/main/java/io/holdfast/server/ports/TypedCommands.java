package io.holdfast.server.ports;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.ByteString;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.internal.v1.PortCommands;
import io.holdfast.internal.v1.PortOutcomes;
import io.holdfast.server.api.convert.ResponseMapper;
import java.util.List;
import java.util.Optional;

/** Converts the commands of a port and their outcomes to and from the messages between nodes. */
final class TypedCommands {
    private TypedCommands() {}

    static PortCommands encodeCommands(List<Command.OnKeyspace> commands, String client) {
        PortCommands.Builder message = PortCommands.newBuilder().setClient(client);
        for (Command.OnKeyspace command : commands) {
            PortCommands.Item.Builder item = PortCommands.Item.newBuilder()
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
    static List<Command.OnKeyspace> decodeCommands(String keyspace, PortCommands message) {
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

    static PortOutcomes encodeOutcomes(List<Outcome> outcomes) {
        PortOutcomes.Builder message = PortOutcomes.newBuilder();
        for (Outcome outcome : outcomes) {
            PortOutcomes.Item.Builder item = PortOutcomes.Item.newBuilder();
            message.addOutcomes(
                    switch (outcome) {
                        case Outcome.KeyspaceReply it ->
                            item.setKind(PortOutcomes.Kind.REPLIED).setReply(encode(it.reply()));
                        case Outcome.AlreadyAnswered it -> item.setKind(PortOutcomes.Kind.EXECUTED);
                        case Outcome.TooLate it -> item.setKind(PortOutcomes.Kind.TOO_LATE);
                        case Outcome.FeatureLevelTooLow it -> item.setKind(PortOutcomes.Kind.FEATURE_LEVEL_TOO_LOW);
                        default -> throw ResponseMapper.failure(outcome);
                    });
        }
        return message.build();
    }

    static List<Outcome> decodeOutcomes(PortOutcomes message) {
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
