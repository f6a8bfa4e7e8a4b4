package io.holdfast.jepsen.report;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.jepsen.checker.Verdict;
import io.holdfast.jepsen.evidence.Evidence;
import io.holdfast.jepsen.history.Action;
import io.holdfast.jepsen.history.Answer;
import io.holdfast.jepsen.history.Operation;
import io.holdfast.jepsen.history.RecordedCall;
import io.holdfast.jepsen.history.RecordedMode;
import io.holdfast.jepsen.history.RunHistory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that the report page is self-contained, and that text from a history is escaped. */
class ReportTest {
    @TempDir
    Path folder;

    @Test
    void the_page_is_self_contained_and_shows_the_violation() throws IOException {
        RecordedCall call = new RecordedCall("<b>", Action.READ, "</script>", RecordedMode.EXCLUSIVE, 0);
        Operation look = new Operation(1, call, 1, 2, Answer.YES, Optional.empty(), List.of(7L), "");
        Evidence evidence = Evidence.of(new RunHistory(List.of(look)));
        Path page = folder.resolve("report.html");

        new Report(
                        "a run",
                        "holdfast-faults run",
                        evidence,
                        List.of(new Verdict("linearizability", 1, List.of("wrong"))))
                .write(page);

        assertThat(Files.readString(page))
                .contains("\"convicting\":[{\"c\":\"<b>\"", "<\\/script>", "echarts")
                .doesNotContain("/*DATA*/", "/*CHARTS*/", "src=\"http", "\"</script>\"");
    }
}
