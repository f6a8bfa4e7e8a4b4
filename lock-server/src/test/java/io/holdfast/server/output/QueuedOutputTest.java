package io.holdfast.server.output;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class QueuedOutputTest {
    private final ByteArrayOutputStream received = new ByteArrayOutputStream();
    private final CompletableFuture<Boolean> isReading = new CompletableFuture<>();
    private final QueuedOutput output = QueuedOutput.start(
            new OutputStream() {
                @Override
                public void write(int b) throws IOException {
                    if (!isReading.join()) {
                        throw new IOException("Broken pipe");
                    }
                    received.write(b);
                }
            },
            20,
            "test-output");
    private final PrintStream lines = new PrintStream(output, true, UTF_8);

    @Test
    void without_a_reader_whole_lines_are_dropped_and_counted_and_nobody_waits() {
        for (int i = 0; i < 10; i++) {
            lines.print("line " + i + "\n");
        }
        output.beforeExit();
        assertThat(output.lostLines()).isEqualTo(8);
        assertThat(output.blocked()).isPositive();

        isReading.complete(true);

        await().until(output::isCaughtUp);
        assertThat(received.toString(UTF_8)).isEqualTo("line 0\nline 1\n");
        assertThat(output.blocked()).isZero();
    }

    @Test
    void lines_that_cannot_be_written_are_counted() {
        isReading.complete(false);

        lines.print("one\ntwo\n");

        await().until(() -> output.lostLines() == 2);
        assertThat(output.isCaughtUp()).isFalse();
    }
}
