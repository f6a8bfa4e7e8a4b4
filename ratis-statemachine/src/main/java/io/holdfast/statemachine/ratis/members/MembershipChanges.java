package io.holdfast.statemachine.ratis.members;

import io.holdfast.statemachine.ratis.config.RaftNodeConfig;
import io.holdfast.statemachine.ratis.config.RaftPeers;
import io.holdfast.statemachine.ratis.config.RaftSettings;
import io.holdfast.statemachine.ratis.folder.StartChecks;
import io.holdfast.statemachine.ratis.members.MembershipResult.Done;
import io.holdfast.statemachine.ratis.members.MembershipResult.Reason;
import io.holdfast.statemachine.ratis.members.MembershipResult.Refused;
import io.holdfast.statemachine.ratis.wire.PeerCheck;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.exceptions.LeaderNotReadyException;
import org.apache.ratis.protocol.exceptions.LeaderSteppingDownException;
import org.apache.ratis.protocol.exceptions.NotLeaderException;
import org.apache.ratis.protocol.exceptions.ReconfigurationInProgressException;
import org.apache.ratis.protocol.exceptions.ReconfigurationTimeoutException;
import org.apache.ratis.protocol.exceptions.SetConfigurationException;
import org.apache.ratis.server.RaftServer;

/**
 * Adds and removes members if this node is the leader.
 *
 * <p>It first checks whether the change can succeed, because a change that cannot be completed blocks the cluster.
 * Thread safe.
 */
public final class MembershipChanges {
    private final RaftNodeConfig config;
    private final RaftServer server;
    private final PeerCheck check;
    private final CurrentFollowers followers;
    private final RaftGroupId groupId;

    public MembershipChanges(RaftNodeConfig config, RaftServer server, PeerCheck check, CurrentFollowers followers) {
        this.followers = followers;
        this.config = config;
        this.server = server;
        this.check = check;
        this.groupId = RaftSettings.groupId(config);
    }

    public List<RaftNodeConfig.Member> current() throws IOException {
        return RaftPeers.members(server.getDivision(groupId).getRaftConf().getCurrentPeers());
    }

    public boolean isWaiting(RaftNodeConfig.Member node) {
        try (PeerProbe probe = new PeerProbe(config, check)) {
            return refuseToAdd(node, probe.ask(node)).isEmpty();
        }
    }

    public MembershipResult add(RaftNodeConfig.Member added, Duration timeout) {
        try {
            List<RaftNodeConfig.Member> before = current();
            Optional<Refused> refusal = refuseToAdd(added, before);
            if (refusal.isPresent()) {
                return refusal.get();
            }
            List<RaftNodeConfig.Member> after = new ArrayList<>(before);
            after.add(added);
            return change(before, after, timeout);
        } catch (IOException e) {
            return notLeader();
        }
    }

    private Optional<Refused> refuseToAdd(RaftNodeConfig.Member added, List<RaftNodeConfig.Member> before)
            throws IOException {
        if (!isLeader()) {
            return Optional.of(notLeader());
        }
        for (RaftNodeConfig.Member member : before) {
            if (member.nodeId().equals(added.nodeId())) {
                return Optional.of(new Refused(
                        Reason.ALREADY_MEMBER,
                        member.equals(added)
                                ? "node " + added.nodeId() + " is already a member"
                                : "node " + added.nodeId() + " is already a member, with " + member.addresses()
                                        + ": to change its addresses, remove it first; see"
                                        + " docs/operators/addresses.md"));
            }
            if (member.raftAddress().equals(added.raftAddress())
                    || member.clientAddress().equals(added.clientAddress())) {
                return Optional.of(
                        new Refused(Reason.ADDRESS_TAKEN, "node " + member.nodeId() + " has one of these addresses"));
            }
        }
        List<String> running = running(before);
        if (running.size() + 1 <= (before.size() + 1) / 2) {
            return Optional.of(noMajority(running, before.size() + 1));
        }
        try (PeerProbe probe = new PeerProbe(config, check)) {
            Optional<Refused> refusal = refuseToAdd(added, probe.ask(added));
            // Ratis waits until the new node has caught up, so it counts for the majority.
            return refusal.isPresent() ? refusal : refuseLagging(running, (before.size() + 1) / 2);
        }
    }

    private Optional<Refused> refuseToAdd(RaftNodeConfig.Member added, ProbeResult state) {
        return switch (state) {
            case ProbeResult.NoAnswer it ->
                Optional.of(new Refused(
                        Reason.NO_ANSWER,
                        "node " + added.nodeId() + " does not answer at " + added.raftAddress() + ": " + it.reason()));
            case ProbeResult.NoData it ->
                Optional.of(new Refused(
                        Reason.NOT_WAITING,
                        "node " + added.nodeId() + " answers at " + added.raftAddress()
                                + " but does not wait to be added to cluster " + config.cluster()));
            case ProbeResult.HasData it
            when it.lists(added.nodeId()) ->
                // Its log can differ from that of this cluster, and no leader could correct it.
                Optional.of(new Refused(
                        Reason.NOT_WAITING,
                        "the data of node " + added.nodeId()
                                + " says that it is already a member: start it with --rejoin"));
            case ProbeResult.HasData it -> Optional.empty();
        };
    }

    public MembershipResult remove(String nodeId, Duration timeout) {
        try {
            List<RaftNodeConfig.Member> before = current();
            Optional<Refused> refusal = refuseToRemove(nodeId, before);
            return refusal.isPresent()
                    ? refusal.get()
                    : change(
                            before,
                            before.stream()
                                    .filter(member -> !member.nodeId().equals(nodeId))
                                    .toList(),
                            timeout);
        } catch (IOException e) {
            return notLeader();
        }
    }

    private Optional<Refused> refuseToRemove(String nodeId, List<RaftNodeConfig.Member> before) throws IOException {
        if (!isLeader()) {
            return Optional.of(notLeader());
        }
        if (before.stream().noneMatch(member -> member.nodeId().equals(nodeId))) {
            return Optional.of(new Refused(Reason.UNKNOWN_MEMBER, "there is no member " + nodeId));
        }
        if (before.size() == 1) {
            return Optional.of(new Refused(Reason.LAST_MEMBER, "node " + nodeId + " is the only member"));
        }
        List<String> running =
                running(before).stream().filter(id -> !id.equals(nodeId)).toList();
        int majority = (before.size() - 1) / 2 + 1;
        if (running.size() < majority) {
            return Optional.of(noMajority(running, before.size() - 1));
        }
        Optional<Refused> refusal = refuseLagging(running, majority);
        if (refusal.isEmpty() && nodeId.equals(config.nodeId())) {
            // Otherwise the others would have no leader until their election timeout.
            return Optional.of(new Refused(
                    Reason.NOT_LEADER, "node " + nodeId + " is the leader: transfer leadership to another node first"));
        }
        return refusal;
    }

    /** Waits until enough of these members can confirm the next entry. This node always can. */
    private Optional<Refused> refuseLagging(List<String> members, int needed) throws IOException {
        RaftServer.Division self = server.getDivision(groupId);
        Function<Set<String>, List<String>> lagging = current -> members.stream()
                .filter(id -> !id.equals(config.nodeId()) && !current.contains(id))
                .toList();
        Predicate<Set<String>> areEnough =
                current -> members.size() - lagging.apply(current).size() >= needed;
        Set<String> current = followers.await(self, areEnough, CurrentFollowers.MAX_WAIT);
        if (!isLeader()) {
            return Optional.of(notLeader());
        }
        return areEnough.test(current)
                ? Optional.empty()
                : Optional.of(new Refused(
                        Reason.NO_MAJORITY,
                        "the cluster would stop until a member has caught up: "
                                + followers.describe(self, lagging.apply(current))
                                + "; try again when 'holdfast cluster status' shows no problem of that member"));
    }

    private MembershipResult change(
            List<RaftNodeConfig.Member> before, List<RaftNodeConfig.Member> after, Duration timeout) {
        try {
            RaftClientReply reply = server.setConfigurationAsync(
                            RaftPeers.change(server.getId(), groupId, before, after))
                    .get(timeout.toMillis(), TimeUnit.MILLISECONDS);
            return reply.isSuccess() ? new Done(after) : refused(reply.getException());
        } catch (IOException e) {
            return refused(e);
        } catch (ExecutionException e) {
            return refused(Objects.requireNonNull(e.getCause()));
        } catch (TimeoutException e) {
            return new Refused(Reason.UNKNOWN, "the change is not finished after " + timeout.toSeconds() + " s");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return new Refused(Reason.UNKNOWN, "this node was interrupted while it waited for the change");
        }
    }

    private static Refused refused(Throwable cause) {
        return switch (cause) {
            case ReconfigurationInProgressException e ->
                new Refused(Reason.BUSY, "another change of the members is in progress");
            case SetConfigurationException e ->
                new Refused(Reason.BUSY, "another change of the members came first: " + StartChecks.reason(e));
            case ReconfigurationTimeoutException e ->
                new Refused(Reason.NOT_CAUGHT_UP, "the new node did not catch up with the log, or no longer answers");
            case LeaderNotReadyException e ->
                new Refused(Reason.NOT_LEADER, "this node has just become the leader: try again");
            // It was the leader when it accepted the request, so the change can be in the log of the next leader.
            case NotLeaderException e -> lostLeadership();
            case LeaderSteppingDownException e -> lostLeadership();
            default -> new Refused(Reason.UNKNOWN, "the change failed: " + StartChecks.reason(cause));
        };
    }

    private static Refused lostLeadership() {
        return new Refused(Reason.UNKNOWN, "this node lost leadership before the change was committed");
    }

    private Refused notLeader() {
        return new Refused(Reason.NOT_LEADER, "node " + config.nodeId() + " is not the leader");
    }

    private static Refused noMajority(List<String> running, int members) {
        return new Refused(
                Reason.NO_MAJORITY,
                "the cluster would have " + members + " members, of which "
                        + (running.isEmpty() ? "none" : "only " + String.join(", ", running))
                        + (running.size() <= 1 ? " is" : " are") + " running: this is not a majority");
    }

    private boolean isLeader() throws IOException {
        return server.getDivision(groupId).getInfo().isLeaderReady();
    }

    /**
     * {@return this node, and the members that answered the leader recently and also answer now. A change that needs
     * one of the others would block the cluster}
     */
    private List<String> running(List<RaftNodeConfig.Member> members) throws IOException {
        long recentMillis = 2 * config.electionTimeoutMax().toMillis();
        Set<String> recent =
                server.getDivision(groupId).getInfo().getRoleInfoProto().getLeaderInfo().getFollowerInfoList().stream()
                        .filter(follower -> follower.getLastRpcElapsedTimeMs() <= recentMillis)
                        .map(follower -> follower.getId().getId().toStringUtf8())
                        .collect(Collectors.toUnmodifiableSet());
        List<String> running = new ArrayList<>(List.of(config.nodeId()));
        try (PeerProbe probe = new PeerProbe(config, check)) {
            probe.ask(members.stream()
                            .filter(member -> recent.contains(member.nodeId()))
                            .toList())
                    .forEach((nodeId, result) -> {
                        if (result instanceof ProbeResult.HasData) {
                            running.add(nodeId);
                        }
                    });
        }
        return running;
    }
}
