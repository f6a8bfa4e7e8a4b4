package io.holdfast.statemachine.ratis.election;

import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.LifeCycle;

/**
 * Changes how a node takes part in elections, where Ratis has no API for that. Ratis changes the role and the members
 * under the monitor of the node. See {@code docs/contributors/ratis.md}.
 */
public final class Candidacy {
    private Candidacy() {}

    /**
     * Starts an election with a pre-vote, as after a timeout. The API of Ratis refuses a node whose term is newer than
     * its last log entry, which is the case after each failed election.
     *
     * @param follower a node that is a follower. The caller holds its monitor
     */
    public static void beginWithPreVote(RaftServer.Division follower) throws IOException {
        try {
            method(follower, "changeToCandidate", boolean.class).invoke(follower, false);
        } catch (ReflectiveOperationException e) {
            throw new IOException("Ratis did not start an election", e);
        }
    }

    /**
     * Lets a node start elections only if it is in its own newest list of members. Ratis closes any other node that
     * starts one, although a node that is being added or removed can be needed for a majority. After a timeout, such a
     * node has the role of a candidate, but only votes for others.
     *
     * @return the list of members that was examined
     */
    public static RaftConfiguration allowOnlyIfMember(RaftServer.Division node) throws IOException {
        synchronized (node) {
            RaftConfiguration members = node.getRaftConf();
            boolean isMember = isMember(node);
            try {
                boolean wasPaused = pauseOfElections(node).getAndSet(!isMember);
                if (wasPaused && isMember && node.getInfo().isCandidate()) {
                    // Only a follower has a timeout that starts the next election.
                    method(node, "changeToFollowerAndPersistMetadata", long.class, boolean.class, Object.class)
                            .invoke(node, node.getInfo().getCurrentTerm(), false, "became a member");
                }
            } catch (ReflectiveOperationException e) {
                throw new IOException("Ratis did not pause or resume its elections", e);
            }
            return members;
        }
    }

    /**
     * Lets a node with an open log vote. If it was not a full member at its start, Ratis waits for a leader to do that.
     * The caller must know that the log is not a partial copy.
     */
    public static void allowVotes(RaftServer.Division node) throws IOException {
        synchronized (node) {
            try {
                // Until its start is complete, Ratis can still make the node a follower by itself.
                if (hasStarted(node) && node.getInfo().getLifeCycleState() == LifeCycle.State.STARTING) {
                    var unused = allowOnlyIfMember(node);
                    method(node, "startAsPeer", RaftPeerRole.class).invoke(node, RaftPeerRole.FOLLOWER);
                }
            } catch (ReflectiveOperationException e) {
                throw new IOException("Ratis did not make this node a follower", e);
            }
        }
    }

    /** {@return whether Ratis has finished its start. The life cycle of a node that is no member remains STARTING} */
    public static boolean hasStarted(RaftServer.Division node) throws IOException {
        try {
            return flag(node, "startComplete").get();
        } catch (ReflectiveOperationException e) {
            throw new IOException("could not read whether Ratis has started", e);
        }
    }

    /** {@return whether a node is in its own newest list of members, without the former ones} */
    public static boolean isMember(RaftServer.Division node) {
        return node.getRaftConf().getCurrentPeers().stream()
                .anyMatch(it -> it.getId().equals(node.getId()));
    }

    /** The API for this flag refuses a node that does not vote yet. */
    private static AtomicBoolean pauseOfElections(RaftServer.Division node) throws ReflectiveOperationException {
        return flag(method(node, "getRole").invoke(node), "pauseLeaderElection");
    }

    private static AtomicBoolean flag(Object target, String name) throws ReflectiveOperationException {
        Field flag = target.getClass().getDeclaredField(name);
        flag.setAccessible(true);
        return (AtomicBoolean) flag.get(target);
    }

    private static Method method(Object target, String name, Class<?>... parameters) throws NoSuchMethodException {
        Method method = target.getClass().getDeclaredMethod(name, parameters);
        method.setAccessible(true);
        return method;
    }
}
