package io.holdfast.acceptance.guards;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.statemachine.port.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.Awaitility;

/** A server of Debian's MariaDB with its default rules for transactions, and an empty database {@code test}. */
final class MariaDb implements AutoCloseable {
    private final int port = Ports.free();
    private final Path folder;
    private final Process server;

    MariaDb(Path folder) throws IOException, InterruptedException {
        this.folder = folder;
        assertThat(start("mariadb-install-db", "--auth-root-authentication-method=normal")
                        .waitFor())
                .as(log())
                .isZero();
        server = start(
                "/usr/sbin/mariadbd",
                "--port=" + port,
                "--bind-address=127.0.0.1",
                "--socket=" + folder.resolve("socket"),
                "--max-connections=500",
                "--innodb-flush-log-at-trx-commit=0");
        Awaitility.await("the start of MariaDB")
                .atMost(Duration.ofMinutes(2))
                .until(() -> !server.isAlive() || log().contains("ready for connections"));
        assertThat(server.isAlive()).as(log()).isTrue();
    }

    private Process start(String program, String... options) throws IOException {
        List<String> words = new ArrayList<>(List.of(program, "--no-defaults", "--datadir=" + folder.resolve("data")));
        words.add("--user=" + System.getProperty("user.name"));
        words.add("--tmpdir=" + folder); // a starting server deletes the temporary tables of others in a shared one
        words.addAll(List.of(options));
        return new ProcessBuilder(words)
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("log").toFile())
                .start();
    }

    private String log() throws IOException {
        return Files.readString(folder.resolve("log"));
    }

    /** {@return host, port and database} */
    String address() {
        return "127.0.0.1:" + port + "/test";
    }

    @Override
    public void close() {
        server.destroyForcibly().onExit().join();
    }
}
