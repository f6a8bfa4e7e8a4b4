package io.holdfast.cli.process;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntConsumer;

/**
 * A running command. It leads a session of its own, whose id is its pid, unless it needs the terminal of this session.
 */
final class Job {
    /** Stands for the exit code of a command whose parent has not reported it. */
    static final int UNKNOWN_EXIT_CODE = -1;

    /**
     * Waits until the warden knows the pid, and then becomes the command. So the command never runs without its warden.
     */
    private static final String WAIT_FOR_START = "read -r go <\"$0\" && exec \"$@\"";

    private final ProcessHandle process;
    private final boolean leadsSession;
    private final End end;

    // A descendant can leave the session or lose its parent; then it can no longer be found.
    private final Set<ProcessHandle> descendants = new LinkedHashSet<>();

    /** Waits for the end of a command. */
    interface End {
        /** {@return the exit code; 128 + n if signal n ended the command} */
        int await() throws InterruptedException;
    }

    Job(ProcessHandle process, boolean leadsSession, End end) {
        this.process = process;
        this.leadsSession = leadsSession;
        this.end = end;
    }

    /**
     * Starts a command as a child of this JVM, in a session of its own. It waits at the start pipe.
     *
     * @param command the program and its arguments
     * @param environment variables to add; an empty value removes a variable
     */
    static Job start(List<String> command, Map<String, String> environment, Path startPipe) throws IOException {
        List<String> words = new ArrayList<>(Warden.ownSession());
        words.addAll(List.of("sh", "-c", WAIT_FOR_START, startPipe.toString()));
        words.addAll(command);
        ProcessBuilder builder = new ProcessBuilder(words).inheritIO();
        environment.forEach((name, value) -> {
            if (value.isEmpty()) {
                builder.environment().remove(name);
            } else {
                builder.environment().put(name, value);
            }
        });
        Process process = builder.start();
        return new Job(process.toHandle(), true, process::waitFor);
    }

    long pid() {
        return process.pid();
    }

    boolean leadsSession() {
        return leadsSession;
    }

    /** Calls a listener with the exit code when the command has ended. */
    void onEnd(IntConsumer listener) {
        // Its own thread: onExit() uses the common pool, which other code may keep busy.
        Thread.ofPlatform().daemon().name("holdfast-job").start(() -> {
            try {
                listener.accept(end.await());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt(); // does not happen
            }
        });
    }

    /** Remembers all present descendants, to kill them later even if their parents have ended. */
    void findDescendants() {
        process.descendants().forEach(descendants::add);
    }

    /** Sends SIGKILL to the command and to all its descendants, also outside its session. */
    void killTree() {
        findDescendants();
        process.destroyForcibly();
        descendants.forEach(ProcessHandle::destroyForcibly);
    }
}
