package io.holdfast.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.cli.CommandLineRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DownCommandIT {
    /** The launcher starts this command with the few jars that most commands need. */
    @Test
    void a_cluster_is_stopped_without_the_classes_of_the_server(@TempDir Path folder)
            throws IOException, InterruptedException {
        Files.writeString(folder.resolve("holdfast-cluster"), "nodes=1\nport=7400\n");

        assertThat(CommandLineRun.withoutServer("down", "--data", folder.toString()))
                .isEqualTo(new CommandLineRun(0, "no node was running\n", ""));
    }
}
