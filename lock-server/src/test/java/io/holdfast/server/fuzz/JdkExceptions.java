package io.holdfast.server.fuzz;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import jdk.jfr.Event;
import jdk.jfr.Name;
import jdk.jfr.StackTrace;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingStream;

/**
 * Finds the exceptions of the JDK that are created while an entry is applied, also those that are caught. Each has a
 * stack trace, whose cost no budget charges.
 */
final class JdkExceptions implements AutoCloseable {
    private static final String THROWN = "jdk.JavaExceptionThrow";
    private static final String APPLYING = "holdfast.Applying";

    private final RecordingStream stream = new RecordingStream();
    private final long thread = Thread.currentThread().threadId();

    // Owned by the thread of the stream until it has stopped.
    private final List<Created> pending = new ArrayList<>();
    private final SortedSet<String> found = new TreeSet<>();

    private record Created(Instant time, String type) {}

    /** Lasts while an entry is applied. */
    @Name(APPLYING)
    @StackTrace(false)
    static final class Applying extends Event {
        String step;

        Applying(String step) {
            this.step = step;
        }
    }

    /** Starts to observe the current thread. */
    JdkExceptions() {
        stream.enable(THROWN).withoutStackTrace().with("throttle", "off");
        stream.enable(Applying.class);
        stream.onEvent(THROWN, this::onException);
        stream.onEvent(APPLYING, entry -> {
            pending.stream()
                    .filter(it -> !it.time.isBefore(entry.getStartTime()))
                    .forEach(it -> found.add(it.type + " in " + entry.getString("step")));
            pending.clear();
        });
        stream.startAsync();
    }

    private void onException(RecordedEvent event) {
        String type = event.getClass("thrownClass").getName();
        // The JVM creates these two for itself when it links a lambda or loads a class.
        boolean isOfLinking = type.startsWith("java.lang.NoSuch") || type.equals("java.lang.ClassNotFoundException");
        if (type.startsWith("java.") && !isOfLinking && event.getThread().getJavaThreadId() == thread) {
            pending.add(new Created(event.getStartTime(), type));
        }
    }

    /** Stops, and returns the type and the step of each exception. */
    SortedSet<String> finish() {
        stream.stop();
        return found;
    }

    @Override
    public void close() {
        stream.close();
    }
}
