package io.holdfast.statemachine.ratis.flow;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;

/**
 * Proves without a log entry that this node is still the leader. Thread safe.
 *
 * <p>A round is confirmed when a majority has accepted requests of the leader's term that were sent after the round
 * began. Each of these nodes had not voted in a later term by then, so no other leader can have committed anything
 * before the round ({@code jepsen-tests/spec/Reads.tla}). No clock is involved. The read index of Ratis 3.3.1 cannot be
 * used, because it also counts replies from before the read.
 *
 * <p>The majority is that of the present members. A round can therefore reach it without a further reply, if a member
 * is removed meanwhile.
 */
public final class HeartbeatRounds {
    /**
     * The most open rounds that are kept; beyond this limit, the oldest round is dropped. The proposer and the changes
     * of members together wait for fewer rounds than this, so nobody still waits for a dropped round.
     */
    private static final int MAX_OPEN = 2 * Pace.MAX_IN_FLIGHT;

    private static final Duration READ_INDEX_TIMEOUT = Duration.ofSeconds(4);

    private final Set<Sender> senders = new CopyOnWriteArraySet<>();
    private volatile long latest;

    // The oldest comes first. Changed only with this object's lock.
    private final Queue<Round> open = new ConcurrentLinkedQueue<>();

    /**
     * What sends the requests to one follower.
     *
     * @param wake runs at the start of each round
     * @param meter has the round trip to the follower
     */
    public record Sender(Runnable wake, RecentMinimum meter) {}

    private record Round(
            long number,
            RaftServer.Division node,
            long term,
            Set<RaftPeerId> accepted,
            CompletableFuture<Boolean> result) {
        boolean hasMajority() {
            return isQuorum(accepted, node.getRaftConf());
        }

        /** This node counts for the majority too, so its own term must not have changed either. */
        void end() {
            DivisionInfo info = node.getInfo();
            result.complete(info.isLeader() && info.getCurrentTerm() == term);
        }
    }

    private static boolean isQuorum(Set<RaftPeerId> nodes, RaftConfiguration members) {
        return isMajority(nodes, members.getCurrentPeers())
                && (members.getPreviousPeers().isEmpty() || isMajority(nodes, members.getPreviousPeers()));
    }

    private static boolean isMajority(Set<RaftPeerId> nodes, Collection<RaftPeer> members) {
        return 2 * members.stream().filter(it -> nodes.contains(it.getId())).count() > members.size();
    }

    /**
     * Starts a round. Earlier ones continue.
     *
     * @param node this node
     * @return true if this node was the leader after this call began, and had applied the entries of earlier terms;
     *     false if that is not certain. Without a majority, it need not complete
     */
    public CompletableFuture<Boolean> start(RaftServer.Division node) {
        long term = node.getInfo().getCurrentTerm();
        if (!node.getInfo().isLeaderReady()) {
            return CompletableFuture.completedFuture(false);
        }
        Round replaced;
        Round round;
        synchronized (this) {
            replaced = open.size() < MAX_OPEN ? null : open.poll();
            round = new Round(latest + 1, node, term, new HashSet<>(), new CompletableFuture<>());
            open.add(round);
            latest = round.number;
        }
        if (replaced != null) {
            replaced.result.complete(false);
        }
        senders.forEach(it -> it.wake.run());
        accepted(node.getId(), term, round.number);
        return round.result;
    }

    /**
     * Waits for a round, and returns a log index that contains each entry that was committed before this call.
     *
     * @throws IOException if this node cannot prove that it is the leader
     */
    public long readIndex(RaftServer.Division node) throws IOException {
        try {
            if (start(node).get(READ_INDEX_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
                return node.getRaftLog().getLastCommittedIndex();
            }
            throw new IOException("it is not the leader, or has just become the leader");
        } catch (ExecutionException | TimeoutException e) {
            throw new IOException("no majority answers it");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the request was interrupted");
        }
    }

    /**
     * Returns a read index without a round, if the follower that asks and this node are a majority. The follower has
     * looked at its term after its read had arrived, which proves as much as its reply to a heartbeat.
     *
     * @return a log index that contains each entry that was committed before that read; empty if a round is needed
     */
    public static OptionalLong readIndexFor(RaftServer.Division node, RaftPeerId follower, long termOfFollower) {
        DivisionInfo info = node.getInfo();
        if (info.getCurrentTerm() != termOfFollower || !info.isLeaderReady()) {
            return OptionalLong.empty();
        }
        boolean isQuorum = isQuorum(new HashSet<>(List.of(node.getId(), follower)), node.getRaftConf());
        long committed = node.getRaftLog().getLastCommittedIndex();
        // The role, the members and the index must all be those of that term.
        return isQuorum && info.getCurrentTerm() == termOfFollower ? OptionalLong.of(committed) : OptionalLong.empty();
    }

    /** {@return the number of the latest round} A sender reads it before it sends a request. */
    public long latest() {
        return latest;
    }

    /**
     * Reports that a node has accepted a request.
     *
     * @param term the term in the request
     * @param number {@link #latest} before the request was sent
     */
    public void accepted(RaftPeerId member, long term, long number) {
        if (open.isEmpty()) {
            return;
        }
        synchronized (this) {
            for (Round round : open) {
                if (round.number <= number && round.term == term) {
                    round.accepted.add(member);
                }
            }
        }
        endIfConfirmed();
    }

    /** Ends the open rounds that have a majority. Must be called regularly, because the members can change. */
    public void endIfConfirmed() {
        List<Round> confirmed;
        synchronized (this) {
            confirmed = open.stream().filter(Round::hasMajority).toList();
            confirmed.forEach(open::remove);
        }
        confirmed.forEach(Round::end);
    }

    /** {@return the round trip to a majority, in ns; 0 if it is not known, or this node is a majority} */
    public long roundTripNanos() {
        // Each step of the proposer asks, so this uses no stream.
        Sender[] all = senders.toArray(new Sender[0]);
        long[] nanos = new long[all.length];
        int known = 0;
        for (Sender sender : all) {
            nanos[known] = sender.meter.nanos();
            known += nanos[known] > 0 ? 1 : 0;
        }
        Arrays.sort(nanos, 0, known);
        int needed = (all.length + 1) / 2;
        return needed == 0 || known < needed ? 0 : nanos[needed - 1];
    }

    public void addSender(Sender sender) {
        senders.add(sender);
    }

    public void removeSender(Sender sender) {
        senders.remove(sender);
        endIfConfirmed(); // Ratis stops the sender of a member that it has removed
    }
}
