package io.holdfast.jepsen.sim;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/**
 * Simulates one seed after the other until there are enough, or one has broken a rule. That one is reduced and
 * described.
 *
 * <p>Each simulation runs on one thread and shares nothing with others.
 */
public final class SimulationRun {
    private static final long PROGRESS_NANOS = Duration.ofSeconds(1).toNanos();

    private final Order order;
    private final Consumer<Tally> progress;
    private final long startNanos = System.nanoTime();
    private final AtomicLong nextSeed;
    private final AtomicReference<Optional<SimulationPlan>> broken = new AtomicReference<>(Optional.empty());
    private Tally tally = new Tally(0, 0, 0, 0, 0, 0, Duration.ZERO, Duration.ZERO); // guarded by this
    private long shownNanos = startNanos; // guarded by this

    /**
     * What to simulate.
     *
     * @param firstSeed the first seed; the others follow it
     * @param count the highest number of histories
     * @param time the time after which no simulation starts any more
     * @param threads how many run at the same time
     */
    public record Order(long firstSeed, long count, Duration time, int threads) {}

    /**
     * The totals of all simulations.
     *
     * @param histories the number of histories
     * @param undecided histories for which the search for one order of all calls took too long; all other rules were
     *     checked
     * @param operations of the clients
     * @param entries in the logs
     * @param elections with a leader
     * @param faults that happened
     * @param simulated virtual time
     * @param took real time
     */
    public record Tally(
            long histories,
            long undecided,
            long operations,
            long entries,
            long elections,
            long faults,
            Duration simulated,
            Duration took) {
        /** {@return histories per minute} */
        public long perMinute() {
            return took.isZero() ? 0 : Math.round(histories * 6e10 / took.toNanos());
        }

        private Tally plus(Simulation.Result result, Duration tookUntilNow) {
            return new Tally(
                    histories + 1,
                    undecided + (result.isDecided() ? 0 : 1),
                    operations + result.history().operations().size(),
                    entries + result.replicas().lastIndex(),
                    elections + result.replicas().elections(),
                    faults + result.plan().faults().size(),
                    simulated.plusNanos(result.nanos()),
                    tookUntilNow);
        }
    }

    /**
     * How it ended.
     *
     * @param tally the totals
     * @param story the description of a failure, one line each; empty if every rule was kept
     */
    public record Outcome(Tally tally, List<String> story) {}

    private SimulationRun(Order order, Consumer<Tally> progress) {
        this.order = order;
        this.progress = progress;
        this.nextSeed = new AtomicLong(order.firstSeed());
    }

    /**
     * Simulates.
     *
     * @param order what to simulate
     * @param progress receives the totals about once a second
     * @return how it ended
     */
    public static Outcome run(Order order, Consumer<Tally> progress) throws InterruptedException {
        return new SimulationRun(order, progress).run();
    }

    /**
     * Simulates one history again.
     *
     * @param name the plan, from the last line of a story
     * @return the story, and whether every rule was kept; empty if there is no such plan
     */
    public static Optional<Map.Entry<Boolean, List<String>>> repeat(String name) {
        return SimulationPlan.named(name).map(plan -> {
            Simulation.Result result = Simulation.run(plan, true);
            return Map.entry(result.violations().isEmpty(), FailureReport.of(result));
        });
    }

    private static List<String> story(SimulationPlan plan) {
        Simulation.Result smallest = PlanShrinker.shrink(plan);
        List<String> story = new ArrayList<>(FailureReport.of(smallest));
        story.add("");
        story.add(
                "Repeat it: holdfast-faults simulate --plan " + smallest.plan().name());
        return story;
    }

    private Outcome run() throws InterruptedException {
        try (ExecutorService threads = Executors.newFixedThreadPool(order.threads())) {
            List<Future<?>> all = new ArrayList<>();
            for (int i = 0; i < order.threads(); i++) {
                all.add(threads.submit(this::simulate));
            }
            for (Future<?> one : all) {
                one.get();
            }
        } catch (ExecutionException e) {
            throw new IllegalStateException("the simulation itself failed", e.getCause());
        }
        synchronized (this) {
            return new Outcome(tally, broken.get().map(SimulationRun::story).orElse(List.of()));
        }
    }

    private void simulate() {
        while (broken.get().isEmpty()
                && System.nanoTime() - startNanos < order.time().toNanos()) {
            long seed = nextSeed.getAndIncrement();
            if (seed >= order.firstSeed() + order.count()) {
                return;
            }
            Simulation.Result result = Simulation.run(SimulationPlan.of(seed), false);
            if (!result.violations().isEmpty()) {
                broken.set(Optional.of(result.plan()));
            }
            count(result);
        }
    }

    private synchronized void count(Simulation.Result result) {
        long now = System.nanoTime();
        tally = tally.plus(result, Duration.ofNanos(now - startNanos));
        if (now - shownNanos > PROGRESS_NANOS) {
            shownNanos = now;
            progress.accept(tally);
        }
    }
}
