package io.holdfast.jepsen.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.holdfast.support.server.Reaper;
import io.holdfast.support.server.SystemCommand;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.function.Consumer;

/**
 * A program that uses the cluster, in a process of its own. It is controlled by one thread; its output is read by
 * another.
 */
public final class ProgramProcess implements AutoCloseable {
    private static final Duration KILL_TIMEOUT = Duration.ofSeconds(10);

    private final Process process;
    private final Writer stdin;
    private final Thread reader;
    private boolean hasEnded;

    private ProgramProcess(Process process, Consumer<String> output) {
        this.process = process;
        this.stdin = process.outputWriter(UTF_8);
        this.reader = Thread.ofPlatform()
                .daemon()
                .name("program-" + process.pid())
                .start(() -> process.inputReader(UTF_8).lines().forEach(output));
    }

    /**
     * Starts a program.
     *
     * @param java how a JVM is started
     * @param program the class with the main method
     * @param environment additional environment variables
     * @param log the file to which its stderr is appended
     * @param output receives each line of its stdout, on a thread of its own
     * @return the running program
     */
    public static ProgramProcess start(
            JavaCommand java, Class<?> program, Map<String, String> environment, Path log, Consumer<String> output) {
        ProcessBuilder builder = new ProcessBuilder(java.running(program.getName()))
                .redirectError(ProcessBuilder.Redirect.appendTo(log.toFile()));
        builder.environment().putAll(environment);
        try {
            Process process = builder.start();
            Reaper.add(process);
            return new ProgramProcess(process, output);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot start " + program.getName(), e);
        }
    }

    /** {@return its process id} */
    public long pid() {
        return process.pid();
    }

    /** Writes a line to its stdin. */
    public void tell(String line) {
        try {
            stdin.write(line + "\n");
            stdin.flush();
        } catch (IOException e) {
            throw new UncheckedIOException("program " + pid() + " does not read its input", e);
        }
    }

    /** Sends SIGSTOP, which pauses all threads. */
    public void freeze() {
        ManagedProcess.signal(pid(), "STOP");
    }

    /** Sends SIGCONT. The program may have ended when this returns. */
    public void wake() {
        String unused = SystemCommand.run("kill", "-CONT", Long.toString(pid()));
    }

    /**
     * Closes its stdin, and waits until it has ended and all its output was read.
     *
     * @param timeout how long it may take
     * @return its exit code
     */
    public int finish(Duration timeout) {
        try {
            stdin.close();
        } catch (IOException e) {
            throw new UncheckedIOException("program " + pid() + " does not read its input", e);
        }
        awaitEnd(timeout);
        return process.exitValue();
    }

    /** Sends SIGKILL, unless it has ended. */
    @Override
    public void close() {
        if (!hasEnded) {
            process.toHandle().destroyForcibly(); // Process.destroyForcibly would also discard its last output
            awaitEnd(KILL_TIMEOUT);
        }
    }

    private void awaitEnd(Duration timeout) {
        try {
            if (!process.waitFor(timeout.toNanos(), NANOSECONDS)) {
                throw new IllegalStateException("program " + pid() + " is still running after " + timeout);
            }
            hasEnded = true;
            Reaper.remove(process);
            reader.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while waiting for the end of program " + pid(), e);
        }
    }
}
