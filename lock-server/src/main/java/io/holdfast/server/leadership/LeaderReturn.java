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
import java.util.Optional;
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
 * Asks for the leadership when this node has a higher priority than the leader, and has been healthy for a while.
 * Thread safe.
 *
 * <p>Each attempt makes the next delay four times as long, so a node that keeps failing soon causes no more elections.
 * A request that the leader refuses disturbs nobody, and does not count. A file keeps the count across crashes. The
 * priorities of Ratis have no such delay, and would also refuse votes.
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
    private final Supplier<CompletionStage<Optional<String>>> request;
    private final Executor background;
    private final LongSupplier nanoTime;

    // This object's lock guards the fields below.

    /** The attempts since this node was last stable. */
    private int count;

    private boolean wasLeading;
    private boolean isAsking;
    private Optional<String> lastFailure = Optional.empty();

    /** Since when this node has been healthy in its present role, or since its last attempt. */
    private long sinceNanos;

    /**
     * Reads the count of an earlier process.
     *
     * @param priorities returns the priority of a member, by its id
     * @param request asks the leader, and returns why it has started no transfer. It fails if a transfer has failed
     * @param background runs what waits for the disk or the leader
     */
    public LeaderReturn(
            Path dataFolder,
            Duration delay,
            ToIntFunction<String> priorities,
            Supplier<CompletionStage<Optional<String>>> request,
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
    public synchronized void poll(Health health) {
        long now = nanoTime.getAsLong();
        boolean isLeading = isLeading(health);
        if (isLeading != wasLeading || unfitness(health).isPresent()) {
            sinceNanos = now;
        }
        if (isLeading) {
            lastFailure = Optional.empty();
        }
        wasLeading = isLeading;
        Duration healthy = Duration.ofNanos(now - sinceNanos);
        if (isLeading && count > 0 && healthy.compareTo(STABLE_LEADER) >= 0) {
            count = 0;
            background.execute(this::forget);
        } else if (!isAsking && outranksLeader(health) && healthy.compareTo(presentDelay()) >= 0) {
            int before = count;
            count = Math.min(count + 1, MAX_COUNT);
            sinceNanos = now;
            isAsking = true;
            LOG.info(
                    "This node has a higher priority than the leader {}, and has been healthy for {} s. It asks for the leadership",
                    health.leader().orElse(""),
                    healthy.toSeconds());
            background.execute(() -> ask(before));
        }
    }

    /** {@return the priority of this node, and when it asks for the leadership} */
    public synchronized PriorityStatus status(Health health) {
        int priority = priorities.applyAsInt(health.node());
        if (!outranksLeader(health)) {
            return new PriorityStatus(priority, Optional.empty(), Optional.empty());
        }
        long healthyNanos = wasLeading ? 0 : nanoTime.getAsLong() - sinceNanos;
        Duration left = presentDelay().minusNanos(healthyNanos);
        return new PriorityStatus(
                priority,
                Optional.of(isAsking || left.isNegative() ? Duration.ZERO : left),
                unfitness(health).or(() -> lastFailure.map(why -> "its last attempt has failed: " + why)));
    }

    private static boolean isLeading(Health health) {
        return health.leader().equals(Optional.of(health.node()));
    }

    private boolean outranksLeader(Health health) {
        return health.leader()
                .filter(leader -> priorities.applyAsInt(health.node()) > priorities.applyAsInt(leader))
                .isPresent();
    }

    private Duration presentDelay() {
        return delay.multipliedBy(1L << (2 * count));
    }

    /** {@return why this node should not lead} */
    private static Optional<String> unfitness(Health health) {
        return health.troubles().stream()
                .filter(it -> !health.isServing() || UNFIT.contains(it.kind()))
                .findFirst()
                .map(it -> "it is not healthy: " + it.message())
                .or(() -> health.isServing() ? Optional.empty() : Optional.of("it is not ready"));
    }

    private void ask(int countBefore) {
        Optional<String> failure;
        boolean wasRefused = false;
        try {
            // First, because the leadership itself can be what ends this process.
            writeCount(Math.min(countBefore + 1, MAX_COUNT));
            failure = request.get().toCompletableFuture().join();
            wasRefused = failure.isPresent();
            if (wasRefused) {
                writeCount(countBefore);
            }
        } catch (IOException | RuntimeException e) {
            Throwable cause = e instanceof CompletionException && e.getCause() != null ? e.getCause() : e;
            failure = Optional.of(String.valueOf(cause.getMessage()));
        }
        failure.ifPresent(why -> LOG.info("This node did not get the leadership, and will ask again later: {}", why));
        synchronized (this) {
            isAsking = false;
            sinceNanos = nanoTime.getAsLong();
            lastFailure = failure;
            count = wasRefused ? countBefore : count;
        }
    }

    private void writeCount(int attempts) throws IOException {
        Folders.write(file, (attempts + "\n").getBytes(StandardCharsets.UTF_8));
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
