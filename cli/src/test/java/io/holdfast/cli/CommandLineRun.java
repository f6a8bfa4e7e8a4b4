package io.holdfast.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.Printer;
import io.holdfast.testing.RealHoldfast;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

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
     * Runs a command as a process with the class path of this test, but without a log, as the launcher does. Its output
     * must fit into a pipe.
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
        return start(ClassPaths.ARCHIVE, ClassPaths.ALL, arguments);
    }

    private static CommandLineRun run(String classPath, String... arguments) throws IOException, InterruptedException {
        Process process = start(ClassPaths.ARCHIVE, classPath, arguments);
        process.getOutputStream().close();
        int code = process.waitFor();
        return new CommandLineRun(
                code,
                new String(process.getInputStream().readAllBytes(), UTF_8),
                new String(process.getErrorStream().readAllBytes(), UTF_8));
    }

    private static Process start(String archiveOption, String classPath, String... arguments) throws IOException {
        List<String> line = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Xlog:disable",
                archiveOption,
                "-Dslf4j.internal.verbosity=ERROR",
                "--enable-native-access=ALL-UNNAMED",
                "-cp",
                classPath,
                Main.class.getName()));
        line.addAll(List.of(arguments));
        line.add(1, "--sun-misc-unsafe-memory-access=allow"); // as in the launcher: Netty's old behavior
        return new ProcessBuilder(line).start();
    }

    /** The class paths of commands, and an archive of their classes, with which a command starts in half the time. */
    private static final class ClassPaths {
        private static final Pattern SERVER =
                Pattern.compile("/(lock-server|lock-core|ratis-|rocksdbjni|grpc-netty|netty-)");
        private static final Pattern TESTS = Pattern.compile("/logback-|/test-classes/?$|^$");

        static final String CLIENT = entries(SERVER.asPredicate().negate());

        /** Starts with the entries of {@link #CLIENT}, so that one archive fits both. */
        static final String ALL = CLIENT + File.pathSeparator + entries(SERVER.asPredicate());

        /** The JVM option that uses the archive. */
        static final String ARCHIVE = createArchive();

        private static String entries(Predicate<String> isNeeded) {
            return Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator, -1))
                    .filter(TESTS.asPredicate().negate().and(isNeeded))
                    .collect(Collectors.joining(File.pathSeparator));
        }

        /** The JVM archives only classes from jars. If there are none, as in an IDE, commands start more slowly. */
        private static String createArchive() {
            try (RealHoldfast node = RealHoldfast.start()) {
                Path archive = Path.of("target", "commands.jsa").toAbsolutePath();
                Files.deleteIfExists(archive);
                String[] command = {"acquire", "a", "--endpoints", node.endpoint(), "--timeout", "60s"};
                start("-XX:ArchiveClassesAtExit=" + archive, CLIENT, command).waitFor();
                return Files.exists(archive) ? "-XX:SharedArchiveFile=" + archive : "-Xshare:auto";
            } catch (IOException | InterruptedException e) {
                throw new IllegalStateException("cannot create the class archive", e);
            }
        }
    }
}
