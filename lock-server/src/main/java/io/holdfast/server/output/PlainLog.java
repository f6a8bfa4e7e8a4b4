package io.holdfast.server.output;

import com.google.common.base.Throwables;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogManager;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the messages that gRPC logs with {@code java.util.logging} to the log of the node: one line without a stack
 * trace, and the same message at most once a minute.
 *
 * <p>Killed clients, port scanners and monitoring probes are normal, but gRPC would log a stack trace for many of them.
 */
public final class PlainLog extends Handler {
    private static final org.slf4j.Logger LOG = LoggerFactory.getLogger(PlainLog.class);
    private static final long PAUSE_NANOS = 60_000_000_000L;
    private static final int MAX_KINDS = 100;

    private final Consumer<String> info;
    private final Consumer<String> warn;
    private final LongSupplier nanoTime;

    // The time at which each kind of message can be logged again. Guarded by this object's lock.
    private final Map<String, Long> nextNanos = new LinkedHashMap<>();

    PlainLog(Consumer<String> info, Consumer<String> warn, LongSupplier nanoTime) {
        this.info = info;
        this.warn = warn;
        this.nanoTime = nanoTime;
        setLevel(Level.INFO);
    }

    /** Replaces all handlers of {@code java.util.logging} in this process. */
    public static void install() {
        Logger root = LogManager.getLogManager().getLogger("");
        Arrays.stream(root.getHandlers()).forEach(root::removeHandler);
        root.addHandler(new PlainLog(LOG::info, LOG::warn, System::nanoTime));
    }

    @Override
    public void publish(LogRecord event) {
        if (!isLoggable(event)) {
            return;
        }
        Throwable failure = event.getThrown();
        String kind = event.getLoggerName() + event.getMessage() + (failure == null ? "" : failure.getClass());
        if (!isDue(kind)) {
            return;
        }
        // The message itself is only "Transport failed".
        boolean isConnection = String.valueOf(event.getLoggerName()).contains("ServerTransport");
        String what = isConnection ? "A connection to the client port was closed" : String.valueOf(event.getMessage());
        String line = what + (failure == null ? "" : ": " + reason(failure));
        (event.getLevel().intValue() >= Level.WARNING.intValue() ? warn : info).accept(line);
    }

    private synchronized boolean isDue(String kind) {
        long now = nanoTime.getAsLong();
        Long next = nextNanos.get(kind);
        if (next != null && now - next < 0) {
            return false;
        }
        nextNanos.remove(kind);
        nextNanos.put(kind, now + PAUSE_NANOS);
        if (nextNanos.size() > MAX_KINDS) {
            nextNanos.remove(nextNanos.keySet().iterator().next());
        }
        return true;
    }

    /** {@return the innermost message on one line. It can contain text that a client has sent} */
    private static String reason(Throwable failure) {
        Throwable root = Throwables.getRootCause(failure);
        String text = root.getMessage() == null ? root.getClass().getSimpleName() : root.getMessage();
        String line = text.replaceAll("[\\p{Cntrl}\\s]+", " ").strip();
        return line.length() <= 200 ? line : line.substring(0, 200) + "…";
    }

    @Override
    public void flush() {
        // The log of the node does this.
    }

    @Override
    public void close() {
        // There is nothing to close.
    }
}
