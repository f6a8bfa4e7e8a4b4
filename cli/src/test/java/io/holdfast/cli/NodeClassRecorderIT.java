package io.holdfast.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The launcher hides a failure of the recorder, so that nodes would only become slower. */
@Tag("nightly")
class NodeClassRecorderIT {
    @Test
    void it_acquires_locks_at_each_port(@TempDir Path folder) throws Exception {
        assertThat(NodeClassRecorder.runCluster(folder, Duration.ZERO)).isZero();
    }
}
