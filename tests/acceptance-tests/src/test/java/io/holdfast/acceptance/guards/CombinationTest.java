package io.holdfast.acceptance.guards;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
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
        Map<String, List<String>> libraries = new LinkedHashMap<>();
        for (List<Combination> tested : rows.values()) {
            Combination first = tested.getFirst();
            String servers =
                    tested.stream().map(it -> it.server().title).distinct().collect(Collectors.joining(", "));
            String row = "| " + first.language().title + " | LIBRARIES | " + servers + " | "
                    + (first.canName() ? "yes" : "no") + " |\n";
            libraries.computeIfAbsent(row, _ -> new ArrayList<>()).add(first.title());
        }
        StringBuilder table = new StringBuilder("|---|---|---|---|\n");
        libraries.forEach((row, names) -> table.append(row.replace("LIBRARIES", String.join(", ", names))));

        assertThat(Files.readString(GuardServers.MANUAL.resolveSibling("guard-reference.md")))
                .contains(table + "\n");
    }
}
