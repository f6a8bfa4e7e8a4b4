package io.holdfast.server.output;

import io.holdfast.server.health.Trouble;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces stdout and stderr of a node's process, so that no thread of Raft or of a port waits for the program that
 * reads them. This also covers what libraries print, and a log that the operator has configured. Thread safe.
 */
public final class ProcessOutput {
    private static final Logger LOG = LoggerFactory.getLogger(ProcessOutput.class);

    /** About 8,000 lines. */
    private static final int MAX_BYTES = 1 << 20;

    private static volatile Optional<ProcessOutput> installed = Optional.empty();

    private final QueuedOutput out =
            QueuedOutput.start(new FileOutputStream(FileDescriptor.out), MAX_BYTES, "holdfast-stdout");
    private final QueuedOutput err =
            QueuedOutput.start(new FileOutputStream(FileDescriptor.err), MAX_BYTES, "holdfast-stderr");

    // Only for the thread that polls.
    private long reportedLines;

    private ProcessOutput() {}

    /** Replaces {@link System#out} and {@link System#err} for the rest of this process. */
    public static synchronized void install() {
        if (installed.isPresent()) {
            return;
        }
        ProcessOutput output = new ProcessOutput();
        System.setOut(new PrintStream(output.out, true, StandardCharsets.UTF_8));
        System.setErr(new PrintStream(output.err, true, StandardCharsets.UTF_8));
        Runtime.getRuntime().addShutdownHook(new Thread(output::beforeExit, "holdfast-output"));
        installed = Optional.of(output);
    }

    /** {@return the output; empty if the node runs inside another program} */
    public static Optional<ProcessOutput> installed() {
        return installed;
    }

    private void beforeExit() {
        out.beforeExit();
        err.beforeExit();
    }

    /** Logs how many lines were dropped, as soon as the log is read again. */
    public void poll() {
        long lost = lostLines();
        if (lost > reportedLines && out.isCaughtUp()) {
            LOG.warn("{} lines of this log were dropped, because they could not be written", lost - reportedLines);
            reportedLines = lost;
        }
    }

    /** {@return how many lines were dropped since the start} */
    public long lostLines() {
        return out.lostLines() + err.lostLines();
    }

    /** {@return the problem if nobody has read the log for longer than a limit} */
    public Optional<Trouble> trouble(Duration limit) {
        Duration blocked = out.blocked();
        return blocked.compareTo(limit) < 0
                ? Optional.empty()
                : Optional.of(new Trouble(
                        Trouble.Kind.LOG_STALLED,
                        "nobody has read the log of the node for " + blocked.toSeconds()
                                + " s: check the program that collects it"));
    }
}
