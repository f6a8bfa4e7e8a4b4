package io.holdfast.acceptance.languages;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.acceptance.languages.Driver.Kind;
import io.holdfast.client.Acquisition;
import io.holdfast.client.Grant;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.LockInfo;
import io.holdfast.client.LockRequest;
import io.holdfast.jepsen.junit.OnSharedCluster;
import io.holdfast.jepsen.process.ClassArchive;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.ThrowingConsumer;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * All clients serve a busy program whose calls have deadlines.
 *
 * <p>The command {@code within NAME MILLIS} of a {@link Driver} takes and releases a lock with the deadline of its
 * language: an interrupt, an exception from a signal handler, {@code asyncio.timeout}, an {@code AbortSignal} or a
 * context. If it gets the language's own error for that, it answers {@code Deadline:} and the text of the error. In
 * Java, {@code future-within} does the same with {@code orTimeout}.
 */
@OnSharedCluster
class ClientDeadlinesIT {
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    /** How long a busy machine can delay an answer. */
    private static final Duration LONGEST_DELAY = Duration.ofSeconds(2);

    private static final String HOLDER = "worker-7";
    private static final int SHORT_TIMEOUT_SECONDS = 2;

    /** The most connections that a client has for calls, with some to spare for renewals. */
    private static final int MAX_CONNECTIONS = 1_200;

    /** It has one node, because the Java client would find the others and pass by a proxy. */
    private static RealCluster cluster;

    private HoldfastClient other;
    private final Queue<AutoCloseable> started = new ConcurrentLinkedQueue<>();

    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        Driver.build();
        cluster = RealCluster.start(
                folder, 1, ClassArchive.quickJava(), RealCluster.WITH_HTTP_PORT, new ForwardedNetwork());
    }

    @AfterAll
    static void stopNode() {
        cluster.close();
    }

    @BeforeEach
    void connect() {
        other = HoldfastClient.builder()
                .endpoints(List.of(cluster.leader().listens().endpoint()))
                .timeout(Duration.ofMinutes(1))
                .build();
    }

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable it : started) {
            it.close();
        }
        other.close();
    }

    private Driver driver(Kind kind, String grpc, String http, int timeoutSeconds) {
        Driver driver = new Driver(
                kind,
                Map.of("HOLDFAST_ENDPOINTS", grpc, "HOLDFAST_HTTP_ENDPOINTS", http, "TIMEOUT", "" + timeoutSeconds));
        started.add(driver);
        return driver;
    }

    private Driver driver(Kind kind, List<NodeProcess> nodes, int timeoutSeconds) {
        return driver(
                kind,
                nodes.stream().map(it -> it.listens().endpoint()).collect(Collectors.joining(",")),
                nodes.stream().map(NodeProcess::httpAddress).collect(Collectors.joining(",")),
                timeoutSeconds);
    }

    private Driver driver(Kind kind, CountingProxy... proxies) {
        String all = Stream.of(proxies).map(CountingProxy::address).collect(Collectors.joining(","));
        return driver(kind, all, all, 60);
    }

    private CountingProxy proxy(NodeProcess node, Kind kind) throws IOException {
        CountingProxy proxy = CountingProxy.of(node, kind);
        started.add(proxy);
        return proxy;
    }

    /** Runs a scenario with all clients at the same time, and reports each one that fails. */
    private static void withEachClient(ThrowingConsumer<Kind> scenario) {
        Queue<String> failures = new ConcurrentLinkedQueue<>();
        try (ExecutorService threads = Executors.newCachedThreadPool()) {
            for (Kind kind : Kind.values()) {
                threads.execute(() -> {
                    try {
                        scenario.accept(kind);
                    } catch (Throwable e) {
                        failures.add("\n" + kind + " fails: " + e);
                    }
                });
            }
        }
        assertThat(failures).isEmpty();
    }

    private static void await(String what, Duration limit, Callable<Boolean> condition) {
        Awaitility.await(what)
                .atMost(limit)
                .pollInSameThread()
                .dontCatchUncaughtExceptions()
                .pollInterval(Duration.ofMillis(20))
                .until(condition);
    }

    /** Repeats a call, because a busy machine can use up a short deadline. */
    private static void awaitAnswer(Driver driver, String command, String expected) {
        Awaitility.await()
                .atMost(PATIENCE)
                .pollInSameThread()
                .dontCatchUncaughtExceptions()
                .untilAsserted(() -> assertThat(driver.call(command)).matches(expected));
    }

    private static LockRequest busy(String name) {
        return LockRequest.of(name).withTtl(Duration.ofMinutes(10)).withLabel(HOLDER);
    }

    private Grant occupy(String name) throws InterruptedException {
        return ((Acquisition.Granted) other.acquire(busy(name))).grant();
    }

    private void occupyMany(String prefix, int count) {
        for (int from = 0; from < count; from += 100) {
            List<CompletableFuture<Acquisition>> calls = IntStream.range(from, Math.min(count, from + 100))
                    .mapToObj(i -> other.async().acquire(busy(prefix + "/" + i)))
                    .toList();
            calls.forEach(it -> assertThat(it.join()).isInstanceOf(Acquisition.Granted.class));
        }
    }

    private int waiters(String name) throws InterruptedException {
        return other.get(name, false).map(LockInfo::waiterCount).orElse(0);
    }

    @Test
    void a_series_of_short_calls_leaves_a_frozen_node(RealCluster threeNodes) {
        NodeProcess frozen = threeNodes.followers().getFirst();
        List<NodeProcess> nodes = Stream.concat(Stream.of(frozen), threeNodes.nodes().stream())
                .distinct()
                .toList();
        frozen.pause();
        try {
            withEachClient(kind -> {
                awaitAnswer(driver(kind, nodes, 60), "within deadlines/new* 400 ttl=3", "ok");
                awaitAnswer(driver(kind, nodes, 1), "within deadlines/timeout* 60000 ttl=3", "ok");
            });
        } finally {
            frozen.resume();
        }
    }

    @Test
    void short_calls_end_in_time_when_their_nodes_become_silent_and_name_them() {
        withEachClient(kind -> {
            CountingProxy proxy = proxy(cluster.leader(), kind);
            Driver driver = driver(kind, proxy);
            awaitAnswer(driver, "within deadlines/silent* 10000", "ok");

            proxy.cutOff();

            // A call that waited until it has left the queue would take the TTL.
            driver.send("within deadlines/silent* 1000 ttl=60");
            int secondsToLeave = kind == Kind.JAVA ? 2 : 1; // as docs/developers/deadlines.md promises
            assertThat(driver.answer(LONGEST_DELAY.plusSeconds(1 + secondsToLeave)))
                    .startsWith("Deadline: ");
            awaitAnswer(driver, "within deadlines/silent* 1000 ttl=60", "Deadline: .*" + proxy.address() + ".*");
        });
    }

    @Test
    void the_error_of_a_deadline_names_the_holder() {
        withEachClient(kind -> {
            String name = "deadlines/busy-" + kind;
            occupy(name);
            Driver driver = driver(kind, cluster.nodes(), 60);

            for (String verb : kind == Kind.JAVA ? List.of("within", "future-within") : List.of("within")) {
                awaitAnswer(
                        driver, verb + " " + name + " 1000", "Deadline: .*" + name + " .*locked by " + HOLDER + ".*");
                await("an empty queue", PATIENCE, () -> waiters(name) == 0);
            }
        });
    }

    @Test
    void the_error_of_a_deadline_names_each_node_and_the_log_says_it_once() {
        withEachClient(kind -> {
            CountingProxy first = proxy(cluster.leader(), kind);
            CountingProxy second = proxy(cluster.leader(), kind);
            first.goDown(Duration.ofHours(1));
            second.goDown(Duration.ofHours(1));
            Driver driver = driver(kind, first, second);
            String call = "within deadlines/unreached* 500";
            Callable<Long> warnings = () -> driver.log().stream()
                    .filter(it -> it.contains("o node answers"))
                    .count();

            awaitAnswer(driver, call, "Deadline: .*" + first.address() + ": .+" + second.address() + ": .+");
            await("a warning", PATIENCE, () -> driver.call(call).startsWith("Deadline") && warnings.call() > 0);

            driver.call(call);
            assertThat(warnings.call()).isOne();
        });
    }

    /** Only a context tells its deadline. In the other languages, a program gives it as the wait. */
    @Test
    void the_cluster_ends_a_wait_at_its_deadline_without_a_further_request() {
        withEachClient(kind -> {
            String name = "deadlines/leaving-" + kind;
            occupy(name);
            CountingProxy proxy = proxy(cluster.leader(), kind);
            Driver driver = driver(kind, proxy);
            awaitAnswer(driver, "within deadlines/warm* 10000", "ok");
            driver.send("within " + name + " 4000 ttl=600" + (kind == Kind.GO ? "" : " wait=3"));
            await("a waiter", PATIENCE, () -> waiters(name) == 1);

            proxy.cutOff();

            await("an empty queue", PATIENCE, () -> waiters(name) == 0);
        });
    }

    @Test
    void a_release_continues_after_an_outage_that_outlasts_the_timeout() {
        withEachClient(kind -> {
            String name = "deadlines/released-" + kind;
            CountingProxy proxy = proxy(cluster.leader(), kind);
            Driver driver = driver(kind, proxy.address(), proxy.address(), SHORT_TIMEOUT_SECONDS);
            awaitAnswer(driver, "lock " + name + " ttl=600", "\\d+");

            proxy.goDown(Duration.ofHours(1));
            assertThat(driver.call("release " + name)).isEqualTo("ok");

            awaitFreeAfterOutage(proxy, name);
        });
    }

    @Test
    void a_grant_to_a_caller_that_has_left_is_returned_after_an_outage_that_outlasts_the_timeout() {
        withEachClient(kind -> {
            String name = "deadlines/unseen-" + kind;
            Grant grant = occupy(name);
            CountingProxy proxy = proxy(cluster.leader(), kind);
            Driver driver = driver(kind, proxy.address(), proxy.address(), SHORT_TIMEOUT_SECONDS);
            awaitAnswer(driver, "within deadlines/warm* 10000", "ok");
            driver.send("within " + name + " 4000 ttl=600");
            await("a waiter", PATIENCE, () -> waiters(name) == 1);

            proxy.goDown(Duration.ofHours(1));
            var unused = other.release(grant);
            assertThat(driver.answer()).isNotEqualTo("ok");

            awaitFreeAfterOutage(proxy, name);
        });
    }

    /** Ends the outage when each request that began before now has exceeded the short timeout. */
    private void awaitFreeAfterOutage(CountingProxy proxy, String name) throws IOException {
        proxy.goDown(Duration.ofSeconds(SHORT_TIMEOUT_SECONDS + 1));
        await(name + " is free", PATIENCE, () -> other.get(name, false).isEmpty());
    }

    /** A frozen node would keep the caller for that time, and a grant to it unused. */
    @Test
    void no_request_stays_open_long_after_the_end_of_its_wait() {
        withEachClient(kind -> {
            String name = "deadlines/short-" + kind;
            occupy(name);
            CountingProxy proxy = proxy(cluster.leader(), kind);

            awaitAnswer(driver(kind, proxy), "within " + name + " 60000 ttl=600 wait=2", "NotAcquired.*");

            assertThat(proxy.longestBlockMillis()).isBetween(1, 2_500);
        });
    }

    @Test
    void waiters_for_many_names_do_not_poll() {
        int count = 100;
        occupyMany("deadlines/shards", count);
        withEachClient(kind -> {
            CountingProxy proxy = proxy(cluster.leader(), kind);
            Driver driver = driver(kind, proxy);
            assertThat(driver.call("crowd deadlines/shards " + count)).isEqualTo("ok");
            await("all waiters", PATIENCE, () -> waiters("deadlines/shards/" + (count - 1)) == Kind.values().length);
            await("all requests at the proxy", PATIENCE, () -> proxy.acquires() >= count);

            // A waiter renews its place every 5 s. One that polls sends a request each second.
            await("3 s with few requests", PATIENCE, () -> {
                int before = proxy.acquires();
                Thread.sleep(3_000);
                return proxy.acquires() - before <= count;
            });
        });
    }

    @Tag("extended") // CI has waiters_for_many_names_do_not_poll, and the tests of each client for its limits
    @ParameterizedTest
    @EnumSource
    void thousands_of_waiters_delay_neither_a_free_lock_nor_a_new_waiter(Kind kind) throws Exception {
        int count = 5_000;
        String prefix = "deadlines/crowd-" + kind;
        occupyMany(prefix, count);
        Driver driver = driver(kind, cluster.nodes(), 60);
        assertThat(driver.call("crowd " + prefix + " " + count)).isEqualTo("ok");
        for (int i = 0; i < count; i += 100) {
            String name = prefix + "/" + (i + 99);
            await("a waiter for " + name, Duration.ofMinutes(2), () -> waiters(name) == 1);
        }

        await(
                "10 free locks in a row within 500 ms each",
                PATIENCE,
                () -> IntStream.range(0, 10)
                        .allMatch(i -> driver.call("within deadlines/free* 500").equals("ok")));
        await("5 hand-offs in a row within 500 ms each", PATIENCE, () -> {
            boolean isQuick = true;
            for (int i = 0; i < 5 && isQuick; i++) {
                isQuick = handOff(driver, prefix + "-" + System.nanoTime()).toMillis() < 500;
            }
            return isQuick;
        });
        assertThat(driver.sockets()).isLessThan(MAX_CONNECTIONS);
    }

    private Duration handOff(Driver driver, String name) throws InterruptedException {
        Grant grant = occupy(name);
        driver.send("lock " + name);
        await("a waiter", PATIENCE, () -> waiters(name) == 1);
        Thread.sleep(300); // until its first request has ended, which needs no place among the open waits
        long start = System.nanoTime();
        var unused = other.release(grant);
        assertThat(driver.answer()).containsOnlyDigits();
        return Duration.ofNanos(System.nanoTime() - start);
    }
}
