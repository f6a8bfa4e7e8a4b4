package io.holdfast.statemachine.ratis;

import static io.holdfast.statemachine.ratis.Replicas.acquire;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.model.LockName;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Starts a node with the oldest data folder. Never change the ZIP file, because existing clusters have such folders.
 * ReleasedDataIT in lock-server checks the data of each release.
 */
class DataFolderVersionsIT {
    @TempDir
    Path folder;

    @Test
    void the_data_folder_of_version_0_1_remains_readable() throws Exception {
        try (InputStream zip = resource("data-folder-0.1.zip")) {
            unzip(zip, folder.resolve("n1"));
        }
        String state = new String(resource("data-folder-0.1.state").readAllBytes(), StandardCharsets.UTF_8).strip();

        try (Replicas replicas = Replicas.start(folder, 1)) {
            assertThat(replicas.leader().state()).isEqualTo(state);
            assertThat(replicas.leader().tokenOf("held/after-the-snapshot")).isPresent();
            assertThat(replicas.leader().tokenOf("held/0")).isEmpty();
            assertThat(replicas.leader()
                            .machine()
                            .<Integer>read(table -> table.lock(new LockName("held/3"), 10)
                                    .orElseThrow()
                                    .waiters()
                                    .size()))
                    .isEqualTo(1);
            long last = replicas.leader()
                    .tokenOf("held/after-the-snapshot")
                    .orElseThrow()
                    .value();

            replicas.commit(acquire("new", "owner"));

            assertThat(replicas.leader().tokenOf("new").orElseThrow().value()).isGreaterThan(last);
        }
    }

    private static void unzip(InputStream zip, Path folder) throws IOException {
        try (ZipInputStream in = new ZipInputStream(zip)) {
            for (ZipEntry entry = in.getNextEntry(); entry != null; entry = in.getNextEntry()) {
                Path file = folder.resolve(entry.getName());
                Files.createDirectories(file.resolveSibling("."));
                Files.copy(in, file);
            }
        }
    }

    private static InputStream resource(String name) {
        return Objects.requireNonNull(DataFolderVersionsIT.class.getResourceAsStream("/" + name), name);
    }
}
