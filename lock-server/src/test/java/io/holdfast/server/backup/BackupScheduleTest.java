package io.holdfast.server.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.server.health.Trouble;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the schedule with a real {@link BackupFolder}. */
class BackupScheduleTest {
    private static final String CLUSTER = "a".repeat(32);
    private static final Duration INTERVAL = Duration.ofHours(6);

    @TempDir
    Path root;

    private Instant now = Instant.parse("2030-01-01T00:00:00Z");
    private long nanos;
    private long index;

    @BeforeEach
    void makeSnapshot() throws IOException {
        Files.writeString(Files.createDirectory(root.resolve("snapshot")).resolve("state"), "locks");
    }

    private BackupManifest manifest() throws IOException {
        return BackupManifest.of(
                "1", new BackupManifest.Facts("prod", 1, ++index, 0, 0, 13, ""), now, root.resolve("snapshot"));
    }

    private BackupSchedule schedule(long reserveBytes) {
        return new BackupSchedule(
                new BackupFolder(root.resolve("backups"), 3, reserveBytes),
                INTERVAL,
                (folder, id) -> folder.add(id, manifest(), root.resolve("snapshot")),
                Runnable::run,
                () -> now,
                () -> nanos);
    }

    private void pollAfter(BackupSchedule schedule, String cluster, Duration... steps) {
        for (Duration step : steps) {
            now = now.plus(step);
            schedule.poll(cluster);
        }
    }

    /** {@return the first digit of the cluster id and the log index of each file} */
    private List<String> stored() throws IOException {
        try (Stream<Path> files = Files.list(root.resolve("backups"))) {
            return files.map(it -> it.getFileName().toString().replaceFirst(".*Z-(.).*-(\\d+)\\.zip", "$1$2"))
                    .sorted()
                    .toList();
        }
    }

    @Test
    void a_node_keeps_its_newest_backups_and_a_restart_makes_no_further_one() throws IOException {
        pollAfter(schedule(0), CLUSTER, Duration.ZERO, INTERVAL, INTERVAL, INTERVAL, INTERVAL.minusSeconds(1));
        BackupSchedule restarted = schedule(0);
        restarted.poll(CLUSTER);

        assertThat(stored()).containsExactly("a2", "a3", "a4");
        assertThat(restarted.newest()).hasValue(Instant.parse("2030-01-01T18:00:00Z"));
        assertThat(Files.getPosixFilePermissions(root.resolve("backups/20300101T180000Z-aaaaaaaaaaaa-4.zip")))
                .isEqualTo(PosixFilePermissions.fromString("rw-------"));
    }

    @Test
    void jumps_of_the_clock_neither_delete_newer_states_nor_stop_the_backups() throws IOException {
        Duration years = Duration.ofDays(1_000);
        pollAfter(schedule(0), CLUSTER, Duration.ZERO, years, years.multipliedBy(-2), INTERVAL, INTERVAL);

        assertThat(stored()).containsExactly("a3", "a4", "a5");
    }

    @Test
    void another_cluster_replaces_no_backup() throws IOException {
        pollAfter(schedule(0), CLUSTER, Duration.ZERO);
        pollAfter(schedule(0), "b".repeat(32), Duration.ZERO, INTERVAL, INTERVAL, INTERVAL);

        assertThat(stored()).containsExactly("a1", "b3", "b4", "b5");
        assertThat(BackupFolder.highestIndexIn(root.resolve("backups"))).isEqualTo(5);
    }

    @Test
    void the_backups_of_an_earlier_epoch_are_deleted_a_month_after_the_restore() throws Exception {
        pollAfter(schedule(0), CLUSTER, Duration.ZERO);
        index += RestoreEpoch.choose(index, now, now).indexesAhead();
        String restored = "b".repeat(32);

        pollAfter(schedule(0), restored, INTERVAL, INTERVAL, INTERVAL, Duration.ofDays(29));
        assertThat(stored()).contains("a1").hasSize(4);

        pollAfter(schedule(0), restored, Duration.ofDays(1));
        assertThat(stored()).doesNotContain("a1").hasSize(3);
    }

    @Test
    void without_room_the_earlier_backups_stay_and_the_node_reports_their_age() throws IOException {
        pollAfter(schedule(0), CLUSTER, Duration.ZERO, INTERVAL);
        BackupSchedule onFullDisk = schedule(1L << 60);

        pollAfter(onFullDisk, CLUSTER, INTERVAL);

        assertThat(stored()).containsExactly("a1", "a2");
        assertThat(onFullDisk.trouble().map(Trouble::message).orElse(""))
                .contains("the newest backup is from 2030-01-01T06:00:00Z", "MiB free");
    }

    @Test
    void a_failed_backup_is_retried_after_a_minute() throws IOException {
        Path inTheWay = Files.createFile(root.resolve("backups"));
        BackupSchedule schedule = schedule(0);
        schedule.poll(CLUSTER);
        Files.delete(inTheWay);

        schedule.poll(CLUSTER);
        assertThat(schedule.trouble()).isPresent();

        nanos += Duration.ofMinutes(1).toNanos();
        schedule.poll(CLUSTER);
        assertThat(schedule.trouble()).isEmpty();
        assertThat(stored()).hasSize(1);
    }

    @Test
    void a_backup_that_ends_with_an_error_is_reported() {
        BackupSchedule schedule = new BackupSchedule(
                new BackupFolder(root.resolve("backups"), 3, 0),
                INTERVAL,
                (_, _) -> {
                    throw new UnsatisfiedLinkError("no zlib");
                },
                task -> new FutureTask<>(task, null).run(),
                () -> now,
                () -> nanos);

        schedule.poll(CLUSTER);

        assertThat(schedule.trouble().orElseThrow().message()).contains("no zlib");
    }

    @Test
    void a_damaged_backup_replaces_nothing() throws IOException {
        BackupFolder folder = new BackupFolder(root.resolve("backups"), 1, 0);
        folder.add(CLUSTER, manifest(), root.resolve("snapshot"));
        BackupManifest next = manifest();
        Files.writeString(root.resolve("snapshot/state"), "LOCKS");

        assertThatThrownBy(() -> folder.add(CLUSTER, next, root.resolve("snapshot")))
                .hasMessageContaining("damaged");
        assertThat(stored()).containsExactly("a1");
    }
}
