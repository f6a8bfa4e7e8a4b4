package io.holdfast.jepsen.sim;

import io.holdfast.core.LockTable;
import io.holdfast.jepsen.checker.Checker;
import io.holdfast.jepsen.checker.FencingOrder;
import io.holdfast.jepsen.checker.Linearizability;
import io.holdfast.jepsen.checker.MutualExclusion;
import io.holdfast.jepsen.checker.NoEarlyExpiry;
import io.holdfast.jepsen.checker.Verdict;
import io.holdfast.jepsen.history.RunHistory;
import io.holdfast.jepsen.sim.check.ReplicaCheck;
import io.holdfast.jepsen.sim.check.Violations.Violation;
import io.holdfast.jepsen.sim.node.SimulatedNode;
import io.holdfast.jepsen.sim.world.WorldEvents;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Runs one plan from the first election until all leases have ended, and checks the result. */
final class Simulation {
    private static final long SECOND = 1_000_000_000L;

    /** After the last fault, all leases, waits, timeouts and an election are over within this time. */
    private static final long CALM_NANOS = 60 * SECOND;

    private static final List<Checker> QUICK = List.of(new FencingOrder(), new MutualExclusion(), new NoEarlyExpiry());
    private static final Linearizability LINEARIZABILITY = new Linearizability();

    /**
     * The search takes about a second. Few histories need more than some hundred states, but some would take minutes.
     */
    private static final int MAX_STATES = 50_000;

    /** Much more than any plan needs. */
    private static final int MAX_STEPS = 200_000;

    private final SimulationPlan plan;
    private final World world;
    private int steps;

    /**
     * The result of a simulation.
     *
     * @param history what the clients saw
     * @param replicas what the nodes did
     * @param events elections and faults
     * @param nanos the virtual time that has passed
     * @param violations of the rules
     * @param isDecided whether the search for one order of all calls has ended
     */
    record Result(
            SimulationPlan plan,
            RunHistory history,
            ReplicaCheck replicas,
            WorldEvents events,
            long nanos,
            List<Violation> violations,
            boolean isDecided) {}

    private Simulation(SimulationPlan plan, boolean isThorough) {
        this.plan = plan;
        this.world = new World(plan, isThorough);
    }

    /** {@return the result of a plan; a thorough simulation compares the states of the nodes after each entry} */
    static Result run(SimulationPlan plan, boolean isThorough) {
        return new Simulation(plan, isThorough).run();
    }

    private Result run() {
        List<Violation> violations = new ArrayList<>();
        try {
            runPlan();
            violations.addAll(world.violations.all());
        } catch (RuntimeException | Error e) {
            // The product's code runs on this thread. Such an exception would stop a real node.
            violations.add(new Violation("nothing throws", e + " at " + e.getStackTrace()[0]));
        }
        RunHistory history = world.recorder.history();
        boolean isDecided = true;
        if (violations.isEmpty()) {
            Optional<Verdict> linearizable = LINEARIZABILITY.check(history, MAX_STATES);
            isDecided = linearizable.isPresent();
            Stream.concat(QUICK.stream().map(checker -> checker.check(history)), linearizable.stream())
                    .forEach(verdict -> verdict.problems()
                            .forEach(problem -> violations.add(new Violation(verdict.checker(), problem))));
        }
        return new Result(plan, history, world.replicas, world.events, world.time.now(), violations, isDecided);
    }

    private void runPlan() {
        new FaultInjector(world).plan(plan.faults());
        runUntil(plan.lengthNanos());
        long end = plan.lengthNanos() + CALM_NANOS;
        while (world.violations.isEmpty() && steps < MAX_STEPS && !isQuiet()) {
            if (world.time.now() >= end) {
                world.violations.add("everything ends", remaining());
                return;
            }
            runUntil(world.time.now() + SECOND);
        }
    }

    private void runUntil(long nanos) {
        while (world.time.proceed(nanos) && world.violations.isEmpty()) {
            if (++steps == MAX_STEPS) {
                world.violations.add("no endless loop", "the simulation has not ended after " + MAX_STEPS + " steps");
                return;
            }
        }
    }

    /** Whether there is a leader, all nodes have the same state, and nothing is held or waited for. */
    private boolean isQuiet() {
        List<LockTable> tables = tables();
        if (world.leader().isEmpty()
                || tables.size() < world.nodes.size()
                || !world.nodes.stream().allMatch(SimulatedNode::hasAnsweredAll)) {
            return false;
        }
        LockTable first = tables.getFirst();
        boolean isIdle = tables.stream()
                .allMatch(table -> table.appliedIndex() == first.appliedIndex()
                        && table.nextDeadlineNanos().isEmpty()
                        && table.locks("", "", 1, 0).isEmpty());
        if (isIdle && tables.stream().anyMatch(table -> !table.digest().equals(first.digest()))) {
            world.violations.add("equal digests", "at the end the nodes have different states");
        }
        return isIdle;
    }

    private List<LockTable> tables() {
        return world.nodes.stream()
                .map(SimulatedNode::table)
                .flatMap(Optional::stream)
                .toList();
    }

    private String remaining() {
        return CALM_NANOS / SECOND + " s after the last fault: "
                + (world.leader().isEmpty() ? "there is no leader; " : "")
                + (world.nodes.stream().allMatch(SimulatedNode::hasAnsweredAll) ? "" : "a request has no answer; ")
                + tables().stream()
                        .map(table -> table.leaseCount() + " leases and " + table.locks("", "", 100, 0) + " at #"
                                + table.appliedIndex())
                        .toList();
    }
}
