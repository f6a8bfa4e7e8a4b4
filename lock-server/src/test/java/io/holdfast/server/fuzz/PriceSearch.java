package io.holdfast.server.fuzz;

import io.holdfast.server.fuzz.MeteredTable.Cost;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.ToDoubleFunction;

/**
 * Searches for the log entry with the most processor time and allocation for each charged unit (invariant I8). The
 * <em>price</em> of an entry is a multiple of what a unit of a plain {@code SET} costs in the same run.
 *
 * <p>The search keeps the worst input for each kind of step, and varies the worst of these. It ends with exit code 1 if
 * a price stays above its limit in repeated measurements, or if apply creates an exception of the JDK.
 *
 * <p>Arguments: the seed, the number of random inputs, the number of variations, and optionally a file with inputs to
 * start from. Without variations, the inputs do not depend on the measured times.
 */
@SuppressWarnings("SystemOut") // a program, whose output the test reads
final class PriceSearch {
    static final int MAX_TIME_PRICE = 60;
    static final int MAX_ALLOCATION_PRICE = 60;

    /** An input ends after this many units, so that the search does not spend its time on filling stores. */
    private static final long UNITS_PER_INPUT = 25_000_000;

    /** A price above the limit is measured again for this long, because the JVM first interprets new code. */
    private static final long CONFIRM_NANOS = 3_000_000_000L;

    /** Most random inputs are small, because these are quick. A variation can make them larger. */
    private static final String SMALL = "count=300; copies=300; other port=no";

    private static final String LARGE = "count=30000; other port=no";

    private static final long LONG_ENTRY_NANOS = 500_000_000;
    private static final int PLAIN_SAMPLES = 9;
    private static final int SHOWN = 12;

    private final Random random;
    private final int variations;
    private final Deque<Cost> plainSamples = new ArrayDeque<>();
    private final Map<String, Found> slowest = new TreeMap<>();
    private final Map<String, Found> largest = new TreeMap<>();
    private final Map<String, Found> faults = new TreeMap<>();
    private final long startedNanos = System.nanoTime();
    private double plainNanos;
    private double plainBytes;
    private int inputs;

    private record Found(String input, Cost cost, double time, double allocation) {
        @Override
        public String toString() {
            return String.format(
                    Locale.ROOT,
                    "%s: time %.1f, allocation %.1f (%d ms, %d MiB, %d units)%n    %s",
                    cost.step(),
                    time,
                    allocation,
                    cost.nanos() / 1_000_000,
                    cost.bytes() >> 20,
                    cost.units(),
                    input);
        }
    }

    private PriceSearch(long seed, int variations) {
        this.variations = variations;
        this.random = new Random(seed);
    }

    public static void main(String[] arguments) throws IOException {
        List<String> known = arguments.length > 3 ? Files.readAllLines(Path.of(arguments[3])) : List.of();
        PriceSearch search = new PriceSearch(Long.parseLong(arguments[0]), Integer.parseInt(arguments[2]));
        SortedSet<String> exceptions;
        try (JdkExceptions observer = new JdkExceptions()) {
            search.run(known, Integer.parseInt(arguments[1]));
            exceptions = observer.finish();
        }
        search.report();
        exceptions.forEach(it -> System.out.println("FAILED: " + it));
        boolean hasPassed = exceptions.isEmpty() && search.faults.isEmpty();
        System.out.println(hasPassed ? "passed" : "failed");
        System.exit(hasPassed ? 0 : 1);
    }

    private void run(List<String> known, int fresh) {
        for (int i = 0; i < 4 * PLAIN_SAMPLES; i++) {
            measurePlain();
        }
        for (int i = 0; i < fresh; i++) {
            examine(new Choices(i % 16 == 15 ? LARGE : SMALL, new Random(random.nextLong())));
        }
        for (String input : known) {
            if (!input.isBlank() && !input.startsWith("//")) {
                examine(new Choices(input, new Random(random.nextLong())));
                examine(Choices.varied(input, new Random(random.nextLong())));
            }
        }
        for (int i = 0; i < variations; i++) {
            if (i % 300 == 0) {
                measureSlowestAgain();
            }
            List<Found> ranked = i % 4 == 0 ? ranked(largest, Found::allocation) : ranked(slowest, Found::time);
            // Prefers the worst steps, but reaches all.
            Found parent = ranked.get((int) (ranked.size() * Math.pow(random.nextDouble(), 2)));
            examine(Choices.varied(parent.input, new Random(random.nextLong())));
        }
        if (variations > 0) {
            measureSlowestAgain();
        }
    }

    /** Replaces figures from a time when the JVM had not compiled their code yet. */
    private void measureSlowestAgain() {
        Set<String> measured = new TreeSet<>();
        while (true) {
            Optional<Found> next = ranked(slowest, Found::time).stream()
                    .limit(SHOWN)
                    .filter(it -> !measured.contains(it.cost.step()))
                    .findFirst();
            if (next.isEmpty()) {
                return;
            }
            String step = next.get().cost.step();
            String input = next.get().input;
            measured.add(step);
            measurePlain();
            measureAgain(input, measureAgain(input, List.of())).stream()
                    .filter(it -> it.step().equals(step))
                    .max(Comparator.comparingDouble(Cost::nanosPerUnit))
                    .ifPresent(it -> slowest.put(step, found(input, it)));
        }
    }

    private Found found(String input, Cost cost) {
        return new Found(input, cost, timePrice(cost), cost.bytesPerUnit() / plainBytes);
    }

    /** Takes the median of the latest samples, which have seen the same machine as the next input. */
    private void measurePlain() {
        MeteredTable table = new MeteredTable(cost -> false);
        table.fill("plain", MeteredTable.ENTRY_COMMANDS, i -> RedisLoad.encode(List.of("set", "key" + i, "value")));
        plainSamples.add(table.costs.getFirst());
        if (plainSamples.size() > PLAIN_SAMPLES) {
            plainSamples.removeFirst();
        }
        plainNanos = median(Cost::nanosPerUnit);
        plainBytes = median(Cost::bytesPerUnit);
    }

    private double median(ToDoubleFunction<Cost> figure) {
        return plainSamples.stream().mapToDouble(figure).sorted().toArray()[plainSamples.size() / 2];
    }

    private void examine(Choices choices) {
        if (++inputs % 10 == 0) {
            measurePlain();
        }
        List<Cost> costs = measure(choices);
        String input = choices.toString();
        if (costs.stream().anyMatch(it -> isFault(it) && faults.containsKey(it.step()))) {
            return;
        }
        if (variations > 0 && costs.stream().anyMatch(this::isClearlyWorse)) {
            costs = measureAgain(input, costs);
        }
        long spentNanos = 0;
        while (spentNanos < CONFIRM_NANOS && hasNewFault(costs)) {
            measurePlain();
            costs = measureAgain(input, costs);
            spentNanos += costs.stream().mapToLong(Cost::nanos).sum();
        }
        for (Cost cost : costs) {
            Found found = found(input, cost);
            if (isFault(cost) && faults.putIfAbsent(cost.step(), found) == null) {
                System.out.println("FAILED at input " + inputs + " after " + seconds() + " s: " + found);
            }
            slowest.merge(cost.step(), found, (old, it) -> it.time > old.time ? it : old);
            largest.merge(cost.step(), found, (old, it) -> it.allocation > old.allocation ? it : old);
        }
    }

    private List<Cost> measure(Choices choices) {
        long[] units = {0};
        MeteredTable table = new MeteredTable(cost -> {
            units[0] += cost.units();
            return units[0] > UNITS_PER_INPUT
                    || (isFault(cost) && (cost.nanos() > LONG_ENTRY_NANOS || faults.containsKey(cost.step())));
        });
        try {
            PriceInput.run(choices, table);
        } catch (RuntimeException | OutOfMemoryError | StackOverflowError e) {
            throw new IllegalStateException("input " + choices + " has failed", e);
        }
        return table.costs;
    }

    /** Noise only adds time, so the least figure of each entry is the best one. */
    private List<Cost> measureAgain(String input, List<Cost> before) {
        List<Cost> costs = new ArrayList<>(measure(new Choices(input, new Random(0))));
        for (int i = 0; i < Math.min(before.size(), costs.size()); i++) {
            costs.set(i, costs.get(i).least(before.get(i)));
        }
        return costs;
    }

    private double timePrice(Cost cost) {
        return cost.nanosPerUnit() / plainNanos;
    }

    private boolean isFault(Cost cost) {
        return timePrice(cost) > MAX_TIME_PRICE || cost.bytesPerUnit() / plainBytes > MAX_ALLOCATION_PRICE;
    }

    private boolean hasNewFault(List<Cost> costs) {
        return costs.stream().anyMatch(it -> isFault(it) && !faults.containsKey(it.step()));
    }

    private boolean isClearlyWorse(Cost cost) {
        Found worst = slowest.get(cost.step());
        return !faults.containsKey(cost.step())
                && timePrice(cost) > Math.max(MAX_TIME_PRICE / 6.0, worst == null ? 0 : worst.time);
    }

    /** {@return the steps that are no faults yet, the worst first} */
    private List<Found> ranked(Map<String, Found> worst, ToDoubleFunction<Found> price) {
        return worst.values().stream()
                .filter(it -> !faults.containsKey(it.cost.step()))
                .sorted(Comparator.comparingDouble(price).reversed())
                .toList();
    }

    private long seconds() {
        return (System.nanoTime() - startedNanos) / MeteredTable.SECOND;
    }

    private void report() {
        System.out.println(String.format(
                Locale.ROOT,
                "%d inputs in %d s; a plain unit takes %.1f ns and %.1f bytes",
                inputs,
                seconds(),
                plainNanos,
                plainBytes));
        System.out.println("The most time:");
        ranked(slowest, Found::time).stream().limit(SHOWN).forEach(System.out::println);
        System.out.println("The most allocation:");
        ranked(largest, Found::allocation).stream().limit(SHOWN / 2).forEach(System.out::println);
        System.out.println("Steps: " + slowest.keySet());
    }
}
