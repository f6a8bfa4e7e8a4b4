package io.holdfast.redis;

import java.io.File;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.Assumptions;

/** A {@code redis-server} of this machine on a free port of the loopback interface. It keeps nothing on disk. */
final class RealRedis implements AutoCloseable {
    final int port;
    private final Process process;

    private RealRedis(int port, Process process) {
        this.port = port;
        this.process = process;
    }

    /** Starts a server, or skips the test where {@code redis-server} is not installed. */
    static RealRedis start(Path folder) throws IOException, InterruptedException {
        Assumptions.assumeTrue(
                Arrays.stream(System.getenv("PATH").split(File.pathSeparator, -1))
                        .anyMatch(path -> Files.isExecutable(Path.of(path, "redis-server"))),
                "redis-server is not installed (Debian: apt-get install redis-server), so replies cannot be compared");
        int port;
        try (ServerSocket socket = new ServerSocket(0)) {
            port = socket.getLocalPort();
        }
        Process process = new ProcessBuilder(
                        "redis-server",
                        "--port",
                        Integer.toString(port),
                        "--bind",
                        "127.0.0.1",
                        "--save",
                        "",
                        "--appendonly",
                        "no",
                        "--dir",
                        folder.toString())
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("redis.log").toFile())
                .start();
        RealRedis redis = new RealRedis(port, process);
        for (int i = 0; i < 100; i++) {
            try (RespConnection connection = new RespConnection(port)) {
                connection.call("PING");
                return redis;
            } catch (IOException e) {
                Thread.sleep(50);
            }
        }
        redis.close();
        throw new IOException("redis-server did not start: " + Files.readString(folder.resolve("redis.log")));
    }

    @Override
    public void close() {
        process.destroyForcibly(); // while a script runs, Redis ignores SIGTERM
    }
}
