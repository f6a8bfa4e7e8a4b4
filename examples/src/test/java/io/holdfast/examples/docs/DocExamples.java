package io.holdfast.examples.docs;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Copies the examples of the documentation from source files that the build compiles and runs.
 * {@code build-tools/doc-examples} starts it.
 *
 * <p>An example is a fenced block after a line {@code <!-- source: FILE -->} or {@code <!-- source: FILE#NAME -->}. The
 * first takes the whole file, a Java file without its package declaration. The second takes the lines between {@code //
 * docs:begin NAME} and {@code // docs:end}. Uses the JDK only, so that it runs without a build.
 */
final class DocExamples {
    private static final Pattern MARKER = Pattern.compile("<!-- source: ([^#\\s]+)(?:#(\\S+))? -->");
    private static final String FENCE = "```";

    private DocExamples() {}

    /** Writes the examples into all pages. The argument is the root of the checkout. */
    public static void main(String[] arguments) throws IOException {
        Path root = Path.of(arguments[0]);
        for (Path page : pages(root)) {
            String text = Files.readString(page);
            String updated = updated(root, text);
            if (!updated.equals(text)) {
                Files.writeString(page, updated);
                System.out.println("updated " + root.relativize(page));
            }
        }
    }

    /** Returns all pages of the documentation. */
    static List<Path> pages(Path root) throws IOException {
        try (Stream<Path> docs = Files.walk(root.resolve("docs"));
                Stream<Path> others = Files.list(root)) {
            return Stream.concat(docs, others)
                    .filter(it -> it.toString().endsWith(".md"))
                    .sorted()
                    .toList();
        }
    }

    /** Returns a page with each marked example as its source has it. */
    static String updated(Path root, String page) throws IOException {
        List<String> lines = page.lines().toList();
        StringBuilder updated = new StringBuilder();
        for (int i = 0; i < lines.size(); i++) {
            updated.append(lines.get(i)).append('\n');
            Matcher marker = MARKER.matcher(lines.get(i));
            if (!marker.matches()) {
                continue;
            }
            int end = i + 2;
            while (end < lines.size() && !lines.get(end).equals(FENCE)) {
                end++;
            }
            if (end >= lines.size() || !lines.get(i + 1).startsWith(FENCE)) {
                throw new IllegalStateException("no fenced block follows " + lines.get(i));
            }
            updated.append(lines.get(i + 1)).append('\n');
            example(root, marker).forEach(line -> updated.append(line).append('\n'));
            updated.append(FENCE).append('\n');
            i = end;
        }
        return updated.toString();
    }

    /** Returns the numbers of the lines at which a Java example without a source begins. */
    static List<Integer> unmarked(String page) {
        List<String> lines = page.lines().toList();
        List<Integer> found = new ArrayList<>();
        for (int i = 0; i < lines.size(); i++) {
            if (lines.get(i).strip().startsWith(FENCE + "java")
                    && (i == 0 || !MARKER.matcher(lines.get(i - 1)).matches())) {
                found.add(i + 1);
            }
        }
        return found;
    }

    private static List<String> example(Path root, Matcher marker) throws IOException {
        List<String> source = Files.readAllLines(root.resolve(marker.group(1)));
        if (marker.group(2) == null) {
            boolean isJava = marker.group(1).endsWith(".java");
            return trimmed(source.stream()
                    .dropWhile(line -> isJava && !line.startsWith("package "))
                    .skip(isJava ? 1 : 0));
        }
        String begin = "// docs:begin " + marker.group(2);
        if (source.stream().map(String::strip).noneMatch(begin::equals)) {
            throw new IllegalStateException(marker.group(1) + " has no line \"" + begin + "\"");
        }
        return trimmed(source.stream()
                .dropWhile(line -> !line.strip().equals(begin))
                .skip(1)
                .takeWhile(line -> !line.strip().equals("// docs:end")));
    }

    /** Removes common indentation and empty lines at both ends. */
    private static List<String> trimmed(Stream<String> lines) {
        String text = lines.dropWhile(String::isBlank).collect(Collectors.joining("\n"));
        return text.stripIndent().stripTrailing().lines().toList();
    }
}
