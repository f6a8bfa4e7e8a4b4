package io.holdfast.jepsen.history;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RunHistoryTest {
    private static final String LOCK = "orders/ü 42";

    @TempDir
    Path folder;

    private static RecordedCall call(Action action, long token) {
        return new RecordedCall("A", action, LOCK, RecordedMode.EXCLUSIVE, token);
    }

    @Test
    void a_history_that_was_written_reads_back_the_same() throws IOException {
        Recorder recorder = new Recorder();
        long acquire = recorder.invoke(call(Action.ACQUIRE, 0));
        recorder.granted(
                acquire, new RecordedLease(Long.MAX_VALUE, 1_000, recorder.now(), recorder.now() + 990), "sent twice");
        recorder.ended(recorder.invoke(call(Action.RENEW, Long.MAX_VALUE)), Answer.NO, "NOT_HELD \"x\"");
        recorder.forget("A", LOCK, RecordedMode.permits(2, 3), Long.MAX_VALUE, "died");
        recorder.saw(recorder.invoke(call(Action.READ, 0)), List.of(Long.MAX_VALUE, 7L), "x y");
        recorder.saw(recorder.invoke(call(Action.READ, 0)), List.of(), "");
        recorder.invoke(new RecordedCall("B", Action.ACQUIRE, "open", RecordedMode.SHARED, 0));
        RunHistory history = recorder.history();

        Path file = folder.resolve("history.jsonl");
        history.write(file);

        assertThat(Files.readAllLines(file)).hasSize(6);
        assertThat(RunHistory.read(file)).isEqualTo(history);
        assertThat(history.operations())
                .extracting(Operation::answer)
                .containsExactly(Answer.YES, Answer.NO, Answer.YES, Answer.YES, Answer.YES, Answer.UNKNOWN);
        assertThat(history.operations().getLast().completedNanos()).isEqualTo(Operation.NEVER);
    }

    @Test
    void a_line_that_is_not_an_operation_is_refused() throws IOException {
        Path file = folder.resolve("history.jsonl");
        Files.write(file, List.of("{\"id\":\"1\",\"client\":\"A\""));
        assertThatThrownBy(() -> RunHistory.read(file)).isInstanceOf(IllegalArgumentException.class);
        Files.write(file, List.of("{}"));
        assertThatThrownBy(() -> RunHistory.read(file)).hasMessageContaining("'id'");
    }

    @Test
    void an_operation_is_as_long_as_its_call() {
        Recorder recorder = new Recorder();
        long before = recorder.now();
        long id = recorder.invoke(call(Action.ACQUIRE, 0));
        recorder.ended(id, Answer.NO, "held");
        long after = recorder.now();
        Operation operation = recorder.history().operations().getFirst();
        assertThat(operation.invokedNanos()).isBetween(before, operation.completedNanos());
        assertThat(operation.completedNanos()).isBetween(operation.invokedNanos(), after);
        assertThatThrownBy(() -> recorder.ended(id, Answer.NO, "again")).isInstanceOf(IllegalStateException.class);
    }
}
