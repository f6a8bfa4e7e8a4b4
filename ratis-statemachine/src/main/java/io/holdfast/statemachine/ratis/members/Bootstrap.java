package io.holdfast.statemachine.ratis.members;

import io.holdfast.statemachine.ratis.config.RaftNodeConfig;
import io.holdfast.statemachine.ratis.config.RaftSettings;
import io.holdfast.statemachine.ratis.folder.NewClusterMark;
import io.holdfast.statemachine.ratis.folder.PendingData;
import io.holdfast.statemachine.ratis.folder.SavedMembership;
import io.holdfast.statemachine.ratis.folder.StartChecks;
import io.holdfast.statemachine.ratis.identity.ClusterId;
import io.holdfast.statemachine.ratis.identity.LogCopy;
import io.holdfast.statemachine.ratis.identity.NodeIdentity;
import io.holdfast.statemachine.ratis.members.JoinDecision.Step;
import io.holdfast.statemachine.ratis.members.ProbeResult.HasData;
import io.holdfast.statemachine.ratis.wire.PeerCheck;
import io.holdfast.statemachine.snapshot.StateStore;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.GroupManagementRequest;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.rpc.CallId;
import org.apache.ratis.server.RaftServer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes this node a member of the cluster if it starts without data, or does not know whether it is a member.
 *
 * <p>It asks the other nodes repeatedly, on its own thread, and executes what {@link JoinDecision} decides. Thread
 * safe.
 */
public final class Bootstrap implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Bootstrap.class);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
    private static final Duration POLL_INTERVAL_WITH_OPEN_LOG = Duration.ofMillis(500);

    /** A shorter wait is not logged. */
    private static final Duration LOG_DELAY = Duration.ofSeconds(2);

    /**
     * After this time the node opens its unconfirmed data without an answer. This is safe, because it never opens a
     * partial {@link LogCopy}.
     */
    private static final Duration UNCONFIRMED_DATA_TIMEOUT = Duration.ofSeconds(10);

    private static final Duration CHANGE_TIMEOUT = Duration.ofSeconds(30);

    private final RaftNodeConfig config;
    private final RaftServer server;
    private final PeerProbe probe;
    private final NodeIdentity identity;
    private final LogCopy copy;
    private final Consumer<String> stop;
    private final JoinDecision decision;
    private final CountDownLatch closed = new CountDownLatch(1);
    private final Thread thread =
            Thread.ofPlatform().name("holdfast-bootstrap").daemon().unstarted(this::run);

    // What this node waits for; empty when it is a member. Written only by the thread.
    private volatile Optional<Step.Wait> waiting = Optional.of(new Step.Wait("This node asks the others", ""));

    // Whether Ratis has opened the log. Written only by the thread.
    private volatile boolean isLogOpen;

    // Only the thread uses the fields below.
    private final Map<String, RaftNodeConfig.Member> knownNodes = new TreeMap<>();
    private final long startNanos = System.nanoTime();
    private SavedMembership membership;
    private boolean hasUnconfirmedData;
    private String lastReason = "";
    private long lastReasonSinceNanos;
    private boolean isLastReasonLogged;

    /**
     * Prepares the thread.
     *
     * @param server Ratis, which runs without a log
     * @param identity receives the id of the cluster that this node joins
     * @param copy the progress of the copy of the log
     * @param membership what this node saved about its membership
     * @param hasUnconfirmedData whether the node has data but does not know whether it is a member
     * @param stop stops this node; receives the reason
     */
    public Bootstrap(
            RaftNodeConfig config,
            RaftServer server,
            PeerCheck check,
            NodeIdentity identity,
            LogCopy copy,
            SavedMembership membership,
            boolean hasUnconfirmedData,
            Consumer<String> stop) {
        this.config = config;
        this.server = server;
        this.probe = new PeerProbe(config, check);
        this.identity = identity;
        this.copy = copy;
        this.stop = stop;
        this.decision = new JoinDecision(config, membership);
        this.membership = membership;
        this.hasUnconfirmedData = hasUnconfirmedData;
        config.members().forEach(member -> knownNodes.put(member.nodeId(), member));
    }

    public void start() {
        thread.start();
    }

    /** {@return what this node waits for; empty when it is a member} */
    public Optional<String> waiting() {
        return waiting.map(Step.Wait::toString);
    }

    /** {@return whether Ratis has opened the log of this node} */
    public boolean isLogOpen() {
        return isLogOpen;
    }

    private void run() {
        try {
            // Before the first question, because other nodes can wait until the log of this node is open.
            StateStore.warmUp(config.folder());
            do {
                ProbeRound round = askOthers();
                execute(decide(round), round);
            } while (waiting.isPresent() && !closed.await(pauseMillis(), TimeUnit.MILLISECONDS));
        } catch (IOException | RuntimeException e) {
            if (closed.getCount() > 0) {
                LOG.error("Node {} cannot join the cluster", config.nodeId(), e);
                stop.accept("Node " + config.nodeId() + " cannot join the cluster: " + StartChecks.reason(e));
            }
        } catch (InterruptedException e) {
            LOG.debug("The node was closed before it joined the cluster");
        } finally {
            probe.close();
        }
    }

    private long pauseMillis() {
        return (isLogOpen ? POLL_INTERVAL_WITH_OPEN_LOG : POLL_INTERVAL).toMillis();
    }

    private ProbeRound askOthers() {
        ProbeRound round = new ProbeRound(config.nodeId(), probe.ask(others(knownNodes.values())));
        if (identity.clusterId().isEmpty()) {
            round = round.withinOneCluster(config.members());
        }
        // The answers can contain new nodes and new addresses.
        round.informed().flatMap(node -> node.members().stream()).forEach(it -> {
            knownNodes.put(it.nodeId(), it);
            config.tls().addMembers(List.of(it.raftAddress(), it.clientAddress()));
        });
        return round;
    }

    private Step decide(ProbeRound round) {
        if (isLogOpen) {
            Step next = isLeader() ? new Step.Finish() : decision.withOpenLog(membership, round);
            return next instanceof Step.Finish && copy.isPartial()
                    ? new Step.Wait("This node is being added", "")
                    : next;
        }
        if (!hasUnconfirmedData || copy.isPartial()) {
            return decision.withoutData(round);
        }
        if (copy.isComplete()) {
            // A leader can still add this node because of this copy, even if no answer lists this node.
            return new Step.OpenData();
        }
        Step step = decision.withUnconfirmedData(round);
        boolean isTimeout = System.nanoTime() - startNanos > UNCONFIRMED_DATA_TIMEOUT.toNanos();
        return step instanceof Step.Wait && isTimeout ? new Step.OpenData() : step;
    }

    /** A node with data can be elected itself. No other node would answer as the leader then. */
    private boolean isLeader() {
        try {
            return server.getDivision(RaftSettings.groupId(config)).getInfo().isLeaderReady();
        } catch (IOException e) {
            LOG.debug("Raft is closed", e);
            return false;
        }
    }

    private void execute(Step step, ProbeRound round) throws IOException {
        switch (step) {
            case Step.Wait it -> await(it);
            case Step.StartCluster it -> startCluster();
            case Step.OpenData it -> {
                PendingData.of(config).restore();
                openLog(RaftSettings.groupWithoutMembers(config));
            }
            case Step.OpenEmptyLog it -> openEmptyLog(round);
            case Step.AskForRemoval it -> askForRemoval(it.leader());
            case Step.AskForAddition it -> askForAddition(it.leader());
            case Step.Finish it -> finish();
        }
    }

    private void await(Step.Wait wait) {
        waiting = Optional.of(wait);
        long now = System.nanoTime();
        if (!wait.reason().equals(lastReason)) {
            lastReason = wait.reason();
            lastReasonSinceNanos = now;
            isLastReasonLogged = false;
        }
        if (!isLastReasonLogged && now - lastReasonSinceNanos >= LOG_DELAY.toNanos()) {
            isLastReasonLogged = true;
            LOG.info("{}", wait);
        }
    }

    private void startCluster() throws IOException {
        LOG.info(
                "Node {} starts the new cluster {} with {} members",
                config.nodeId(),
                config.cluster(),
                config.members().size());
        save(SavedMembership.MEMBER);
        openLog(RaftSettings.group(config));
        waiting = Optional.empty();
    }

    private void openEmptyLog(ProbeRound round) throws IOException {
        join(round.clusterId());
        save(membership == SavedMembership.REJOINING ? SavedMembership.REJOINING : SavedMembership.WAITING);
        copy.begin(round.goalOfCopy());
        if (hasUnconfirmedData) {
            LOG.info("Node {} did not become a member before it was stopped. Deleting its data", config.nodeId());
            PendingData.of(config).delete();
            hasUnconfirmedData = false;
        }
        openLog(RaftSettings.groupWithoutMembers(config));
    }

    /** From now on, this node ignores other clusters. */
    private void join(Optional<ClusterId> cluster) throws IOException {
        if (cluster.isPresent()) {
            identity.learn(cluster.get());
        }
    }

    private void openLog(RaftGroup group) throws IOException {
        RaftClientReply reply = server.groupManagement(GroupManagementRequest.newAdd(
                ClientId.randomId(),
                server.getId(),
                CallId.getAndIncrement(),
                group,
                false)); // true would format the folder, which fails if it has data
        if (!reply.isSuccess()) {
            throw StartChecks.unusable(config, reply.getException());
        }
        NewClusterMark.remove(config.folder());
        isLogOpen = true;
    }

    private void askForRemoval(HasData leader) throws IOException {
        LOG.warn(
                "Node {} is a member of cluster {} but has no data: it asks {} to remove it and add it again",
                config.nodeId(),
                config.cluster(),
                leader.nodeId());
        join(leader.clusterId());
        save(SavedMembership.REJOINING);
        askForChange(leader, others(leader.members()));
    }

    private void askForAddition(HasData leader) throws IOException {
        LOG.info("Node {} asks {} to add it again", config.nodeId(), leader.nodeId());
        // The cluster can have received its id since the removal. The leader then refuses requests without it.
        join(leader.clusterId());
        List<RaftNodeConfig.Member> after = others(leader.members());
        after.add(config.self());
        askForChange(leader, after);
    }

    private void askForChange(HasData leader, List<RaftNodeConfig.Member> after) {
        try {
            probe.change(leader, after, CHANGE_TIMEOUT);
        } catch (IOException e) {
            await(new Step.Wait(
                    "This node waits to be added again: " + leader.nodeId() + " has not changed the members yet",
                    StartChecks.reason(e)));
        }
    }

    private void finish() throws IOException {
        save(SavedMembership.MEMBER);
        copy.end();
        waiting = Optional.empty();
        LOG.info("Node {} is now a member of cluster {}", config.nodeId(), config.cluster());
    }

    private void save(SavedMembership now) throws IOException {
        // MEMBER is also the default of a folder without this file, so it must be written once.
        if (membership != now || now == SavedMembership.MEMBER) {
            now.write(config.folder());
            membership = now;
        }
    }

    private List<RaftNodeConfig.Member> others(Collection<RaftNodeConfig.Member> members) {
        List<RaftNodeConfig.Member> others = new ArrayList<>(members);
        others.removeIf(member -> member.nodeId().equals(config.nodeId()));
        return others;
    }

    @Override
    public void close() {
        closed.countDown();
        thread.interrupt();
    }
}
