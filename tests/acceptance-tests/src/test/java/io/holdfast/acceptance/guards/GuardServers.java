package io.holdfast.acceptance.guards;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.acceptance.guards.Cell.Server;
import io.holdfast.cli.Main;
import io.holdfast.cli.output.Printer;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.LockInfo;
import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.config.ConfigText;
import io.holdfast.server.config.HostPort;
import io.holdfast.server.config.MemberConfig;
import io.holdfast.server.node.Node;
import io.holdfast.statemachine.port.Ports;
import io.holdfast.support.Checkout;
import io.holdfast.support.server.PostgresServer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;

/** A node in this JVM, and the databases. Each has accounts, and the setup of {@code holdfast guard} and the manual. */
final class GuardServers implements AutoCloseable {
    static final long FIRST_BALANCE = 1_000;

    final HoldfastClient client;

    private final Path folder;
    private final HostPort endpoint = new HostPort("127.0.0.1", Ports.free());
    private final HostPort http = new HostPort("127.0.0.1", Ports.free());
    private final Node node;
    private final PostgresServer postgres = new PostgresServer(Map.of("max_connections", "500", "fsync", "off"));
    private final PgBouncer bouncer;
    private final MariaDb maria;
    private final Map<String, Connection> connections = new HashMap<>();
    private final AtomicInteger lastAccount = new AtomicInteger(100);

    GuardServers(Path folder) throws Exception {
        this.folder = folder;
        MemberConfig member = new MemberConfig("n1", endpoint, new HostPort("127.0.0.1", Ports.free()));
        String settings = ConfigText.of("test", "n1", folder.resolve("data"), List.of(member));
        Path file = Files.writeString(folder.resolve("n1.yaml"), settings + "bind: {http: '" + http + "'}\n");
        node = Node.start(ConfigFile.load(file), _ -> {});
        client = HoldfastClient.builder()
                .endpoints(List.of(endpoint.toString()))
                .timeout(Duration.ofMinutes(1))
                .build();
        bouncer = new PgBouncer(folder, postgres.port());
        maria = new MariaDb(Files.createDirectory(folder.resolve("maria")));
        postgres.execute("CREATE DATABASE strict");
        postgres.execute("ALTER DATABASE strict SET default_transaction_isolation = 'repeatable read'");
    }

    /** {@return the address of the database for a driver} A file of SQLite has one writer, so each cell has its own. */
    String url(Cell cell) {
        return switch (cell.server()) {
            case POSTGRESQL -> "postgresql://postgres@127.0.0.1:" + postgres.port() + "/postgres";
            case REPEATABLE_READ -> "postgresql://postgres@127.0.0.1:" + postgres.port() + "/strict";
            case PGBOUNCER -> "postgresql://postgres@127.0.0.1:" + bouncer.port + "/postgres";
            case MARIADB -> "mysql://root@" + maria.address();
            case SQLITE -> "sqlite://" + folder.resolve(cell.language() + "-" + cell.library() + ".db");
        };
    }

    /** {@return the test's own connection to the database of a cell, whose tables this creates at the first call} */
    private Connection connection(Cell cell) throws SQLException, IOException {
        String url = url(cell.server() == Server.PGBOUNCER ? new Cell(cell.language(), "", Server.POSTGRESQL) : cell);
        if (!connections.containsKey(url)) {
            connections.put(url, DriverManager.getConnection(JavaLibrary.jdbcUrl(url)));
            execute(cell, """
                CREATE TABLE accounts (id int PRIMARY KEY, balance int, state varchar(10) DEFAULT 'OPEN',
                  tags varchar(20) DEFAULT 'a,b', cents int DEFAULT 900, currency varchar(3) DEFAULT 'EUR')""");
            List<String> columns = Pattern.compile("(?s)```sql\n(ALTER TABLE.*?)```")
                    .matcher(Files.readString(Checkout.file("docs/developers/guard-reference.md")))
                    .results()
                    .map(it -> it.group(1).replace("tickets", "accounts"))
                    .toList();
            switch (cell.server()) {
                case MARIADB -> executeAll(cell, columns.get(1));
                case SQLITE ->
                    executeAll(cell, "PRAGMA journal_mode = WAL;\nALTER TABLE accounts ADD last_fencing_token bigint");
                default -> execute(cell, columns.get(0));
            }
            guardCommand(cell);
        }
        return connections.get(url);
    }

    /** Runs {@code holdfast guard} for the database of a cell, and applies its SQL. */
    void guardCommand(Cell cell, String... options) {
        List<String> words = new ArrayList<>(List.of("guard"));
        words.addAll(
                switch (cell.server()) {
                    case MARIADB -> List.of("mariadb");
                    case SQLITE -> List.of("sqlite");
                    case PGBOUNCER ->
                        List.of(
                                "postgres",
                                "--install",
                                "--url",
                                url(new Cell(cell.language(), "", Server.POSTGRESQL)));
                    default -> List.of("postgres", "--install", "--url", url(cell));
                });
        words.addAll(List.of("--endpoints", endpoint.toString(), "--timeout", "1m"));
        words.addAll(List.of(options));
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        int code = Printer.redirect(
                new PrintStream(out, true, UTF_8),
                System.err,
                () -> Main.commandLine(words).execute(words.toArray(String[]::new)));
        assertThat(code).as("%s", words).isZero();
        if (!words.contains("--install")) {
            executeAll(cell, out.toString(UTF_8));
        }
    }

    /** Lets a program find the node, the databases and the Python client. */
    void configure(ProcessBuilder program) {
        Map<String, String> variables = program.environment();
        variables.keySet().removeIf(name -> name.startsWith("HOLDFAST_"));
        variables.put("HOLDFAST_ENDPOINTS", endpoint.toString());
        variables.put("HOLDFAST_HTTP_ENDPOINTS", http.toString());
        variables.put("DATABASE_URL", url(new Cell(Cell.Language.JAVA, "", Server.POSTGRESQL)));
        variables.put("MYSQL_URL", url(new Cell(Cell.Language.JAVA, "", Server.MARIADB)));
        variables.put("PYTHONPATH", GuardDriver.INTEGRATIONS + "/python/src");
        variables.put("PYTHONDONTWRITEBYTECODE", "1");
    }

    /** Runs a program that must succeed, and returns its output. */
    String run(String... words) throws IOException, InterruptedException {
        ProcessBuilder program = new ProcessBuilder("timeout", "--kill-after=5s", "8m").redirectErrorStream(true);
        program.command().addAll(List.of(words));
        configure(program);
        Process process = program.start();
        String output = String.join("\n", process.inputReader().lines().toList());
        assertThat(process.waitFor()).as("%s%n%s", program.command(), output).isZero();
        return output;
    }

    int newAccount(Cell cell) {
        int id = lastAccount.incrementAndGet();
        execute(cell, "INSERT INTO accounts (id, balance) VALUES (%d, %d)".formatted(id, FIRST_BALANCE));
        return id;
    }

    /** {@return how many debits of 30 the committed balance of an account shows} */
    double debits(Cell cell, int account) {
        return (FIRST_BALANCE - Long.parseLong(value(cell, "SELECT balance FROM accounts WHERE id = " + account)))
                / 30.0;
    }

    /** {@return whether a statement waits for a row} SQLite does not show that, so it always says yes. */
    boolean hasBlockedStatement(Cell cell) {
        String count = switch (cell.server()) {
            case SQLITE -> "SELECT 1";
            case MARIADB ->
                "SELECT variable_value FROM information_schema.global_status"
                        + " WHERE variable_name = 'INNODB_ROW_LOCK_CURRENT_WAITS'";
            default -> "SELECT count(*) FROM pg_stat_activity WHERE wait_event_type = 'Lock'";
        };
        return !value(cell, count).equals("0");
    }

    Optional<LockInfo> look(String name) throws InterruptedException {
        return client.get(name, false);
    }

    /** Revokes a lock without a grace period. Its holder learns of that only at its next request. */
    void takeAway(String name) throws InterruptedException {
        long token = look(name).orElseThrow().holders().getFirst().token();
        var _ = client.holds().revoke(name, token, Duration.ZERO, "test", "operator");
    }

    private void executeAll(Cell cell, String statements) {
        Pattern.compile(";\n").splitAsStream(statements).forEach(it -> execute(cell, it));
    }

    void execute(Cell cell, String sql) {
        var _ = value(cell, sql);
    }

    /** {@return the first value of the result; empty without one} */
    synchronized String value(Cell cell, String sql) {
        try (Statement statement = connection(cell).createStatement()) {
            if (!statement.execute(sql)) {
                return "";
            }
            ResultSet rows = statement.getResultSet();
            return rows.next() ? rows.getString(1) : "";
        } catch (SQLException | IOException e) {
            throw new IllegalStateException(sql, e);
        }
    }

    @Override
    public void close() throws SQLException {
        try (node;
                client;
                postgres;
                bouncer;
                maria) {
            for (Connection connection : connections.values()) {
                connection.close();
            }
        }
    }
}
