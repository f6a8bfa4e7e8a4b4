package io.holdfast.support.server;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/** The server processes of one service. Each has its own folder, with its output in {@code server.log}. */
public final class Servers {

    private final Path folder;

    // By the name of the server. Guarded by this object, because a load reads it while servers are killed and started.
    private final Map<String, Process> processes = new HashMap<>();

    /** Prepares servers whose folders are in this folder. Starts nothing. */
    public Servers(Path folder) {
        this.folder = folder;
    }

    /** {@return the command that runs a main class with the Java and the class path of this process} */
    public static List<String> javaCommand(String... arguments) {
        List<String> words = new ArrayList<>();
        words.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        words.add("--enable-native-access=ALL-UNNAMED");
        words.add("--sun-misc-unsafe-memory-access=allow");
        words.addAll(List.of("-cp", System.getProperty("java.class.path")));
        words.addAll(List.of(arguments));
        return words;
    }

    /** {@return the folder of one server, which is created if it does not exist} */
    public Path folder(String id) throws IOException {
        return Files.createDirectories(folder.resolve(id));
    }

    /** Starts a server in its folder. It ends with this process at the latest. */
    public synchronized void start(String id, List<String> command) throws IOException {
        Path home = folder(id);
        Process started = new ProcessBuilder(command)
                .directory(home.toFile())
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(
                        home.resolve("server.log").toFile()))
                .start();
        Reaper.add(started);
        processes.put(id, started);
    }

    /** {@return whether a server was started and has not ended} */
    public synchronized boolean isRunning(String id) {
        return processes.containsKey(id) && processes.get(id).isAlive();
    }

    /** Sends SIGKILL to a server, and waits until it has ended. */
    public void kill(String id) {
        Process victim;
        synchronized (this) {
            victim = Objects.requireNonNull(processes.get(id), id);
        }
        victim.destroyForcibly().onExit().join();
        Reaper.remove(victim);
    }

    /** {@return the last process of a server} */
    synchronized ProcessHandle process(String id) {
        return Objects.requireNonNull(processes.get(id), id).toHandle();
    }

    /** {@return the processes that have not ended} */
    public synchronized List<ProcessHandle> running() {
        return processes.values().stream()
                .filter(Process::isAlive)
                .map(Process::toHandle)
                .toList();
    }

    /** Kills all servers, and waits until they have ended. SIGTERM would not stop a Redis that runs a script. */
    public synchronized void stop() {
        processes.keySet().forEach(this::kill);
        processes.clear();
    }

    /** {@return the executable file with this name in {@code PATH}} */
    public static Optional<Path> find(String name) {
        return Stream.of(System.getenv("PATH").split(":", -1))
                .map(folder -> Path.of(folder, name))
                .filter(Files::isExecutable)
                .findFirst();
    }

    /** Waits until the servers are ready. If they are not within a minute, it stops them and throws. */
    void await(String what, Callable<Boolean> isReady) {
        try {
            Awaitility.await(what + "; the logs are in " + folder)
                    .atMost(Duration.ofMinutes(1))
                    .ignoreExceptions()
                    .until(isReady);
        } catch (RuntimeException e) {
            stop();
            throw e;
        }
    }

    /**
     * {@return a free port for a server that starts at once, and only once} An outgoing connection can take it later.
     */
    public static int freePort() {
        try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return free.getLocalPort();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
