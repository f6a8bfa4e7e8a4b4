package io.holdfast.acceptance.languages;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.jepsen.process.ClassArchive;
import io.holdfast.jepsen.process.JavaCommand;
import io.holdfast.support.Checkout;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** A process that uses one of the clients, and answers each line of its input with one line. */
final class Driver implements AutoCloseable {
    static final Path INTEGRATIONS = Checkout.file("integrations");

    /** Debian's, for which psycopg2 and the build tools are installed. */
    static final String PYTHON = System.getProperty("python", "/usr/bin/python3");

    static final Path GO_PROGRAMS = INTEGRATIONS.resolveSibling("target/go-programs");

    enum Kind {
        JAVA,
        THREADS,
        ASYNCIO,
        NODE,
        GO
    }

    final Kind kind;
    private final String name;
    private final Process process;
    private final BlockingQueue<String> answers = new LinkedBlockingQueue<>();
    private final Queue<String> log = new ConcurrentLinkedQueue<>();
    private String lastCommand = "";

    Driver(Kind kind, Map<String, String> variables) {
        this(kind, kind.toString(), List.of(), variables);
    }

    /**
     * Starts one of several drivers of a kind.
     *
     * @param wrapper a command that prepares the process, and then replaces itself by its further arguments
     */
    Driver(Kind kind, String name, List<String> wrapper, Map<String, String> variables) {
        this(
                kind,
                name,
                process(Stream.concat(wrapper.stream(), command(kind).stream()).toList(), variables));
    }

    /** Starts any program that answers each line with one line. */
    Driver(Kind kind, String name, ProcessBuilder builder) {
        this.kind = kind;
        this.name = name;
        try {
            process = builder.start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        Thread.ofPlatform()
                .daemon()
                .start(() -> process.errorReader(UTF_8).lines().forEach(line -> {
                    log.add(line);
                    System.err.println(line);
                }));
        Thread.ofPlatform().daemon().start(() -> {
            process.inputReader(UTF_8).lines().forEach(answers::add);
            answers.add("the process has ended");
        });
    }

    static List<String> command(Kind kind) {
        String driver = INTEGRATIONS.resolve("python/tests/driver.py").toString();
        return switch (kind) {
            case JAVA -> javaWithTestClasses().running(JavaDriver.class.getName());
            case THREADS -> List.of(PYTHON, "-B", driver);
            case ASYNCIO -> List.of(PYTHON, "-B", driver, "asyncio");
            case NODE -> List.of("node", INTEGRATIONS + "/node/target/tests/test/driver.js");
            case GO -> List.of(GO_PROGRAMS + "/driver");
        };
    }

    /** {@return a process that has no other variables of Holdfast than these} */
    static ProcessBuilder process(List<String> command, Map<String, String> variables) {
        ProcessBuilder builder = new ProcessBuilder(command);
        builder.environment().keySet().removeIf(name -> name.startsWith("HOLDFAST_"));
        builder.environment().putAll(variables);
        builder.environment().put("PYTHONPATH", INTEGRATIONS + "/python/src");
        return builder;
    }

    /** Compiles the clients and the drivers for Node.js and Go, once for all test classes. */
    static void build() throws IOException, InterruptedException {
        ClientBuilds.node(INTEGRATIONS);
        ClientBuilds.go(INTEGRATIONS);
    }

    static JavaCommand javaWithTestClasses() {
        JavaCommand java = ClassArchive.quickJava();
        String classPath = java.classPath()
                + File.pathSeparator
                + Path.of("target", "test-classes").toAbsolutePath();
        // A crowd of 100,000 virtual threads needs this heap.
        return new JavaCommand(java.java(), java.jvmArguments(), classPath).with("-Xmx3g");
    }

    /** Runs a script that must succeed, with the variables {@code from} and {@code python}, and returns its output. */
    static String shell(Path directory, String script) throws IOException, InterruptedException {
        Path log = Files.createTempFile("holdfast-script", ".log");
        ProcessBuilder builder = new ProcessBuilder("timeout", "--kill-after=5s", "8m", "bash", "-ec", script)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile());
        builder.environment().keySet().removeIf(name -> name.startsWith("HOLDFAST_"));
        builder.environment()
                .putAll(Map.of(
                        "from",
                        INTEGRATIONS.toString(),
                        "python",
                        PYTHON,
                        "PYTHONPATH",
                        INTEGRATIONS + "/python/src",
                        "PYTHONDONTWRITEBYTECODE",
                        "1",
                        "npm_config_update_notifier",
                        "false"));
        int exitCode = builder.start().waitFor();
        String output = Files.readString(log);
        Files.delete(log);
        assertThat(exitCode).as("%s%n%s", script, output).isZero();
        return output;
    }

    /** {@return a lock name that only this kind of driver uses} */
    String own(String prefix) {
        return prefix + "-" + kind;
    }

    /** Sends a command without waiting. A star in it stands for the name of this driver, by default its kind. */
    void send(String command) {
        lastCommand = command;
        try {
            process.outputWriter(UTF_8)
                    .append(command.replace("*", "-" + name))
                    .append('\n')
                    .flush();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    String answer() {
        return answer(Duration.ofMinutes(2));
    }

    String answer(Duration limit) {
        try {
            String answer = answers.poll(limit.toSeconds(), TimeUnit.SECONDS);
            assertThat(answer).as("the answer of %s to '%s'", kind, lastCommand).isNotNull();
            return answer;
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    String call(String command) {
        send(command);
        return answer();
    }

    /** {@return the lines that the process has written to its standard error so far} */
    List<String> log() {
        return List.copyOf(log);
    }

    long pid() {
        return process.pid();
    }

    void signal(String name) throws Exception {
        assertThat(new ProcessBuilder("bash", "-c", "kill -" + name + " " + process.pid())
                        .start()
                        .waitFor())
                .isZero();
    }

    void endInput() throws IOException {
        process.outputWriter(UTF_8).close();
    }

    int awaitExit() throws InterruptedException {
        assertThat(process.waitFor(2, TimeUnit.MINUTES))
                .as("%s has ended", kind)
                .isTrue();
        return process.exitValue();
    }

    /** {@return the number of its threads for {@code task}, and of its files and connections for {@code fd}} */
    long count(String what) throws IOException {
        try (Stream<Path> all = Files.list(Path.of("/proc", Long.toString(process.pid()), what))) {
            return all.count();
        }
    }

    long sockets() throws IOException {
        try (Stream<Path> all = Files.list(Path.of("/proc", Long.toString(process.pid()), "fd"))) {
            return all.filter(Driver::isSocket).count();
        }
    }

    private static boolean isSocket(Path descriptor) {
        try {
            return Files.readSymbolicLink(descriptor).toString().startsWith("socket:");
        } catch (IOException e) {
            return false; // it was closed meanwhile
        }
    }

    @Override
    public void close() {
        // Process.destroyForcibly would close the streams, and the threads that read them would fail.
        process.toHandle().destroyForcibly();
    }

    @Override
    public String toString() {
        return name;
    }
}
