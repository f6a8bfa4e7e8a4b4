package io.holdfast.bench.features;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.bench.system.SystemType;
import io.holdfast.bench.system.Testbed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Builds and runs the programs in {@code tests/benchmarks/features}, one process for each language and lock service.
 */
final class LanguageDrivers implements AutoCloseable {
    private static final Path DEBIAN_GO = Path.of("/usr/share/gocode");
    private static final Path DEBIAN_PYTHON = Path.of("/usr/bin/python3");

    enum Language {
        PYTHON,
        NODE,
        GO
    }

    private record Driver(Language language, SystemType system) {}

    private final Path checkout =
            Path.of(System.getProperty("holdfast.home", "")).toAbsolutePath();
    private final Path sources = checkout.resolve("tests/benchmarks/features");
    private final Map<Driver, Process> running = new HashMap<>();
    private final Testbed testbed;
    private final Path folder;

    LanguageDrivers(Testbed testbed, Path folder) {
        this.testbed = testbed;
        this.folder = folder.toAbsolutePath();
    }

    /** {@return the ms from one lock to the next} */
    double measure(Language language, SystemType system, String feature, int callers, double seconds) throws Exception {
        Driver driver = new Driver(language, system);
        Process process = running.get(driver);
        if (process == null || !process.isAlive()) {
            ProcessBuilder builder =
                    new ProcessBuilder(build(driver)).redirectError(log(driver).toFile());
            builder.environment().putAll(testbed.environment(system));
            builder.environment()
                    .put(
                            "PYTHONPATH",
                            checkout.resolve("integrations/python/src").toString());
            process = builder.start();
            running.put(driver, process);
        }
        process.outputWriter(UTF_8)
                .append(system + " " + feature + " " + callers + " " + seconds + "\n")
                .flush();
        String answer = process.inputReader(UTF_8).readLine();
        if (answer == null) {
            throw new IOException("its program has failed; see " + log(driver));
        }
        return Double.parseDouble(answer);
    }

    private Path log(Driver driver) {
        return folder.resolve(driver.language() + "-" + driver.system() + ".log");
    }

    /** {@return the command that runs a driver} */
    private List<String> build(Driver driver) throws IOException, InterruptedException {
        boolean isEtcd = driver.system() == SystemType.ETCD;
        return switch (driver.language()) {
            case PYTHON -> {
                String python = Files.isExecutable(DEBIAN_PYTHON) ? DEBIAN_PYTHON.toString() : "python3";
                yield List.of(python, "-B", sources.resolve("driver.py").toString());
            }
            case NODE -> {
                if (!isEtcd) {
                    run(driver, checkout.resolve("integrations/node"), "node", "build.js");
                } else if (!Files.isDirectory(sources.resolve("node_modules"))) {
                    run(driver, sources, "npm", "install", "--no-package-lock", "--ignore-scripts", "--no-audit");
                }
                yield List.of("node", sources.resolve("driver.mjs").toString());
            }
            case GO -> {
                String program = folder.resolve("go-" + driver.system()).toString();
                List<String> command = new ArrayList<>(List.of("go", "build", "-o", program));
                if (isEtcd) {
                    command.addAll(0, List.of("env", "GO111MODULE=off", "GOPATH=" + DEBIAN_GO));
                    command.addAll(List.of("-tags", "etcd"));
                }
                run(driver, sources.resolve("go"), command.toArray(String[]::new));
                yield List.of(program);
            }
        };
    }

    private void run(Driver driver, Path directory, String... command) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log(driver).toFile())
                .start();
        if (process.waitFor() != 0) {
            throw new IOException(String.join(" ", command) + " has failed; see " + log(driver));
        }
    }

    @Override
    public void close() {
        running.values().forEach(Process::destroy);
    }
}
