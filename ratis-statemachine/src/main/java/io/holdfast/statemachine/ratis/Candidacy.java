package io.holdfast.statemachine.ratis;

import java.io.IOException;
import java.lang.reflect.Method;
import org.apache.ratis.server.RaftServer;

/**
 * Makes a follower a candidate, as Ratis does after an election timeout. Its only API for that refuses a node whose
 * term is newer than its last log entry, which is the case after each failed election. See
 * {@code docs/contributors/ratis.md}.
 */
final class Candidacy {
    private Candidacy() {}

    /**
     * Starts an election with a pre-vote.
     *
     * @param follower a node that is a follower. The caller holds its monitor
     */
    static void beginWithPreVote(RaftServer.Division follower) throws IOException {
        try {
            Method change = follower.getClass().getDeclaredMethod("changeToCandidate", boolean.class);
            change.setAccessible(true);
            change.invoke(follower, false);
        } catch (ReflectiveOperationException e) {
            throw new IOException("Ratis did not start an election", e);
        }
    }
}
