package io.holdfast.cli.process;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.cli.output.ExitCode;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.util.ArrayList;
import java.util.List;

/** Makes its process a subreaper, and replaces itself with another program. {@code watchdog.sh} needs that. */
public final class Subreaper {
    private Subreaper() {}

    /** Uses the same code as {@link #main} without an effect, for the AOT cache. */
    public static void train() {
        Libc.call("getpid", Libc.strings(Arena.global(), List.of(new byte[1])));
    }

    /**
     * Returns only by a failure.
     *
     * @param command the path of the program, and its arguments
     */
    public static void main(String[] command) {
        try {
            Libc.becomeSubreaper();
            List<byte[]> words = new ArrayList<>();
            for (String word : command) {
                words.add(word.getBytes(UTF_8));
            }
            Libc.call("execv", Libc.string(Arena.global(), words.getFirst()), Libc.strings(Arena.global(), words));
            throw new IOException("cannot start " + command[0]);
        } catch (IOException | RuntimeException | LinkageError e) {
            System.err.println("holdfast: cannot watch the command: " + e);
            System.exit(ExitCode.INTERNAL.code());
        }
    }
}
