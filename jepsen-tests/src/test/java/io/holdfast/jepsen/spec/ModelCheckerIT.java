package io.holdfast.jepsen.spec;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks the small models of the specifications: those of the product hold, and those with a planted mistake do not.
 */
@Tag("nightly")
class ModelCheckerIT {
    private static final ModelChecker CHECKER = new ModelChecker(Path.of("..", "spec"));

    static List<String> models() throws IOException {
        return CHECKER.models();
    }

    @ParameterizedTest
    @MethodSource("models")
    void a_model_has_the_expected_result(String model) throws IOException, InterruptedException {
        ModelChecker.Result result = CHECKER.check(model, 2);

        assertThat(result.violated()).as(result.output()).isEqualTo(CHECKER.expected(model));
    }
}
