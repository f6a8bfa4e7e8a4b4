package io.holdfast.jepsen.nemesis;

import io.holdfast.jepsen.process.NodeOutage;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.NodeStarts;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Causes and repairs the faults of a run, one after the other, on the thread that calls it. Faults of different nemeses
 * overlap.
 */
public final class FaultSchedule {
    private static final int RETRY_MILLIS = 200;

    private final FaultTargets targets;
    private final long originNanos;
    private final Consumer<String> progress;
    private final List<CompletableFuture<InjectedFault>> ended = new ArrayList<>();

    /** The nemeses whose faults are present. Each has one at a time, even if its repair takes long. */
    private final Set<String> present = new HashSet<>();

    /** In terms of {@link System#nanoTime()}. */
    private long lastRepairNanos = System.nanoTime();

    private record Step(long atMillis, Action action) {}

    private interface Action {
        void run() throws InterruptedException;
    }

    private final PriorityQueue<Step> steps = new PriorityQueue<>(Comparator.comparingLong(Step::atMillis));

    /**
     * Causes no fault yet.
     *
     * @param targets what may be disturbed
     * @param originNanos when the history began, in terms of {@link System#nanoTime()}
     * @param progress receives the description of each fault, and an empty text when one is repaired
     */
    public FaultSchedule(FaultTargets targets, long originNanos, Consumer<String> progress) {
        this.targets = targets;
        this.originNanos = originNanos;
        this.progress = progress;
    }

    /** {@return all faults, when the last one is repaired} */
    public List<InjectedFault> run(List<FaultTiming> plan) throws InterruptedException {
        long began = System.nanoTime();
        plan.forEach(fault -> steps.add(new Step(fault.atMillis(), () -> start(fault, began))));
        runSteps(began);
        Set<String> seen = new HashSet<>();
        for (FaultTiming timing : plan) {
            if (seen.add(timing.nemesis()) && faults().noneMatch(fault -> fault.isEffectOf(timing.nemesis()))) {
                runAlone(timing, began);
            }
        }
        return faults().toList();
    }

    private Stream<InjectedFault> faults() {
        return ended.stream().map(CompletableFuture::join);
    }

    /** Causes one more fault of a nemesis whose planned faults came too late, or were hidden by other faults. */
    private void runAlone(FaultTiming timing, long began) throws InterruptedException {
        targets.requireCaughtUp();
        targets.awaitService(lastRepairNanos);
        start(new FaultTiming(timing.nemesis(), millisSince(began), timing.lastsMillis(), timing.seed()), began);
        runSteps(began);
    }

    private void runSteps(long began) throws InterruptedException {
        while (!steps.isEmpty()) {
            Step next = steps.remove();
            TimeUnit.MILLISECONDS.sleep(Math.max(0, next.atMillis() - millisSince(began)));
            next.action().run();
        }
    }

    private void start(FaultTiming timing, long began) throws InterruptedException {
        if (present.contains(timing.nemesis())) {
            postpone(timing, began);
            return;
        }
        if (present.isEmpty() && (ended.isEmpty() || !isLate(timing, began))) {
            targets.awaitService(lastRepairNanos);
        }
        boolean isLate = isLate(timing, began);
        if (isLate && !(present.isEmpty() && ended.isEmpty())) {
            return; // other faults took so long that this one would be over by now
        }
        long from = System.nanoTime() - originNanos;
        Optional<Fault> started = Nemeses.of(timing.nemesis()).tryStart(targets, new Random(timing.seed()));
        if (started.isEmpty()) {
            if (!isLate) {
                postpone(timing, began);
            }
            return;
        }
        Fault fault = started.get();
        int clusterSize = targets.cluster().nodes().size();
        progress.accept(fault.what());
        present.add(timing.nemesis());
        // The duration counts from when the fault is present.
        steps.add(new Step(millisSince(began) + timing.lastsMillis(), () -> {
            String effect = fault.end().get();
            present.remove(timing.nemesis());
            lastRepairNanos = System.nanoTime();
            List<String> violations = List.copyOf(fault.violations());
            List<NodeProcess> nodes = targets.cluster().nodes();
            List<NodeProcess> absent = nodes.stream()
                    .filter(node -> fault.absentNodes().contains(node.id()))
                    .toList();
            CompletableFuture<NodeOutage> outage = NodeStarts.endOf(absent, FaultTargets.CATCH_UP)
                    .thenApply(until -> new NodeOutage(fault.absentNodes(), clusterSize, until - originNanos));
            ended.add(NodeStarts.endOf(nodes, FaultTargets.CATCH_UP)
                    .thenCombine(
                            outage,
                            (until, absence) -> new InjectedFault(
                                    timing.nemesis(),
                                    fault.what(),
                                    from,
                                    until - originNanos,
                                    effect,
                                    violations,
                                    absence)));
            progress.accept("");
        }));
    }

    private static boolean isLate(FaultTiming timing, long began) {
        return millisSince(began) > timing.atMillis() + timing.lastsMillis();
    }

    private void postpone(FaultTiming timing, long began) {
        steps.add(new Step(millisSince(began) + RETRY_MILLIS, () -> start(timing, began)));
    }

    private static long millisSince(long nanoTime) {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - nanoTime);
    }
}
