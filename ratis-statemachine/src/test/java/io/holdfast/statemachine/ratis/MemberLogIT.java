package io.holdfast.statemachine.ratis;

import static io.holdfast.statemachine.ratis.Replicas.acquire;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** What the log says when a member fails and returns with an empty disk. */
class MemberLogIT {
    private final List<String> lines = new CopyOnWriteArrayList<>();

    @Test
    void the_log_names_a_member_that_is_silent_removed_and_added_again(@TempDir Path folder) throws Exception {
        Logger log = (Logger) await("the start of logging")
                .pollInSameThread()
                .until(() -> LoggerFactory.getLogger(MemberLog.class), Logger.class::isInstance);
        AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                lines.add(event.getFormattedMessage());
            }
        };
        appender.start();
        log.addAppender(appender);
        log.setLevel(Level.INFO);
        try (Replicas replicas = Replicas.of(folder, 3)) {
            replicas.startAll();
            replicas.commit(acquire("a", "x"));
            replicas.agreement();
            Replicas.Replica lost = replicas.followers().get(0);

            replicas.stop(lost);
            awaitLine(replicas, "Member " + lost.id() + " has not answered the leader for \\d+ s");
            replicas.wipe(lost.id());
            replicas.start(lost.id());

            awaitLine(replicas, "Member " + lost.id() + " was removed at log index \\d+");
            awaitLine(replicas, "Member " + lost.id() + " was added at log index \\d+; it has rejoined .*");
        } finally {
            log.detachAppender(appender);
            log.setLevel(null);
        }
    }

    private void awaitLine(Replicas replicas, String pattern) {
        await().atMost(Duration.ofSeconds(60)).untilAsserted(() -> {
            replicas.all().forEach(replica -> replica.node().poll());
            assertThat(lines).anyMatch(line -> line.matches(pattern));
        });
    }
}
