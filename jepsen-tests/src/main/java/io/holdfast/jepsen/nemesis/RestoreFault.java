package io.holdfast.jepsen.nemesis;

import io.holdfast.jepsen.load.Workload;
import io.holdfast.jepsen.process.NodeProcess;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;

/**
 * Destroys the cluster, and restores it at the same addresses from a backup that lacks its last seconds. Clients keep
 * running.
 */
final class RestoreFault implements Nemesis {
    private static final Duration BACKUP_AGE = Duration.ofSeconds(2);

    @Override
    public Fault start(FaultTargets targets, Random random) {
        targets.requireCaughtUp();
        Path file = targets.cluster().folder().resolve("backup.zip");
        String before = clusterId(targets);
        try (OutputStream out = Files.newOutputStream(file)) {
            var unused = targets.operator().admin().backup(Optional.empty(), out, (bytes, total) -> {});
            TimeUnit.NANOSECONDS.sleep(BACKUP_AGE.toNanos());
            targets.cluster().nodes().forEach(NodeProcess::kill);
            // Without this pause, a holder from the lost seconds could overlap with one of the restored cluster.
            TimeUnit.NANOSECONDS.sleep(Workload.HOLDERS.ttl().toNanos());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted before the restore", e);
        }
        return new Fault("all nodes lose their disks, and one is restored from a backup", () -> {
            targets.cluster().nodes().forEach(NodeProcess::wipe);
            targets.cluster().nodes().getFirst().restore(file);
            targets.requireCaughtUp();
            String after = clusterId(targets);
            return after.equals(before) ? "" : "the id of the cluster changed from " + before + " to " + after;
        });
    }

    private static String clusterId(FaultTargets targets) {
        return targets.cluster().leader().status().orElseThrow().getClusterId();
    }
}
