package io.holdfast.statemachine.ratis.wire;

import io.holdfast.statemachine.ratis.identity.ClusterId;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.Message;
import org.apache.ratis.thirdparty.com.google.protobuf.UnknownFieldSet;

/**
 * What a node adds to each request and reply at the Raft port. The values are protobuf fields that Ratis does not
 * define.
 *
 * @param node id of the sender
 * @param clusterId the id of its cluster; empty while it knows none
 * @param membersIndex log index of a list of members: in the reply to a probe the sender's newest one, in a request to
 *     change the members the one that the change is meant for
 */
public record PeerHeader(String node, Optional<ClusterId> clusterId, OptionalLong membersIndex) {
    private static final int NODE = 1000;
    private static final int CLUSTER_ID = 1001;
    private static final int MEMBERS_INDEX = 1002;
    private static final int AWAITS_COMMITS = 1003;
    private static final int FORWARD_TRIP = 1004;
    // Frames uses 1005.
    private static final int READ_INDEX = 1006;
    private static final int BAD_DISK = 1007;
    // Do not reuse 1008: nodes of version 0.8.0 use it for another field.
    private static final int EARLIER_DATA = 1009;
    private static final int RESTORED_GROUP = 1010;

    /** The fields of a list of groups whose sender has data of an earlier cluster outside its data folder. */
    static final UnknownFieldSet WITH_EARLIER_DATA = UnknownFieldSet.newBuilder()
            .addField(
                    EARLIER_DATA,
                    UnknownFieldSet.Field.newBuilder().addVarint(1).build())
            .build();

    /** The fields of a reply to a heartbeat whose sender should not lead, because of its disk. */
    static final UnknownFieldSet WITH_BAD_DISK = UnknownFieldSet.newBuilder()
            .addField(BAD_DISK, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
            .build();

    /** The fields of a reply to log entries whose sender wants to learn at once that they are committed. */
    static final UnknownFieldSet AWAITING_COMMITS = UnknownFieldSet.newBuilder()
            .addField(
                    AWAITS_COMMITS,
                    UnknownFieldSet.Field.newBuilder().addVarint(1).build())
            .build();

    /** {@return whether a list of groups has {@link #WITH_EARLIER_DATA}} */
    public static boolean hasEarlierData(Message groups) {
        return groups.getUnknownFields().hasField(EARLIER_DATA);
    }

    /**
     * {@return the fields of this header} A node of a restored cluster also adds its Raft group id. That id is derived
     * from the cluster name, so the receiver can tell whether both clusters have the same name.
     */
    UnknownFieldSet fields(RaftGroupId group) {
        return clusterId.filter(ClusterId::isRestored).isEmpty()
                ? fields()
                : fields().toBuilder()
                        .addField(
                                RESTORED_GROUP,
                                UnknownFieldSet.Field.newBuilder()
                                        .addLengthDelimited(group.toByteString())
                                        .build())
                        .build();
    }

    static boolean isOfRestoredGroup(Message reply, RaftGroupId group) {
        return reply.getUnknownFields()
                .getField(RESTORED_GROUP)
                .getLengthDelimitedList()
                .contains(group.toByteString());
    }

    /** {@return whether a reply has {@link #WITH_BAD_DISK}} */
    static boolean hasBadDisk(Message reply) {
        return reply.getUnknownFields().hasField(BAD_DISK);
    }

    /** {@return whether a reply has {@link #AWAITING_COMMITS}} */
    static boolean awaitsCommits(Message reply) {
        return reply.getUnknownFields().hasField(AWAITS_COMMITS);
    }

    /**
     * {@return the fields of a heartbeat that tells a follower how long its commands are in the network} That is its
     * round trip to the leader, and the round trip of the leader to a majority.
     */
    static UnknownFieldSet forwardTrip(long nanos) {
        return UnknownFieldSet.newBuilder()
                .addField(
                        FORWARD_TRIP,
                        UnknownFieldSet.Field.newBuilder().addVarint(nanos).build())
                .build();
    }

    /** {@return the value of {@link #forwardTrip} in a request, in ns; empty if it has none} */
    static Optional<Long> forwardTripOf(Message request) {
        return request.getUnknownFields().getField(FORWARD_TRIP).getVarintList().stream()
                .findFirst();
    }

    /**
     * {@return the fields of a probe that asks for a read index, with any value, and those of the reply with the index}
     */
    public static UnknownFieldSet readIndex(long index) {
        return UnknownFieldSet.newBuilder()
                .addField(
                        READ_INDEX,
                        UnknownFieldSet.Field.newBuilder().addVarint(index).build())
                .build();
    }

    /** {@return the value of {@link #readIndex}; empty if the message has none} */
    public static Optional<Long> readIndexOf(Message probeOrReply) {
        return probeOrReply.getUnknownFields().getField(READ_INDEX).getVarintList().stream()
                .findFirst();
    }

    /** {@return the header of a request or reply; empty if it has none} */
    public static Optional<PeerHeader> of(Message message) {
        return of(message, Optional.empty());
    }

    /** Does the same, but need not parse the id that nearly all messages have. */
    static Optional<PeerHeader> of(Message message, Optional<ClusterId> usual) {
        UnknownFieldSet fields = message.getUnknownFields();
        List<Long> index = fields.getField(MEMBERS_INDEX).getVarintList();
        return text(fields, NODE)
                .map(node -> new PeerHeader(
                        node,
                        text(fields, CLUSTER_ID)
                                .flatMap(id ->
                                        usual.filter(it -> it.text().equals(id)).or(() -> ClusterId.parse(id))),
                        index.isEmpty() ? OptionalLong.empty() : OptionalLong.of(index.getFirst())));
    }

    private static Optional<String> text(UnknownFieldSet fields, int number) {
        List<ByteString> values = fields.getField(number).getLengthDelimitedList();
        return values.isEmpty()
                ? Optional.empty()
                : Optional.of(values.getFirst().toStringUtf8());
    }

    /** {@return the fields to set on a request or reply} */
    public UnknownFieldSet fields() {
        UnknownFieldSet.Builder fields = UnknownFieldSet.newBuilder();
        fields.mergeLengthDelimitedField(NODE, ByteString.copyFromUtf8(node));
        clusterId.ifPresent(id -> fields.mergeLengthDelimitedField(CLUSTER_ID, ByteString.copyFromUtf8(id.text())));
        membersIndex.ifPresent(index -> fields.addField(
                MEMBERS_INDEX,
                UnknownFieldSet.Field.newBuilder().addVarint(index).build()));
        return fields.build();
    }
}
