package io.holdfast.bench.profile;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Adds up samples by the code that caused them. */
final class Costs {
    private static final String OWN = "io.holdfast.";

    /** The libraries by the beginning of their class names. The first one that fits counts. */
    private static final List<Map.Entry<String, String>> LIBRARIES = List.of(
            Map.entry("com.google.protobuf.", "protobuf"),
            Map.entry("org.apache.ratis.thirdparty.com.google.protobuf.", "protobuf"),
            Map.entry("org.apache.ratis.", "Ratis"),
            Map.entry("io.grpc.", "gRPC"),
            Map.entry("io.netty.", "Netty"),
            Map.entry("org.rocksdb.", "RocksDB"));

    /** For each code, the samples by their innermost method. */
    private final Map<String, Map<String, Double>> samples = new HashMap<>();

    private double total;

    /**
     * One cost.
     *
     * @param code the innermost method of Holdfast, and the library that it has called; only the library if Holdfast
     *     has not called it
     * @param percent its share of all samples
     * @param mostly the method that most of its samples were in
     */
    record Cost(String code, double percent, String mostly) {}

    /** Adds a sample with the methods of its stack, with the innermost first. */
    void add(List<String> methods, double weight) {
        total += weight;
        samples.computeIfAbsent(code(methods), code -> new HashMap<>())
                .merge(methods.isEmpty() ? "" : shortName(methods.get(0)), weight, Double::sum);
    }

    double total() {
        return total;
    }

    /** {@return the largest costs, with the largest first} */
    List<Cost> largest(int count) {
        List<Cost> costs = new ArrayList<>();
        samples.forEach((code, methods) -> {
            double weight = methods.values().stream().mapToDouble(it -> it).sum();
            String mostly = methods.entrySet().stream()
                    .max(Map.Entry.comparingByValue())
                    .orElseThrow()
                    .getKey();
            costs.add(new Cost(code, 100 * weight / total, mostly));
        });
        return costs.stream()
                .sorted(Comparator.comparingDouble(Cost::percent).reversed())
                .limit(count)
                .toList();
    }

    private static String code(List<String> methods) {
        String library = "";
        for (String method : methods) {
            if (method.startsWith(OWN)) {
                return library.isEmpty() ? shortName(method) : shortName(method) + " → " + library;
            }
            if (library.isEmpty()) {
                library = LIBRARIES.stream()
                        .filter(it -> method.startsWith(it.getKey()))
                        .findFirst()
                        .map(Map.Entry::getValue)
                        .orElse("");
            }
        }
        return library.isEmpty() ? "JDK" : library;
    }

    /** {@return a method with its class, but without the package. A lambda is named as the method that contains it} */
    private static String shortName(String method) {
        int name = method.lastIndexOf('.');
        return method.substring(method.lastIndexOf('.', name - 1) + 1).replaceAll("lambda\\$(\\w+)\\$\\d+", "$1");
    }
}
