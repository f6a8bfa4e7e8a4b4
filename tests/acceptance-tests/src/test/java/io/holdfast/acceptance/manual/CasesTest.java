package io.holdfast.acceptance.manual;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Checks that {@code cases.md} names only existing tests, and that each case has a test or a reason why it has none.
 */
class CasesTest {
    @Test
    void every_test_that_the_page_names_exists() throws IOException {
        String page = page();
        assertThat(NamedTests.in(page)).hasSizeGreaterThan(100);
        assertThat(NamedTests.missingIn(page)).isEmpty();
    }

    @Test
    void every_case_has_a_test_or_a_reason_why_there_is_none() throws IOException {
        List<String> rows = page().lines()
                .filter(line -> line.startsWith("| ") && !line.startsWith("| reported as"))
                .toList();
        assertThat(rows).hasSizeGreaterThan(60).allSatisfy(row -> {
            String[] cells = row.split(" \\| ", -1);
            assertThat(cells).as(row).hasSize(3);
            assertThat(NamedTests.in(cells[2]).findAny().isPresent() || cells[2].contains("—"))
                    .as(row)
                    .isTrue();
        });
    }

    private static String page() throws IOException {
        return Files.readString(NamedTests.ROOT.resolve("jepsen-tests/cases.md"));
    }
}
