package io.holdfast.bench.features;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * One feature at one interface.
 *
 * @param name the interface, a colon, and the feature
 * @param unit that of its figures; a smaller figure is better
 * @param holdfast measures Holdfast
 * @param peers measure the other lock services that have such a feature
 */
record FeatureRow(String name, String unit, Side holdfast, List<Side> peers) {
    /** Measures for about some seconds. */
    @FunctionalInterface
    interface Probe {
        double measure(double seconds) throws Exception;
    }

    /** A lock service with its client. */
    record Side(String name, Probe probe) {}

    /** The median of the rounds of a side. */
    record Figure(String side, double value) {}

    /** The figure of Holdfast and the best of the peers. A side that has failed has none. */
    record Compared(FeatureRow row, Optional<Figure> holdfast, Optional<Figure> peer) {
        /** The largest gap comes first, and the rows without one come last. */
        static final Comparator<Compared> BY_GAP =
                Comparator.comparing((Compared it) -> it.gap().orElse(0.0)).reversed();

        /** {@return how many times as much Holdfast needs} */
        Optional<Double> gap() {
            return holdfast.flatMap(own -> peer.map(other -> own.value() / other.value()));
        }
    }

    /** Measures the sides in turn. A first, shorter round warms the clients, and does not count. */
    Compared measure(int rounds, double seconds, Consumer<String> problems) throws InterruptedException {
        Map<Side, List<Double>> values = new LinkedHashMap<>();
        Stream.concat(Stream.of(holdfast), peers.stream()).forEach(side -> values.put(side, new ArrayList<>()));
        for (int round = 0; round <= rounds; round++) {
            for (Side side : List.copyOf(values.keySet())) {
                try {
                    double value = side.probe().measure(round == 0 ? seconds / 2 : seconds);
                    if (round > 0) {
                        values.computeIfAbsent(side, it -> new ArrayList<>()).add(value);
                    }
                } catch (InterruptedException e) {
                    throw e;
                } catch (Exception e) {
                    values.remove(side);
                    problems.accept(name + ": no figure for " + side.name() + ": " + e.getMessage());
                }
            }
        }
        return new Compared(
                this,
                figure(holdfast, values),
                peers.stream()
                        .flatMap(side -> figure(side, values).stream())
                        .min(Comparator.comparingDouble(Figure::value)));
    }

    private static Optional<Figure> figure(Side side, Map<Side, List<Double>> values) {
        return Optional.ofNullable(values.get(side)).map(it -> new Figure(side.name(), median(it)));
    }

    static double median(List<Double> values) {
        List<Double> sorted = values.stream().sorted().toList();
        return (sorted.get((sorted.size() - 1) / 2) + sorted.get(sorted.size() / 2)) / 2;
    }
}
