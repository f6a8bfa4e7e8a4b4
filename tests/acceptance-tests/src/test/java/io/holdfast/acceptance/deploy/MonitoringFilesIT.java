package io.holdfast.acceptance.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Checks the files in {@code config/monitoring} with the tool of Prometheus. */
class MonitoringFilesIT {
    private static final Path FOLDER = Programs.ROOT.resolve("config/monitoring");

    @BeforeAll
    static void needsPromtool() throws Exception {
        Programs.assumeInstalled("promtool");
    }

    @Test
    void each_alert_fires_for_the_cluster_with_the_problem_and_for_no_other() throws Exception {
        Path cases = FOLDER.resolve("alerts-test.yaml");

        assertThat(Programs.run(Map.of(), "promtool", "test", "rules", cases.toString())
                        .ok())
                .contains("SUCCESS");
        assertThat(found("alertname=\"(\\w+)\"", "alerts-test.yaml"))
                .containsExactlyInAnyOrderElementsOf(found("- alert: (\\w+)", "alerts.yaml"));
    }

    @Test
    void rules_and_dashboard_select_the_job_in_each_metric() throws Exception {
        for (String file : List.of("alerts.yaml", "grafana-dashboard.json")) {
            assertThat(found("\\b(?:holdfast|disk|jvm|process)_\\w+(.{5})", file))
                    .as(file)
                    .containsExactly("{job=");
        }
    }

    private static List<String> found(String pattern, String file) throws IOException {
        return Pattern.compile(pattern)
                .matcher(Files.readString(FOLDER.resolve(file)))
                .results()
                .map(it -> it.group(1))
                .distinct()
                .toList();
    }
}
