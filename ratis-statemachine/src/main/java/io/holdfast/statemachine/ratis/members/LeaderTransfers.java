package io.holdfast.statemachine.ratis.members;

import io.holdfast.statemachine.ratis.config.RaftNodeConfig;
import io.holdfast.statemachine.ratis.config.RaftSettings;
import io.holdfast.statemachine.ratis.flow.FollowerReport;
import io.holdfast.statemachine.ratis.folder.StartChecks;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.ToIntFunction;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.rpc.CallId;
import org.apache.ratis.server.RaftServer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes another member the leader. Ratis accepts no log entry during a transfer, so one begins only if its target is
 * {@linkplain CurrentFollowers current}. Thread safe.
 */
public final class LeaderTransfers {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderTransfers.class);

    private final RaftServer server;
    private final RaftGroupId groupId;
    private final CurrentFollowers followers;
    private final ClientId clientId = ClientId.randomId();

    private volatile ToIntFunction<String> priorities = nodeId -> 0;

    public LeaderTransfers(RaftNodeConfig config, RaftServer server, CurrentFollowers followers) {
        this.server = server;
        this.groupId = RaftSettings.groupId(config);
        this.followers = followers;
    }

    /** Sets the priority of each member, by its id. */
    public void usePriorities(ToIntFunction<String> ofMember) {
        priorities = ofMember;
    }

    /** Waits until a member is current, and then for at most the timeout until it is the leader. */
    public TransferResult to(String nodeId, Duration timeout) {
        try {
            RaftServer.Division self = server.getDivision(groupId);
            if (self.getInfo().isLeader()
                    && !nodeId.equals(server.getId().toString())
                    && !followers
                            .await(self, it -> it.contains(nodeId), CurrentFollowers.MAX_WAIT)
                            .contains(nodeId)) {
                return TransferResult.failed(
                        nodeId + " cannot become the leader now: " + whyNot(self, List.of(nodeId)));
            }
            return transfer(nodeId, timeout);
        } catch (IOException e) {
            return failed(nodeId, e);
        }
    }

    /**
     * Chooses among the current members. It prefers a good disk, then a high priority, then a short round trip.
     *
     * @param timeout the longest time to wait, for all members together
     */
    public TransferResult toBest(Duration timeout) {
        long endNanos = System.nanoTime() + timeout.toNanos();
        try {
            RaftServer.Division self = server.getDivision(groupId);
            List<String> ranked = ranked(self);
            Set<String> current = followers.await(
                    self, it -> ranked.isEmpty() || it.contains(ranked.getFirst()), timeout.dividedBy(4));
            if (ranked.stream().noneMatch(current::contains)) {
                current = followers.await(self, it -> ranked.stream().anyMatch(it::contains), timeout.dividedBy(2));
            }
            TransferResult result =
                    TransferResult.failed("no other member can become the leader now: " + whyNot(self, ranked));
            for (String nodeId : ranked) {
                Duration left = Duration.ofNanos(endNanos - System.nanoTime());
                if (!result.isDone() && current.contains(nodeId) && left.toMillis() > 0) {
                    result = transfer(nodeId, left);
                }
            }
            return result;
        } catch (IOException e) {
            LOG.debug("Raft is closed", e);
            return TransferResult.failed("node " + server.getId() + " is stopping");
        }
    }

    /** {@return the ids of the other members, the best first} Those that seem to be down come last. */
    private List<String> ranked(RaftServer.Division self) {
        List<String> accepting = followers.accepting().stream()
                .sorted(Comparator.comparing(FollowerReport::hasBadDisk)
                        .thenComparingInt(it -> -priorities.applyAsInt(it.nodeId()))
                        .thenComparingLong(it -> it.roundTripNanos() == 0 ? Long.MAX_VALUE : it.roundTripNanos()))
                .map(FollowerReport::nodeId)
                .toList();
        return self.getRaftConf().getCurrentPeers().stream()
                .filter(peer -> !peer.getId().equals(server.getId()))
                .map(peer -> peer.getId().toString())
                .sorted(Comparator.comparingInt(
                        id -> accepting.contains(id) ? accepting.indexOf(id) : accepting.size()))
                .toList();
    }

    private String whyNot(RaftServer.Division self, List<String> nodeIds) {
        String why = followers.describe(self, nodeIds);
        return why.isEmpty() ? "node " + server.getId() + " has no such follower" : why;
    }

    private TransferResult transfer(String nodeId, Duration timeout) throws IOException {
        RaftClientReply reply = server.transferLeadership(new TransferLeadershipRequest(
                clientId,
                server.getId(),
                groupId,
                CallId.getAndIncrement(),
                RaftPeerId.valueOf(nodeId),
                timeout.toMillis()));
        return reply.isSuccess() ? TransferResult.DONE : failed(nodeId, reply.getException());
    }

    private static TransferResult failed(String target, Exception cause) {
        LOG.info("Node {} did not become the leader: {}", target, StartChecks.reason(cause));
        return TransferResult.failed(
                target + " did not become leader; check that it runs and has caught up with the log");
    }
}
