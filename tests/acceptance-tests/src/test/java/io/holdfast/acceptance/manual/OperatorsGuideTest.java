package io.holdfast.acceptance.manual;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The manual explains every warning and error that a node can log, and names only tests that exist. */
class OperatorsGuideTest {
    private static final List<String> NODE = List.of("lock-server", "ratis-statemachine");

    private static final int MIN_QUOTED_CHARS = 24;

    private static final Pattern CALL = Pattern.compile("LOG\\.(?:warn|error)\\((.*?)\\);", Pattern.DOTALL);
    private static final Pattern JOINED = Pattern.compile("\"\\s*\\+\\s*\"");
    private static final Pattern LITERAL = Pattern.compile("\"((?:[^\"\\\\]|\\\\.)*)\"");

    @Test
    void every_warning_and_error_of_a_node_is_listed_in_the_manual() throws IOException {
        String guide = Files.readString(NamedTests.ROOT.resolve("docs/operators/errors.md"));
        Set<String> missing = new TreeSet<>();
        NODE.forEach(module -> NamedTests.sources(
                        NamedTests.ROOT.resolve(module).resolve("src/main/java"))
                .values()
                .forEach(source -> messages(source)
                        .filter(message -> !isListed(message, guide))
                        .forEach(missing::add)));

        assertThat(missing).isEmpty();
    }

    @Test
    void every_test_that_the_manual_names_exists() {
        String manual = String.join("\n", Manual.pages().values());

        assertThat(NamedTests.in(manual)).isNotEmpty();
        assertThat(NamedTests.missingIn(manual)).isEmpty();
    }

    /** The manual can shorten a long text to its first words, followed by an ellipsis. */
    private static boolean isListed(String message, String guide) {
        return guide.contains("`" + message + "`")
                || IntStream.range(MIN_QUOTED_CHARS, message.length())
                        .anyMatch(end -> guide.contains("`" + message.substring(0, end) + " …`"));
    }

    /** What the manual must show of a source: the texts of its warnings and errors, with an ellipsis for each value. */
    private static Stream<String> messages(String source) {
        return CALL.matcher(source)
                .results()
                .map(call -> JOINED.matcher(call.group(1)).replaceAll(""))
                .flatMap(call -> LITERAL.matcher(call).results())
                .map(OperatorsGuideTest::text)
                .filter(text -> !text.isEmpty());
    }

    private static String text(MatchResult literal) {
        return literal.group(1).replace("{}", "…").replace("\\\"", "\"").strip();
    }
}
