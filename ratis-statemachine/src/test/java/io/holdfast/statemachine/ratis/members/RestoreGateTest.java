package io.holdfast.statemachine.ratis.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.statemachine.ratis.identity.ClusterId;
import io.holdfast.statemachine.ratis.members.RestoreGate.Answer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RestoreGateTest {
    private static final ClusterId OWN = ClusterId.ofRestore(100, new byte[0]);
    private static final Answer WAITS = new Answer(Optional.of(OWN), false, true);
    private static final Answer BEGUN = new Answer(Optional.of(OWN), true, false);
    private static final Answer OLD = new Answer(Optional.of(ClusterId.ofRestore(50, new byte[0])), true, false);

    private static String waitOf(String self, Map<String, Answer> answers, boolean isSkipping) {
        return RestoreGate.waitsFor(self, List.of("n1", "n2", "n3"), OWN, answers, isSkipping)
                .orElse("");
    }

    @Test
    void the_first_member_waits_for_all_others_unless_the_operator_skips_them() {
        assertThat(waitOf("n1", Map.of("n2", WAITS), false)).contains("waits for n3.");
        assertThat(waitOf("n1", Map.of("n2", WAITS, "n3", OLD), false)).contains("waits for n3.");
        assertThat(waitOf("n1", Map.of("n2", WAITS, "n3", WAITS), false)).isEmpty();
        assertThat(waitOf("n1", Map.of("n2", WAITS), true)).isEmpty();
        assertThat(waitOf("n1", Map.of(), true)).contains("waits for n2, n3.");
    }

    @Test
    void no_other_member_begins_before_the_first() {
        assertThat(waitOf("n2", Map.of("n1", WAITS, "n3", WAITS), true)).contains("waits for n1.");
        assertThat(waitOf("n2", Map.of("n1", WAITS, "n3", OLD), false)).contains("waits for n3.");
        assertThat(waitOf("n2", Map.of("n3", BEGUN), false)).isEmpty();
    }

    @Test
    void skipping_a_missing_member_does_not_skip_the_report_of_one_that_runs(@TempDir Path data) throws IOException {
        RestoreGate.close(data, 0);
        Files.createFile(data.resolve(RestoreGate.SKIP_FILE));

        RestoreGate.open(data, List.of("n3"));

        assertThat(RestoreGate.isClosed(data)).isFalse();
        assertThat(RestoreGate.skips(data, List.of("n2", "n3"))).isFalse();
        assertThat(RestoreGate.skips(data, List.of("n3"))).isTrue();
    }
}
