package io.holdfast.acceptance.manual;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Checks that the links of the manual are valid, and that its references contain every command, metric and error. */
class ManualTest {
    private static final Pattern CODE_BLOCK = Pattern.compile("^ *```.*?^ *```$", Pattern.DOTALL | Pattern.MULTILINE);
    private static final Pattern LINK = Pattern.compile("\\]\\((?!https?://)([^)#\\s]*)(?:#([^)\\s]+))?\\)");
    private static final Pattern MENTION =
            Pattern.compile("(?<!\\w/|\\w)(docs/[a-z0-9/-]*(?:README)?\\.(?:md|json|png))(?:#([a-z0-9-]+))?");
    private static final Pattern COMMAND = Pattern.compile("@Command\\(\\s*name = \"([a-z-]+)\"");
    private static final Pattern METRIC = Pattern.compile("\"(holdfast(?:\\.[a-z]+)+)\"");
    private static final Pattern ERROR = Pattern.compile("^  ([A-Z_]+) = \\d+;$", Pattern.MULTILINE);
    private static final Pattern HTTP_ERROR = Pattern.compile(" id=\"([A-Z_]+)\"");
    private static final Pattern PROBLEM = Pattern.compile("^ +([A-Z_]+),?$", Pattern.MULTILINE);
    private static final Pattern HEADING = Pattern.compile("^#+ (.+)$", Pattern.MULTILINE);

    @Test
    void every_link_leads_to_a_file_and_a_heading_that_exist() {
        Map<String, String> pages = Manual.pages();
        Set<String> broken = new TreeSet<>();
        pages.forEach((page, text) -> LINK.matcher(withoutCode(text))
                .results()
                .filter(link -> !leadsSomewhere(pages, page, link.group(1), link.group(2)))
                .forEach(link -> broken.add(page + ": " + link.group())));

        assertThat(broken).isEmpty();
    }

    @Test
    void every_page_that_a_message_help_text_alert_or_comment_names_exists() {
        Map<String, String> pages = Manual.pages();
        Set<String> searched = new TreeSet<>();
        Set<String> broken = new TreeSet<>();
        Manual.sources()
                .forEach((file, text) -> MENTION.matcher(text).results().forEach(mention -> {
                    searched.add(file);
                    if (!leadsSomewhere(pages, "README.md", mention.group(1), mention.group(2))) {
                        broken.add(file + ": " + mention.group());
                    }
                }));

        assertThat(searched).contains("config/holdfast.yaml").anyMatch(it -> it.startsWith("cli/src/main/"));
        assertThat(broken).isEmpty();
    }

    @Test
    void the_section_that_an_error_of_the_client_for_node_js_names_exists() {
        assertThat(leadsSomewhere(
                        Manual.pages(),
                        "README.md",
                        "docs/developers/guard-reference.md",
                        "other-libraries-for-nodejs"))
                .isTrue();
    }

    @Test
    void every_page_of_the_manual_is_in_an_index() {
        Map<String, String> pages = Manual.pages();
        Set<String> unlisted = new TreeSet<>(pages.keySet());
        unlisted.removeIf(page -> !page.startsWith("docs/") || page.equals("docs/README.md"));
        pages.forEach((page, text) -> {
            if (page.startsWith("docs/") && page.endsWith("/README.md")) {
                LINK.matcher(text)
                        .results()
                        .forEach(link ->
                                unlisted.remove(target(page, link.group(1)).toString()));
            }
        });

        assertThat(unlisted).isEmpty();
    }

    @Test
    void every_command_is_listed_in_its_reference() {
        assertThat(missing("docs/developers/command-line.md", COMMAND, sourcesOf("cli")))
                .isEmpty();
    }

    @Test
    void every_metric_is_listed_in_its_reference() {
        assertThat(missing("docs/operators/metrics.md", METRIC, sourcesOf("lock-server")))
                .isEmpty();
    }

    @Test
    void every_error_is_listed_in_its_reference() throws IOException {
        String api =
                Files.readString(NamedTests.ROOT.resolve("protocols/api/src/main/proto/holdfast/v1/holdfast.proto"));
        String errors = api.substring(api.indexOf("enum ErrorReason"), api.indexOf("message Owner"));

        assertThat(missing("docs/operators/errors.md", ERROR, errors)).containsOnly("ERROR_REASON_UNSPECIFIED");
    }

    @Test
    void every_error_that_the_http_port_explains_is_listed_in_the_reference() throws IOException {
        String errors = Files.readString(NamedTests.ROOT.resolve("lock-server/src/main/resources/console/errors.html"));

        assertThat(missing("docs/operators/errors.md", HTTP_ERROR, errors)).isEmpty();
    }

    @Test
    void the_chart_names_the_page_with_its_recovery_steps() {
        String page = "docs/operators/kubernetes-recovery.md";
        Path chart = NamedTests.ROOT.resolve("config/helm/holdfast");

        assertThat(NamedTests.ROOT.resolve(page)).content().contains("recovery.step");
        assertThat(chart.resolve("templates/NOTES.txt")).content().contains(page);
        assertThat(chart.resolve("values.yaml")).content().contains(page);
    }

    @Test
    void every_problem_of_a_node_is_listed_in_its_reference() throws IOException {
        String kinds = Files.readString(
                NamedTests.ROOT.resolve("lock-server/src/main/java/io/holdfast/server/health/Trouble.java"));

        assertThat(missing("docs/operators/errors.md", PROBLEM, kinds)).isEmpty();
    }

    private static String sourcesOf(String module) {
        return String.join(
                "\n",
                NamedTests.sources(NamedTests.ROOT.resolve(module).resolve("src/main/java"))
                        .values());
    }

    /** Returns the names in a source that a page does not show in code style, alone or followed by more words. */
    private static Set<String> missing(String page, Pattern name, String source) {
        String text = Objects.requireNonNull(Manual.pages().get(page));
        Set<String> names = name.matcher(source)
                .results()
                .map(it -> it.group(1).replace('.', '_'))
                .collect(Collectors.toCollection(TreeSet::new));
        assertThat(names).hasSizeGreaterThan(10);
        names.removeIf(it -> Pattern.compile("[`|](?:[a-z]+ )?" + it + "(?![a-z-])")
                .matcher(text)
                .find());
        return names;
    }

    private static boolean leadsSomewhere(
            Map<String, String> pages, String page, String file, @Nullable String heading) {
        Path target = target(page, file);
        String text = pages.get(target.toString());
        return Files.exists(NamedTests.ROOT.resolve(target))
                && (heading == null || (text != null && headings(text).contains(heading)));
    }

    private static Path target(String page, String file) {
        return file.isEmpty()
                ? Path.of(page)
                : Path.of(page).resolveSibling(file).normalize();
    }

    /** The anchors that GitHub gives to the headings of a page. */
    private static Set<String> headings(String text) {
        return HEADING.matcher(withoutCode(text))
                .results()
                .map(it -> it.group(1)
                        .toLowerCase(Locale.ROOT)
                        .replaceAll("[^\\p{L}\\p{N}_ -]", "")
                        .replace(' ', '-'))
                .collect(Collectors.toSet());
    }

    private static String withoutCode(String text) {
        return CODE_BLOCK.matcher(text).replaceAll("");
    }
}
