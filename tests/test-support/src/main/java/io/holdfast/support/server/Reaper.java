package io.holdfast.support.server;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;

/**
 * Kills the processes that this JVM has started when it ends, in whatever way it ends.
 *
 * <p>No shutdown hook runs when the JVM itself is killed, and a paused process ignores every signal but SIGKILL. So a
 * small shell reads from a pipe; when the JVM ends, the pipe closes, and the shell kills the processes.
 */
public final class Reaper {
    private static final String SCRIPT = """
            trap '' INT TERM HUP
            alive=
            while read -r verb pid; do
              rest=
              for p in $alive; do [ "$p" = "$pid" ] || rest="$rest $p"; done
              alive=$rest
              [ "$verb" = add ] && alive="$alive $pid"
            done
            for p in $alive; do kill -KILL "$p" 2>/dev/null; done
            """;

    private static final Writer SHELL = startShell();

    private Reaper() {}

    private static Writer startShell() {
        try {
            return new ProcessBuilder("sh", "-c", SCRIPT)
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start()
                    .outputWriter(StandardCharsets.US_ASCII);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot start the shell that kills left-over processes", e);
        }
    }

    /** Has a process killed when this JVM ends. */
    public static void add(Process process) {
        send("add " + process.pid());
    }

    /** Another process may get the same pid, so a process that has ended must not be killed. */
    public static void remove(Process process) {
        send("remove " + process.pid());
    }

    private static synchronized void send(String line) {
        try {
            SHELL.write(line + "\n");
            SHELL.flush();
        } catch (IOException e) {
            throw new UncheckedIOException("the shell that kills left-over processes has ended", e);
        }
    }
}
