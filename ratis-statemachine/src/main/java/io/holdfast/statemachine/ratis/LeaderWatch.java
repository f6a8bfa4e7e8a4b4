package io.holdfast.statemachine.ratis;

import io.holdfast.statemachine.ratis.config.RaftNodeConfig;
import io.holdfast.statemachine.ratis.config.RaftSettings;
import io.holdfast.statemachine.ratis.election.Candidacy;
import io.holdfast.statemachine.ratis.members.LogProgress;
import io.holdfast.statemachine.ratis.members.PeerProbe;
import io.holdfast.statemachine.ratis.wire.PeerCheck;
import io.holdfast.statemachine.ratis.wire.PeerRpc;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.client.impl.ClientProtoUtils;
import org.apache.ratis.proto.RaftProtos.FollowerInfoProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts an election as soon as the process of the leader has ended.
 *
 * <p>Ratis only notices that the leader is silent, which takes one to two election timeouts. But when a process ends,
 * the operating system closes its connections and refuses new ones. If the leader is frozen or cannot be reached, or
 * its whole machine fails, Ratis detects it as usual.
 *
 * <p>An unnecessary election is harmless, because votes and terms follow the rules of Raft. Still, the leader must also
 * have been silent for longer than between two heartbeats: a firewall can refuse connections to a leader that works.
 * Thread safe.
 */
final class LeaderWatch implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderWatch.class);

    /** Added to the time between two heartbeats, because they can be late on a busy machine. */
    private static final Duration HEARTBEAT_DELAY = Duration.ofMillis(75);

    private static final Duration PAUSE = Duration.ofMillis(100);

    private static final Duration MIN_RETRY_DELAY = Duration.ofMillis(150);

    private static final int RETRY_PERCENT_OF_TIMEOUT = 30;

    private final RaftNodeConfig config;
    private final RaftServer server;
    private final PeerCheck check;
    private final RaftGroupId groupId;
    private final long heartbeatMillis;

    /** The time between the candidacies of two followers. It is enough for an election, so they do not split votes. */
    private final long candidateIntervalMillis;

    /** How long to wait until the other followers report their progress. */
    private final Duration probeTimeout;

    // The leader at the last call of poll().
    private @Nullable RaftPeer leader;
    private @Nullable Thread watcher;
    private final AtomicBoolean isRetrying = new AtomicBoolean();

    LeaderWatch(RaftNodeConfig config, RaftServer server, PeerCheck check) {
        this.config = config;
        this.server = server;
        this.check = check;
        this.groupId = RaftSettings.groupId(config);
        this.heartbeatMillis =
                PeerRpc.heartbeatInterval(config.electionTimeoutMin()).toMillis();
        // Distant nodes have longer timeouts.
        this.candidateIntervalMillis = Math.max(250, config.electionTimeoutMin().toMillis() / 2);
        this.probeTimeout = Duration.ofMillis(leastRetryDelayMillis(config.electionTimeoutMin()));
    }

    /** Watches the current leader. Must be called several times a second. */
    synchronized void poll() {
        RaftPeer current = followedLeader().orElse(null);
        boolean isWatched = current == null || (watcher != null && watcher.isAlive());
        if (isWatched && Objects.equals(current, leader)) {
            return;
        }
        close();
        leader = current;
        if (current != null) {
            watcher = Thread.ofVirtual().name("holdfast-leader-watch").start(() -> watch(current));
        }
    }

    /** {@return the leader; empty if this node is not a follower, or knows no leader} */
    private Optional<RaftPeer> followedLeader() {
        try {
            RaftServer.Division division = server.getDivision(groupId);
            DivisionInfo info = division.getInfo();
            RaftPeerId leaderId = info.getLeaderId();
            return info.isAlive() && info.isFollower() && leaderId != null
                    ? Optional.ofNullable(division.getRaftConf().getPeer(leaderId))
                    : Optional.empty();
        } catch (IOException e) {
            LOG.debug("Raft is closed or has not opened the log", e);
            return Optional.empty();
        }
    }

    private boolean isFollowing(RaftPeer peer) {
        return followedLeader().filter(peer::equals).isPresent();
    }

    private void watch(RaftPeer peer) {
        PeerProcessCheck process = new PeerProcessCheck(peer.getAddress());
        try {
            while (isFollowing(peer)) {
                if (!process.hasEnded()) {
                    Thread.sleep(PAUSE);
                    continue;
                }
                if (isRetrying.compareAndSet(false, true)) {
                    Thread.ofVirtual().name("holdfast-candidate").start(() -> retryElections(peer));
                }
                if (awaitTurn(peer) && process.hasEnded() && isFollowing(peer)) {
                    // On another thread: close() interrupts this one, which must not happen while Ratis saves its vote.
                    Thread.ofVirtual().name("holdfast-candidate").start(() -> startElection(peer));
                    return;
                }
            }
        } catch (InterruptedException e) {
            LOG.debug("There is another leader, or this node is closed");
        } catch (IOException e) {
            LOG.debug("This node did not start an election", e);
        }
    }

    /**
     * Waits until this node may become a candidate. The time is different for each follower.
     *
     * @return false if the leader has sent something meanwhile
     */
    private boolean awaitTurn(RaftPeer peer) throws IOException, InterruptedException {
        long requiredMillis =
                heartbeatMillis + HEARTBEAT_DELAY.toMillis() + earlierCandidates(peer) * candidateIntervalMillis;
        Thread.sleep(Math.max(0, requiredMillis - silenceMillis()));
        return silenceMillis() >= requiredMillis;
    }

    /** Asks the other followers for their progress, and counts those that become candidates before this node. */
    private long earlierCandidates(RaftPeer peer) throws IOException, InterruptedException {
        RaftServer.Division division = server.getDivision(groupId);
        List<RaftPeer> others = division.getRaftConf().getCurrentPeers().stream()
                .filter(it -> !it.getId().equals(peer.getId()) && !it.getId().equals(server.getId()))
                .toList();
        try (PeerProbe probe = new PeerProbe(config, check)) {
            Map<String, LogProgress> progress = probe.progress(others, probeTimeout);
            TermIndex last = division.getRaftLog().getLastEntryTermIndex();
            LogProgress own = last == null
                    ? null
                    : new LogProgress(last, division.getInfo().getLastAppliedIndex());
            return others.stream()
                    .map(it -> it.getId().toString())
                    .filter(id -> isEarlierCandidate(id, progress.get(id), config.nodeId(), own))
                    .count();
        }
    }

    /**
     * The better candidate comes first, because after a lost election Ratis starts the next one only after a timeout.
     * If both are equal or one is unknown, the ids decide.
     */
    static boolean isEarlierCandidate(String id, @Nullable LogProgress other, String ownId, @Nullable LogProgress own) {
        int byLog = other == null || own == null ? 0 : LogProgress.AS_CANDIDATE.compare(other, own);
        return byLog == 0 ? id.compareTo(ownId) < 0 : byLog > 0;
    }

    private long silenceMillis() throws IOException {
        FollowerInfoProto follower =
                server.getDivision(groupId).getInfo().getRoleInfoProto().getFollowerInfo();
        return follower.getLeaderInfo().getLastRpcElapsedTimeMs();
    }

    /** Makes Ratis start an election. The only way is a request that a leader sends when it transfers leadership. */
    private void startElection(RaftPeer peer) {
        try {
            TermIndex last = server.getDivision(groupId).getRaftLog().getLastEntryTermIndex();
            if (last != null) {
                LOG.info("The process of the leader {} has ended. This node starts an election", peer.getId());
                server.startLeaderElection(StartLeaderElectionRequestProto.newBuilder()
                        .setServerRequest(ClientProtoUtils.toRaftRpcRequestProtoBuilder(
                                RaftGroupMemberId.valueOf(peer.getId(), groupId), server.getId()))
                        .setLeaderLastEntry(last.toProto())
                        .build());
            }
        } catch (IOException e) {
            LOG.debug("This node did not start an election", e);
        }
    }

    /**
     * Starts further elections if the first one finds no leader, for example because it had two candidates. Ratis would
     * wait for an election timeout. They begin with a pre-vote, so a node that cannot win disturbs nobody.
     */
    private void retryElections(RaftPeer dead) {
        long endNanos = System.nanoTime() + config.electionTimeoutMax().toNanos();
        try {
            RaftServer.Division division = server.getDivision(groupId);
            long requiredMillis = retryDelayMillis(config.electionTimeoutMin());
            long term = -1;
            long termSeenNanos = 0;
            while (System.nanoTime() - endNanos < 0) {
                Thread.sleep(MIN_RETRY_DELAY.dividedBy(10));
                // Ratis changes the role while it holds this monitor.
                synchronized (division) {
                    DivisionInfo info = division.getInfo();
                    RaftPeerId known = info.getLeaderId();
                    if (!info.isAlive() || (known != null && !known.equals(dead.getId()))) {
                        return;
                    }
                    // A new term is seen only after its vote is on the disk, which the candidate has to wait for.
                    if (info.getCurrentTerm() != term) {
                        term = info.getCurrentTerm();
                        termSeenNanos = System.nanoTime();
                    }
                    boolean isTermOld =
                            TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - termSeenNanos) >= requiredMillis;
                    if (known == null && isTermOld && isIdleFollower(info.getRoleInfoProto(), requiredMillis)) {
                        LOG.info("The election has found no leader. This node starts another one");
                        Candidacy.beginWithPreVote(division);
                        requiredMillis = retryDelayMillis(config.electionTimeoutMin());
                    }
                }
            }
        } catch (IOException | InterruptedException e) {
            LOG.debug("This node did not start an election", e);
        } finally {
            isRetrying.set(false);
        }
    }

    /** Ratis starts the role again with each vote and each lost election. */
    private static boolean isIdleFollower(RoleInfoProto role, long millis) {
        return role.getRole() == RaftPeerRole.FOLLOWER
                && role.getFollowerInfo().getOutstandingOp() == 0
                && role.getRoleElapsedTimeMs() >= millis;
    }

    /**
     * Returns a random time for which a node waits for a leader after it has voted or has lost an election. A node that
     * waits too briefly deposes the winner. Votes take longer on slow disks and networks, which have longer timeouts.
     */
    static long retryDelayMillis(Duration electionTimeoutMin) {
        long least = leastRetryDelayMillis(electionTimeoutMin);
        return ThreadLocalRandom.current().nextLong(least, 2 * least);
    }

    private static long leastRetryDelayMillis(Duration electionTimeoutMin) {
        return Math.max(MIN_RETRY_DELAY.toMillis(), electionTimeoutMin.toMillis() * RETRY_PERCENT_OF_TIMEOUT / 100);
    }

    /** Stops watching until the next call of {@link #poll}. */
    @Override
    public synchronized void close() {
        if (watcher != null) {
            watcher.interrupt();
            watcher = null;
        }
    }
}
