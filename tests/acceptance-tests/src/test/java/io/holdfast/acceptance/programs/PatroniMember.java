package io.holdfast.acceptance.programs;

import io.holdfast.statemachine.port.Ports;
import io.holdfast.support.server.SystemCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** Patroni and its PostgreSQL server, both from Debian. */
final class PatroniMember implements Contender {
    @SuppressWarnings("InlineFormatString") // too long for the constructor
    private static final String CONFIG = """
            scope: main
            name: %1$s
            restapi: {listen: "127.0.0.1:%2$d", connect_address: "127.0.0.1:%2$d"}
            %3$s: {hosts: ["%4$s"]}
            watchdog: {mode: "off"}
            bootstrap:
              dcs: {ttl: 20, loop_wait: 1, retry_timeout: 9}
              initdb: [no-sync, {locale: C}, {auth: trust}]
            postgresql:
              listen: "127.0.0.1:%5$d"
              connect_address: "127.0.0.1:%5$d"
              bin_dir: %6$s
              data_dir: %7$s/data
              pgpass: %7$s/pgpass
              authentication: {superuser: {username: postgres}, replication: {username: postgres}}
              basebackup: {checkpoint: fast}
              parameters: {unix_socket_directories: "", fsync: "off", shared_buffers: 16MB}
            """;

    /** PostgreSQL refuses to run as root. Its package creates this user. */
    private static final String USER = "postgres";

    private static final boolean IS_ROOT = System.getProperty("user.name").equals("root");

    private final String name;
    private final Path folder;
    private final int apiPort = Ports.free();
    private final LoggedProgram patroni;

    /**
     * Starts a member.
     *
     * @param parent all users must be able to enter it
     * @param store the section of Patroni's configuration: {@code etcd3} or {@code zookeeper}
     */
    PatroniMember(Path parent, String name, String store, List<String> hosts) throws IOException {
        this.name = name;
        this.folder = Files.createDirectory(parent.resolve(name));
        Path config = Files.writeString(
                folder.resolve("patroni.yaml"),
                CONFIG.formatted(name, apiPort, store, String.join("\", \"", hosts), Ports.free(), binaries(), folder));
        if (IS_ROOT) {
            var owner = folder.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName(USER);
            Files.setOwner(folder, owner);
            Files.setOwner(config, owner);
        }
        this.patroni = new LoggedProgram(unprivileged("patroni", config.toString()), folder);
    }

    private static List<String> unprivileged(String... command) {
        Stream<String> asUser = Stream.of("setpriv", "--reuid", USER, "--regid", USER, "--init-groups", "--reset-env");
        return Stream.concat(IS_ROOT ? asUser : Stream.empty(), Stream.of(command))
                .toList();
    }

    private static Path binaries() throws IOException {
        try (Stream<Path> versions = Files.list(Path.of("/usr/lib/postgresql"))) {
            return versions.map(version -> version.resolve("bin"))
                    .filter(bin -> Files.exists(bin.resolve("initdb")))
                    .max(Comparator.naturalOrder())
                    .orElseThrow();
        }
    }

    String name() {
        return name;
    }

    List<String> log() throws IOException {
        return patroni.output();
    }

    /** {@return whether Patroni confirms a role, as it does for a load balancer: primary or replica} */
    boolean hasRole(String role) throws IOException {
        patroni.requireAlive();
        return HttpAnswer.get(apiPort, "/" + role).isOk();
    }

    @Override
    public LoggedProgram process() {
        return patroni;
    }

    /** Asks for the role of PostgreSQL, which accepts writes also if Patroni has lost the lock. */
    @Override
    public boolean isLeader() {
        return HttpAnswer.get(apiPort, "/patroni").json().path("role").asText().matches("master|primary");
    }

    @Override
    public boolean isStandby() throws IOException {
        return hasRole("replica");
    }

    /** Ends Patroni and PostgreSQL without a word to the store, as the loss of their host does. */
    @Override
    public void crash() throws IOException {
        patroni.kill();
        // Patroni detaches the server, so it is not a child process.
        Path data = folder.resolve("data");
        if (Files.exists(data.resolve("postmaster.pid"))) {
            String pgCtl = binaries().resolve("pg_ctl").toString();
            String unused = SystemCommand.run(unprivileged(pgCtl, "stop", "--mode=immediate", "--pgdata=" + data)
                    .toArray(String[]::new));
        }
    }
}
