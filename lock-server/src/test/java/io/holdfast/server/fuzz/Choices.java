package io.holdfast.server.fuzz;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;

/**
 * The named decisions of the generators, such as {@code data=set; count=3000}. They determine an input, so a search can
 * keep an input and vary it. A decision that is not given is random.
 */
final class Choices implements RandomGenerator {
    private final Map<String, String> given = new LinkedHashMap<>();
    private final Map<String, String> made = new LinkedHashMap<>();
    private final Random random;
    private int draws;

    Choices(String decisions, Random random) {
        this.random = random;
        for (String decision : decisions.split("; ", -1)) {
            int equals = decision.indexOf('=');
            if (equals > 0) {
                given.put(decision.substring(0, equals), decision.substring(equals + 1));
            }
        }
    }

    /** {@return these decisions without one to three of them} */
    static Choices varied(String decisions, Random random) {
        Choices varied = new Choices(decisions, random);
        List<String> names = new ArrayList<>(varied.given.keySet());
        for (int i = random.nextInt(3); i >= 0; i--) {
            varied.given.remove(names.get(random.nextInt(names.size())));
        }
        return varied;
    }

    String pick(String name, List<String> options) {
        return made.computeIfAbsent(name, it -> {
            String wanted = given.get(name);
            return wanted != null && options.contains(wanted) ? wanted : options.get(random.nextInt(options.size()));
        });
    }

    String pick(String name, String... options) {
        return pick(name, Arrays.asList(options));
    }

    /** A given number need not be one of the options. */
    int number(String name, int... options) {
        return Integer.parseInt(made.computeIfAbsent(
                name, it -> given.getOrDefault(name, Integer.toString(options[random.nextInt(options.length)]))));
    }

    /** {@return true in one of four cases} */
    boolean sometimes(String name) {
        return pick(name, "yes", "no", "no", "no").equals("yes");
    }

    /** {@return a different text for each number, all of one kind and not much longer than {@code most}} */
    IntFunction<String> texts(String name, int most) {
        String kind =
                pick(name, "short", "integer", "20 digits", "decimal", "equal hash", "prefix", "digits", "umlauts");
        int length = List.of("prefix", "digits", "umlauts").contains(kind)
                ? Math.min(most, number(name + " length", 40, 200, 4_000, 60_000))
                : 0;
        String prefix = switch (kind) {
            case "integer" -> "1";
            case "20 digits" -> "9".repeat(13);
            case "prefix" -> "a".repeat(length);
            case "digits" -> "7".repeat(length);
            case "umlauts" -> "\u00c3\u00a4".repeat(length / 4);
            default -> "k";
        };
        return i -> switch (kind) {
            case "equal hash" -> withEqualHash(i);
            case "decimal" -> "2." + (22_250_738_585_072_011L + i) + "e-308";
            default -> prefix + (1_000_000 + i);
        };
    }

    private static String withEqualHash(int number) {
        StringBuilder text = new StringBuilder();
        for (int bit = 17; bit >= 0; bit--) {
            text.append((number >> bit & 1) == 0 ? "Aa" : "BB");
        }
        return text.toString();
    }

    // The generators of the fuzzer draw numbers without names.

    @Override
    public int nextInt(int bound) {
        String name = "#" + draws++;
        int number = Integer.parseInt(given.getOrDefault(name, Integer.toString(random.nextInt(bound)))) % bound;
        made.put(name, Integer.toString(number));
        return number;
    }

    @Override
    public boolean nextBoolean() {
        return nextInt(2) == 1;
    }

    @Override
    public long nextLong() {
        return nextInt(Integer.MAX_VALUE);
    }

    @Override
    public String toString() {
        return made.entrySet().stream().map(Object::toString).collect(Collectors.joining("; "));
    }
}
