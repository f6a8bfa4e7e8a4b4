package io.holdfast.cli.process;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Finds programs as a shell does. */
public final class Executables {
    private Executables() {}

    /**
     * Why a command cannot be started.
     *
     * @param exitCode the exit code of a shell in this case: 127 not found, 126 not executable
     * @param message for people
     */
    public record Problem(int exitCode, String message) {}

    /**
     * {@return the program that a command names: a path, or the first executable file with that name in {@code PATH}}
     */
    public static Optional<Path> find(String command) {
        return candidates(command)
                .filter(path -> Files.isRegularFile(path) && Files.isExecutable(path))
                .findFirst();
    }

    /** {@return why a command cannot be started; empty if it can} */
    public static Optional<Problem> problem(String command) {
        if (find(command).isPresent()) {
            return Optional.empty();
        }
        if (candidates(command).noneMatch(Files::exists)) {
            return Optional.of(new Problem(127, command + ": command not found"));
        }
        boolean isFolder = command.indexOf('/') >= 0 && Files.isDirectory(Path.of(command));
        return Optional.of(new Problem(126, command + (isFolder ? ": is a folder" : ": not executable")));
    }

    /**
     * {@return the command prefix that starts a new session and process group; empty if this machine has no such
     * program}
     */
    public static Optional<List<String>> ownSession() {
        return find("setsid")
                .map(setsid -> List.of(setsid.toString()))
                .or(() -> find("perl")
                        .map(perl -> List.of(
                                perl.toString(),
                                "-e",
                                "use POSIX; POSIX::setsid(); exec { $ARGV[0] } @ARGV or exit 127")));
    }

    private static Stream<Path> candidates(String command) {
        if (command.isEmpty()) {
            return Stream.empty();
        }
        try {
            if (command.indexOf('/') >= 0) {
                return Stream.of(Path.of(command));
            }
            String path = Optional.ofNullable(System.getenv("PATH")).orElse("/usr/local/bin:/usr/bin:/bin");
            return Arrays.stream(path.split(File.pathSeparator, -1)).map(folder -> Path.of(folder, command));
        } catch (InvalidPathException e) {
            return Stream.empty();
        }
    }
}
