package io.holdfast.statemachine.ratis.members;

import java.util.Optional;
import java.util.Set;

/** Tells the leader whether a follower that has stored the log could also serve the cluster as its leader. */
@FunctionalInterface
public interface SuccessorCheck {
    /**
     * Examines a follower once. This can take a few seconds, and several threads can call it.
     *
     * @param otherFollowers the ids of the other followers that answer the leader
     * @return why it cannot lead now, as a clause that names it; empty if it can
     */
    Optional<String> objection(String nodeId, Set<String> otherFollowers) throws InterruptedException;
}
