package io.holdfast.acceptance.guards;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.statemachine.port.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.awaitility.Awaitility;

/** Debian's PgBouncer in transaction mode, before the default database of a PostgreSQL. */
final class PgBouncer implements AutoCloseable {
    final int port = Ports.free();
    private final Process server;

    PgBouncer(Path folder, int postgresPort) throws IOException {
        String settings = """
            [databases]
            postgres = host=127.0.0.1 port=%d user=postgres
            [pgbouncer]
            listen_addr = 127.0.0.1
            listen_port = %d
            unix_socket_dir =
            auth_type = any
            pool_mode = transaction
            ignore_startup_parameters = extra_float_digits
            """.formatted(postgresPort, port);
        // It refuses to run as root.
        String user = System.getProperty("user.name").equals("root") ? "user = nobody\n" : "";
        Path file = Files.writeString(folder.resolve("pgbouncer.ini"), settings + user);
        Path log = folder.resolve("pgbouncer.log");
        server = new ProcessBuilder("/usr/sbin/pgbouncer", file.toString())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        Awaitility.await("the start of PgBouncer")
                .atMost(Duration.ofMinutes(1))
                .until(() -> !server.isAlive() || Files.readString(log).contains("process up"));
        assertThat(server.isAlive()).as(Files.readString(log)).isTrue();
    }

    @Override
    public void close() {
        server.destroyForcibly().onExit().join();
    }
}
