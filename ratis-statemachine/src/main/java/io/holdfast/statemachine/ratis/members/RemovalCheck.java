package io.holdfast.statemachine.ratis.members;

import io.holdfast.statemachine.ratis.config.RaftNodeConfig;
import io.holdfast.statemachine.ratis.config.RaftPeers;
import io.holdfast.statemachine.ratis.config.RaftSettings;
import io.holdfast.statemachine.ratis.election.Candidacy;
import io.holdfast.statemachine.ratis.folder.SavedMembership;
import io.holdfast.statemachine.ratis.folder.StartChecks;
import io.holdfast.statemachine.ratis.wire.PeerCheck;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects that this node was removed from the cluster, and stops it.
 *
 * <p>The log of a removed node usually does not say that its removal is committed. So this class asks the other nodes
 * if the node has no leader, is missing from its own list of members, or was closed by Ratis. Thread safe.
 */
public final class RemovalCheck {
    private static final Logger LOG = LoggerFactory.getLogger(RemovalCheck.class);

    private static final Duration PAUSE = Duration.ofSeconds(1);

    private final RaftNodeConfig config;
    private final RaftServer server;
    private final PeerCheck check;
    private final RaftGroupId groupId;
    private final Consumer<String> stop;

    private final AtomicBoolean isChecking = new AtomicBoolean();
    private volatile long lastLeaderNanos = System.nanoTime();
    private volatile long lastCheckNanos = System.nanoTime();

    /**
     * Starts without a check.
     *
     * @param stop stops this node; receives the reason
     */
    public RemovalCheck(RaftNodeConfig config, RaftServer server, PeerCheck check, Consumer<String> stop) {
        this.config = config;
        this.server = server;
        this.check = check;
        this.groupId = RaftSettings.groupId(config);
        this.stop = stop;
    }

    /** Asks the other nodes on another thread if this node has not been a member with a leader for some time. */
    public void poll() {
        long now = System.nanoTime();
        if (isMemberWithLeader()) {
            lastLeaderNanos = now;
        } else if (now - lastLeaderNanos > 2 * config.electionTimeoutMax().toNanos()
                && now - lastCheckNanos > PAUSE.toNanos()
                && isChecking.compareAndSet(false, true)) {
            Thread.ofVirtual().name("holdfast-removal-check").start(this::check);
        }
    }

    private boolean isMemberWithLeader() {
        try {
            RaftServer.Division node = server.getDivision(groupId);
            DivisionInfo info = node.getInfo();
            return info.isAlive() && Candidacy.isMember(node) && info.getLeaderId() != null;
        } catch (IOException e) {
            LOG.debug("Raft has not opened the log", e);
            return false;
        }
    }

    private void check() {
        try {
            if (saveIfRemoved()) {
                stop.accept(reason());
            }
        } finally {
            lastCheckNanos = System.nanoTime();
            isChecking.set(false);
        }
    }

    /** {@return why Ratis has closed the log of this node. This can take seconds} */
    public String whyClosed() {
        return saveIfRemoved()
                ? reason()
                : "Ratis has closed the log of this node; an earlier error in the log messages names the cause";
    }

    private String reason() {
        return "This node was removed from cluster " + config.cluster() + ": node " + config.nodeId()
                + " is no longer a member. " + RemovedException.NEXT_STEP;
    }

    private boolean saveIfRemoved() {
        try (PeerProbe probe = new PeerProbe(config, check)) {
            ProbeRound round = new ProbeRound(config.nodeId(), probe.ask(others()));
            // The leader can be a member that this node has missed. Only that leader could send the entry about it.
            round.informed()
                    .flatMap(node -> node.members().stream())
                    .forEach(it -> config.tls().addMembers(List.of(it.raftAddress(), it.clientAddress())));
            config.tls().expectLeaderAmong(reportedByMembers(round));
            boolean isRemoved = round.isCertainlyNoMember();
            if (isRemoved) {
                SavedMembership.REMOVED.write(config.folder());
            }
            return isRemoved;
        } catch (IOException e) {
            LOG.warn("Cannot check or save whether this node was removed: {}", StartChecks.reason(e));
            return false;
        }
    }

    /** {@return the addresses of the members that another member names, if it has a newer log} */
    private List<String> reportedByMembers(ProbeRound round) throws IOException {
        RaftServer.Division own = server.getDivision(groupId);
        List<String> ids = RaftPeers.members(own.getRaftConf().getCurrentPeers()).stream()
                .map(RaftNodeConfig.Member::nodeId)
                .toList();
        long ownIndex;
        try {
            ownIndex = own.getRaftLog().getNextIndex() - 1;
        } catch (IllegalStateException closed) {
            return List.of(); // Ratis closes the log of a removed node, which expects no leader
        }
        return round.informed()
                .filter(node -> ids.contains(node.nodeId()) && node.last().getIndex() > ownIndex)
                .flatMap(node -> node.members().stream())
                .flatMap(it -> Stream.of(it.raftAddress(), it.clientAddress()))
                .toList();
    }

    private Collection<RaftNodeConfig.Member> others() throws IOException {
        Map<String, RaftNodeConfig.Member> others = new TreeMap<>();
        config.members().forEach(member -> others.put(member.nodeId(), member));
        RaftPeers.members(server.getDivision(groupId).getRaftConf().getAllPeers())
                .forEach(member -> others.put(member.nodeId(), member));
        others.remove(config.nodeId());
        return others.values();
    }
}
