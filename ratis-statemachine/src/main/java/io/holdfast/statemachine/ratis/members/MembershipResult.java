package io.holdfast.statemachine.ratis.members;

import io.holdfast.statemachine.ratis.config.RaftNodeConfig;
import java.util.List;

/** The result of adding or removing a member. */
public sealed interface MembershipResult {
    /**
     * The change is committed.
     *
     * @param members the new members, sorted by id
     */
    record Done(List<RaftNodeConfig.Member> members) implements MembershipResult {
        /** Copies the list. */
        public Done {
            members = List.copyOf(members);
        }
    }

    /**
     * The members were not changed. With {@link Reason#UNKNOWN} the change can still be committed later.
     *
     * @param reason the reason
     * @param why the reason with details, as a clause without a full stop
     */
    record Refused(Reason reason, String why) implements MembershipResult {}

    /** Why the members were not changed. */
    enum Reason {
        /** This node is not the leader. Ask the leader. */
        NOT_LEADER,
        /** Another change is in progress or came first. Repeat the request when it is finished. */
        BUSY,
        /** The new node does not answer at its Raft port. */
        NO_ANSWER,
        /** The new node does not wait to be added to this cluster. */
        NOT_WAITING,
        /** The new node did not catch up with the log in time. The request can be repeated. */
        NOT_CAUGHT_UP,
        /** There is no such member. */
        UNKNOWN_MEMBER,
        /** The node is already a member. */
        ALREADY_MEMBER,
        /** Another member has one of the addresses. */
        ADDRESS_TAKEN,
        /** Too few members are running and have caught up: after the change there would be no majority. */
        NO_MAJORITY,
        /** The node is the only member. */
        LAST_MEMBER,
        /** The change was started, but its result is unknown. Check the members later. */
        UNKNOWN
    }
}
