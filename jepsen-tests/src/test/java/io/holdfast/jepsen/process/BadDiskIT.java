package io.holdfast.jepsen.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BadDiskIT {
    private static final int PATIENCE_SECONDS = 30;

    @TempDir
    Path folder;

    @Test
    void a_sync_waits_while_the_disk_is_stalled_and_completes_afterwards() throws IOException, InterruptedException {
        BadDisk.stall(folder);
        JavaCommand java = BadDisk.in(JavaCommand.likeThisJvm(), folder);
        String classes = Path.of("target", "test-classes").toAbsolutePath().toString();
        Process syncing = new ProcessBuilder(new JavaCommand(
                                java.java(), java.jvmArguments(), java.classPath() + File.pathSeparator + classes)
                        .running(SyncMain.class.getName()))
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("log").toFile())
                .start();
        try {
            await().atMost(PATIENCE_SECONDS, TimeUnit.SECONDS)
                    .until(() -> Files.exists(folder.resolve("bad-disk-met")));
            assertThat(folder.resolve(SyncMain.SYNCED)).doesNotExist();

            assertThat(BadDisk.repair(folder)).isTrue();
            assertThat(syncing.waitFor(PATIENCE_SECONDS, TimeUnit.SECONDS)).isTrue();
            assertThat(folder.resolve(SyncMain.SYNCED))
                    .as(Files.readString(folder.resolve("log")))
                    .exists();
        } finally {
            syncing.destroyForcibly();
        }
    }
}
