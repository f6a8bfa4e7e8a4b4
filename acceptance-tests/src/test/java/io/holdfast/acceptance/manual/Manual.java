package io.holdfast.acceptance.manual;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The Markdown pages of the repository that users and contributors read. */
final class Manual {
    private static final List<String> PAGES = List.of(
            "README.md",
            "CONTRIBUTING.md",
            "examples/README.md",
            "config/README.md",
            "jepsen-tests/cases.md",
            "spec/README.md");

    private Manual() {}

    /** {@return the text of each page by its path from the root of the repository} */
    static Map<String, String> pages() {
        Map<String, String> pages = new TreeMap<>();
        try (Stream<Path> docs = Files.walk(NamedTests.ROOT.resolve("docs"))) {
            Stream.concat(docs, PAGES.stream().map(NamedTests.ROOT::resolve))
                    .filter(it -> it.toString().endsWith(".md"))
                    .forEach(it -> pages.put(NamedTests.ROOT.relativize(it).toString(), read(it)));
            return pages;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String read(Path page) {
        try {
            return Files.readString(page);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
