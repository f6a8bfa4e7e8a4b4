package io.holdfast.cli.process;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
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

    private static @Nullable ParentShell current;

    private final OutputStream orders;

    // Filled by the thread that reads the answers; DIED is the last.
    private final BlockingQueue<String> answers = new LinkedBlockingQueue<>();

    // Read by that thread.
    private volatile Runnable onDeath = () -> System.exit(Signals.exitCode("TERM"));

    private volatile Consumer<String> onSignal = name -> {};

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

    /** Sets who gets the signals that the shell receives while the command runs, such as TERM. */
    void onSignal(Consumer<String> receiver) {
        onSignal = receiver;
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
        String[] child = answers.take().split(" ", -1);
        if (!child[0].equals("child")) {
            throw new IOException("the parent process was killed");
        }
        ProcessHandle process = ProcessHandle.of(Long.parseLong(child[1]))
                .orElseThrow(() -> new IOException("the command was killed before it began"));
        return new Job(process, child[2].equals("session"), () -> awaitEnd(process));
    }

    private int awaitEnd(ProcessHandle process) throws InterruptedException {
        String answer = answers.take();
        if (answer.startsWith("ended ")) {
            return Integer.parseInt(answer.substring(6));
        }
        // onExit() checks a process that is not a child only every few seconds.
        while (process.isAlive()) {
            TimeUnit.MILLISECONDS.sleep(50);
        }
        return Signals.exitCode("KILL");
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
