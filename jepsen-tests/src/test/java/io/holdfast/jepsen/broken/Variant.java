package io.holdfast.jepsen.broken;

import io.holdfast.jepsen.load.Workload;
import java.util.List;

/** A known error of lock services or of an earlier Holdfast, planted in the present one. */
enum Variant {
    /** Leases end by the wall clock of the leader. */
    EXPIRY_BY_WALL_CLOCK(
            "leases expire by the wall clock",
            Workload.LOCK,
            List.of("clock-jumps"),
            "no-early-expiry",
            "linearizability"),
    /** Each node has its own counter for tokens. */
    TOKENS_NOT_REPLICATED(
            "tokens come from a counter that is not replicated",
            Workload.LOCK,
            // A node that receives a snapshot has not counted the grants before it.
            List.of("snapshot-replies"),
            // Clients notice it only if that node becomes the leader.
            "one-state",
            "fencing-order",
            "linearizability"),
    /** Each node answers reads from its own state. */
    READS_WITHOUT_INDEX(
            "reads are answered without asking a majority",
            Workload.LOCK,
            List.of("partition-halves"),
            "linearizability"),
    /** The leader answers when its own disk has the entry. */
    ANSWER_BEFORE_COMMIT(
            "an answer is sent before a majority has the entry",
            Workload.LOCK,
            List.of("partition-leader"),
            // Clients notice it only if they get a lock in the first moment after the cut.
            "specification",
            "linearizability",
            "mutual-exclusion",
            "no-early-expiry"),
    /** A release ends the present hold, also that of another owner. */
    RELEASE_BY_ANYBODY(
            "a release does not check the owner",
            Workload.FENCED,
            List.of("client-pause"),
            "mutual-exclusion",
            "linearizability",
            "no-early-expiry"),
    /** The client counts its lease from the answer instead of the request. */
    LEASE_FROM_ANSWER(
            "the client counts its lease from when the server answered",
            Workload.LOCK,
            List.of("client-pause", "slow-network"),
            "mutual-exclusion",
            "no-early-expiry",
            "linearizability"),
    /** Only the leader applies renewals. */
    RENEWALS_NOT_REPLICATED(
            "renewals are lost when the leader changes",
            Workload.LOCK,
            List.of("leader-kill"),
            "no-early-expiry",
            "linearizability"),
    /** Tokens count grants, and a snapshot does not contain the count. */
    SNAPSHOT_WITHOUT_TOKENS(
            "a snapshot forgets the last token",
            Workload.LOCK,
            List.of("snapshot-replies"),
            // A node refuses such a snapshot only if it contains a hold. Otherwise it repeats tokens.
            "sound-nodes",
            "one-state",
            "specification"),
    /**
     * The leader adds entries to a request that has no answer yet, and the follower confirms what it never received.
     */
    LONGER_REPEATED_REQUEST(
            "a leader repeats a Raft request with more entries",
            Workload.LOCK,
            List.of("disk-stall-kill"),
            // Clients notice it only if the leader dies within the same moment.
            "specification",
            "linearizability",
            "no-early-expiry"),
    /** If a follower says that it has the snapshot already, the leader treats that as log index 0. */
    SNAPSHOT_SENT_FOR_EVER(
            "a snapshot is sent again for ever when the last reply is lost",
            Workload.LOCK,
            List.of("snapshot-replies"),
            "catch-up"),
    /** A Raft port with too many connections refuses new ones, and never closes those that send nothing. */
    IDLE_CONNECTIONS_STAY(
            "idle connections keep nodes from reaching each other",
            Workload.LOCK,
            List.of("idle-connections"),
            "availability"),
    /** A client does not open another connection when answers are missing. */
    DEAD_CONNECTION_KEPT(
            "a client stays on a dead connection", Workload.LOCK, List.of("silent-clients"), "kept-leases"),
    /** Ratis gets the pieces of a former leader, refuses them, and takes their members. */
    MEMBERS_FROM_LATE_PIECE(
            "a follower takes the members from a late piece of a snapshot",
            Workload.LOCK,
            List.of("late-messages"),
            "same-members"),
    /** A node checks neither the recipient of a request nor the sender of a reply. */
    ONE_NODE_COUNTS_TWICE(
            "a leader counts the replies of one node for others",
            Workload.LOCK,
            List.of("crossed-nodes"),
            "mutual-exclusion",
            "linearizability",
            "fencing-order",
            "one-state"),
    /** A node does not check the id of the cluster. */
    OTHER_CLUSTER_COUNTS(
            "a leader counts the replies of another cluster",
            Workload.LOCK,
            List.of("crossed-clusters"),
            "mutual-exclusion",
            "linearizability",
            "fencing-order",
            "one-state");
    private final String description;
    private final Workload workload;

    @SuppressWarnings("ImmutableEnumChecker") // List.of makes one that cannot change
    private final List<String> nemeses;

    @SuppressWarnings("ImmutableEnumChecker") // the same
    private final List<String> convictedBy;

    Variant(String description, Workload workload, List<String> nemeses, String... convictedBy) {
        this.description = description;
        this.workload = workload;
        this.nemeses = nemeses;
        this.convictedBy = List.of(convictedBy);
    }

    String description() {
        return description;
    }

    Workload workload() {
        return workload;
    }

    List<String> nemeses() {
        return nemeses;
    }

    /** {@return how many clients are needed to see it; a nemesis of the transport checks its own locks} */
    int clients() {
        return compareTo(LONGER_REPEATED_REQUEST) < 0 ? 12 : 3;
    }

    /** {@return the size of the cluster. Of three nodes, the leader and any one follower are a majority} */
    int nodes() {
        return this == ONE_NODE_COUNTS_TWICE ? 5 : 3;
    }

    /** {@return whether the traces of the nodes show the error} */
    boolean isVisibleInTraces() {
        return switch (this) {
            case TOKENS_NOT_REPLICATED,
                    ANSWER_BEFORE_COMMIT,
                    RENEWALS_NOT_REPLICATED,
                    LONGER_REPEATED_REQUEST,
                    MEMBERS_FROM_LATE_PIECE,
                    ONE_NODE_COUNTS_TWICE,
                    OTHER_CLUSTER_COUNTS -> true;
            default -> false;
        };
    }

    /** The rules that it breaks. At least one of them must report a violation. */
    List<String> convictedBy() {
        return convictedBy;
    }
}
