package io.holdfast.bench.load;

import io.holdfast.bench.system.BenchCaller;
import io.holdfast.bench.system.CallerThreads;
import io.holdfast.bench.system.LockSystem;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.awaitility.Awaitility;

/** Runs workloads on one lock service that has just started. Used by one thread. */
public final class WorkloadRun {
    private static final int HOT_CLIENTS = 32;
    private static final int KILL_CLIENTS = 16;
    private static final int CLIENTS = 64;
    private static final int OWN_NAMES = 16;
    private static final int LEASE_TTL_SECONDS = 10;

    /** Longer than the outage of any of the lock services. */
    private static final int KILL_SECONDS = 12;

    private static final int SNAPSHOT_CHANGES = 10_000;

    private static final int HOLDERS = 1_000;

    /** A small number, so that acquiring these locks does not warm up the nodes. */
    private static final int COLD_HOLDERS = 100;

    /** Enough for an open loop to reach its rate, after a closed one has warmed up the code. */
    private static final int SETTLE_SECONDS = 3;

    private static final int WARM_UP_CLIENTS = 16;
    private static final List<Integer> QUIET_MINUTES = List.of(1, 10);

    private final String name;
    private final LockSystem system;
    private final Sizes sizes;
    private final Consumer<BenchResult> results;
    private final Runnable onMeasure;
    private final WarmUp warmUp;

    /**
     * Prepares the workloads.
     *
     * @param name the name of the lock service
     * @param system the lock service
     * @param sizes the sizes of the workloads
     * @param results gets each result at once
     * @param onMeasure is called after the warm-up of distinct-names, one-lock and fixed-rate, when the measurement
     *     begins
     */
    public WorkloadRun(String name, LockSystem system, Sizes sizes, Consumer<BenchResult> results, Runnable onMeasure) {
        this.name = name;
        this.system = system;
        this.sizes = sizes;
        this.results = results;
        this.onMeasure = onMeasure;
        this.warmUp = WarmUp.of(system, sizes);
    }

    /**
     * Runs a workload that {@linkplain BenchWorkload#suits suits} the lock service.
     *
     * @throws Exception if the lock service fails completely
     */
    public void run(BenchWorkload workload) throws Exception {
        switch (workload) {
            case DISTINCT_NAMES -> distinctNames();
            case ONE_LOCK -> hotName();
            case RENEWALS -> keptLeases((LockSystem.Leases) system);
            case LEADER_KILL -> killedLeaders((LockSystem.Leader) system);
            case EXPIRY -> tell(workload, 1, new ExpiryLag(system, (LockSystem.Leases) system).run(sizes.samples()));
            case FIXED_RATE -> openLoop();
            case MASS_EXPIRY -> massExpiry((LockSystem.Filling) system);
            case READS -> reads((LockSystem.Reads) system);
            case GROWTH -> growth((LockSystem.Filling) system);
            case OVERLOAD -> overload((LockSystem.Leases) system);
            case CROWDED_PORTS -> crowdedPorts((LockSystem.Crowded) system);
            case COLD_START -> coldStart((LockSystem.Leases) system);
            case RANDOM_ARRIVALS -> randomArrivals();
            case QUIET_CLUSTER -> quietCluster();
            case FAILOVER -> failovers(new Failover((LockSystem.Leader) system));
            case WAITERS -> waitingCallers((LockSystem.Filling) system);
        }
    }

    private void tell(BenchWorkload workload, int clients, Map<String, Double> values) {
        results.accept(new BenchResult(name, workload.id(), clients, values));
    }

    private void distinctNames() throws Exception {
        for (int clients : sizes.clients()) {
            tell(BenchWorkload.DISTINCT_NAMES, clients, measurePairs(clients, WorkloadRun::ownName));
        }
    }

    private static String ownName(int caller, long round) {
        return "w1/" + caller + "/" + round % OWN_NAMES;
    }

    private void hotName() throws Exception {
        try (ClosedLoop loop = pairs(HOT_CLIENTS, (caller, round) -> "w2/hot")) {
            warmUp();
            onMeasure.run();
            CpuMeter cpu = new CpuMeter(system);
            LoadInterval interval = loop.measure(sizes.seconds());
            Map<String, Double> figures = interval.figures("pairsPerSecond");
            double pairsPerSecond = figures.getOrDefault("pairsPerSecond", 0.0);
            if (pairsPerSecond > 0) {
                figures.put("handOffMs", 1_000 / pairsPerSecond);
            }
            figures.put("unfairness", interval.unfairness());
            cpu.addTo(figures);
            warmUp.addTo(figures);
            tell(BenchWorkload.ONE_LOCK, HOT_CLIENTS, figures);
        }
    }

    private Map<String, Double> measurePairs(int clients, BiFunction<Integer, Long, String> names) throws Exception {
        try (ClosedLoop loop = pairs(clients, names)) {
            warmUp();
            onMeasure.run();
            CpuMeter cpu = new CpuMeter(system);
            LoadInterval interval = loop.measure(sizes.seconds());
            Map<String, Double> figures = interval.figures("pairsPerSecond");
            cpu.addTo(figures);
            warmUp.addTo(figures);
            return figures;
        }
    }

    /** Starts callers that acquire and release locks. The time to acquire a lock is measured. */
    private ClosedLoop pairs(int clients, BiFunction<Integer, Long, String> names) throws Exception {
        return ClosedLoop.start(clients, number -> {
            BenchCaller caller = system.caller(number);
            return round -> {
                String lock = names.apply(number, round);
                long asked = System.nanoTime();
                Object hold = caller.acquire(lock);
                long granted = System.nanoTime();
                caller.release(lock, hold);
                return granted - asked;
            };
        });
    }

    /** Waits while a closed loop runs. */
    private void warmUp() throws InterruptedException {
        if (!warmUp.await()) {
            System.err.println("holdfast-bench: the compilers were not quiet after " + sizes.warmSeconds() + " s with "
                    + name + ", so its next figure can be too slow; raise --max-warm");
        }
    }

    /** {@return the seconds at the start of an open loop that do not count} Its low rate would never be compiled. */
    private int warmUpForOpenLoop() throws Exception {
        if (!sizes.warmsUntilQuiet()) {
            return sizes.warmSeconds();
        }
        try (ClosedLoop loop = pairs(WARM_UP_CLIENTS, WorkloadRun::ownName)) {
            warmUp();
            var unused = loop.measure(0);
        }
        return SETTLE_SECONDS;
    }

    private void keptLeases(LockSystem.Leases leases) throws Exception {
        LockSystem.Leases.Lost lost = leases.keep(sizes.leases(), LEASE_TTL_SECONDS);
        // By then, each lease has been renewed once.
        Thread.sleep(TimeUnit.SECONDS.toMillis(LEASE_TTL_SECONDS) / 2);
        CpuMeter cpu = new CpuMeter(system);
        Thread.sleep(TimeUnit.SECONDS.toMillis(Math.max(sizes.seconds(), LEASE_TTL_SECONDS)));
        Map<String, Double> figures = new LinkedHashMap<>();
        figures.put("lost", (double) lost.count());
        cpu.addTo(figures);
        tell(BenchWorkload.RENEWALS, sizes.leases(), figures);
    }

    private void killedLeaders(LockSystem.Leader leader) throws Exception {
        try (ClosedLoop loop = pairs(KILL_CLIENTS, (caller, round) -> "w4/" + caller + "/" + round)) {
            for (int kill = 0; kill < sizes.kills(); kill++) {
                warmUp();
                Thread killer = Thread.ofPlatform().name("killer").unstarted(() -> {
                    try {
                        leader.leadership().kill();
                    } catch (Exception e) {
                        throw new IllegalStateException("cannot kill the leader", e);
                    }
                });
                killer.start();
                LoadInterval interval = loop.measureOutage(KILL_SECONDS, () -> !killer.isAlive());
                killer.join();
                Map<String, Double> figures = new LinkedHashMap<>();
                figures.put("outageMs", interval.longestGapNanos() / 1e6);
                figures.put("errors", (double) interval.errors());
                tell(BenchWorkload.LEADER_KILL, KILL_CLIENTS, figures);
                leader.revive();
            }
        }
    }

    private void failovers(Failover failover) throws Exception {
        for (int kill = 0; kill < sizes.kills(); kill++) {
            tell(BenchWorkload.FAILOVER, 1, failover.run());
        }
    }

    private void openLoop() throws Exception {
        LoadInterval interval = new OpenLoop(system, sizes.rate()).run(warmUpForOpenLoop(), sizes.seconds(), onMeasure);
        Map<String, Double> figures = interval.figures("pairsPerSecond");
        figures.put("p999Ms", interval.millis(99.9));
        tell(BenchWorkload.FIXED_RATE, sizes.rate(), figures);
    }

    private void randomArrivals() throws Exception {
        int warmSeconds = sizes.warmsUntilQuiet()
                ? warmUpForOpenLoop()
                : (int) warmUp.nextFixedTime().toSeconds();
        LoadInterval interval =
                new OpenLoop(system, Arrivals.random(sizes.rate())).run(warmSeconds, sizes.seconds(), onMeasure);
        tell(BenchWorkload.RANDOM_ARRIVALS, sizes.rate(), interval.figures("pairsPerSecond"));
    }

    /** Measures a service that has had no other load, after one minute and after ten. */
    private void quietCluster() throws Exception {
        Map<String, Double> figures = new LinkedHashMap<>();
        long began = System.nanoTime();
        for (int minutes : QUIET_MINUTES) {
            long left = TimeUnit.MINUTES.toSeconds(minutes) - TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - began);
            LoadInterval interval = new OpenLoop(system, Arrivals.random(sizes.rate()))
                    .run((int) Math.max(0, left), sizes.seconds(), () -> {});
            figures.put("p50Minute" + minutes + "Ms", interval.millis(50));
            figures.put("p99Minute" + minutes + "Ms", interval.millis(99));
            figures.merge("errors", (double) interval.errors(), Double::sum);
        }
        tell(BenchWorkload.QUIET_CLUSTER, sizes.rate(), figures);
    }

    /** Measures a warm service, and then the first seconds of a new one. The callers' process is warm for both. */
    private void coldStart(LockSystem.Leases leases) throws Exception {
        double warmP99 = new OpenLoop(system, sizes.rate())
                .run(warmUpForOpenLoop(), sizes.seconds(), () -> {})
                .millis(99);
        system.stop();
        system.start();
        warmUp.restart();
        LockSystem.Leases.Lost lost = leases.keep(COLD_HOLDERS, LEASE_TTL_SECONDS);
        Map<String, Double> figures = new OpenLoop(system, sizes.rate())
                .run(0, sizes.seconds(), onMeasure)
                .figures("pairsPerSecond");
        figures.put("p99WarmMs", warmP99);
        figures.put("lost", (double) lost.count());
        tell(BenchWorkload.COLD_START, sizes.rate(), figures);
    }

    /** Lets many leases expire together, while other clients acquire and release locks. */
    private void massExpiry(LockSystem.Filling filling) throws Exception {
        int calmSeconds = 5;
        // Enough time to acquire two thousand locks per second, and for the measurement before the end.
        long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(sizes.leases()) / 2 + TimeUnit.SECONDS.toNanos(20);
        filling.fill("w7/", sizes.leases(), end);
        try (ClosedLoop loop = pairs(CLIENTS, WorkloadRun::ownName)) {
            TimeUnit.NANOSECONDS.sleep(end - System.nanoTime() - TimeUnit.SECONDS.toNanos(calmSeconds + 1));
            LoadInterval before = loop.measure(calmSeconds);
            TimeUnit.NANOSECONDS.sleep(end - System.nanoTime());
            CompletableFuture<Double> gone = CompletableFuture.supplyAsync(() -> {
                Awaitility.await("all leases have expired")
                        .pollInterval(50, TimeUnit.MILLISECONDS)
                        .atMost(60, TimeUnit.SECONDS)
                        .until(() -> filling.leases() <= CLIENTS);
                return (System.nanoTime() - end) / 1e6;
            });
            LoadInterval during = loop.measure(2);
            Map<String, Double> figures = new LinkedHashMap<>();
            figures.put("p99Ms", during.millis(99));
            figures.put("p99BeforeMs", before.millis(99));
            figures.put("ratio", during.millis(99) / before.millis(99));
            figures.put("allExpiredWithinMs", gone.get());
            tell(BenchWorkload.MASS_EXPIRY, sizes.leases(), figures);
        }
    }

    private void reads(LockSystem.Reads reads) throws Exception {
        BenchCaller holder = system.caller(0);
        Object hold = holder.acquire("w8");
        Map<String, Double> figures = readInALoop(round -> reads.read("w8"));
        readInALoop(round -> reads.readStale("w8"))
                .forEach((figure, value) ->
                        figures.put("stale" + Character.toUpperCase(figure.charAt(0)) + figure.substring(1), value));
        tell(BenchWorkload.READS, CLIENTS, figures);
        holder.release("w8", hold);
    }

    /** A read of a lock. */
    @FunctionalInterface
    private interface Read {
        void at(long round) throws Exception;
    }

    private Map<String, Double> readInALoop(Read read) throws Exception {
        try (ClosedLoop loop = ClosedLoop.start(CLIENTS, number -> round -> {
            long asked = System.nanoTime();
            read.at(round);
            return System.nanoTime() - asked;
        })) {
            warmUp();
            return loop.measure(sizes.seconds()).figures("readsPerSecond");
        }
    }

    private void growth(LockSystem.Filling filling) throws Exception {
        int present = 0;
        for (int leases : sizes.growth()) {
            long end = System.nanoTime() + TimeUnit.HOURS.toNanos(3);
            filling.fill("w9/" + leases + "/", Math.max(0, leases - present), end);
            present = Math.max(present, leases);
            Map<String, Double> figures = measurePairs(CLIENTS, WorkloadRun::ownName);
            var unused = filling.snapshot();
            filling.fill("w9/more/" + leases + "/", SNAPSHOT_CHANGES, end);
            present += SNAPSHOT_CHANGES;
            figures.put("snapshotMs", filling.snapshot());
            tell(BenchWorkload.GROWTH, leases, figures);
        }
    }

    /** Measures whether clients keep their leases while more and more callers want other locks. */
    private void overload(LockSystem.Leases leases) throws Exception {
        LockSystem.Leases.Lost lost = leases.keep(HOLDERS, LEASE_TTL_SECONDS);
        for (int clients : sizes.clients()) {
            Map<String, Double> figures = measurePairs(clients, WorkloadRun::ownName);
            figures.put("lost", (double) lost.count());
            tell(BenchWorkload.OVERLOAD, clients, figures);
        }
    }

    /** Measures a steady load alone, and then beside useless connections. */
    private void crowdedPorts(LockSystem.Crowded crowded) throws Exception {
        LockSystem.Leases.Lost lost = crowded.keep(HOLDERS, LEASE_TTL_SECONDS);
        for (LockSystem.CrowdedPort port : crowded.ports()) {
            results.accept(new BenchResult(
                    name + ":" + port.name(),
                    BenchWorkload.CROWDED_PORTS.id(),
                    Crowd.IDLE + Crowd.SLOW + Crowd.LARGE,
                    crowdedPort(port, lost)));
        }
    }

    private Map<String, Double> crowdedPort(LockSystem.CrowdedPort port, LockSystem.Leases.Lost lost) throws Exception {
        double before = new OpenLoop(system, sizes.rate())
                .run(warmUpForOpenLoop(), sizes.seconds(), onMeasure)
                .millis(99);
        OptionalLong memory = ProcessMemory.residentBytes(system.servers());
        try (Crowd crowd = Crowd.open(port)) {
            LoadInterval during = new OpenLoop(system, sizes.rate()).run(0, sizes.seconds(), () -> {});
            Map<String, Double> figures = new LinkedHashMap<>();
            figures.put("p99Ms", during.millis(99));
            figures.put("p99BeforeMs", before);
            figures.put("ratio", during.millis(99) / before);
            figures.put("errors", (double) during.errors());
            figures.put("lost", (double) lost.count());
            OptionalLong crowdedMemory = ProcessMemory.residentBytes(system.servers());
            if (memory.isPresent() && crowdedMemory.isPresent()) {
                figures.put("moreMemoryMb", (crowdedMemory.getAsLong() - memory.getAsLong()) / 1e6);
            }
            figures.put("reopened", (double) crowd.reopened());
            figures.put("largeRequests", (double) crowd.answeredLargeRequests());
            return figures;
        }
    }

    /** Measures a steady load while more and more other callers wait for a lock that is never released. */
    private void waitingCallers(LockSystem.Filling filling) throws Exception {
        filling.fill("w13/", 1, System.nanoTime() + TimeUnit.HOURS.toNanos(3));
        long otherLeases = filling.leases();
        ExecutorService threads = Executors.newThreadPerTaskExecutor(CallerThreads.threads());
        List<Future<?>> waiters = new ArrayList<>();
        try {
            for (int count : new TreeSet<>(sizes.clients())) {
                while (waiters.size() < count) {
                    BenchCaller caller = system.caller(waiters.size());
                    waiters.add(threads.submit(() -> caller.acquire("w13/0")));
                    Thread.sleep(1); // all at once would be an overload, which overload measures
                }
                Awaitility.await("all callers wait")
                        .atMost(60, TimeUnit.SECONDS)
                        .until(() -> filling.leases() >= otherLeases + count);
                Map<String, Double> figures = new OpenLoop(system, sizes.rate())
                        .run(warmUpForOpenLoop(), sizes.seconds(), onMeasure)
                        .figures("pairsPerSecond");
                figures.put("failedWaiters", (double)
                        waiters.stream().filter(Future::isDone).count());
                tell(BenchWorkload.WAITERS, count, figures);
            }
        } finally {
            threads.shutdownNow();
            threads.close();
        }
    }
}
