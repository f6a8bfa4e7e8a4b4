package io.holdfast.jepsen.process;

import io.holdfast.jepsen.network.NetworkHost;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** One run of a command on a host, to its end. */
public final class CommandProcess extends ManagedProcess {
    /** A JVM starts slowly if others use the same processors. */
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    /**
     * How a command has ended.
     *
     * @param exitCode its exit code
     * @param output what it has printed to stdout and stderr
     */
    public record Ending(int exitCode, String output) {}

    private CommandProcess(NetworkHost host) {
        super(host);
    }

    /** Runs a command in a folder, and waits for its end. */
    public static Ending run(NetworkHost host, List<String> command, Path folder) {
        try (CommandProcess process = new CommandProcess(host)) {
            Path output = Files.createTempFile(folder, host.name(), ".log");
            process.start(command, folder, output);
            return new Ending(process.awaitExit(TIMEOUT), Files.readString(output));
        } catch (IOException e) {
            throw new UncheckedIOException("cannot keep the output of a command in " + folder, e);
        }
    }
}
