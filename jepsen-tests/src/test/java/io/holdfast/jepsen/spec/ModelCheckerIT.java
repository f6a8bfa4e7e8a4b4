package io.holdfast.jepsen.spec;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks the small models of the specifications: those of the product hold, and those with a planted mistake do not.
 */
class ModelCheckerIT {
    private static final ModelChecker CHECKER = new ModelChecker(Path.of("..", "spec"));

    /** These take as long as all others together. ReplicationPieces checks the same specification in each run. */
    private static final Set<String> NIGHTLY = Set.of("Replication", "ReplicationJoin");

    static List<String> models() throws IOException {
        return CHECKER.models().stream()
                .filter(model -> Boolean.getBoolean("holdfast.nightly") || !NIGHTLY.contains(model))
                .toList();
    }

    @ParameterizedTest
    @MethodSource("models")
    void a_model_has_the_expected_result(String model) throws IOException, InterruptedException {
        ModelChecker.Result result = CHECKER.check(model, 2);

        assertThat(result.violated()).as(result.output()).isEqualTo(CHECKER.expected(model));
    }
}
