package io.holdfast.spring;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** IDEs read the names and descriptions of the properties from a file that the compiler writes. */
class PropertiesMetadataTest {
    private static final Pattern PROPERTY =
            Pattern.compile("\"name\": \"([^\"]+)\",\\s+\"type\": \"[^\"]+\",\\s+\"description\": \"[^\"]+\"");

    @Test
    void each_property_is_described_for_ides_and_in_the_manual() throws IOException {
        String metadata;
        try (InputStream file = getClass().getResourceAsStream("/META-INF/spring-configuration-metadata.json")) {
            metadata = new String(Objects.requireNonNull(file).readAllBytes(), StandardCharsets.UTF_8);
        }
        List<String> names = PROPERTY.matcher(metadata)
                .results()
                .map(property -> property.group(1))
                .toList();
        String manual = Files.readString(Path.of("../../docs/developers/spring.md"));

        assertThat(names).hasSize(15);
        assertThat(names).allSatisfy(name -> assertThat(manual).contains(name));
    }
}
