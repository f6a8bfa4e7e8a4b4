package io.holdfast.distribution.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Keeps {@link HostsIT}, which runs only at night, complete when the manual changes. */
class ProcedureTest {
    @Test
    void each_block_of_the_pages_for_hosts_belongs_to_a_procedure() {
        List<String> known = Stream.of(Procedure.values())
                .flatMap(it -> it.blocks().stream())
                .toList();

        for (String page : List.of(
                "installation.md",
                "by-hand.md",
                "maintenance.md",
                "service.md",
                "restore.md",
                "recovery.md",
                "addresses.md")) {
            assertThat(Procedure.blocksIn(Procedure.read(page))).as(page).isSubsetOf(known);
        }
    }

    @Test
    void the_test_on_hosts_uses_each_procedure() throws IOException {
        String source = Files.readString(Path.of("src/test/java/io/holdfast/distribution/hosts/HostsIT.java"));

        assertThat(Procedure.values())
                .allSatisfy(it -> assertThat(source).containsPattern("Procedure\\." + it + "\\b"));
    }
}
