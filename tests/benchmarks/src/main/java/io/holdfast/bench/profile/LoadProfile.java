package io.holdfast.bench.profile;

import io.holdfast.bench.load.BenchResult;
import io.holdfast.bench.load.BenchWorkload;
import io.holdfast.bench.profile.Costs.Cost;
import java.time.Instant;
import java.util.Comparator;
import java.util.Formatter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The resources that all nodes together used under one load.
 *
 * @param system the lock service
 * @param workload the {@link BenchWorkload#id id} of the workload
 * @param clients the number of callers; for fixed-rate the locks a second
 * @param pairs the number of locks that were acquired and released
 * @param figures the costs of one such pair, or of one log entry, by name; each name contains the unit
 * @param threadPercent the share of each thread in the processor time; threads whose names differ only in a number are
 *     one
 * @param cpu the code that used most processor time. The threads for compilation and garbage collection have no samples
 * @param memory the code that allocated most memory
 */
record LoadProfile(
        String system,
        String workload,
        int clients,
        long pairs,
        Map<String, Double> figures,
        Map<String, Double> threadPercent,
        List<Cost> cpu,
        List<Cost> memory) {
    private static final int SHOWN = 5;
    private static final int KEPT = 40;

    /** What was measured around one load. */
    record Measurement(
            BenchResult result,
            double seconds,
            Instant begin,
            Instant end,
            NodeCounters used,
            long entries,
            Optional<Long> messages) {}

    static LoadProfile of(Measurement load, Recordings.Sums recorded) {
        long pairs = Math.round(load.result.values().getOrDefault("pairsPerSecond", 0.0) * load.seconds);
        double perPair = 1.0 / Math.max(1, pairs);
        double perEntry = 1.0 / Math.max(1, load.entries);
        NodeCounters used = load.used;
        Map<String, Double> figures = new LinkedHashMap<>();
        long compilation = used.cpuNanos().getOrDefault(NodeCounters.COMPILATION, 0L);
        figures.put("cpuMicrosPerPair", (used.totalCpuNanos() - compilation) / 1e3 * perPair);
        figures.put("compilationMicrosPerPair", compilation / 1e3 * perPair);
        figures.put("allocatedBytesPerPair", recorded.allocatedBytes.total() * perPair);
        figures.put("contextSwitchesPerPair", used.switches() * perPair);
        figures.put("readsAndWritesPerPair", used.calls() * perPair);
        figures.put("entriesPerPair", load.entries * perPair);
        load.messages.ifPresent(count -> figures.put("nodeMessagesPerPair", count * perPair));
        figures.put("pairsPerEntry", pairs * perEntry);
        figures.put("diskSyncsPerEntry", recorded.diskSyncs * perEntry);
        figures.put("fileBytesPerEntry", recorded.fileBytes * perEntry);
        figures.put("gcPausePercent", 100 * recorded.pauses.toNanos() / (load.seconds * 1e9));
        figures.put("longestGcPauseMs", recorded.longestPause.toNanos() / 1e6);
        Map<String, Double> threads = new TreeMap<>();
        used.cpuNanos().forEach((thread, nanos) -> threads.put(thread, 100.0 * nanos / used.totalCpuNanos()));
        return new LoadProfile(
                load.result.system(),
                load.result.workload(),
                load.result.clients(),
                pairs,
                figures,
                threads,
                recorded.cpuSamples.largest(KEPT),
                recorded.allocatedBytes.largest(KEPT));
    }

    /** {@return the profile as text, with the five largest costs of each kind} */
    String text() {
        Formatter text = new Formatter(Locale.ROOT);
        String unit = workload.equals(BenchWorkload.FIXED_RATE.id()) ? "a second" : "callers";
        text.format("%s, %s, %d %s: %,d locks%n", system, BenchWorkload.of(workload), clients, unit, pairs);
        figures.forEach((name, value) -> text.format("  %-26s %,12.2f%n", name, value));
        text.format("  processor time by thread%n");
        threadPercent.entrySet().stream()
                .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
                .limit(2 * SHOWN)
                .forEach(it -> text.format("    %5.1f %%  %s%n", it.getValue(), it.getKey()));
        text.format("  processor time by code%n");
        add(text, cpu);
        text.format("  allocated memory by code%n");
        add(text, memory);
        return text.toString();
    }

    private static void add(Formatter text, List<Cost> costs) {
        costs.stream()
                .limit(SHOWN)
                .forEach(it -> text.format("    %5.1f %%  %s, mostly in %s%n", it.percent(), it.code(), it.mostly()));
    }
}
