package io.holdfast.acceptance.programs;

import static io.holdfast.acceptance.programs.FailoverScenario.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.holdfast.statemachine.port.Ports;
import io.holdfast.support.server.SystemCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;

/** RabbitMQ brokers that find each other through the etcd port, with a port mapper (epmd) of their own. */
final class RabbitBrokers implements AutoCloseable {
    static final InstalledProgram RABBITMQ = new InstalledProgram("rabbitmq");

    private final Path folder;
    private final int mapperPort = Ports.free();
    private final List<LoggedProgram> processes = new ArrayList<>();

    /**
     * Starts the port mapper.
     *
     * @param settings more lines of the configuration file
     */
    RabbitBrokers(Path folder, List<String> endpoints, List<String> settings) throws IOException {
        this.folder = folder;
        List<String> config = new ArrayList<>(settings);
        config.add("listeners.tcp = none");
        config.add("cluster_formation.peer_discovery_backend = etcd");
        config.add("cluster_formation.etcd.node_ttl = " + ElectingProgram.LEASE.toSeconds());
        for (int i = 0; i < endpoints.size(); i++) {
            config.add("cluster_formation.etcd.endpoints." + (i + 1) + " = " + endpoints.get(i));
        }
        Files.write(folder.resolve("rabbitmq.conf"), config);
        Files.writeString(folder.resolve("plugins"), "[rabbitmq_peer_discovery_etcd].");
        Files.setPosixFilePermissions(
                Files.writeString(
                        folder.resolve(".erlang.cookie"), UUID.randomUUID().toString()),
                PosixFilePermissions.fromString("r--------"));
        processes.add(new LoggedProgram(command("epmd"), folder.resolve("epmd")));
        // Otherwise, a broker would start a port mapper that outlives the test.
        await("the port mapper")
                .ignoreExceptions()
                .until(() -> run("epmd", "-names").contains("up and running"));
    }

    LoggedProgram start(String name) throws IOException {
        List<String> command = command(
                "RABBITMQ_NODENAME=" + name + "@localhost",
                "RABBITMQ_DIST_PORT=" + Ports.free(),
                "RUNNING_UNDER_SYSTEMD=true", // the script then replaces itself with the broker
                "rabbitmq-server");
        processes.add(new LoggedProgram(command, folder.resolve(name)));
        return processes.getLast();
    }

    static void awaitStart(LoggedProgram broker) {
        await("the broker has started").until(() -> {
            broker.requireAlive();
            return !broker.linesWith("Server startup complete").isEmpty();
        });
    }

    /** {@return the names of the running members of the cluster, as one broker sees them} */
    List<String> members(String name) throws IOException {
        String status = run("rabbitmqctl", "-n", name + "@localhost", "cluster_status", "--formatter", "json");
        return new ObjectMapper()
                .readTree(status)
                .path("running_nodes")
                .valueStream()
                .map(node -> node.asText().replace("@localhost", ""))
                .toList();
    }

    private String run(String... words) {
        return SystemCommand.run(command(words).toArray(String[]::new));
    }

    private List<String> command(String... words) {
        Stream<String> environment = Stream.of(
                "env",
                "-i",
                "PATH=" + RABBITMQ.file("lib/rabbitmq/sbin") + ":" + RABBITMQ.file("bin") + ":/usr/bin:/bin",
                "HOME=" + folder,
                "LANG=C.UTF-8",
                "ERL_EPMD_ADDRESS=127.0.0.1",
                "ERL_EPMD_PORT=" + mapperPort,
                "ERL_FLAGS=-kernel inet_dist_use_interface {127,0,0,1}",
                "RABBITMQ_CONFIG_FILE=" + folder.resolve("rabbitmq.conf"),
                "RABBITMQ_ENABLED_PLUGINS_FILE=" + folder.resolve("plugins"),
                "RABBITMQ_MNESIA_BASE=" + folder.resolve("data"),
                "RABBITMQ_LOG_BASE=" + folder,
                "RABBITMQ_LOGS=-");
        return Stream.concat(environment, Stream.of(words)).toList();
    }

    @Override
    public void close() throws IOException {
        for (LoggedProgram process : processes.reversed()) {
            process.close();
        }
    }
}
