package io.holdfast.cli.process;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The parent of this JVM under {@code run} and {@code elect}: the script {@code watchdog.sh}, which stops the job if
 * this JVM is killed or frozen.
 *
 * <p>This JVM writes lines to the pipe {@code orders}, each with a space before it:
 *
 * <pre>
 * start LOCK           the command starts
 * lease TERM KILL      when to send SIGTERM and SIGKILL, in hundredths of /proc/uptime; without it, nothing is stopped
 * hold HOLD            what a {@link StandbyRenewal} needs
 * standby              start that standby
 * command PID SERVERS  the pid of the command, and whether the job can have servers
 * stopping PID…        this JVM has sent SIGTERM to the job, whose servers are these
 * end                  the job is over
 * exit CODE            the exit code of holdfast
 * </pre>
 *
 * <p>It reads from the pipe {@code answers}:
 *
 * <pre>
 * ready                the watchdog is a subreaper, and handles signals
 * signal NAME          it has received this signal
 * expired PID…         it stops the job, whose servers are these
 * </pre>
 *
 * <p>The end of either pipe means that the other side has died.
 */
public final class JobWatchdog {
    private static final String FOLDER_PROPERTY = "holdfast.parent";

    /** The launcher sets the property to this if it cannot start the script. */
    private static final String NO_BASH = "none";

    /** A terminal sends these to its whole foreground process group. */
    private static final Set<String> TERMINAL_SIGNALS = Set.of("INT", "QUIT", "HUP", "WINCH");

    private static @Nullable JobWatchdog current;

    private final Path folder;
    private final RandomAccessFile orders;
    private volatile boolean hasTerminal = canOpenTerminal();

    // After Ctrl-Z, the watchdog reads nothing, and the pipe can fill up.
    private final Executor writer = Executors.newSingleThreadExecutor(
            Thread.ofPlatform().daemon().name("holdfast-orders").factory());

    // The thread that reads the answers completes and reads these.
    private final CompletableFuture<Inheritance> ready = new CompletableFuture<>();
    private final CompletableFuture<Void> death = new CompletableFuture<>();
    private volatile boolean hasCommand;
    private volatile @Nullable Set<Long> serversAtExpiry;
    private volatile Runnable onDeath = () -> System.exit(Signals.exitCode("TERM"));
    private volatile Consumer<String> onSignal = JobWatchdog::exitAt;
    private volatile Consumer<String> onNoticed = name -> {};

    private JobWatchdog(Path folder) throws IOException {
        this.folder = folder;
        this.orders = new RandomAccessFile(folder.resolve("orders").toFile(), "rw");
        Thread.ofPlatform().daemon().name("holdfast-watchdog").start(this::readAnswers);
    }

    /** {@return the connection to the watchdog, which the first call opens; empty if none has started this JVM} */
    public static synchronized Optional<JobWatchdog> current() {
        String folder = System.getProperty(FOLDER_PROPERTY, NO_BASH);
        if (current == null && !folder.equals(NO_BASH)) {
            try {
                current = new JobWatchdog(Path.of(folder));
            } catch (IOException e) {
                throw new UncheckedIOException("cannot reach the parent process", e);
            }
        }
        return Optional.ofNullable(current);
    }

    /** {@return the watchdog, when it can protect a job} */
    static Optional<JobWatchdog> awaitReady() throws IOException, InterruptedException {
        if (NO_BASH.equals(System.getProperty(FOLDER_PROPERTY))) {
            throw new IOException("there is no bash in PATH; install it");
        }
        Optional<JobWatchdog> watchdog = current();
        try {
            if (watchdog.isPresent()) {
                var unused = watchdog.get().ready.get();
            }
        } catch (ExecutionException e) {
            throw new IOException(e.getMessage(), e);
        }
        return watchdog;
    }

    /** {@return whether {@code holdfast} was started with a controlling terminal} */
    boolean hasTerminal() {
        return hasTerminal;
    }

    /**
     * Treats further attempts of the command as if there were no terminal. This JVM leaves the terminal's session when
     * it starts the first attempt. A later attempt therefore does not receive signals such as Ctrl-C from the terminal,
     * and {@code holdfast} must pass them on.
     */
    void leaveTerminal() {
        hasTerminal = false;
    }

    Inheritance inheritance() {
        return ready.join();
    }

    /** Sets what to do if the watchdog is killed. The default is to exit, as after SIGTERM. */
    void onDeath(Runnable action) {
        onDeath = action;
    }

    /**
     * Sets who gets the signals that the watchdog receives, such as TERM. The default is to exit, as a JVM does.
     *
     * @param toPassOn gets those that must be sent to the command
     * @param others gets those that the terminal has sent to the command too
     */
    void onSignal(Consumer<String> toPassOn, Consumer<String> others) {
        onSignal = toPassOn;
        onNoticed = others;
    }

    /** Announces the command, and returns when this and all earlier orders are in the pipe. */
    void start(String lock) {
        order("start " + lock.replace('\n', ' '));
        flush();
        hasCommand = true;
    }

    void lease(StopTimes times) {
        order("lease " + BootClock.hundredths(times.watchdogTermAt()) + " "
                + BootClock.hundredths(times.watchdogKillAt()));
    }

    void allowStandby(String hold) {
        order("hold " + hold);
    }

    void startStandby() {
        order("standby");
    }

    void command(long pid, boolean canHaveServers) {
        order("command " + pid + " " + canHaveServers);
    }

    void stopping(Set<Long> servers) {
        order("stopping " + servers.stream().map(String::valueOf).collect(Collectors.joining(" ")));
    }

    void end() {
        order("end");
        hasCommand = false;
    }

    /** {@return the servers of the job, if the watchdog has begun to stop it} */
    Optional<Set<Long>> serversAtExpiry() {
        return Optional.ofNullable(serversAtExpiry);
    }

    /** Sets the exit code that the watchdog returns to its caller after the end of this JVM. */
    public void exit(int code) {
        order("exit " + code);
        flush();
    }

    private void order(String line) {
        byte[] bytes = (" " + line + "\n").getBytes(UTF_8);
        writer.execute(() -> {
            try {
                orders.write(bytes);
            } catch (IOException e) {
                throw new UncheckedIOException(e); // this JVM is a reader of the pipe too, so it cannot break
            }
        });
    }

    private void flush() {
        CompletableFuture.anyOf(CompletableFuture.runAsync(() -> {}, writer), death)
                .join();
    }

    private void readAnswers() {
        try (BufferedReader answers = openAnswers()) {
            // Linking takes a while, and happens here while the main thread reads the options.
            if (Libc.IS_LINUX) {
                Libc.becomeSubreaper();
                Signals.prepareForChildren();
            }
            for (String line = answers.readLine(); line != null; line = answers.readLine()) {
                handle(line.strip().split(" +", -1));
            }
        } catch (IOException | RuntimeException | LinkageError e) {
            if (ready.completeExceptionally(e)) {
                return; // no command will start
            }
        }
        deleteFolder();
        death.complete(null);
        onDeath.run();
    }

    /** Opens the pipe without a wait for its writer, which may be dead already. */
    private BufferedReader openAnswers() throws IOException {
        Path pipe = folder.resolve("answers");
        RandomAccessFile otherWriter = new RandomAccessFile(pipe.toFile(), "rw");
        try (otherWriter) {
            return Files.newBufferedReader(pipe, UTF_8);
        }
    }

    private void handle(String[] answer) throws IOException {
        switch (answer[0]) {
            case "ready" -> {
                Inheritance inheritance = Inheritance.read(folder);
                deleteFolder(); // the environment may contain passwords
                ready.complete(inheritance);
            }
            case "signal" -> (isFromTerminal(answer[1]) ? onNoticed : onSignal).accept(answer[1]);
            case "expired" ->
                serversAtExpiry =
                        Arrays.stream(answer).skip(1).map(Long::valueOf).collect(Collectors.toSet());
            default -> throw new IOException("the parent process has sent " + answer[0]);
        }
    }

    private static void exitAt(String signal) {
        if (Signals.stopsProcess(signal)) {
            System.exit(Signals.exitCode(signal));
        }
    }

    private boolean isFromTerminal(String signal) {
        return hasCommand
                && hasTerminal
                && TERMINAL_SIGNALS.contains(signal)
                && (!Libc.IS_LINUX || ProcessTable.isInForeground(Libc.call("getppid")));
    }

    private static boolean canOpenTerminal() {
        try {
            new FileInputStream("/dev/tty").close();
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    private void deleteFolder() {
        try {
            TemporaryFolder.delete(folder);
        } catch (IOException e) {
            return; // the watchdog tries again at its end
        }
    }
}
