package io.holdfast.jepsen.broken;

import static org.assertj.core.api.Assertions.assertThatNoException;

import io.holdfast.jepsen.process.JavaCommand;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class BrokenProductTest {
    @ParameterizedTest
    @EnumSource
    void each_planted_error_fits_the_present_code(Variant variant, @TempDir Path folder) {
        assertThatNoException()
                .isThrownBy(() -> BrokenProduct.in(JavaCommand.likeThisJvm(), folder.resolve("broken.jar"), variant));
    }
}
