package io.holdfast.server.backup;

import io.holdfast.server.health.Trouble;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Starts the backups that a node makes by itself, and reports when one is overdue. Thread safe. */
public final class BackupSchedule {
    private static final Logger LOG = LoggerFactory.getLogger(BackupSchedule.class);

    private static final long RETRY_NANOS = Duration.ofMinutes(1).toNanos();

    /** A backup that takes longer is reported, because the disk of its folder may hang. */
    private static final long SLOW_NANOS = Duration.ofMinutes(10).toNanos();

    private final BackupFolder folder;
    private final Duration interval;
    private final Job job;
    private final Executor thread;
    private final InstantSource clock;
    private final LongSupplier nanoTime;

    // This object's lock guards all four.
    private Optional<Instant> newest = Optional.empty();
    private Optional<String> failure = Optional.empty();
    private boolean isRunning;
    private long startNanos;

    /** Adds a backup of the present state to a folder. */
    public interface Job {
        /** Runs on the thread of the schedule. */
        void run(BackupFolder folder, String clusterId) throws IOException;
    }

    /**
     * Creates a schedule, which does nothing until it is polled.
     *
     * @param thread runs the work that uses the disk
     */
    public BackupSchedule(
            BackupFolder folder,
            Duration interval,
            Job job,
            Executor thread,
            InstantSource clock,
            LongSupplier nanoTime) {
        this.folder = folder;
        this.interval = interval;
        this.job = job;
        this.thread = thread;
        this.clock = clock;
        this.nanoTime = nanoTime;
    }

    /** Starts a backup if one is due, and returns at once. Must be called only while the node is up to date. */
    public synchronized void poll(String clusterId) {
        long now = nanoTime.getAsLong();
        if (!isRunning && isDue() && (failure.isEmpty() || now - startNanos >= RETRY_NANOS)) {
            isRunning = true;
            startNanos = now;
            thread.execute(() -> run(clusterId));
        }
    }

    /** A backup from the future shows that the clock was changed, so its age is unknown. */
    private synchronized boolean isDue() {
        return newest.map(it -> Duration.between(it, clock.instant()).abs().compareTo(interval) >= 0)
                .orElse(true);
    }

    private void run(String clusterId) {
        Optional<String> problem = Optional.empty();
        try {
            if (newest().isEmpty()) {
                folder.newest(clusterId).ifPresent(this::remember);
            }
            if (isDue()) {
                Instant start = clock.instant();
                job.run(folder, clusterId);
                remember(start);
            }
        } catch (IOException | RuntimeException | Error e) {
            problem = Optional.of(e.getClass() == IOException.class ? String.valueOf(e.getMessage()) : e.toString());
        } finally {
            end(problem);
        }
    }

    private synchronized void remember(Instant made) {
        newest = Optional.of(made);
    }

    private synchronized void end(Optional<String> problem) {
        if (problem.isPresent() && failure.isEmpty()) {
            LOG.warn("The backup failed and will be retried: {}", problem.get());
        }
        failure = problem;
        isRunning = false;
    }

    /** {@return when the newest backup of this cluster in the folder was made} */
    public synchronized Optional<Instant> newest() {
        return newest;
    }

    /** {@return the problem if a backup is due, and the node cannot make it} */
    public synchronized Optional<Trouble> trouble() {
        boolean isSlow = isRunning && nanoTime.getAsLong() - startNanos > SLOW_NANOS;
        return failure.or(
                        () -> Optional.of("it has run for more than 10 minutes").filter(_ -> isSlow))
                .map(why -> new Trouble(
                        Trouble.Kind.BACKUP_OLD,
                        newest.map(it -> "the newest backup is from " + it.truncatedTo(ChronoUnit.SECONDS))
                                        .orElse("this node has no backup")
                                + ", and the next one fails: " + why));
    }
}
