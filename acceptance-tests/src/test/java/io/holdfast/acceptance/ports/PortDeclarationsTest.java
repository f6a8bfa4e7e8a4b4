package io.holdfast.acceptance.ports;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.door.FrontDoor;
import io.holdfast.server.config.Doors;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Checks that the contract covers every door, and that the manual agrees with the adapters. */
class PortDeclarationsTest {
    @Test
    void every_door_has_an_adapter() {
        assertThat(PortAdapter.ALL.stream().map(PortAdapter::bindKey))
                .containsAll(Doors.ALL.stream().map(FrontDoor::name).toList());
    }

    @Test
    void the_manual_lists_each_rule_and_each_exception_with_its_reason() throws IOException {
        List<String> rules = new ArrayList<>(List.of(row("rule", PortAdapter::title)));
        List<String> reasons = new ArrayList<>(List.of("| port | rule | why the protocol cannot keep it |"));
        for (PortRule rule : PortRule.values()) {
            rules.add(row(rule.text(), port -> port.exceptions().containsKey(rule) ? "no" : "yes"));
            PortAdapter.ALL.stream()
                    .filter(port -> port.exceptions().containsKey(rule))
                    .forEach(port -> reasons.add("| " + port.title() + " | " + rule.text() + " | "
                            + port.exceptions().get(rule) + " |"));
        }

        List<String> page = Files.readAllLines(Path.of("../docs/developers/ports.md"));
        assertThat(table(page, rules.getFirst())).containsExactlyElementsOf(rules);
        assertThat(table(page, reasons.getFirst())).containsExactlyElementsOf(reasons);
    }

    private static String row(String first, Function<PortAdapter, String> cell) {
        return PortAdapter.ALL.stream().map(cell).collect(Collectors.joining(" | ", "| " + first + " | ", " |"));
    }

    private static List<String> table(List<String> page, String header) {
        return page.stream()
                .dropWhile(line -> !line.equals(header))
                .takeWhile(line -> line.startsWith("|"))
                .filter(line -> !line.startsWith("|---"))
                .toList();
    }
}
