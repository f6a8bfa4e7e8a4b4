package io.holdfast.cli.output;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.function.IntSupplier;

/** Prints results to stdout and everything else to stderr, always in UTF-8. */
public final class Printer {
    private record Streams(PrintStream out, PrintStream err) {}

    private static final Streams OF_PROCESS = new Streams(
            new PrintStream(new FileOutputStream(FileDescriptor.out), true, StandardCharsets.UTF_8),
            new PrintStream(new FileOutputStream(FileDescriptor.err), true, StandardCharsets.UTF_8));

    private static final ThreadLocal<Streams> STREAMS = new ThreadLocal<>();

    private Printer() {}

    /** {@return the exit code of a command, whose output on this thread goes to other streams} */
    public static int redirect(PrintStream out, PrintStream err, IntSupplier command) {
        STREAMS.set(new Streams(out, err));
        try {
            return command.getAsInt();
        } finally {
            STREAMS.remove();
        }
    }

    private static Streams streams() {
        return Objects.requireNonNullElse(STREAMS.get(), OF_PROCESS);
    }

    /** {@return stdout, for results} */
    public static PrintStream out() {
        return streams().out();
    }

    /** {@return stderr, for everything else} */
    public static PrintStream err() {
        return streams().err();
    }

    /** Prints a result. */
    public static void result(String text) {
        out().println(text);
    }

    /** Prints information for people, which scripts do not read. */
    public static void note(String text) {
        err().println(text);
    }

    /** {@return whether the process that reads the results has ended} */
    public static boolean isClosed() {
        return out().checkError();
    }

    /** {@return whether a person uses this command at a terminal; progress is shown only then} */
    @SuppressWarnings("SystemConsoleNull") // with the property below it is null without a terminal
    public static boolean isWatched() {
        return System.console() != null;
    }

    /** {@return whether results go to an empty file of their own, as after {@code > FILE} in a shell} */
    public static boolean isResultFileEmpty() {
        Path out = Path.of("/dev/stdout");
        try {
            return Files.isRegularFile(out) && Files.size(out) == 0 && !Files.isSameFile(out, Path.of("/dev/stderr"));
        } catch (IOException e) {
            return false; // a system without these names
        }
    }
}
