package io.holdfast.client.internal.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

class ProcessLabelTest {
    @Test
    void the_label_has_no_arguments_no_line_ends_and_no_more_than_the_store_accepts() {
        assertThat(ProcessLabel.of("ann", "db1", 4711, "/opt/jobs/nightly.jar --password s3cret"))
                .isEqualTo("Java process ann@db1 4711 nightly.jar");
        assertThat(ProcessLabel.of("a\nb", "h", 1, "")).isEqualTo("Java process a?b@h 1");
        assertThat(ProcessLabel.of("é".repeat(200), "h", 1, "x".repeat(300)).getBytes(StandardCharsets.UTF_8))
                .hasSize(256);
    }

    @Test
    void each_description_of_a_process_counts_as_no_label() {
        List<String> names = List.of("", "ann", "Ann Lee", "ann@corp", "a\u0085\u2028b", "é".repeat(200));
        for (String user : names) {
            for (String host : names) {
                for (String command : names) {
                    String label = ProcessLabel.of(user, host, Long.MAX_VALUE, command);
                    assertThat(ProcessLabel.given(label)).as(label).isEmpty();
                }
            }
        }
    }

    @Test
    void a_label_that_a_program_has_set_stays() {
        assertThat(List.of("", "nightly", "ann@db1 4711 nightly.jar", "Java process", "Java process for billing"))
                .allSatisfy(label -> assertThat(ProcessLabel.given(label)).isEqualTo(label));
    }
}
