package io.holdfast.acceptance.guards;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.holdfast.acceptance.guards.Cell.Language;
import io.holdfast.jepsen.process.ClassArchive;
import io.holdfast.support.Checkout;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * An application in one language, as a process that reads and writes lines of JSON. It runs programs of {@link Steps}
 * at the same time, with one pool of 8 connections for each library and database.
 */
final class GuardDriver implements AutoCloseable {
    static final Path INTEGRATIONS =
            Checkout.file("integrations").toAbsolutePath().normalize();

    /** {@code .ci/install-tools} creates it, with the newest database libraries. */
    static final String PYTHON =
            Checkout.file("target/python-libraries/bin/python").toString();

    static final Path GO_PROGRAMS = INTEGRATIONS.resolveSibling("target/go-programs");

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Duration LONGEST_PROGRAM = Duration.ofSeconds(Long.getLong("guards.patience", 120));

    private final GuardServers servers;
    private final Process process;
    private final AtomicInteger lastId = new AtomicInteger();
    private final Map<Integer, Run> runs = new ConcurrentHashMap<>();

    /**
     * How a program has ended.
     *
     * @param error empty, {@code Failed}, {@code LockLost}, {@code StaleToken}, {@code RowMissing}, {@code Refused} for
     *     a wrong use, or {@code Other}
     */
    record Ending(String error, String message) {
        boolean isSuccess() {
            return error.isEmpty();
        }
    }

    /** A running program. */
    final class Run {
        private final int id = lastId.incrementAndGet();
        private final BlockingQueue<JsonNode> states = new LinkedBlockingQueue<>();
        private final String description;

        private Run(String description) {
            this.description = description;
        }

        Run awaitPause() {
            var _ = next("paused");
            return this;
        }

        Run proceed() {
            send(Map.of("id", id));
            return this;
        }

        Ending awaitEnd() {
            JsonNode end = next("ended");
            runs.remove(id);
            return new Ending(end.path("error").asText(), end.path("message").asText());
        }

        /** Waits for the end, which must have this error. */
        Ending ends(String error) {
            Ending ending = awaitEnd();
            assertThat(ending.error()).as("%s: %s", description, ending).isEqualTo(error);
            return ending;
        }

        void succeeds() {
            var _ = ends("");
        }

        private JsonNode next(String expected) {
            try {
                JsonNode state = states.poll(LONGEST_PROGRAM.toSeconds(), TimeUnit.SECONDS);
                assertThat(state).as("the answer to %s", description).isNotNull();
                assertThat(state.path("state").asText())
                        .as("%s: %s", description, state)
                        .isEqualTo(expected);
                return state;
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
        }
    }

    GuardDriver(Language language, GuardServers servers) {
        this.servers = servers;
        ProcessBuilder builder = new ProcessBuilder(command(language));
        servers.configure(builder);
        try {
            process = builder.start();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot start the driver; .ci/install-tools installs what it needs", e);
        }
        Thread.ofPlatform()
                .daemon()
                .start(() -> process.errorReader(UTF_8).lines().forEach(System.err::println));
        Thread.ofPlatform().daemon().start(() -> {
            process.inputReader(UTF_8).lines().forEach(this::receive);
            runs.values().forEach(it -> it.states.add(JSON.createObjectNode().put("state", "the process has ended")));
        });
    }

    private static List<String> command(Language language) {
        String python = INTEGRATIONS + "/python/tests/guard_driver.py";
        return switch (language) {
            case JAVA ->
                List.of(
                        ClassArchive.quickJava().java().toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+UseSerialGC",
                        "-cp",
                        System.getProperty("java.class.path"),
                        GuardDriver.class.getPackageName() + ".JavaGuardDriver");
            case PYTHON -> List.of(PYTHON, python);
            case OLDER_PYTHON -> List.of("/usr/bin/python3", python);
            case NODE -> List.of("node", INTEGRATIONS + "/node/target/tests/test/guard-driver.js");
            case GO -> List.of(GO_PROGRAMS + "/guard-driver");
        };
    }

    private void receive(String line) {
        if (!line.startsWith("{")) {
            System.err.println(line);
            return;
        }
        try {
            JsonNode message = JSON.readTree(line);
            Objects.requireNonNull(runs.get(message.path("id").asInt())).states.add(message);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    Run start(Cell cell, Object... steps) {
        Run run = new Run(cell + " " + List.of(steps));
        runs.put(run.id, run);
        String url = servers.url(cell);
        send(Map.of("id", run.id, "library", cell.library(), "url", url, "steps", List.of(steps)));
        return run;
    }

    private synchronized void send(Map<String, Object> message) {
        try {
            process.outputWriter(UTF_8)
                    .append(JSON.writeValueAsString(message))
                    .append('\n')
                    .flush();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void signal(String name) throws IOException, InterruptedException {
        Process kill = new ProcessBuilder("bash", "-c", "kill -" + name + " " + process.pid()).start();
        assertThat(kill.waitFor()).isZero();
    }

    @Override
    public void close() {
        // Process.destroyForcibly would close the streams, and the threads that read them would fail.
        process.toHandle().destroyForcibly();
    }
}
