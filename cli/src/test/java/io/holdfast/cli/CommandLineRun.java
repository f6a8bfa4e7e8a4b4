package io.holdfast.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.Printer;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A command, and how it ended.
 *
 * @param code its exit code
 * @param out all of its stdout
 * @param err all of its stderr
 */
public record CommandLineRun(int code, String out, String err) {
    /** Runs a command of {@code holdfast} on this thread, which takes a small part of the time of a new JVM. */
    public static CommandLineRun of(String... arguments) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        int code = Printer.redirect(
                new PrintStream(out, true, UTF_8), new PrintStream(err, true, UTF_8), () -> Main.run(arguments));
        return new CommandLineRun(code, out.toString(UTF_8), err.toString(UTF_8));
    }

    /**
     * Runs a command as a process with all jars, but without a log, as the launcher does. Its output must fit into a
     * pipe.
     */
    public static CommandLineRun asProcess(String... arguments) throws IOException, InterruptedException {
        return run(ClassPaths.ALL, arguments);
    }

    /** Runs it as a process without the server's classes, as the launcher runs the everyday commands. */
    public static CommandLineRun withoutServer(String... arguments) throws IOException, InterruptedException {
        return run(ClassPaths.CLIENT, arguments);
    }

    /**
     * Repeats a command while no node answers in time. Stale reads and status queries wait only a few seconds for a
     * node, whatever {@code --timeout} is, and on a busy machine a new JVM can need longer to connect.
     */
    public static CommandLineRun answered(Callable<CommandLineRun> command) {
        return await().atMost(Duration.ofMinutes(2))
                .pollDelay(Duration.ZERO)
                .until(command, run -> run.code() != ExitCode.UNAVAILABLE.code());
    }

    /** Starts a long-running command. */
    public static Process start(String... arguments) throws IOException {
        return startWith(ClassPaths.ALL, arguments);
    }

    private static CommandLineRun run(String classPath, String... arguments) throws IOException, InterruptedException {
        Process process = startWith(classPath, arguments);
        process.getOutputStream().close();
        int code = process.waitFor();
        return new CommandLineRun(
                code,
                new String(process.getInputStream().readAllBytes(), UTF_8),
                new String(process.getErrorStream().readAllBytes(), UTF_8));
    }

    private static Process startWith(String classPath, String[] arguments) throws IOException {
        List<String> line = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "@" + ClassPaths.LIB.resolve("command.options"),
                "-cp",
                classPath,
                Main.class.getName()));
        ClassPaths.CACHES.ifPresent(
                it -> line.addAll(2, List.of("-XX:AOTCache=" + it.resolve("full.aot"), "-Dholdfast.caches=" + it)));
        line.addAll(List.of(arguments));
        return new ProcessBuilder(line).start();
    }

    /** The class paths of commands, and the AOT cache that the build creates for them before these tests. */
    private static final class ClassPaths {
        private static final Pattern SERVER =
                Pattern.compile("^(lock-server|lock-core|ratis-|rocksdbjni|grpc-netty|netty-)");

        static final Path LIB = Path.of("target/holdfast/lib").toAbsolutePath();
        static final String CLIENT = entries(SERVER.asPredicate().negate());
        static final String ALL = entries(jar -> true) + File.pathSeparator + LIB.resolve("certificates/*");
        static final Optional<Path> CACHES = caches();

        private static Optional<Path> caches() {
            try {
                Path caches = new Installation(LIB.resolve("..").normalize(), Path.of("")).caches();
                return Optional.of(caches)
                        .filter(it -> it.resolve("full.aot").toFile().lastModified()
                                >= LIB.toFile().lastModified());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        /** Starts with the jars for which the cache was created. */
        private static String entries(Predicate<String> isNeeded) {
            Stream<String> others = Stream.of(
                            Objects.requireNonNull(LIB.toFile().list()))
                    .filter(it -> it.endsWith(".jar") && !it.startsWith("logback-"))
                    .filter(isNeeded);
            return Stream.concat(lines("client-jars").stream(), others)
                    .distinct()
                    .map(it -> LIB.resolve(it).toString())
                    .collect(Collectors.joining(File.pathSeparator));
        }

        private static List<String> lines(String file) {
            try {
                return Files.readAllLines(LIB.resolve(file));
            } catch (IOException e) {
                throw new UncheckedIOException("build the jars first, with ./mvnw package", e);
            }
        }
    }
}
