package io.holdfast.cli.process;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The shell that has started this JVM for {@code run} or {@code elect}. It also starts the command of the user, which
 * so inherits what a JVM cannot pass on: environment, open files, limits, ignored signals and terminal.
 *
 * <p>The script {@code supervisor.sh} is the other side. Its first comment describes the protocol.
 */
public final class ParentShell {
    private static final String FOLDER_PROPERTY = "holdfast.parent";
    private static final String DIED = "";

    private static final long START_SECONDS = 30;
    private static final long CHECK_MILLIS = 500;

    /** After this number of checks that find the command dead, the shell is no longer expected to report its end. */
    private static final int MAX_CHECKS = 10;

    private static @Nullable ParentShell current;

    private final OutputStream orders;

    // Filled by the thread that reads the answers; DIED is the last.
    private final BlockingQueue<String> answers = new LinkedBlockingQueue<>();

    // Read by that thread.
    private volatile Runnable onDeath = () -> System.exit(Signals.exitCode("TERM"));

    private volatile Consumer<String> onSignal = name -> {};

    private volatile Consumer<String> onNoticed = name -> {};

    private ParentShell(Path folder) throws IOException {
        orders = Files.newOutputStream(folder.resolve("orders"));
        Thread.ofPlatform().daemon().name("holdfast-parent").start(() -> readAnswers(folder.resolve("answers")));
    }

    /**
     * {@return the connection to the shell, which the first call opens; empty if no such shell has started this JVM}
     */
    public static synchronized Optional<ParentShell> current() {
        String folder = System.getProperty(FOLDER_PROPERTY);
        if (current == null && folder != null) {
            try {
                current = new ParentShell(Path.of(folder));
            } catch (IOException e) {
                throw new IllegalStateException("cannot reach the parent process: " + e.getMessage(), e);
            }
        }
        return Optional.ofNullable(current);
    }

    /** Sets what to do if the shell is killed. The default is to exit, as after SIGTERM. */
    public void onDeath(Runnable action) {
        onDeath = action;
    }

    /**
     * Sets who gets the signals that the shell receives after the start of the command, such as TERM.
     *
     * @param toPassOn gets those that must be sent to the command
     * @param others gets those that the terminal has sent to the command too, and those after its end
     */
    void onSignal(Consumer<String> toPassOn, Consumer<String> others) {
        onSignal = toPassOn;
        onNoticed = others;
    }

    /** Sets the exit code that the shell returns to its caller after the end of this JVM. */
    public void exit(int code) {
        try {
            order("exit " + code);
        } catch (IOException e) {
            return; // the shell was killed, so the exit code has no reader
        }
    }

    /** Starts a command, which must be the last words of the command line of this JVM. It waits at the start pipe. */
    Job start(List<String> command, Map<String, String> environment, Warden warden)
            throws IOException, InterruptedException {
        for (String name : List.of("NAME", "TOKEN", "OWNER")) {
            order(name.toLowerCase(Locale.ROOT) + " " + environment.getOrDefault("HOLDFAST_" + name, ""));
        }
        order("pids " + ProcessHandle.current().pid() + " " + warden.pid());
        order("start " + command.size() + " " + warden.startPipe());
        String[] child = Objects.requireNonNullElse(answers.poll(START_SECONDS, TimeUnit.SECONDS), DIED)
                .split(" ", -1);
        if (!child[0].equals("child")) {
            throw new IOException("the parent process was killed or frozen");
        }
        ProcessHandle process = ProcessHandle.of(Long.parseLong(child[1]))
                .orElseThrow(() -> new IOException("the command was killed before it began"));
        return new Job(process, child[2].equals("session"), () -> awaitEnd(process));
    }

    /** Waits for the report of the shell, or else for the end of the process itself. */
    private int awaitEnd(ProcessHandle process) throws InterruptedException {
        for (int checks = 0; checks < MAX_CHECKS; ) {
            String answer = answers.poll(CHECK_MILLIS, TimeUnit.MILLISECONDS);
            if (answer == null) {
                checks += isRunning(process) ? 0 : 1;
            } else if (answer.startsWith("ended ")) {
                return Integer.parseInt(answer.substring(6));
            } else {
                // onExit() checks a process that is not a child only every few seconds.
                while (isRunning(process)) {
                    TimeUnit.MILLISECONDS.sleep(50);
                }
                return Signals.exitCode("KILL");
            }
        }
        return Job.UNKNOWN_EXIT_CODE;
    }

    /** Unlike {@link ProcessHandle#isAlive}, this is false for a zombie. */
    private static boolean isRunning(ProcessHandle process) {
        try {
            String stat = Files.readString(Path.of("/proc", Long.toString(process.pid()), "stat"), ISO_8859_1);
            String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
            // A process whose first thread has ended looks like a zombie, but has further threads.
            return process.isAlive() && !(fields[0].equals("Z") && fields[17].equals("1"));
        } catch (IOException | IndexOutOfBoundsException e) {
            return process.isAlive(); // it has just ended, or this is not Linux
        }
    }

    private synchronized void order(String order) throws IOException {
        orders.write((order + "\n").getBytes(UTF_8));
        orders.flush();
    }

    private void readAnswers(Path pipe) {
        try (BufferedReader reader = Files.newBufferedReader(pipe, UTF_8)) {
            for (String line = reader.readLine(); line != null; line = reader.readLine()) {
                if (line.startsWith("signal ")) {
                    onSignal.accept(line.substring(7));
                } else if (line.startsWith("noticed ")) {
                    onNoticed.accept(line.substring(8));
                } else {
                    answers.add(line);
                }
            }
        } catch (IOException e) {
            answers.add(DIED);
        }
        answers.add(DIED);
        deleteFolder(pipe);
        onDeath.run();
    }

    /** Deletes the pipes, which the shell does unless it was killed. */
    private static void deleteFolder(Path pipe) {
        try {
            Files.deleteIfExists(pipe.resolveSibling("orders"));
            Files.deleteIfExists(pipe);
            Files.deleteIfExists(pipe.resolveSibling(""));
        } catch (IOException e) {
            return; // two pipes stay in the temporary folder
        }
    }
}
