package io.holdfast.jepsen.neighbour;

import io.holdfast.jepsen.neighbour.EventTimes.Interval;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.jepsen.process.TestPrincipals;
import io.holdfast.jepsen.wire.PipelinedConnection;
import io.holdfast.jepsen.wire.WireRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.awaitility.Awaitility;

/**
 * Checks invariant I11 from outside, by counting log entries.
 *
 * <p>Each of {@value #CONNECTIONS} connections keeps one script waiting at the leader. A script uses the whole work
 * budget of an entry, so each answer to a script marks the end of one entry. The check counts these answers between a
 * quiet client's renewal and its answer. A slower machine also runs the scripts more slowly, so the count hardly
 * depends on the machine.
 */
public final class RenewalOrder {
    /**
     * The configuration for the check. If an entry takes longer than the election timeout, a leader fails all waiting
     * requests, so on an overloaded machine no queue would form.
     */
    public static final String SETTINGS = "raft:\n  election-timeout-min: 2s\n  election-timeout-max: 5s\n";

    /** If renewals and scripts take turns, so many entries pass a renewal. */
    static final int CONNECTIONS = 24;

    /**
     * A renewal waits for the entry in flight and for its own, and a cheap script for one more. Further entries can end
     * while the request and its answer pass a follower, and while the follower applies the entry.
     */
    public static final int MAX_ENTRIES = 8;

    /** The check judges the median of so many renewals of a client, because any thread can be late once. */
    private static final int RENEWALS = 5;

    /** A node collects ZooKeeper pings for at most this time, and then renews their sessions with one command. */
    private static final Duration PING_DELAY = Duration.ofMillis(250);

    private static final Duration RETRY_PAUSE = Duration.ofMillis(100);
    private static final Duration TTL = Duration.ofSeconds(NeighbourRound.MAX_TTL_SECONDS);
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    /**
     * The result of the check.
     *
     * @param entries for each holder, the median number of entries that ended during one of its renewals
     * @param violations the broken rules
     */
    public record Counts(Map<QuietRole, Integer> entries, List<String> violations) {}

    private RenewalOrder() {}

    /** {@return the result of the check in a cluster of {@link NeighbourRound#startCluster} with {@link #SETTINGS}} */
    public static Counts check(RealCluster cluster, Random random) {
        String name = "scripts-" + Integer.toHexString(random.nextInt());
        var credentials = TestPrincipals.forApplication(cluster, name);
        QuietClients quiet = new QuietClients(cluster, TTL, random);
        EventTimes scripts = new EventTimes();
        Map<QuietRole, Integer> entries = new LinkedHashMap<>();
        List<String> violations = new ArrayList<>();
        try (DriverContext context = new DriverContext(
                ClientPort.REDIS.address(quiet.node(true)), credentials, name, Factor::small, TIMEOUT)) {
            RedisDriver driver = new RedisDriver(context);
            Map<QuietRole, List<Interval>> renewals = renewBesideScripts(quiet, driver, scripts);
            if (scripts.count() < CONNECTIONS + RENEWALS) {
                violations.add("the leader ran only " + scripts.count() + " scripts, too few for the check");
            }
            renewals.forEach((role, intervals) -> {
                if (intervals.size() < RENEWALS) {
                    violations.add("the " + role + " succeeded only " + intervals.size() + " times beside scripts");
                    return;
                }
                int median = medianCount(role, intervals, scripts);
                entries.put(role, median);
                if (median > MAX_ENTRIES) {
                    violations.add("the " + role + " waited for " + median
                            + " log entries with scripts of others; the limit is " + MAX_ENTRIES);
                }
            });
        } finally {
            violations.addAll(quiet.stop());
        }
        return new Counts(entries, violations);
    }

    /** {@return the renewals of each holder while all connections had a script waiting} */
    private static Map<QuietRole, List<Interval>> renewBesideScripts(
            QuietClients quiet, RedisDriver driver, EventTimes scripts) {
        WireRequest script = Awaitility.await("the data of the scripts")
                .pollDelay(Duration.ZERO)
                .atMost(TIMEOUT)
                .ignoreExceptionsInstanceOf(IOException.class)
                .until(() -> driver.prepareScriptOfOneEntry(driver.open()), Objects::nonNull);
        AtomicBoolean isOver = new AtomicBoolean();
        try (ExecutorService threads = Executors.newCachedThreadPool()) {
            for (int i = 0; i < CONNECTIONS; i++) {
                threads.execute(() -> repeatScript(driver, script, scripts, isOver));
            }
            // Until a connection has run a script, a fair queue cannot tell it from a quiet one.
            QuietClients.poll(TIMEOUT, () -> scripts.count() >= CONNECTIONS);
            long began = System.nanoTime();
            QuietClients.poll(
                    TIMEOUT,
                    () -> scripts.count() >= CONNECTIONS + RENEWALS
                            && quiet.holders().stream()
                                    .allMatch(holder -> holder.stepsSince(began).size() >= RENEWALS));
            Map<QuietRole, List<Interval>> renewals = new LinkedHashMap<>();
            quiet.holders().forEach(holder -> renewals.put(holder.role(), holder.stepsSince(began)));
            isOver.set(true);
            return renewals;
        }
    }

    /** A node closes the connection if the outcome of a script is unknown, which happens on an overloaded machine. */
    private static void repeatScript(RedisDriver driver, WireRequest script, EventTimes answers, AtomicBoolean isOver) {
        while (!isOver.get()) {
            try (PipelinedConnection connection = driver.open()) {
                while (!isOver.get()) {
                    var unused = connection.call(script, TIMEOUT);
                    answers.add();
                }
            } catch (IOException e) {
                LockSupport.parkNanos(RETRY_PAUSE.toNanos());
            }
        }
    }

    private static int medianCount(QuietRole role, List<Interval> renewals, EventTimes scripts) {
        long delayNanos = role.port() == ClientPort.ZOOKEEPER ? PING_DELAY.toNanos() : 0;
        int[] counts = renewals.stream()
                .mapToInt(it -> scripts.countIn(new Interval(it.fromNanos() + delayNanos, it.untilNanos())))
                .sorted()
                .toArray();
        return counts[counts.length / 2];
    }
}
