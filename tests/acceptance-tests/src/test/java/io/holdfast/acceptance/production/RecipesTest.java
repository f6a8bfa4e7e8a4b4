package io.holdfast.acceptance.production;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.acceptance.production.Recipes.NotRun;
import io.holdfast.support.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Keeps {@link ProductionSetupIT} complete when the manual changes. */
class RecipesTest {
    private static final Path ROOT = Checkout.ROOT;

    @Test
    void each_recipe_of_the_manual_is_run_or_listed_with_a_reason() throws IOException {
        List<NotRun> notRun = NotRun.all();
        List<String> forgotten = new ArrayList<>();
        for (String page : pages()) {
            List<String> blocks = new ArrayList<>(blocks(page));
            for (Recipes recipes : Recipes.values()) {
                if (recipes.page().equals(page)) {
                    recipes.blocks(ROOT).forEach(blocks::remove);
                }
            }
            blocks.removeIf(block -> notRun.stream().anyMatch(it -> it.matches(ROOT, page, block)));
            blocks.forEach(block -> forgotten.add(page + ": " + block));
        }

        assertThat(forgotten)
                .as("blocks to run in ProductionSetupIT, or to list in %s", Recipes.NOT_RUN)
                .isEmpty();
    }

    @Test
    void each_listed_recipe_exists_and_has_a_reason() throws IOException {
        for (NotRun listed : NotRun.all()) {
            assertThat(listed.reason()).as(listed.toString()).isNotBlank();
            assertThat(blocks(listed.page()))
                    .as(listed.toString())
                    .anyMatch(it -> listed.matches(ROOT, listed.page(), it));
        }
    }

    @Test
    void the_cron_line_of_the_readme_is_part_of_a_recipe_that_is_run() throws IOException {
        List<String> shown = SearchedText.read(ROOT.resolve("README.md"))
                .section("A cron job")
                .shellBlocks();

        assertThat(Recipes.SCRIPTS.blocks(ROOT).getFirst()).contains(shown);
    }

    @Test
    void the_acceptance_test_uses_all_sections() throws IOException {
        String source =
                Files.readString(Path.of("src/test/java/io/holdfast/acceptance/production/ProductionSetupIT.java"));

        assertThat(Recipes.values())
                .filteredOn(it -> !source.contains("(Recipes." + it + ")"))
                .isEmpty();
    }

    private static List<String> blocks(String page) throws IOException {
        return SearchedText.read(ROOT.resolve(page)).shellBlocks();
    }

    private static List<String> pages() throws IOException {
        try (Stream<Path> files = Files.walk(ROOT.resolve("docs"))) {
            Stream<String> docs =
                    files.map(it -> ROOT.relativize(it).toString()).filter(it -> it.endsWith(".md"));
            return Stream.concat(Stream.of("README.md"), docs).toList();
        }
    }
}
