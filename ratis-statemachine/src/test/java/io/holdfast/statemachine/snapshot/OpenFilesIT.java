package io.holdfast.statemachine.snapshot;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Command;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.Position;
import io.holdfast.core.model.RequestId;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.statemachine.disk.DamagedDataException;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A store in a process that has no free file descriptors. */
class OpenFilesIT {
    private static final int LIMIT = 512;

    @Test
    void a_snapshot_that_cannot_be_opened_is_not_reported_as_damaged(@TempDir Path root) throws Exception {
        Process java = new ProcessBuilder(
                        "sh",
                        "-c",
                        "ulimit -n " + LIMIT + " && LC_ALL=C exec \"$@\"",
                        "sh",
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        WithoutDescriptors.class.getName(),
                        root.toString())
                .redirectErrorStream(true)
                .start();

        assertThat(new String(java.getInputStream().readAllBytes(), UTF_8))
                .contains("failed: the snapshot cannot be read, because the limit of open files is reached")
                .contains("verified later")
                .doesNotContain("Damaged");
    }

    /** Saves a snapshot, and verifies it without and with free file descriptors. */
    static final class WithoutDescriptors {
        private WithoutDescriptors() {}

        public static void main(String[] arguments) throws IOException {
            Path root = Path.of(arguments[0]);
            try (StateStore store = new StateStore(root, "test", Limits.DEFAULT, List.of())) {
                LoadedTable loaded = store.load();
                Command acquire = new Command.Acquire(
                        new LeaseOwner.OneShot("owner"),
                        new LockName("lock"),
                        new RequestIdentity.Identified(new RequestId(1, 1), 0),
                        10_000_000_000L,
                        0,
                        "");
                var unusedOutcome = loaded.table().apply(new Position(1, 1), List.of(acquire));
                var unusedCheckpoint =
                        store.save(new SnapshotChanges(loaded.table().takeChanges(), 1, loaded.generation()));
                // Loading a class from a folder needs a descriptor, too.
                store.verifyNewest();
                var unusedClass = DamagedDataException.class.getName();

                List<FileChannel> open = openAll(root);
                try {
                    store.verifyNewest();
                } catch (IOException e) {
                    System.out.println("failed: " + e.getMessage());
                }
                for (FileChannel channel : open) {
                    channel.close();
                }
                store.verifyNewest();
                System.out.println("verified later");
            }
        }

        private static List<FileChannel> openAll(Path folder) {
            List<FileChannel> open = new ArrayList<>();
            try {
                while (open.size() < LIMIT) {
                    open.add(FileChannel.open(folder));
                }
            } catch (IOException e) {
                System.out.println("opened " + open.size() + " files");
            }
            return open;
        }
    }
}
