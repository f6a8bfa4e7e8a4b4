package io.holdfast.distribution.hosts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/** A container that boots Debian with systemd, and has its own disk, network, users and processes. */
final class Machine implements AutoCloseable {
    /** The scripts that make and boot a machine. */
    static final Path SCRIPTS = Path.of("src/test/hosts").toAbsolutePath();

    /** The working folder of the user {@code ops}. */
    static final String WORK = "/home/ops/work";

    private static final Duration BOOT_TIMEOUT = Duration.ofMinutes(2);
    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(15);

    private final String name;
    private final Path folder;
    private final Process process;
    private long systemd;

    /** The exit code of a script, and what it wrote to stdout and stderr. */
    record Result(int exitCode, String output) {}

    /**
     * Starts to boot a machine.
     *
     * @param folder receives the changes of its disk, in {@code disk}
     * @param layers the earlier content of its disk, the newest first
     * @param networkSwitch the machine to which it is connected; empty for the first machine
     */
    Machine(String name, String address, Path folder, List<Path> layers, Optional<Machine> networkSwitch)
            throws IOException {
        this.name = name;
        this.folder = Files.createDirectories(folder);
        List<String> command = new ArrayList<>(List.of(SCRIPTS.resolve("boot").toString(), name, address));
        command.add(folder.toString());
        command.add(layers.stream().map(Path::toString).collect(Collectors.joining(":")));
        networkSwitch.ifPresent(it -> command.add(Long.toString(it.systemd)));
        this.process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("console").toFile())
                .start();
    }

    /** Waits until systemd has started all services. */
    void awaitBoot() {
        await().atMost(BOOT_TIMEOUT).pollInSameThread().untilAsserted(() -> {
            Optional<ProcessHandle> found = process.descendants()
                    .filter(it -> it.info().command().orElse("").endsWith("/systemd"))
                    .min(ProcessHandle::compareTo);
            assertThat(found).as(Files.readString(folder.resolve("console"))).isPresent();
            systemd = found.orElseThrow().pid();
            assertThat(attempt("systemctl is-system-running --wait").output()).containsAnyOf("running", "degraded");
        });
    }

    /** Runs a script as the user {@code ops} in its working folder, and returns the output. Fails if a command does. */
    String run(String script) {
        Result result = attempt(script);
        assertThat(result.exitCode())
                .as("exit code on %s of:%n%s%n%s", name, script, result.output())
                .isZero();
        return result.output();
    }

    /** Runs a script like {@link #run}, but returns also if a command fails. */
    Result attempt(String script) {
        return attempt(script, Path.of("/dev/null"));
    }

    /** Copies a file into the working folder. */
    void receive(Path file, String newName) {
        Result result = attempt("cat >" + newName, file);
        assertThat(result.exitCode()).as(result.output()).isZero();
    }

    private Result attempt(String script, Path input) {
        List<String> command = new ArrayList<>(List.of("nsenter", "--all", "--target=" + systemd));
        command.addAll(List.of("setpriv", "--reuid=ops", "--regid=ops", "--init-groups", "--reset-env"));
        command.addAll(List.of("env", "--chdir=" + WORK, "bash", "-e", "-o", "pipefail", "-c", script));
        try {
            Path output = Files.createTempFile(folder, "output", "");
            Process shell = new ProcessBuilder(command)
                    .redirectInput(input.toFile())
                    .redirectErrorStream(true)
                    .redirectOutput(output.toFile())
                    .start();
            boolean hasEnded = shell.waitFor(COMMAND_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            String text = Files.readString(output);
            assertThat(hasEnded).as("end of:%n%s%n%s", script, text).isTrue();
            return new Result(shell.exitValue(), text);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while waiting for: " + script, e);
        }
    }

    /** Kills all processes of the machine. */
    @Override
    public void close() throws IOException {
        process.getOutputStream().close();
        await().atMost(BOOT_TIMEOUT).until(() -> !process.isAlive());
    }
}
