package io.holdfast.acceptance.guards;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class CombinationTest {
    @Test
    void the_manual_lists_exactly_the_tested_combinations() throws IOException {
        Map<String, List<Combination>> rows = Combination.all().stream()
                .collect(Collectors.groupingBy(
                        it -> it.language().title + " | " + it.title(), LinkedHashMap::new, Collectors.toList()));
        StringBuilder table = new StringBuilder("|---|---|---|---|\n");
        rows.forEach((start, tested) -> table.append("| %s | %s | %s |\n"
                .formatted(
                        start,
                        tested.stream().map(it -> it.server().title).distinct().collect(Collectors.joining(", ")),
                        tested.getFirst().canName() ? "yes" : "no")));

        assertThat(Files.readString(GuardServers.MANUAL.resolveSibling("guard-reference.md")))
                .contains(table + "\n");
    }
}
