package io.holdfast.statemachine.ratis.wire;

import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArraySet;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;

/**
 * Proves without a log entry that this node is still the leader. Thread safe.
 *
 * <p>A round is confirmed when a majority has accepted requests of the leader's term that were sent after the round
 * began. Each of these nodes had not voted in a later term by then, so no other leader can have committed anything
 * before the round ({@code spec/Reads.tla}). No clock is involved. The read index of Ratis 3.3.0 cannot be used,
 * because it also counts replies from before the read.
 *
 * <p>The majority is that of the present members. A round can therefore reach it without a further reply, if a member
 * is removed meanwhile.
 */
public final class HeartbeatRounds {
    private final Set<Runnable> senders = new CopyOnWriteArraySet<>();
    private volatile long latest;

    // Changed only with this object's lock.
    private volatile @Nullable Round open;

    private record Round(
            long number,
            RaftServer.Division node,
            long term,
            Set<RaftPeerId> accepted,
            CompletableFuture<Boolean> result) {
        boolean hasMajority() {
            RaftConfiguration members = node.getRaftConf();
            return isMajority(accepted, members.getCurrentPeers())
                    && (members.getPreviousPeers().isEmpty() || isMajority(accepted, members.getPreviousPeers()));
        }

        /** This node counts for the majority too, so its own term must not have changed either. */
        void end() {
            DivisionInfo info = node.getInfo();
            result.complete(info.isLeader() && info.getCurrentTerm() == term);
        }
    }

    private static boolean isMajority(Set<RaftPeerId> nodes, Collection<RaftPeer> members) {
        return 2 * members.stream().filter(it -> nodes.contains(it.getId())).count() > members.size();
    }

    /**
     * Starts a round, which replaces the previous one.
     *
     * @param node this node
     * @return true if this node was the leader after this call began, and had applied the entries of earlier terms;
     *     false if that is not certain. Without a majority, it does not complete before the next round
     */
    public CompletableFuture<Boolean> start(RaftServer.Division node) {
        long term = node.getInfo().getCurrentTerm();
        if (!node.getInfo().isLeaderReady()) {
            return CompletableFuture.completedFuture(false);
        }
        Round replaced;
        Round round;
        synchronized (this) {
            replaced = open;
            round = new Round(latest + 1, node, term, new HashSet<>(), new CompletableFuture<>());
            open = round;
            latest = round.number;
        }
        if (replaced != null) {
            replaced.result.complete(false);
        }
        senders.forEach(Runnable::run);
        accepted(node.getId(), term, round.number);
        return round.result;
    }

    /** {@return the number of the latest round} A sender reads it before it sends a request. */
    long latest() {
        return latest;
    }

    /**
     * Reports that a node has accepted a request.
     *
     * @param term the term in the request
     * @param number {@link #latest} before the request was sent
     */
    void accepted(RaftPeerId member, long term, long number) {
        Round round = open;
        if (round == null || round.number != number || round.term != term) {
            return;
        }
        synchronized (this) {
            round.accepted.add(member);
        }
        endIfConfirmed();
    }

    /** Ends the open round if it has a majority. Must be called regularly, because the members can change. */
    public void endIfConfirmed() {
        Round round;
        synchronized (this) {
            round = open;
            if (round == null || !round.hasMajority()) {
                return;
            }
            open = null;
        }
        round.end();
    }

    /** Runs an action at the start of each round, until it is {@linkplain #removeSender removed}. */
    void addSender(Runnable wake) {
        senders.add(wake);
    }

    void removeSender(Runnable wake) {
        senders.remove(wake);
        endIfConfirmed(); // Ratis stops the sender of a member that it has removed
    }
}
