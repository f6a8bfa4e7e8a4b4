package io.holdfast.server.output;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import org.junit.jupiter.api.Test;

class PlainLogTest {
    private final List<String> lines = new ArrayList<>();
    private long nanos = 7;
    private final PlainLog log =
            new PlainLog(it -> lines.add("INFO " + it), it -> lines.add("WARN " + it), () -> nanos);

    @Test
    void a_connection_that_fails_is_one_line_in_a_minute() {
        log.publish(failed("Connection\r\n reset by peer"));
        log.publish(failed("Connection reset by peer"));
        nanos += 59_000_000_000L;
        log.publish(failed("Connection reset by peer"));
        assertThat(lines).containsExactly("INFO A connection to the client port was closed: Connection reset by peer");

        nanos += 1_000_000_000L;
        log.publish(failed("Broken pipe"));
        assertThat(lines).hasSize(2).last().isEqualTo("INFO A connection to the client port was closed: Broken pipe");
    }

    @Test
    void a_warning_keeps_its_own_text_and_details_are_left_out() {
        log.publish(new LogRecord(Level.WARNING, "too many pings"));
        log.publish(new LogRecord(Level.FINE, "a detail"));
        assertThat(lines).containsExactly("WARN too many pings");
    }

    private static LogRecord failed(String why) {
        LogRecord event = new LogRecord(Level.INFO, "Transport failed");
        event.setLoggerName("io.grpc.netty.NettyServerTransport.connections");
        event.setThrown(new IllegalStateException(new IOException(why)));
        return event;
    }
}
