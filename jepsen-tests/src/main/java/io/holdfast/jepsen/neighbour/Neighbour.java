package io.holdfast.jepsen.neighbour;

import io.holdfast.jepsen.wire.PipelinedConnection;
import io.holdfast.jepsen.wire.PipelinedConnection.Traffic;
import io.holdfast.jepsen.wire.WireCredentials;
import io.holdfast.jepsen.wire.WireRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The noisy client. It follows one script at all ports, and only its amounts differ: it stores data, starts watches and
 * waiters, sends requests on all its connections, lets leases expire, and ends a session with many locks again and
 * again. If the node closes a connection, the neighbour opens another one.
 */
final class Neighbour {
    /** Of the locks of a neighbour. Longer than a round. */
    static final Duration TTL = Duration.ofSeconds(90);

    /** The raised pipeline of ports that have no setting for it: twice what they read ahead. */
    static final int PIPELINE = 2_000;

    /** The kernel keeps some MiB for each. More would exhaust the memory for the sockets of a small machine. */
    static final int SLOW_READERS = 200;

    /** The factors that describe a request. If none of them is raised, the connections send all kinds. */
    static final List<Factor> REQUEST_KINDS =
            List.of(Factor.REQUEST_SIZE, Factor.ANSWER_SIZE, Factor.WORK, Factor.MISSING_RENEWALS);

    private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(30);
    private static final int VARIANTS = 4;
    private static final int PAUSE_MILLIS = 20;
    private static final int RECONNECT_MILLIS = 1_000;
    private static final int SETTLE_MILLIS = 500;
    private static final int MAX_SETTLE_STEPS = 10;
    private static final int EXPIRIES_PER_STEP = 500;
    private static final int EXPIRIES_PER_SECOND = 4_000;
    private static final int LARGE_VALUE_BYTES = 60_000;
    private static final int KEYS_PER_STEP = 16;

    private final Noise noise;
    private final DriverContext context;
    private final PortDriver driver;
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private final Map<Integer, List<WireRequest>> batches = new ConcurrentHashMap<>();

    /** More at a time would overflow the port's backlog. */
    private final Semaphore connecting = new Semaphore(64);

    /** Open when the first session has ended and the leases have expired. */
    private final CountDownLatch peak = new CountDownLatch(2);

    private final AtomicInteger storedKeys = new AtomicInteger();
    private final AtomicInteger generations = new AtomicInteger();
    private final AtomicReference<@Nullable RuntimeException> bug = new AtomicReference<>();

    private interface Step {
        void run() throws IOException, InterruptedException;
    }

    /** Starts the noise. */
    Neighbour(Noise noise, String address, WireCredentials credentials, String prefix) {
        this.noise = noise;
        context = new DriverContext(address, credentials, prefix, noise::amount, ANSWER_TIMEOUT);
        driver = noise.port().driver(context);
        start(this::run);
    }

    private void run() throws IOException, InterruptedException {
        persist(() -> driver.prepare(open()));
        persist(this::fillStore);
        // These locks come first: their events would make the node close the watchers before the session ends.
        AtomicReference<Step> firstEnd = new AtomicReference<>(() -> {});
        persist(() -> firstEnd.set(acquireMany()));
        for (Factor factor : List.of(Factor.WATCHERS, Factor.IDLE_WATCHES, Factor.WAITERS)) {
            int perConnection = driver.perConnection(factor);
            for (int first = 0; first < noise.amount(factor); first += perConnection) {
                List<WireRequest> requests =
                        driver.listeners(factor, first, Math.min(perConnection, noise.amount(factor) - first));
                repeat(() -> listen(requests));
            }
        }
        awaitSilence();
        for (int i = 0; i < noise.amount(Factor.CONNECTIONS); i++) {
            List<WireRequest> batch = batch(i);
            repeat(() -> request(batch));
        }
        for (int i = 0; i < noise.amount(Factor.SLOW_READERS); i++) {
            List<WireRequest> batch = batch(i);
            boolean isWatcher = i % 2 == 1 && noise.raised().contains(Factor.EVENTS);
            repeat(() -> requestWithoutReading(isWatcher ? driver.listeners(Factor.WATCHERS, 0, 1) : batch, isWatcher));
        }
        start(() -> {
            persist(this::expireTogether);
            peak.countDown();
        });
        start(() -> {
            try {
                firstEnd.get().run();
            } finally {
                peak.countDown();
                repeat(() -> acquireMany().run());
            }
        });
    }

    private PipelinedConnection open() throws IOException, InterruptedException {
        connecting.acquire();
        try {
            return driver.open();
        } finally {
            connecting.release();
        }
    }

    /** Stores large values until the store refuses them, and then small ones. */
    private void fillStore() throws IOException, InterruptedException {
        long leftBytes = (long) noise.amount(Factor.STORED_DATA) << 20;
        try (PipelinedConnection connection = open()) {
            for (int bytes : List.of(LARGE_VALUE_BYTES, 1)) {
                long refusals = connection.refusals();
                while (leftBytes > 0 && connection.refusals() == refusals) {
                    context.run(connection, KEYS_PER_STEP, i -> driver.store(storedKeys.getAndIncrement(), bytes));
                    leftBytes -= KEYS_PER_STEP * LARGE_VALUE_BYTES;
                }
            }
        }
    }

    /** {@return the step that releases the locks} */
    private Step acquireMany() throws IOException, InterruptedException {
        PipelinedConnection connection = open();
        WireRequest end = driver.acquireMany(connection, generations.getAndIncrement());
        return () -> {
            try (connection) {
                context.run(connection, end);
            }
        };
    }

    private void listen(List<WireRequest> requests) throws IOException, InterruptedException {
        try (PipelinedConnection connection = open()) {
            connection.send(requests);
            while (connection.isOpen()) {
                Thread.sleep(RECONNECT_MILLIS);
            }
        }
    }

    /** Waits until the node has accepted the watches. Not all protocols confirm them. */
    private void awaitSilence() throws InterruptedException {
        long bytes = -1;
        for (int i = 0; i < MAX_SETTLE_STEPS && bytes != traffic().bytes().sum(); i++) {
            bytes = traffic().bytes().sum();
            Thread.sleep(SETTLE_MILLIS);
        }
    }

    private List<WireRequest> batch(int connection) {
        List<Factor> raised =
                REQUEST_KINDS.stream().filter(noise.raised()::contains).toList();
        List<Factor> kinds = raised.isEmpty() ? REQUEST_KINDS : raised;
        return batches.computeIfAbsent(
                connection % (kinds.size() * VARIANTS),
                number -> driver.batch(kinds.get(number % kinds.size()), (number + number / VARIANTS) % VARIANTS));
    }

    private void request(List<WireRequest> batch) throws IOException, InterruptedException {
        try (PipelinedConnection connection = open()) {
            while (connection.isOpen()) {
                connection.send(batch);
                connection.awaitAnswers(ANSWER_TIMEOUT);
                Thread.sleep(PAUSE_MILLIS);
            }
        }
    }

    private void requestWithoutReading(List<WireRequest> batch, boolean isOnce)
            throws IOException, InterruptedException {
        try (PipelinedConnection connection = open()) {
            connection.stopReading();
            connection.send(batch);
            while (connection.isOpen()) {
                Thread.sleep(10L * PAUSE_MILLIS);
                connection.send(isOnce ? List.of() : batch);
            }
        }
    }

    private void expireTogether() throws IOException, InterruptedException {
        int count = noise.amount(Factor.EXPIRIES);
        boolean isRaised = noise.raised().contains(Factor.EXPIRIES);
        // No port has a least TTL above four seconds.
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(isRaised ? 4L + count / EXPIRIES_PER_SECOND : 0);
        try (PipelinedConnection connection = open()) {
            for (int first = 0; first < count; first += EXPIRIES_PER_STEP) {
                Duration ttl = Duration.ofNanos(Math.max(end - System.nanoTime(), TimeUnit.SECONDS.toNanos(1)));
                driver.startExpiring(connection, first, Math.min(EXPIRIES_PER_STEP, count - first), ttl);
            }
        }
        TimeUnit.NANOSECONDS.sleep(end - System.nanoTime());
    }

    /** Runs a step on a new thread. */
    private void start(Step step) {
        try {
            threads.execute(() -> {
                try {
                    step.run();
                } catch (IOException | InterruptedException e) {
                    return; // the node has closed the connection, or the round is over
                } catch (RuntimeException e) {
                    bug.set(e);
                }
            });
        } catch (RejectedExecutionException e) {
            return; // the round is over
        }
    }

    /** Runs a step again and again on a new thread. */
    private void repeat(Step step) {
        start(() -> {
            while (!threads.isShutdown()) {
                persist(step);
                Thread.sleep(10L * PAUSE_MILLIS);
            }
        });
    }

    /** Runs a step until it succeeds. */
    private static void persist(Step step) throws InterruptedException {
        while (true) {
            try {
                step.run();
                return;
            } catch (IOException e) {
                Thread.sleep(RECONNECT_MILLIS);
            }
        }
    }

    /** {@return whether each part of the script has happened at least once} */
    boolean hasPeaked() {
        return peak.getCount() == 0;
    }

    Traffic traffic() {
        return context.traffic();
    }

    /** {@return what the node has done for the neighbour so far} */
    String effect() {
        Traffic traffic = traffic();
        return String.format(
                Locale.ROOT,
                "%,d answers, %,d refusals, %,d MiB received, %,d connections closed%s",
                traffic.answers().sum(),
                traffic.refusals().sum(),
                traffic.bytes().sum() >> 20,
                traffic.closings().sum(),
                hasPeaked() ? "" : ", script not finished");
    }

    /** Ends the noise, and closes all connections. */
    void stop() {
        threads.shutdownNow();
        threads.close();
        context.close();
        RuntimeException failure = bug.get();
        if (failure != null) {
            throw new IllegalStateException("the neighbour failed: " + noise, failure);
        }
    }

    /** {@return whether the data of a stopped neighbour could be removed} */
    boolean cleanUp() {
        try (PipelinedConnection connection = driver.open()) {
            driver.cleanUp(connection, storedKeys.get());
            return true;
        } catch (IOException e) {
            return false;
        }
    }
}
