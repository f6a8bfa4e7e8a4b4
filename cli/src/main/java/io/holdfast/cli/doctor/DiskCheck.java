package io.holdfast.cli.doctor;

import io.holdfast.statemachine.disk.Folders;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/** Measures how long the disk of a data folder takes to write a log entry, and how much space is free on it. */
final class DiskCheck {
    private static final int WRITES = 50;
    private static final Duration MAX_TIME = Duration.ofSeconds(2);
    private static final int ENTRY_BYTES = 4_096;

    /** Each change waits until a majority of disks has written it. With more than this, locks are granted slowly. */
    private static final double SLOW_MILLIS = 20;

    private DiskCheck() {}

    static Finding check(Path folder, long reserveBytes) {
        Path existing = Folders.existing(folder);
        try {
            long[] nanos = syncTimes(existing);
            double median = nanos[nanos.length / 2] / 1e6;
            double worst = nanos[nanos.length - 1] / 1e6;
            long free = Files.getFileStore(existing).getUsableSpace();
            List<String> problems = new ArrayList<>();
            if (free < 2 * reserveBytes) {
                problems.add("only " + (free >> 20) + " MiB are free on the disk of " + existing + "; disk.reserve is "
                        + (reserveBytes >> 20) + " MiB, and a node needs at least as much again");
            }
            String times = String.format(
                    Locale.ROOT, "a log entry takes %.1f ms to reach the disk, %.1f ms at worst", median, worst);
            if (median > SLOW_MILLIS) {
                problems.add(times + "; with more than " + (int) SLOW_MILLIS + " ms locks are granted slowly");
            }
            return Finding.of("disk", problems, List.of(), times + "; " + (free >> 20) + " MiB are free");
        } catch (IOException e) {
            return Finding.problem("disk", "cannot write to " + existing + ": " + e.getMessage());
        }
    }

    /** {@return the duration of each write in ns, in ascending order} */
    private static long[] syncTimes(Path folder) throws IOException {
        Path file = Files.createTempFile(folder, ".holdfast-doctor-", ".tmp");
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            long[] nanos = new long[WRITES];
            long end = System.nanoTime() + MAX_TIME.toNanos();
            int done = 0;
            while (done < WRITES && (done == 0 || System.nanoTime() - end < 0)) {
                long began = System.nanoTime();
                channel.write(ByteBuffer.allocate(ENTRY_BYTES));
                channel.force(false);
                nanos[done++] = System.nanoTime() - began;
            }
            long[] taken = Arrays.copyOf(nanos, done);
            Arrays.sort(taken);
            return taken;
        } finally {
            Files.delete(file);
        }
    }
}
