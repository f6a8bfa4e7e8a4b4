package io.holdfast.server.ports;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.Bytes;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class KeyspaceFailuresTest {
    private long nowNanos;
    private final KeyspaceFailures failures = new KeyspaceFailures(() -> nowNanos);

    @Test
    void each_keyspace_logs_one_stack_trace_a_minute_and_counts_all_failures() {
        List<String> logged = new ArrayList<>();
        Thread test = Thread.currentThread();
        AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                if (test.equals(Thread.currentThread())) { // the nodes of other tests have the same logger
                    logged.add(event.getThrowableProxy().getMessage());
                }
            }
        };
        appender.start();
        // While another test initializes logging, the logger is a substitute.
        await().until(() -> LoggerFactory.getILoggerFactory() instanceof LoggerContext);
        Logger logger = (Logger) await("the start of logging")
                .pollInSameThread()
                .until(() -> LoggerFactory.getLogger(KeyspaceFailures.class), Logger.class::isInstance);
        logger.addAppender(appender);
        try {
            fail("etcd", "first");
            nowNanos += KeyspaceFailures.LOG_INTERVAL.toNanos() - 1;
            fail("etcd", "too early");
            fail("redis", "other");
            nowNanos++;
            fail("etcd", "later");
        } finally {
            logger.detachAppender(appender);
        }

        assertThat(logged).containsExactly("first", "other", "later");
        assertThat(failures.troubles()).hasSize(2);
        assertThat(failures.troubles().getFirst().message())
                .isEqualTo("a command of the port etcd failed with IllegalStateException in log entry 7"
                        + " (failures since the start of this node: 3)");
    }

    private void fail(String keyspace, String text) {
        Bytes empty = new Bytes("");
        failures.onApplied(
                7,
                List.of(new Command.OnKeyspace(keyspace, empty)),
                List.of(new Outcome.KeyspaceReply(
                        empty, List.of(), false, Optional.of(new IllegalStateException(text)))));
    }
}
