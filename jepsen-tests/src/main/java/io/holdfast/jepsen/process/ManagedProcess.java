package io.holdfast.jepsen.process;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.holdfast.jepsen.network.NetworkHost;
import io.holdfast.support.server.Reaper;
import io.holdfast.support.server.SystemCommand;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/**
 * A program on one host that is started, paused, killed and started again. Each method returns when it has taken
 * effect. One thread causes the faults; any thread may read the state.
 */
public class ManagedProcess implements AutoCloseable {
    private static final Duration SIGNAL_TIMEOUT = Duration.ofSeconds(10);

    private final NetworkHost host;
    private volatile Optional<Process> process = Optional.empty();
    private volatile boolean isPaused;

    /** Exit codes of earlier processes that ended by themselves. */
    private final List<Integer> crashes = new CopyOnWriteArrayList<>();

    ManagedProcess(NetworkHost host) {
        this.host = host;
    }

    /** {@return the name of the host} */
    public final String name() {
        return host.name();
    }

    /** Starts a process that appends its output to a log. */
    final void start(List<String> command, Path folder, Path log) {
        start(command, folder, ProcessBuilder.Redirect.appendTo(log.toFile()));
    }

    /** Starts a process, and returns it. */
    final Process start(List<String> command, Path folder, ProcessBuilder.Redirect output) {
        if (isAlive()) {
            throw new IllegalStateException(name() + " is running already");
        }
        crash().ifPresent(crashes::add);
        process.ifPresent(Reaper::remove);
        ProcessBuilder builder = new ProcessBuilder(host.inside().apply(command))
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output);
        try {
            Process started = builder.start();
            Reaper.add(started);
            host.started().accept(started.pid());
            process = Optional.of(started);
            isPaused = false;
            return started;
        } catch (IOException e) {
            throw new UncheckedIOException("cannot start " + name(), e);
        }
    }

    /** {@return whether there is a process, paused or not} */
    public final boolean isAlive() {
        return process.filter(Process::isAlive).isPresent();
    }

    /** {@return whether the process is paused} */
    public final boolean isPaused() {
        return isAlive() && isPaused;
    }

    /** {@return whether there is a process that is not paused} */
    public final boolean isRunning() {
        return isAlive() && !isPaused;
    }

    final Process process() {
        return process.filter(Process::isAlive)
                .orElseThrow(() -> new IllegalStateException(name() + " is not running"));
    }

    /** {@return the pid of the process} */
    public final long pid() {
        return process().pid();
    }

    /** Sends SIGKILL. */
    public final void kill() {
        // Process.destroyForcibly() would also close the pipe of a log, whose last lines were not read yet.
        process().toHandle().destroyForcibly();
        int unused = awaitExit(SIGNAL_TIMEOUT);
    }

    /**
     * Sends SIGTERM.
     *
     * @param timeout how long the process may take to stop
     * @return its exit code
     */
    public final int terminate(Duration timeout) {
        process().toHandle().destroy();
        return awaitExit(timeout);
    }

    /** Waits for a process that was told to stop. Returns its exit code. */
    final int awaitExit(Duration timeout) {
        Process stopping = process.orElseThrow(() -> new IllegalStateException(name() + " is not running"));
        try {
            if (!stopping.waitFor(timeout.toNanos(), NANOSECONDS)) {
                throw new IllegalStateException(name() + " is still running " + timeout + " after it was told to stop");
            }
            Reaper.remove(stopping);
            process = Optional.empty();
            return stopping.exitValue();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while waiting for the end of " + name(), e);
        }
    }

    /** Sends SIGSTOP, which pauses all threads. */
    public final void pause() {
        signal(pid(), "STOP");
        isPaused = true;
    }

    /** Sends SIGCONT. */
    public final void resume() {
        signal(pid(), "CONT");
        isPaused = false;
    }

    static void signal(long pid, String name) {
        String unused = SystemCommand.run("kill", "-" + name, Long.toString(pid));
        Awaitility.await(name + " of process " + pid)
                .atMost(SIGNAL_TIMEOUT)
                .until(() -> isStopped(pid) == name.equals("STOP"));
    }

    static boolean isStopped(long pid) {
        return SystemCommand.run("ps", "-o", "stat=", "-p", Long.toString(pid))
                .strip()
                .startsWith("T");
    }

    /** {@return the exit code, if the process has ended by itself} */
    final Optional<Integer> crash() {
        return process.filter(it -> !it.isAlive()).map(Process::exitValue);
    }

    /** {@return the exit codes of this process and all earlier ones that ended by themselves} */
    public final List<Integer> crashes() {
        return Stream.concat(crashes.stream(), crash().stream()).toList();
    }

    /** Kills the process if there is one. */
    @Override
    public void close() {
        if (isAlive()) {
            kill();
        }
    }
}
