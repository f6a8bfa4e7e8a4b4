package io.holdfast.acceptance.manual;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Checks that all parts have the version of the root POM. */
class VersionTest {
    private static final Map<String, String> SOURCES = Manual.sources();
    private static final String VERSION =
            find("pom.xml", "<revision>(.*)</revision>").getFirst();

    /** The files that are read without the root POM, each with the pattern of its copies. */
    private static final Map<String, String> COPIES = Map.of(
            "build-tools/bom/pom.xml", "(?m)^  <version>(.*)</version>",
            "integrations/node/package.json", "\"version\": \"(.*)\"",
            "integrations/node/package-lock.json", "\"name\": \"holdfast\",\\s+\"version\": \"(.*)\"",
            "config/helm/holdfast/Chart.yaml", "(?m)^(?:version|appVersion): (.*)",
            "config/compose/compose.yaml", "holdfast[:-](\\d[\\d.]+(?:-SNAPSHOT|-rc\\d)?)",
            "config/kubernetes/holdfast.yaml", "image: \"holdfast:(.*)\"");

    private static final Map<String, String> RECIPES = Map.of(
            "docs/developers/getting-started.md", "lock-client(?::|</artifactId>\\s+<version>)([^<']+)",
            "docs/developers/spring.md", "holdfast-spring-boot-starter</artifactId>\\s+<version>(.*)<");

    @Test
    void each_copy_of_the_version_is_current() {
        COPIES.forEach(
                (file, pattern) -> assertThat(find(file, pattern)).as(file).containsOnly(VERSION));
    }

    @Test
    void the_recipes_name_the_release_of_the_readme_or_this_version_if_none_is_published() {
        String expected =
                find("README.md", "(?m)^VERSION=(\\d\\S*)").stream().findFirst().orElse(VERSION);

        RECIPES.forEach(
                (file, pattern) -> assertThat(find(file, pattern)).as(file).containsOnly(expected));
    }

    @Test
    void the_python_package_has_the_version_in_its_own_notation() {
        assertThat(find("integrations/python/src/holdfast/__init__.py", "__version__ = \"(.*)\""))
                .containsExactly(VERSION.replace("-SNAPSHOT", ".dev0").replace("-rc", "rc"));
    }

    private static List<String> find(String file, String pattern) {
        return Pattern.compile(pattern)
                .matcher(Objects.requireNonNull(SOURCES.get(file), file))
                .results()
                .map(it -> it.group(1))
                .toList();
    }
}
