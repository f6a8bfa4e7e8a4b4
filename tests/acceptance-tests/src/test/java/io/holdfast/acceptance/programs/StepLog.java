package io.holdfast.acceptance.programs;

import java.time.Duration;
import org.slf4j.LoggerFactory;

/** Logs the steps of a test with their times. {@code .ci/nightly} prints these lines. */
final class StepLog {
    private final String title;
    private final long startNanos = System.nanoTime();

    StepLog(String program, StoreNodes store) {
        title = program + " at " + store.name();
    }

    void add(String step) {
        long seconds = Duration.ofNanos(System.nanoTime() - startNanos).toSeconds();
        LoggerFactory.getLogger(StepLog.class).info("Program step: {}, {} s: {}", title, seconds, step);
    }
}
