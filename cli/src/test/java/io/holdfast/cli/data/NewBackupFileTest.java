package io.holdfast.cli.data;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.client.HoldfastException;
import io.holdfast.server.backup.BackupReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A file with the name of the backup is always a complete backup. */
class NewBackupFileTest {
    @TempDir
    Path folder;

    private Path file;
    private TestBackup backup;

    @BeforeEach
    void make() throws IOException {
        backup = new TestBackup(Files.createDirectory(folder.resolve("snapshot")));
        file = Files.createDirectory(folder.resolve("backups")).resolve("monday.zip");
    }

    @Test
    void a_backup_gets_its_name_when_it_is_complete() throws Exception {
        NewBackupFile target = NewBackupFile.check(file, false);

        target.write(out -> {
            out.write(backup.bytes());
            out.flush();
            assertThat(file).doesNotExist();
            return backup.info();
        });

        assertThat(BackupReader.verify(file).facts().index()).isEqualTo(42);
        assertThat(names()).containsExactly("monday.zip");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                .isEqualTo("rw-------");
    }

    @Test
    void an_existing_file_stays_unless_replacing_is_requested() throws Exception {
        Files.writeString(file, "sunday's", UTF_8);

        assertRefused(() -> NewBackupFile.check(file, false), file + " exists already; --force replaces it");
        assertThat(file).hasContent("sunday's");

        NewBackupFile.check(file, true).write(out -> {
            out.write(backup.bytes());
            return backup.info();
        });
        assertThat(BackupReader.verify(file).facts().index()).isEqualTo(42);
    }

    @Test
    void a_file_that_is_created_under_the_same_name_meanwhile_stays_too() throws Exception {
        NewBackupFile target = NewBackupFile.check(file, false);

        assertRefused(
                () -> target.write(out -> {
                    out.write(backup.bytes());
                    Files.writeString(file, "another's", UTF_8);
                    return backup.info();
                }),
                file + " exists already; --force replaces it");
        assertThat(file).hasContent("another's");
        assertThat(names()).containsExactly("monday.zip");
    }

    @Test
    void an_incomplete_backup_leaves_nothing_and_replaces_nothing() throws Exception {
        Files.writeString(file, "sunday's", UTF_8);
        NewBackupFile target = NewBackupFile.check(file, true);

        assertThatExceptionOfType(HoldfastException.Unavailable.class)
                .isThrownBy(() -> target.write(out -> {
                    out.write(backup.bytes(), 0, 100);
                    throw new HoldfastException.Unavailable(false, "it did not come whole");
                }));

        assertThat(file).hasContent("sunday's");
        assertThat(names()).containsExactly("monday.zip");
    }

    @Test
    void an_unreadable_backup_does_not_get_its_name() throws Exception {
        byte[] damaged = backup.bytes();
        damaged[damaged.length / 2] ^= 1;

        assertThatExceptionOfType(CommandFailure.class)
                .isThrownBy(() -> NewBackupFile.check(file, false).write(out -> {
                    out.write(damaged);
                    return backup.info();
                }))
                .withMessageStartingWith(file + " cannot be written: ");
        assertThat(names()).isEmpty();
    }

    @Test
    void the_partial_file_of_a_killed_attempt_is_overwritten() throws Exception {
        Files.writeString(folder.resolve("backups/monday.zip.part"), "half of it and much more than that", UTF_8);

        NewBackupFile.check(file, false).write(out -> {
            out.write(backup.bytes());
            return backup.info();
        });

        assertThat(BackupReader.verify(file).facts().index()).isEqualTo(42);
        assertThat(names()).containsExactly("monday.zip");
    }

    @Test
    void an_invalid_destination_is_refused_before_any_work() {
        Path nowhere = folder.resolve("nowhere/monday.zip");

        assertRefused(
                () -> NewBackupFile.check(nowhere, false),
                nowhere + " cannot be written: there is no folder " + nowhere.getParent());
        assertRefused(() -> NewBackupFile.check(folder, true), folder + " is a folder");
    }

    private static void assertRefused(ThrowingCallable call, String message) {
        assertThatExceptionOfType(CommandFailure.class)
                .isThrownBy(call)
                .withMessage(message)
                .satisfies(it -> {
                    assertThat(it.exit()).isEqualTo(ExitCode.USAGE);
                    assertThat(it.field()).isEqualTo("FILE");
                });
    }

    private Stream<String> names() throws IOException {
        try (Stream<Path> files = Files.list(folder.resolve("backups"))) {
            return files.map(it -> String.valueOf(it.getFileName())).toList().stream();
        }
    }
}
