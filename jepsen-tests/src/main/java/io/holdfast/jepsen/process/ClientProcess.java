package io.holdfast.jepsen.process;

import io.holdfast.jepsen.network.NetworkHost;
import io.holdfast.support.server.SystemCommand;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.util.List;
import java.util.function.IntFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A process that runs clients, and can be started again with new ones. */
public final class ClientProcess extends ManagedProcess {
    /** A thread dump starts with the wall clock of the JVM. */
    private static final Pattern TIME = Pattern.compile("(?m)^(\\d{4}-\\d\\d-\\d\\d) (\\d\\d:\\d\\d:\\d\\d)$");

    private final Path folder;
    private final IntFunction<List<String>> command;
    private int lives;

    /**
     * Does not start yet.
     *
     * @param host where it runs
     * @param folder for its log
     * @param command the command line of its first, second, third… process
     */
    public ClientProcess(NetworkHost host, Path folder, IntFunction<List<String>> command) {
        super(host);
        this.folder = folder;
        this.command = command;
    }

    /** Starts it, with clients that have new names. */
    public void start() {
        start(command.apply(++lives), folder, folder.resolve(name() + ".log"));
    }

    /** {@return by how many seconds its wall clock is wrong, as the JVM itself sees it} */
    public long wallClockOffSeconds() {
        String dump = SystemCommand.jcmd(pid(), "Thread.print");
        Matcher time = TIME.matcher(dump);
        if (!time.find()) {
            throw new IllegalStateException(
                    "jcmd printed no time: " + dump.lines().limit(3).toList());
        }
        LocalDateTime clock = LocalDateTime.parse(time.group(1) + "T" + time.group(2));
        return Duration.between(LocalDateTime.now(ZoneId.systemDefault()), clock)
                .toSeconds();
    }

    /** Tells its clients to stop after their present calls. {@link #awaitStop} waits for them. */
    public void stop() {
        crash().ifPresent(exit -> {
            throw new IllegalStateException(name() + " ended by itself with exit code " + exit + ", see its log");
        });
        try {
            process().getOutputStream().close();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot tell " + name() + " to stop", e);
        }
    }

    /** Waits until all clients have stopped. Throws if one of them has failed. */
    public void awaitStop(Duration timeout) {
        int exit = awaitExit(timeout);
        if (exit != 0) {
            throw new IllegalStateException(name() + " ended with exit code " + exit + ", see its log");
        }
    }
}
