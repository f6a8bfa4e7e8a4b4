package io.holdfast.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks in every build that each {@code mutants.list} still fits the sources. */
class MutantListTest {
    private static final Path CORE = Path.of(".");
    private static final Path ROOT = Path.of("..");

    @Test
    void each_mutant_changes_exactly_one_place_and_names_existing_tests() throws IOException {
        assertThat(Mutant.all(CORE, ROOT.resolve("build-tools/mutants.list")))
                .hasSizeGreaterThan(60)
                .allSatisfy(MutantListTest::assertFits);
    }

    @Test
    void the_lists_of_the_node_and_the_ports_fit_too() throws IOException {
        List<Mutant> all = new ArrayList<>();
        try (Stream<Path> ports = Files.list(ROOT.resolve("protocols"))) {
            for (Path module :
                    Stream.concat(ports, Stream.of(ROOT.resolve("lock-server"))).toList()) {
                Path list = module.resolve("mutants.list");
                if (Files.exists(list)) {
                    all.addAll(Mutant.all(module, list));
                }
            }
        }

        assertThat(all).isNotEmpty().allSatisfy(MutantListTest::assertFits);
    }

    private static void assertFits(Mutant mutant) throws IOException {
        assertThat(mutant.changed()).isNotEqualToIgnoringWhitespace(mutant.original());
        assertThat(mutant.source()).contains(mutant.changed());
        assertThat(mutant.testClasses()).isNotEmpty();
    }

    @Test
    void a_text_that_is_missing_or_ambiguous_is_refused() {
        assertThatIllegalStateException()
                .isThrownBy(new Mutant(CORE, "rule", "Lock.java", List.of(), "no such text", "")::source)
                .withMessageContaining("contains it 0 times");
        assertThatIllegalStateException()
                .isThrownBy(new Mutant(CORE, "rule", "Lock.java", List.of(), "return", "")::source)
                .withMessageContaining("must contain this text once");
    }
}
