package io.holdfast.statemachine.ratis.members;

import io.holdfast.statemachine.ratis.config.RaftNodeConfig;
import io.holdfast.statemachine.ratis.config.RaftSettings;
import io.holdfast.statemachine.ratis.flow.FollowerReport;
import io.holdfast.statemachine.ratis.folder.StartChecks;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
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
 * Makes another member the leader. Ratis accepts no log entry during a transfer, so a transfer begins only if its
 * target has passed a {@link SuccessorProbe}. Thread safe.
 */
public final class LeaderTransfers {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderTransfers.class);

    /** How long an attempt that has begun within {@link CurrentFollowers#MAX_WAIT} can continue after it. */
    private static final Duration LAST_ATTEMPT = Duration.ofSeconds(2);

    private static final Duration POLL = Duration.ofMillis(2);

    private final RaftServer server;
    private final RaftGroupId groupId;
    private final CurrentFollowers followers;
    private final ClientId clientId = ClientId.randomId();

    private volatile ToIntFunction<String> priorities = nodeId -> 0;
    private volatile SuccessorCheck check = (nodeId, otherFollowers) -> Optional.empty();

    public LeaderTransfers(RaftNodeConfig config, RaftServer server, CurrentFollowers followers) {
        this.server = server;
        this.groupId = RaftSettings.groupId(config);
        this.followers = followers;
    }

    /** Sets the priority of each member, by its id. */
    public void usePriorities(ToIntFunction<String> ofMember) {
        priorities = ofMember;
    }

    /** Sets what a current follower must pass too. */
    public void useCheck(SuccessorCheck ofSuccessors) {
        check = ofSuccessors;
    }

    /** Waits until a member can lead, and then for at most the timeout until it is the leader. */
    public TransferResult to(String nodeId, Duration timeout) {
        try {
            RaftServer.Division self = server.getDivision(groupId);
            if (self.getInfo().isLeader() && !nodeId.equals(server.getId().toString())) {
                try (SuccessorProbe target =
                        SuccessorProbe.start(nodeId, self, followers, check, CurrentFollowers.MAX_WAIT)) {
                    target.await(CurrentFollowers.MAX_WAIT.plus(LAST_ATTEMPT));
                    if (!target.hasPassed()) {
                        return TransferResult.refused(nodeId + " cannot become the leader now: " + target.whyNot());
                    }
                }
            }
            return transfer(nodeId, timeout);
        } catch (IOException e) {
            return failed(nodeId, e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return stopping();
        }
    }

    /**
     * Chooses among the members that can lead. It prefers a good disk, then a high priority, then a short round trip.
     *
     * @param maxChoice the longest time to wait for such a member
     * @param afterChoice runs before the transfer begins, if there is one
     * @param timeout the longest time for the transfer, to all members together
     */
    public TransferResult toBest(Duration maxChoice, Runnable afterChoice, Duration timeout) {
        List<SuccessorProbe> ranked = new ArrayList<>();
        try {
            RaftServer.Division self = server.getDivision(groupId);
            ranked(self).forEach(id -> ranked.add(SuccessorProbe.start(id, self, followers, check, maxChoice)));
            if (!awaitChoice(ranked, maxChoice)) {
                String why = ranked.stream().map(SuccessorProbe::whyNot).collect(Collectors.joining(", and "));
                return TransferResult.refused("no other member can become the leader now: "
                        + (why.isEmpty() ? "node " + server.getId() + " has no follower" : why));
            }
            afterChoice.run();
            return transferToFirst(ranked, timeout);
        } catch (IOException e) {
            LOG.debug("Raft is closed", e);
            return stopping();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return stopping();
        } finally {
            ranked.forEach(SuccessorProbe::close);
        }
    }

    /** {@return whether a member has passed} The best one has a third of the time before another is accepted. */
    private static boolean awaitChoice(List<SuccessorProbe> ranked, Duration timeout) throws InterruptedException {
        long endNanos = System.nanoTime() + timeout.toNanos();
        if (!ranked.isEmpty()) {
            ranked.getFirst().await(timeout.dividedBy(3));
        }
        while (ranked.stream().noneMatch(SuccessorProbe::hasPassed)
                && !ranked.stream().allMatch(SuccessorProbe::hasEnded)
                && System.nanoTime() - endNanos < 0) {
            Thread.sleep(POLL);
        }
        return ranked.stream().anyMatch(SuccessorProbe::hasPassed);
    }

    private TransferResult transferToFirst(List<SuccessorProbe> ranked, Duration timeout) throws IOException {
        long endNanos = System.nanoTime() + timeout.toNanos();
        TransferResult result = TransferResult.refused("no time is left for the transfer");
        for (SuccessorProbe member : ranked) {
            Duration left = Duration.ofNanos(endNanos - System.nanoTime());
            if (!result.isDone() && member.hasPassed() && left.toMillis() > 0) {
                result = transfer(member.nodeId, left);
            }
        }
        return result;
    }

    private TransferResult stopping() {
        return TransferResult.refused("node " + server.getId() + " is stopping");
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
