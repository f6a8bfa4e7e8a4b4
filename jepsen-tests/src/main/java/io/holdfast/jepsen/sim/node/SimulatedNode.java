package io.holdfast.jepsen.sim.node;

import io.holdfast.core.LockTable;
import io.holdfast.jepsen.sim.check.ReplicaCheck;
import io.holdfast.jepsen.sim.raft.Disk;
import io.holdfast.jepsen.sim.raft.RaftGroup;
import io.holdfast.jepsen.sim.raft.RaftPeer;
import io.holdfast.jepsen.sim.raft.Snapshot;
import io.holdfast.jepsen.sim.world.SeededRandom;
import io.holdfast.jepsen.sim.world.SimulatedHost;
import io.holdfast.server.proposer.NoAnswerException;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One node: a host with a disk, on which a server process is started, paused and killed. */
public final class SimulatedNode {
    private final int id;
    private final NodeSettings settings;
    private final SimulatedHost host;
    private final Disk disk;
    private final SeededRandom random;
    private final RaftGroup group;
    private final ReplicaCheck checks;
    private @Nullable Running running;

    /** The number of requests that the process has not answered yet. */
    private int unanswered;

    private record Running(Server server, RaftPeer raft) {}

    /** Creates a node that does not run yet. */
    public SimulatedNode(
            int id,
            NodeSettings settings,
            SimulatedHost host,
            Disk disk,
            SeededRandom random,
            RaftGroup group,
            ReplicaCheck checks) {
        this.id = id;
        this.settings = settings;
        this.host = host;
        this.disk = disk;
        this.random = random;
        this.group = group;
        this.checks = checks;
    }

    /** Starts the process with the data on the disk. */
    public void start() {
        host.restart();
        Snapshot snapshot = disk.snapshot();
        Server server = new Server(
                id,
                settings,
                host,
                random,
                checks,
                snapshot instanceof TableSnapshot table ? table : TableSnapshot.NEW);
        RaftPeer raft = group.start(id, host, disk, random, server);
        server.setRaft(raft);
        running = new Running(server, raft);
    }

    /** Kills the process. */
    public void kill() {
        host.kill();
        disk.crash();
        running = null;
        unanswered = 0;
    }

    /** {@return its host} */
    public SimulatedHost host() {
        return host;
    }

    /** {@return its disk} */
    public Disk disk() {
        return disk;
    }

    /** {@return its Raft peer, while it runs} */
    public Optional<RaftPeer> raft() {
        return Optional.ofNullable(running).map(Running::raft);
    }

    /** {@return its lock table, while it runs} */
    public Optional<LockTable> table() {
        return Optional.ofNullable(running).map(it -> it.server.read(table -> table));
    }

    /** {@return whether the process has answered all requests} */
    public boolean hasAnsweredAll() {
        return unanswered == 0;
    }

    /** {@return whether its proposer accepts commands} */
    public boolean isServing() {
        return running != null && running.server.proposer().isLeading();
    }

    /** Handles a request of the client with this address. */
    public <T> void serve(int client, ClientRequest<T> request, Consumer<Reply<T>> answer) {
        Running now = running;
        if (now == null) {
            return;
        }
        int leader = now.raft.leader();
        if (!request.isForAnyNode() && !isServing()) {
            answer.accept(new Reply.Failed<>(false, leader, "n" + (id + 1) + " is not the leader"));
            return;
        }
        unanswered++;
        var unused = now.server.execute(client, request).whenComplete((answered, failure) -> {
            unanswered--;
            if (failure == null) {
                answer.accept(new Reply.Answered<>(answered));
            } else {
                boolean isDefinite = failure instanceof NoAnswerException reason
                        && reason.why().isDefinite();
                answer.accept(new Reply.Failed<>(!isDefinite, leader, String.valueOf(failure.getMessage())));
            }
        });
    }
}
