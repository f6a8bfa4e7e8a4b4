package io.holdfast.acceptance.production;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** The sections of the manual whose shell commands {@link ProductionSetupIT} runs. */
enum Recipes {
    FIRST_LOCK("README.md", "Run and test"),
    TOUR("README.md", "One minute"),
    AROUND_A_COMMAND("docs/developers/getting-started.md", "A lock around a command"),
    JSON("docs/developers/command-line.md", "JSON"),
    SCRIPTS("docs/developers/scripts.md", "Recipes"),
    ELECTION("docs/developers/elect-a-leader.md", "Shell"),
    HTTP_CLIENT("docs/developers/http.md", "Locks", "Retries and waiting", "Sessions", "Events"),
    HTTP_CLUSTER("docs/developers/http.md", "Cluster"),
    REDIS_CLIENT("docs/developers/redis.md", "Start", "Permissions"),
    REDIS_SCRIPT("docs/developers/redis.md", "Fencing tokens"),
    ETCD_CLIENT("docs/developers/etcd.md", "Start", "Permissions"),
    FIRST_START("docs/operators/by-hand.md", "First start"),
    LIMITS("docs/operators/memory.md", "Limits of the cluster"),
    STUCK_LOCK("docs/operators/troubleshooting.md", "A stuck lock"),
    PRINCIPALS("docs/operators/by-hand.md", "Permissions"),
    TOKEN_FILE("docs/operators/security.md", "The first administrator"),
    LOST_TOKEN("docs/operators/security.md", "A lost administrator's token"),
    UP_SECURE("docs/operators/security.md", "Try it on one machine"),
    EACH_PROTOCOL("docs/operators/security.md", "A first lock with each protocol"),
    TOKEN_END("docs/operators/security.md", "Tokens with an end date"),
    CERTIFICATES("docs/operators/security.md", "Certificates"),
    RENEWAL("docs/operators/security.md", "Replace certificates"),
    BACKUP("docs/operators/maintenance.md", "Backup");

    /** Lists the blocks of the manual that the test does not run. */
    static final Path NOT_RUN = Path.of("src/test/resources/recipes-not-run.txt");

    private final String page;

    // One on each line.
    private final String headings;

    Recipes(String page, String... headings) {
        this.page = page;
        this.headings = String.join("\n", headings);
    }

    /** A line of {@link #NOT_RUN}. Its start can also be the heading of a section, as in the page. */
    record NotRun(String page, String start, String reason) {
        static List<NotRun> all() throws IOException {
            return Files.readAllLines(NOT_RUN).stream()
                    .filter(line -> !line.isBlank() && !line.startsWith("#"))
                    .map(line -> line.split(" +\\| ", -1))
                    .map(fields -> new NotRun(fields[0], fields[1], fields[2]))
                    .toList();
        }

        boolean matches(Path checkout, String pageOfBlock, String block) {
            if (!page.equals(pageOfBlock) || !start.startsWith("## ")) {
                return page.equals(pageOfBlock) && block.startsWith(start);
            }
            try {
                return SearchedText.read(checkout.resolve(page))
                        .section(start.substring("## ".length()))
                        .shellBlocks()
                        .contains(block);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    String page() {
        return page;
    }

    /** Returns the blocks of the sections, without those that are listed as not run. */
    List<String> blocks(Path checkout) throws IOException {
        SearchedText text = SearchedText.read(checkout.resolve(page));
        List<NotRun> notRun = NotRun.all();
        List<String> blocks = headings.lines()
                .flatMap(heading -> text.section(heading).shellBlocks().stream())
                .filter(block -> notRun.stream().noneMatch(it -> it.matches(checkout, page, block)))
                .toList();
        assertThat(blocks).as("the recipes of %s", this).isNotEmpty();
        return blocks;
    }
}
