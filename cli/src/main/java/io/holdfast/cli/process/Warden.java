package io.holdfast.cli.process;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * A second process that stops all processes of a command if this process dies or is frozen. It also sends signals to
 * process groups, which Java cannot do. The head of {@code warden.sh} describes the protocol.
 *
 * <p>Used by one thread. If the warden was killed, orders have no effect; {@link #isAlive} tells.
 */
final class Warden implements AutoCloseable {
    private static final Duration START_TIMEOUT = Duration.ofSeconds(10);
    private static final String END = "";

    private final Process process;
    private final Path startPipe;
    private final OutputStream orders;

    // Filled by the thread that reads the output of the warden; END is the last.
    private final BlockingQueue<String> answers = new LinkedBlockingQueue<>();
    private boolean expired;

    /**
     * The result of a sweep.
     *
     * @param found the number of processes before it
     * @param survivors the number of those that could not be stopped
     */
    record Swept(int found, int survivors) {}

    /**
     * What an ended command has left running.
     *
     * @param members the number of processes that still belong to it
     * @param detached the pid and name of each process whose su or sudo has ended; the warden does not stop these
     */
    record Leftovers(int members, List<String> detached) {}

    private Warden(Process process, Path startPipe) {
        this.process = process;
        this.startPipe = startPipe;
        this.orders = process.getOutputStream();
        Thread.ofPlatform().daemon().name("holdfast-warden").start(this::readAnswers);
    }

    /**
     * Starts a warden, which is soon {@linkplain #awaitReady ready}.
     *
     * @param lock the name of the lock, for messages
     * @throws IOException if this machine has no shell, no program that creates sessions, or no temporary folder
     */
    static Warden start(String lock) throws IOException {
        Path folder = Files.createTempDirectory("holdfast-run-");
        Path script = folder.resolve("warden.sh");
        try (InputStream resource = Warden.class.getResourceAsStream("warden.sh")) {
            Files.copy(Objects.requireNonNull(resource, "warden.sh is missing from the jar"), script);
        }
        Path shell = Executables.find("bash")
                .or(() -> Executables.find("sh"))
                .orElseThrow(() -> new IOException("no bash and no sh in PATH"));
        List<String> line = new ArrayList<>(ownSession());
        Path startPipe = folder.resolve("start");
        line.addAll(List.of(shell.toString(), script.toString(), startPipe.toString(), lock));
        ProcessBuilder builder = new ProcessBuilder(line);
        builder.redirectError(ProcessBuilder.Redirect.INHERIT);
        // These make a shell run files of the user.
        builder.environment().keySet().removeAll(List.of("BASH_ENV", "ENV"));
        return new Warden(builder.start(), startPipe);
    }

    /** Waits until the start pipe exists. */
    void awaitReady() throws IOException, InterruptedException {
        if (await("ready", START_TIMEOUT).isEmpty()) {
            process.destroyForcibly();
            throw new IOException("the warden process did not start");
        }
    }

    static List<String> ownSession() throws IOException {
        return Executables.ownSession()
                .orElseThrow(() -> new IOException("no setsid (util-linux) and no perl in PATH"));
    }

    /**
     * {@return the pipe at which a command waits until the warden knows its pid; it starts when it has read a line from
     * it}
     */
    Path startPipe() {
        return startPipe;
    }

    long pid() {
        return process.pid();
    }

    boolean isAlive() {
        return process.isAlive();
    }

    /** Makes the warden watch the session with this id, and lets the command start. */
    void guard(long pid) {
        order("child " + pid);
    }

    /**
     * Does the same for a command that shares its session with other processes.
     *
     * @param mark an environment variable with its value, by which the warden recognises the processes of the command
     */
    void guard(long pid, String mark) {
        order("child " + pid + " " + mark);
    }

    void lease(StopTimes times) {
        order("lease " + BootClock.hundredths(times.wardenTermAt()) + " " + BootClock.hundredths(times.wardenKillAt()));
    }

    /** Lets the warden start a {@link StandbyRenewal} of this hold. */
    void allowStandby(String hold) {
        order("standby " + hold);
    }

    /** Makes the warden warn that it cannot stop the command, unless it runs as root. */
    void expectOtherUser() {
        order("other-user");
    }

    /** Makes the warden leave out its warning of processes that it cannot stop. */
    void beQuiet() {
        order("quiet");
    }

    void ignoreLease() {
        order("ignore-lease");
    }

    void signal(String name) {
        order("signal " + name);
    }

    /** Tells the warden that the terminal has sent the command a signal that can end it. */
    void noticeSignal() {
        order("noticed");
    }

    /** Makes the processes that su or sudo leaves behind belong to the command. */
    void keepAll() {
        order("keep-all");
    }

    /** Lets the next signals reach each living descendant of the command, as those of {@link #terminate} do. */
    void includeDescendants() {
        order("descendants");
    }

    /** Tells the warden that the command has ended with the exit code of {@code timeout}. */
    void noticeTimeout() {
        order("timed-out");
    }

    /** {@return the processes that the ended command has left; empty if the warden was killed} */
    Optional<Leftovers> findLeftovers() throws InterruptedException {
        order("count");
        return await("left ", START_TIMEOUT).map(answer -> {
            List<String> words = List.of(answer.split(" ", -1));
            return new Leftovers(
                    Integer.parseInt(words.get(1)),
                    words.stream()
                            .skip(2)
                            .map(it -> it.replaceFirst(":", " (") + ")")
                            .toList());
        });
    }

    void terminate() {
        order("terminate");
    }

    void kill() {
        order("kill");
    }

    /**
     * Stops all processes that are left of the command, and waits for the end of those that it can stop.
     *
     * @param grace the time between SIGTERM and SIGKILL
     * @return empty if the warden was killed
     */
    Optional<Swept> sweep(Duration grace) throws InterruptedException {
        order("sweep " + grace.toMillis() / 10);
        return await("swept", grace.plus(START_TIMEOUT)).map(answer -> {
            String[] words = answer.split(" ", -1);
            return new Swept(Integer.parseInt(words[1]), Integer.parseInt(words[2]));
        });
    }

    /**
     * {@return whether the warden has stopped the command because the lease was not renewed in time; certain only after
     * an answer}
     */
    boolean hasExpired() {
        return expired;
    }

    /** Ends the warden, because nothing is left to watch. */
    void dismiss() {
        order("done");
    }

    /**
     * Closes the connection to the warden. Unless it was {@linkplain #dismiss dismissed}, it stops the command, as if
     * this process had died.
     */
    @Override
    public void close() {
        try {
            orders.close();
            if (!process.isAlive()) {
                Files.deleteIfExists(startPipe.resolveSibling("warden.sh"));
                Files.deleteIfExists(startPipe);
                Files.deleteIfExists(startPipe.getParent());
            }
        } catch (IOException e) {
            return; // the warden has ended; a few bytes may stay in the temporary folder
        }
    }

    private void order(String order) {
        try {
            // One write for each line: the warden must never read a part of a line.
            orders.write((order + "\n").getBytes(UTF_8));
            orders.flush();
        } catch (IOException e) {
            process.destroyForcibly(); // it cannot receive orders, and isAlive() must show that
        }
    }

    /** Waits for an answer that begins with this text. */
    private Optional<String> await(String beginning, Duration timeout) throws InterruptedException {
        long end = System.nanoTime() + timeout.toNanos();
        while (true) {
            String answer = answers.poll(end - System.nanoTime(), TimeUnit.NANOSECONDS);
            if (answer == null || answer.equals(END)) {
                return Optional.empty();
            }
            expired |= answer.equals("expired");
            if (answer.startsWith(beginning)) {
                return Optional.of(answer);
            }
        }
    }

    private void readAnswers() {
        try (BufferedReader reader = process.inputReader(UTF_8)) {
            for (String line = reader.readLine(); line != null; line = reader.readLine()) {
                answers.add(line);
            }
        } catch (IOException e) {
            process.destroyForcibly(); // it cannot answer, and isAlive() must show that
        } finally {
            answers.add(END);
        }
    }
}
