package io.holdfast.acceptance.manual;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The texts of the repository: the Markdown pages, and all other files that can refer to them. */
final class Manual {
    /** Folders that tools write. */
    private static final Pattern GENERATED =
            Pattern.compile("target|node_modules|build|venv|__pycache__|.*\\.egg-info|\\.(?!ci$|github$|mvn$).*");

    /** Files without text, and test data, which can be the unchanged output of a release. */
    private static final Pattern NO_SOURCE = Pattern.compile(".*\\.(png|jar|zip|gz)|.*/src/test/resources/.*");

    private Manual() {}

    /** {@return the text of each page by its path from the root of the repository} */
    static Map<String, String> pages() {
        return texts(path -> path.endsWith(".md"));
    }

    /** {@return the text of each page, source file, script and configuration, by its path} */
    static Map<String, String> sources() {
        return texts(path -> !NO_SOURCE.matcher(path).matches());
    }

    private static Map<String, String> texts(Predicate<String> isWanted) {
        Map<String, String> texts = new TreeMap<>();
        try {
            collect(NamedTests.ROOT, isWanted, texts);
            return texts;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void collect(Path folder, Predicate<String> isWanted, Map<String, String> texts) throws IOException {
        try (Stream<Path> files = Files.list(folder)) {
            for (Path file : files.toList()) {
                String path = NamedTests.ROOT.relativize(file).toString();
                if (Files.isRegularFile(file) && isWanted.test(path)) {
                    texts.put(path, new String(Files.readAllBytes(file), UTF_8));
                } else if (Files.isDirectory(file)
                        && !GENERATED
                                .matcher(String.valueOf(file.getFileName()))
                                .matches()) {
                    collect(file, isWanted, texts);
                }
            }
        }
    }
}
