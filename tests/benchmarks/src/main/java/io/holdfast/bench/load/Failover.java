package io.holdfast.bench.load;

import io.holdfast.bench.system.LockSystem;
import io.holdfast.bench.system.LockSystem.Leadership;
import io.holdfast.support.server.SystemCommand;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.function.Consumer;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/**
 * Measures how long a client cannot renew its lease after the leader has failed, and how much of that time the election
 * takes. The renewal begins right after the fault, which is the worst moment.
 */
final class Failover {
    private static final Duration TTL = Duration.ofSeconds(10);
    private static final Duration POLL = Duration.ofMillis(10);

    /** These open the connections, and let the client learn its round trip. */
    static final int CALM_RENEWALS = 100;

    private final LockSystem.Leader system;

    Failover(LockSystem.Leader system) {
        this.system = system;
    }

    /** {@return the figures of one killed and one frozen leader} */
    Map<String, Double> run() throws Exception {
        Map<String, Double> figures = new LinkedHashMap<>();
        measure("killed", Leadership::kill, figures);
        measure(
                "frozen",
                it -> SystemCommand.run("sh", "-c", "kill -STOP " + it.process().pid()),
                figures);
        return figures;
    }

    private void measure(String name, Consumer<Leadership> fault, Map<String, Double> figures) throws Exception {
        Callable<Boolean> renewal = repeat().until(() -> system.newLease(TTL), _ -> true);
        Leadership leader = repeat().until(system::leadership, _ -> true);
        for (int i = 0; i < CALM_RENEWALS; i++) {
            repeat().until(() -> renewal.call() && !leader.isReplaced().call());
            Thread.sleep(POLL);
        }
        try {
            fault.accept(leader);
            long start = System.nanoTime();
            FutureTask<Double> election = new FutureTask<>(() -> {
                repeat().until(leader.isReplaced());
                return millisSince(start);
            });
            Thread.ofPlatform().daemon().start(election);
            boolean isKept = repeat().until(renewal, _ -> true);
            double renewalMillis = millisSince(start);
            figures.put(name + "ElectionMs", election.get());
            figures.put(name + "RenewalMs", renewalMillis);
            figures.put(name + "LaterMs", renewalMillis - election.get());
            figures.put(name + "Lost", isKept ? 0.0 : 1.0);
        } finally {
            leader.kill();
        }
        system.revive();
    }

    private static double millisSince(long nanos) {
        return (System.nanoTime() - nanos) / 1e6;
    }

    private static ConditionFactory repeat() {
        return Awaitility.await("the lock service answers")
                .pollInSameThread()
                .pollDelay(Duration.ZERO)
                .pollInterval(POLL)
                .ignoreExceptions()
                .atMost(Duration.ofMinutes(1));
    }
}
