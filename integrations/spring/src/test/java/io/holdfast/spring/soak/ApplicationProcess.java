package io.holdfast.spring.soak;

import io.holdfast.jepsen.process.JavaCommand;
import io.holdfast.jepsen.process.ProgramProcess;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * A Spring Boot application of the tests, in a process of its own that can be killed and started again. For one thread.
 */
public final class ApplicationProcess implements AutoCloseable {
    private final Class<?> application;
    private final Map<String, String> environment;
    private final Path log;
    private final Consumer<String> output;
    private Optional<ProgramProcess> process = Optional.empty();

    /**
     * Prepares a process.
     *
     * @param environment the settings, as environment variables
     * @param log receives its stderr
     * @param output receives each line of its stdout
     */
    public ApplicationProcess(
            Class<?> application, Map<String, String> environment, Path log, Consumer<String> output) {
        this.application = application;
        this.environment = environment;
        this.log = log;
        this.output = output;
    }

    public void start() {
        process = Optional.of(ProgramProcess.start(
                JavaCommand.likeThisJvm().withFirst(classes()), application, environment, log, output));
    }

    private Path classes() {
        try {
            return Path.of(application
                    .getProtectionDomain()
                    .getCodeSource()
                    .getLocation()
                    .toURI());
        } catch (URISyntaxException e) {
            throw new IllegalStateException(e);
        }
    }

    void freeze() {
        process.orElseThrow().freeze();
    }

    void wake() {
        process.orElseThrow().wake();
    }

    /** Kills the process. */
    @Override
    public void close() {
        process.ifPresent(ProgramProcess::close);
        process = Optional.empty();
    }
}
