package io.holdfast.acceptance.ports;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.DynamicTest;

/** Runs a scenario at each port, or for each pair of ports, at the same time. */
final class PortScenarios {
    static final Duration MAX_WAIT = Duration.ofSeconds(60);

    private PortScenarios() {}

    interface Step {
        void run() throws Exception;
    }

    interface Scenario {
        void run(PortAdapter port) throws Exception;
    }

    interface PairScenario<A, B> {
        void run(A first, B second) throws Exception;
    }

    interface Preparation<T> {
        T run(PortAdapter port) throws Exception;
    }

    static <T> Map<PortAdapter, T> forEachPort(Preparation<T> preparation) throws Exception {
        Map<PortAdapter, Future<T>> running = new HashMap<>();
        PortAdapter.ALL.forEach(port -> running.put(port, inBackground(() -> preparation.run(port))));
        Map<PortAdapter, T> results = new HashMap<>();
        for (PortAdapter port : PortAdapter.ALL) {
            results.put(port, result(atPort(running, port)));
        }
        return results;
    }

    static <T> T atPort(Map<PortAdapter, T> values, PortAdapter port) {
        return Objects.requireNonNull(values.get(port));
    }

    private static Stream<PortAdapter> keeping(PortRule rule) {
        return PortAdapter.ALL.stream().filter(port -> !port.exceptions().containsKey(rule));
    }

    static List<DynamicTest> eachPort(PortRule rule, Scenario scenario) {
        return keeping(rule)
                .map(port -> started(rule + " at " + port.title(), () -> scenario.run(port)))
                .toList();
    }

    /** Runs a scenario at the ports of all protocols but one. */
    static List<DynamicTest> eachPortBut(Class<? extends PortAdapter> omitted, String title, Scenario scenario) {
        return PortAdapter.ALL.stream()
                .filter(port -> !omitted.isInstance(port))
                .map(port -> started(title + " behind " + port.title(), () -> scenario.run(port)))
                .toList();
    }

    static List<DynamicTest> eachPair(
            PortRule ofFirst, PortRule ofSecond, PairScenario<PortAdapter, PortAdapter> scenario) {
        return keeping(ofFirst)
                .flatMap(from -> keeping(ofSecond)
                        .map(to -> started(
                                ofSecond + " from " + from.title() + " to " + to.title(),
                                () -> scenario.run(from, to))))
                .toList();
    }

    @SafeVarargs
    static List<DynamicTest> all(List<DynamicTest>... groups) {
        List<DynamicTest> tests = new ArrayList<>();
        for (List<DynamicTest> group : groups) {
            tests.addAll(group);
        }
        return tests;
    }

    /** Starts a scenario now, and returns a test that waits for its end. */
    private static DynamicTest started(String title, Step scenario) {
        Future<String> running = inBackground(() -> {
            scenario.run();
            return title;
        });
        return DynamicTest.dynamicTest(title, () -> {
            try {
                running.get(3 * MAX_WAIT.toSeconds(), TimeUnit.SECONDS);
            } catch (ExecutionException e) {
                throw new AssertionError(title + ": " + e.getCause(), e.getCause());
            }
        });
    }

    /** Uses a platform thread, because Curator waits inside {@code synchronized}. */
    static <T> Future<T> inBackground(Callable<T> call) {
        FutureTask<T> task = new FutureTask<>(call);
        Thread.ofPlatform().daemon().start(task);
        return task;
    }

    static <T> T result(Future<T> future) throws Exception {
        return future.get(MAX_WAIT.toSeconds(), TimeUnit.SECONDS);
    }

    static ConditionFactory await(String what) {
        return Awaitility.await(what)
                .atMost(MAX_WAIT)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(100))
                .dontCatchUncaughtExceptions();
    }
}
