package io.holdfast.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Checks in every build that {@code build-tools/mutants.list} still fits the sources. */
class MutantListTest {
    @Test
    void each_mutant_changes_exactly_one_place_and_names_existing_tests() throws IOException {
        assertThat(Mutant.all()).hasSizeGreaterThan(60).allSatisfy(mutant -> {
            assertThat(mutant.changed()).isNotEqualToIgnoringWhitespace(mutant.original());
            assertThat(mutant.source()).contains(mutant.changed());
            assertThat(mutant.testClasses()).isNotEmpty();
        });
    }

    @Test
    void a_text_that_is_missing_or_ambiguous_is_refused() {
        assertThatIllegalStateException()
                .isThrownBy(new Mutant("rule", "Lock.java", List.of(), "no such text", "")::source)
                .withMessageContaining("contains it 0 times");
        assertThatIllegalStateException()
                .isThrownBy(new Mutant("rule", "Lock.java", List.of(), "return", "")::source)
                .withMessageContaining("must contain this text once");
    }
}
