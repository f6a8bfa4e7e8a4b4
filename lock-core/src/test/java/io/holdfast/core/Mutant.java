package io.holdfast.core;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * One block of a {@code mutants.list}: a change of a module that breaks one rule.
 *
 * @param module the folder of the module
 * @param rule the broken behaviour
 * @param file the name of the source file that is changed
 * @param tests the simple names of the test classes, of which one must fail
 * @param original the text that is replaced
 * @param changed the text that replaces it
 */
public record Mutant(Path module, String rule, String file, List<String> tests, String original, String changed) {
    private static final Path MAIN = Path.of("src", "main", "java");
    private static final Path TESTS = Path.of("src", "test", "java");

    /** {@return the mutants of a module, in the order of their list} */
    public static List<Mutant> all(Path module, Path list) throws IOException {
        List<Mutant> all = new ArrayList<>();
        for (String block :
                Files.readString(list).replaceAll("(?m)^#.*\\R", "").strip().split("\\R{2,}", -1)) {
            List<String> lines = block.lines().toList();
            if (lines.size() != 4 || !lines.get(1).matches("\\w+\\.java \\w+(,\\w+)*")) {
                throw new IllegalStateException(list + ": a block must have the four lines that the head of"
                        + " build-tools/mutants.list describes, but one is:\n" + block);
            }
            List<String> names = List.of(lines.get(1).split("[ ,]", -1));
            all.add(new Mutant(
                    module,
                    lines.get(0),
                    names.getFirst(),
                    names.subList(1, names.size()),
                    lines.get(2),
                    lines.get(3)));
        }
        return all;
    }

    /** {@return the changed source file} The original text must occur exactly once; its line breaks do not count. */
    public String source() throws IOException {
        String source = Files.readString(find(MAIN, file));
        Matcher place = Pattern.compile(Arrays.stream(original.strip().split(" +", -1))
                        .map(Pattern::quote)
                        .collect(Collectors.joining("\\s*")))
                .matcher(source);
        long count = place.results().count();
        if (count != 1) {
            throw outdated(file + " must contain this text once, but contains it " + count + " times: " + original);
        }
        return place.replaceFirst(Matcher.quoteReplacement(changed));
    }

    /** {@return the full names of its test classes} */
    public List<String> testClasses() throws IOException {
        List<String> classes = new ArrayList<>();
        for (String test : tests) {
            String path = module.resolve(TESTS)
                    .relativize(find(TESTS, test + ".java"))
                    .toString();
            classes.add(path.replaceFirst("\\.java$", "").replaceAll("[/\\\\]", "."));
        }
        return classes;
    }

    private Path find(Path folder, String name) throws IOException {
        try (Stream<Path> files = Files.walk(module.resolve(folder))) {
            return files.filter(path -> path.endsWith(name))
                    .findFirst()
                    .orElseThrow(() -> outdated(folder + " contains no " + name));
        }
    }

    private IllegalStateException outdated(String reason) {
        return new IllegalStateException("the mutants of " + module + " are outdated at \"" + rule + "\": " + reason);
    }
}
