package io.holdfast.statemachine.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Properties;
import org.junit.jupiter.api.Test;

/** Holdfast depends on internals of Ratis, so each change of its version needs a review of the workarounds. */
class RatisVersionTest {
    @Test
    void the_workarounds_were_checked_with_the_version_of_ratis_in_use() throws IOException {
        Properties jar = new Properties();
        try (InputStream file =
                getClass().getResourceAsStream("/META-INF/maven/org.apache.ratis/ratis-server/pom.properties")) {
            jar.load(Objects.requireNonNull(file));
        }
        String checked = "The workarounds were checked with Ratis " + jar.getProperty("version") + ".";

        assertThat(Files.readString(Path.of("../docs/contributors/ratis.md")).contains(checked + " "))
                .as("follow \"Change the version\" in docs/contributors/ratis.md, until it can say: %s", checked)
                .isTrue();
    }
}
