package io.holdfast.server.leadership;

import io.holdfast.server.health.Health;
import io.holdfast.server.health.Trouble.Kind;
import io.holdfast.statemachine.disk.Folders;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks for the leadership when this node has a higher priority than the leader, and has been healthy for a while. One
 * thread polls.
 *
 * <p>Each attempt makes the next delay four times as long, so a node that keeps failing soon causes no more elections.
 * A file keeps the count across crashes. The priorities of Ratis have no such delay, and would also refuse votes.
 */
public final class LeaderReturn {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderReturn.class);

    static final String FILE = "leader-returns";

    /** A node that has led for this time is stable again. */
    static final Duration STABLE_LEADER = Duration.ofHours(1);

    /** The default delay then is about 17 hours. */
    private static final int MAX_COUNT = 5;

    /** With these problems a node is ready, but should not lead. */
    private static final Set<Kind> UNFIT = EnumSet.of(
            Kind.DISK_FULL,
            Kind.DISK_NEARLY_FULL,
            Kind.DISK_STALLED,
            Kind.DISK_SLOW,
            Kind.SNAPSHOT_FAILED,
            Kind.CERTIFICATE_INVALID);

    private final Path file;
    private final Duration delay;
    private final ToIntFunction<String> priorities;
    private final Supplier<CompletionStage<?>> request;
    private final Executor background;
    private final LongSupplier nanoTime;

    /** The attempts since this node was last stable. */
    private int count;

    private boolean wasLeading;

    /** Since when this node has been healthy in its present role, or since its last attempt. */
    private long sinceNanos;

    /**
     * Reads the count of an earlier process.
     *
     * @param priorities returns the priority of a member, by its id
     * @param request asks the leader
     * @param background runs what waits for the disk or the leader
     */
    public LeaderReturn(
            Path dataFolder,
            Duration delay,
            ToIntFunction<String> priorities,
            Supplier<CompletionStage<?>> request,
            Executor background,
            LongSupplier nanoTime) {
        this.file = dataFolder.resolve(FILE);
        this.delay = delay;
        this.priorities = priorities;
        this.request = request;
        this.background = background;
        this.nanoTime = nanoTime;
        this.count = readCount(file);
        this.sinceNanos = nanoTime.getAsLong();
    }

    private static int readCount(Path file) {
        try {
            return Math.clamp(Long.parseLong(Files.readString(file).strip()), 0, MAX_COUNT);
        } catch (NoSuchFileException e) {
            return 0;
        } catch (IOException | NumberFormatException e) {
            LOG.debug("{} cannot be read", file, e);
            return 1;
        }
    }

    /** Must be called several times a second. */
    public void poll(Health health) {
        long now = nanoTime.getAsLong();
        String leader = health.leader().orElse("");
        boolean isLeading = leader.equals(health.node());
        if (isLeading != wasLeading
                || !health.isServing()
                || health.troubles().stream().anyMatch(it -> UNFIT.contains(it.kind()))) {
            sinceNanos = now;
        }
        wasLeading = isLeading;
        Duration healthy = Duration.ofNanos(now - sinceNanos);
        if (isLeading && count > 0 && healthy.compareTo(STABLE_LEADER) >= 0) {
            count = 0;
            background.execute(this::forget);
        } else if (!isLeading
                && healthy.compareTo(delay.multipliedBy(1L << (2 * count))) >= 0
                && priorities.applyAsInt(health.node()) > priorities.applyAsInt(leader)) {
            count = Math.min(count + 1, MAX_COUNT);
            sinceNanos = now;
            int attempts = count;
            LOG.info(
                    "This node has a higher priority than the leader {}, and has been healthy for {} s. It asks for the leadership",
                    leader,
                    healthy.toSeconds());
            background.execute(() -> ask(attempts));
        }
    }

    private void ask(int attempts) {
        try {
            // First, because the leadership itself can be what ends this process.
            Folders.write(file, (attempts + "\n").getBytes(StandardCharsets.UTF_8));
            var unused = request.get().toCompletableFuture().join();
        } catch (IOException | RuntimeException e) {
            Throwable cause = e instanceof CompletionException && e.getCause() != null ? e.getCause() : e;
            LOG.info("This node did not get the leadership, and will ask again later: {}", cause.getMessage());
        }
    }

    /** Deletes the count, after a long leadership or a planned stop. Any thread can call it. */
    public void forget() {
        try {
            Files.deleteIfExists(file);
        } catch (IOException e) {
            LOG.debug("{} cannot be deleted", file, e);
        }
    }
}
