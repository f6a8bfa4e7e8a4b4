package io.holdfast.acceptance.manual;

import io.holdfast.support.Checkout;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The tests that a page names, as {@code `AbcTest`} or {@code `AbcTest.what_is_true`}. */
final class NamedTests {
    static final Path ROOT = Checkout.ROOT;

    private static final Pattern TEST = Pattern.compile("`(\\w*[a-z](?:Test|IT|Properties))(?:\\.(\\w+))?`");
    private static final Pattern MODULE = Pattern.compile("<module>(.*)</module>");

    private NamedTests() {}

    /** {@return all tests that a page names} */
    static Stream<MatchResult> in(String page) {
        return TEST.matcher(page).results();
    }

    /** {@return the tests that a page names but that do not exist} */
    static Stream<String> missingIn(String page) {
        Map<String, String> tests = tests();
        return in(page).filter(named -> !exists(named, tests.getOrDefault(named.group(1), "")))
                .map(MatchResult::group);
    }

    private static boolean exists(MatchResult named, String source) {
        return (source.contains("class " + named.group(1)) || source.contains("record " + named.group(1)))
                && (named.group(2) == null || source.contains(" " + named.group(2) + "("));
    }

    private static Map<String, String> tests() {
        Map<String, String> tests = new TreeMap<>();
        try {
            MODULE.matcher(Files.readString(ROOT.resolve("pom.xml")))
                    .results()
                    .map(module -> ROOT.resolve(module.group(1)))
                    // Some classes of the product end in Properties too.
                    .flatMap(module -> Stream.of(module.resolve("src/test/java"), module.resolve("src/main/java")))
                    .filter(Files::isDirectory)
                    // Some modules have tests of the same name.
                    .forEach(folder ->
                            sources(folder).forEach((name, source) -> tests.merge(name, source, String::concat)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return tests;
    }

    /** {@return each file's text by its class} */
    static Map<String, String> sources(Path folder) {
        try (Stream<Path> files = Files.walk(folder)) {
            Map<String, String> sources = new TreeMap<>();
            for (Path file : files.filter(it -> it.toString().endsWith(".java")).toList()) {
                sources.put(String.valueOf(file.getFileName()).replace(".java", ""), Files.readString(file));
            }
            return sources;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
