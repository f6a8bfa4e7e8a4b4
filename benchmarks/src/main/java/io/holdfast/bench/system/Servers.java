package io.holdfast.bench.system;

import io.holdfast.statemachine.disk.Folders;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** The server processes of one lock service. Each has its own folder, with its output in {@code server.log}. */
public final class Servers {
    /** From this version on, Java warns when a library uses {@code sun.misc.Unsafe}, as Netty and Hazelcast do. */
    private static final int FIRST_WARNING_JAVA = 23;

    private static final int STOP_SECONDS = 10;

    private final Path folder;

    // By the name of the server. Guarded by this object, because a load reads it while servers are killed and started.
    private final Map<String, Process> processes = new HashMap<>();

    /** Prepares servers whose folders are in this folder. Starts nothing. */
    Servers(Path folder) {
        this.folder = folder;
    }

    /** {@return the command that runs a main class with the Java and the class path of this process} */
    public static List<String> javaCommand(String... arguments) {
        List<String> words = new ArrayList<>();
        words.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        words.add("--enable-native-access=ALL-UNNAMED");
        if (Runtime.version().feature() >= FIRST_WARNING_JAVA) {
            words.add("--sun-misc-unsafe-memory-access=allow");
        }
        words.addAll(List.of("-cp", System.getProperty("java.class.path")));
        words.addAll(List.of(arguments));
        return words;
    }

    /** Deletes the data of an earlier run. */
    void deleteData() throws IOException {
        Folders.delete(folder);
        Files.createDirectories(folder);
    }

    /** {@return the folder of one server, which is created if it does not exist} */
    Path folder(String id) throws IOException {
        return Files.createDirectories(folder.resolve(id));
    }

    synchronized void start(String id, List<String> command) throws IOException {
        Path home = folder(id);
        processes.put(
                id,
                new ProcessBuilder(command)
                        .directory(home.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(ProcessBuilder.Redirect.appendTo(
                                home.resolve("server.log").toFile()))
                        .start());
    }

    synchronized boolean isRunning(String id) {
        return processes.containsKey(id) && processes.get(id).isAlive();
    }

    /** Sends SIGKILL to a server, and waits until it has ended. */
    void kill(String id) throws InterruptedException {
        Process victim;
        synchronized (this) {
            victim = Objects.requireNonNull(processes.get(id), id);
        }
        victim.destroyForcibly().waitFor();
    }

    synchronized List<ProcessHandle> running() {
        return processes.values().stream()
                .filter(Process::isAlive)
                .map(Process::toHandle)
                .toList();
    }

    /**
     * Stops all servers, and waits until they have ended. Otherwise an etcd that still stops would delete files of the
     * next run.
     */
    synchronized void stop() throws InterruptedException {
        List<Process> all = new ArrayList<>(processes.values());
        all.forEach(Process::destroy);
        for (Process process : all) {
            if (!process.waitFor(STOP_SECONDS, TimeUnit.SECONDS)) {
                process.destroyForcibly().waitFor();
            }
        }
        processes.clear();
    }

    /** {@return the executable file with this name in {@code PATH}} */
    static Optional<Path> find(String name) {
        return Stream.of(System.getenv("PATH").split(":", -1))
                .map(folder -> Path.of(folder, name))
                .filter(Files::isExecutable)
                .findFirst();
    }
}
