package io.holdfast.acceptance.programs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/**
 * Runs two instances of a program while nodes of its store are killed, and then kills the leader of the program. A
 * second thread looks for two leaders all the time.
 */
final class FailoverScenario implements AutoCloseable {
    static final String TWO_LEADERS = "two instances lead at the same time";

    /** A killed node stays down for so long that a lease expires if no other node renews it. */
    static final Duration DOWNTIME = ElectingProgram.LEASE.plusSeconds(5);

    private static final Duration POLL = Duration.ofMillis(200);

    private final ElectingProgram program;
    private final StoreNodes store;
    private final StepLog steps;
    private final List<Contender> instances = new CopyOnWriteArrayList<>();
    private final FutureTask<String> observer = new FutureTask<>(this::findTwoLeaders);
    private int starts;

    FailoverScenario(String name, ElectingProgram program, StoreNodes store) {
        this.program = program;
        this.store = store;
        this.steps = new StepLog(name, store);
        Thread.ofPlatform().daemon().name("leader observer").start(observer);
    }

    /** Runs all steps. */
    static void run(String name, ElectingProgram program, StoreNodes store) throws Exception {
        try (FailoverScenario scenario = new FailoverScenario(name, program, store)) {
            scenario.start();
            scenario.killNode(store.leader(), "the store's leader");
            scenario.killNodesOfLeader();
            scenario.failOver();
        }
    }

    static ConditionFactory await(String what) {
        return Awaitility.await(what)
                .atMost(Duration.ofMinutes(2))
                .pollInterval(POLL)
                .pollInSameThread();
    }

    void start() throws Exception {
        startInstance();
        await("the first leader").until(() -> {
            supervise();
            return instances.getFirst().isLeader();
        });
        startInstance();
        program.giveWork(awaitLeader());
        store.requireHealthy();
        steps.add("one leader, one standby; the store is healthy");
    }

    /** Some clients connect to several nodes, and any of these connections can carry the renewals. */
    void killNodesOfLeader() throws Exception {
        for (String node : store.usedBy(awaitLeader().process())) {
            killNode(node, "a node that the leader uses");
        }
    }

    private void killNode(String node, String role) throws Exception {
        Contender before = awaitLeader();
        boolean mayResign =
                program.resignsWhenDisconnected() && before.process().isConnectedTo(node);
        store.kill(node);
        observe(DOWNTIME);
        boolean hasStayed = awaitLeader().equals(before);
        steps.add("killed " + role + "; " + (hasStayed ? "the same" : "another") + " instance leads");
        assertThat(hasStayed || mayResign).as("the leader keeps its lock").isTrue();
        store.heal();
    }

    /** Lets the program run, and fails as soon as it has two leaders. */
    void observe(Duration time) {
        await("the end of the observation").during(time).until(() -> {
            supervise();
            return true;
        });
    }

    private void failOver() throws Exception {
        store.requireHealthy();
        remove(awaitLeader());
        steps.add("killed the leader");
        Contender successor = awaitLeader();
        steps.add("the standby leads");
        await("the successor continues the work").until(() -> program.continuesWork(successor));
        store.requireHealthy();
        supervise();
        steps.add("passed; the store is healthy");
    }

    /** Waits until one instance leads and each other one is a standby. */
    private Contender awaitLeader() {
        return await("one leader").until(this::onlyLeader, Optional::isPresent).orElseThrow();
    }

    private Optional<Contender> onlyLeader() throws Exception {
        supervise();
        List<Contender> leaders = new ArrayList<>();
        for (Contender instance : instances) {
            if (instance.isLeader()) {
                leaders.add(instance);
            } else if (!instance.isStandby()) {
                return Optional.empty();
            }
        }
        return leaders.size() == 1 ? Optional.of(leaders.getFirst()) : Optional.empty();
    }

    /** Fails if there were two leaders or an instance has crashed. Replaces an instance that has ended on purpose. */
    private void supervise() throws Exception {
        if (observer.isDone()) {
            steps.add(observer.get());
            throw new IllegalStateException(observer.get());
        }
        for (Contender instance : instances) {
            if (instance.process().isAlive()) {
                continue;
            }
            if (!program.needsRestart(instance)) {
                instance.process().requireAlive();
            }
            steps.add("an instance has ended itself, and is replaced");
            remove(instance);
            startInstance();
        }
    }

    private String findTwoLeaders() throws Exception {
        while (true) {
            List<Contender> pair = List.copyOf(instances);
            // The first instance is asked again, because it can hand over between two questions.
            if (pair.size() == 2
                    && pair.getFirst().isLeader()
                    && pair.getLast().isLeader()
                    && pair.getFirst().isLeader()) {
                return TWO_LEADERS;
            }
            Thread.sleep(POLL);
        }
    }

    private void startInstance() throws Exception {
        starts++;
        instances.add(program.start("instance" + starts));
    }

    private void remove(Contender instance) throws IOException {
        instances.remove(instance);
        instance.close();
    }

    @Override
    public void close() throws IOException {
        observer.cancel(true);
        for (Contender instance : instances) {
            remove(instance);
        }
        program.stopWork();
    }
}
