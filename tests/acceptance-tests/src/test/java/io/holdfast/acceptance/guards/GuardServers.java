package io.holdfast.acceptance.guards;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.acceptance.guards.Combination.Language;
import io.holdfast.acceptance.guards.Combination.Server;
import io.holdfast.acceptance.languages.ClientBuilds;
import io.holdfast.client.HoldfastClient;
import io.holdfast.guard.PostgresFence;
import io.holdfast.jepsen.process.ClassArchive;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.jepsen.resource.TestDatabase;
import io.holdfast.support.Checkout;
import io.holdfast.v1.GetLockRequest;
import io.holdfast.v1.GetLockResponse;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Nodes, PostgreSQL and MariaDB. Both databases have accounts with the setup of the manual, and a ledger. */
final class GuardServers implements AutoCloseable {
    static final Path MANUAL = Checkout.file("docs/developers/guards.md");
    static final long FIRST_BALANCE = 1_000;

    private final RealCluster cluster;
    private final HoldfastClient operator;

    private final TestDatabase postgres;
    private final MariaDb maria;
    private final Map<Server, Connection> connections = new EnumMap<>(Server.class);
    private final AtomicInteger lastAccount = new AtomicInteger();

    GuardServers(Path folder) throws IOException, InterruptedException, SQLException {
        this(folder, 1);
    }

    GuardServers(Path folder, int nodes) throws IOException, InterruptedException, SQLException {
        if (Combination.ofTheManual().stream().anyMatch(it -> it.language() == Language.NODE)) {
            ClientBuilds.node(GuardDriver.INTEGRATIONS);
        }
        if (Combination.ofTheManual().stream().anyMatch(it -> it.language() == Language.GO)) {
            ClientBuilds.go(GuardDriver.INTEGRATIONS);
        }
        cluster =
                RealCluster.start(folder.resolve("node"), nodes, ClassArchive.quickJava(), RealCluster.WITH_HTTP_PORT);

        operator = HoldfastClient.builder()
                .endpoints(List.of(cluster.endpoints().split(",", -1)))
                .build();
        postgres = new TestDatabase(500);
        maria = new MariaDb(Files.createDirectory(folder.resolve("maria")));
        connections.put(Server.POSTGRESQL, DriverManager.getConnection(postgres.address()));
        connections.put(
                Server.MARIADB,
                DriverManager.getConnection("jdbc:mariadb://" + maria.address() + "?sslMode=disable", "root", ""));
        createTables();
    }

    private void createTables() throws IOException {
        for (Server server : Server.values()) {
            execute(server, "CREATE TABLE accounts (id int PRIMARY KEY, branch int, balance bigint)");
            execute(server, "CREATE INDEX accounts_branch ON accounts (branch)");
            execute(server, "CREATE TABLE ledger (entry varchar(100))");
        }
        String manual = Files.readString(MANUAL);
        List<String> setups = Pattern.compile("(?s)```sql\n(.*?)```")
                .matcher(manual.substring(manual.indexOf("## A column for the token")))
                .results()
                .map(it -> it.group(1).replace("tickets", "accounts"))
                .toList();
        execute(Server.POSTGRESQL, setups.get(0) + PostgresFence.ddl());
        Pattern.compile(";\n").splitAsStream(setups.get(1)).forEach(it -> execute(Server.MARIADB, it));
    }

    /** Lets a program find the node and the Python client. */
    void configure(ProcessBuilder program) {
        Map<String, String> variables = program.environment();
        variables.keySet().removeIf(name -> name.startsWith("HOLDFAST_"));
        variables.put("HOLDFAST_ENDPOINTS", cluster.endpoints());
        variables.put(
                "HOLDFAST_HTTP_ENDPOINTS",
                cluster.nodes().stream().map(NodeProcess::httpAddress).collect(Collectors.joining(",")));
        variables.put("DATABASE_URL", url(Server.POSTGRESQL));
        variables.put("MYSQL_URL", url(Server.MARIADB));
        variables.put("PYTHONPATH", GuardDriver.INTEGRATIONS + "/python/src");
        variables.put("PYTHONDONTWRITEBYTECODE", "1");
    }

    /** Runs a program that must succeed, and returns its output. */
    String runWithServers(String... words) throws IOException, InterruptedException {
        ProcessBuilder program = limited(words);
        configure(program);
        return outputOf(program);
    }

    private static ProcessBuilder limited(String... words) {
        ProcessBuilder program = new ProcessBuilder("timeout", "--kill-after=5s", "8m");
        program.command().addAll(List.of(words));
        return program.redirectErrorStream(true);
    }

    private static String outputOf(ProcessBuilder program) throws IOException, InterruptedException {
        Process process = program.start();
        String output = String.join("\n", process.inputReader().lines().toList());
        assertThat(process.waitFor()).as("%s%n%s", program.command(), output).isZero();
        return output;
    }

    String url(Server server) {
        int port = URI.create(postgres.address().replace("jdbc:", "")).getPort();
        return server == Server.POSTGRESQL
                ? "postgresql://postgres@127.0.0.1:" + port + "/postgres"
                : "mysql://root@" + maria.address();
    }

    /** {@return the id of a new account, which is also its branch} */
    int newAccount(Server server) {
        int id = 100 + lastAccount.incrementAndGet();
        execute(
                server,
                "INSERT INTO accounts (id, branch, balance) VALUES (%d, %d, %d)".formatted(id, id, FIRST_BALANCE));
        return id;
    }

    /** {@return by how much the committed balance of an account has changed} */
    long change(Server server, int account) {
        return number(server, "SELECT balance FROM accounts WHERE id = " + account) - FIRST_BALANCE;
    }

    /** {@return the committed entries of the ledger that begin with a prefix} */
    List<String> ledger(Server server, String prefix) {
        return query(server, "SELECT entry FROM ledger WHERE entry LIKE '" + prefix + "%'");
    }

    /** {@return how many statements wait for a row} */
    long blockedStatements(Server server) {
        return number(
                server,
                server == Server.POSTGRESQL
                        ? "SELECT count(*) FROM pg_stat_activity WHERE wait_event_type = 'Lock'"
                        : "SELECT variable_value FROM information_schema.global_status"
                                + " WHERE variable_name = 'INNODB_ROW_LOCK_CURRENT_WAITS'");
    }

    boolean isLocked(String name) {
        return look(name).hasLock();
    }

    int waiters(String name) {
        return look(name).getLock().getWaiterCount();
    }

    /** Revokes a lock without a grace period. */
    void takeAway(String name) throws InterruptedException {
        long token = look(name).getLock().getHolders(0).getToken();
        var unused = operator.holds().revoke(name, token, Duration.ZERO, "test", "operator");
    }

    private GetLockResponse look(String name) {
        return cluster.leader()
                .wire()
                .locks(Duration.ofMinutes(1))
                .getLock(GetLockRequest.newBuilder().setName(name).build());
    }

    /** Kills the leader, and starts it again when there is a new one. */
    void killLeader() {
        NodeProcess leader = cluster.leader();
        leader.kill();
        var unused = cluster.leader();
        leader.start();
    }

    long number(Server server, String sql) {
        return Long.parseLong(query(server, sql).getFirst());
    }

    void execute(Server server, String sql) {
        var unused = query(server, sql);
    }

    private synchronized List<String> query(Server server, String sql) {
        try (Statement statement =
                Objects.requireNonNull(connections.get(server)).createStatement()) {
            List<String> values = new ArrayList<>();
            if (statement.execute(sql)) {
                for (ResultSet rows = statement.getResultSet(); rows.next(); ) {
                    values.add(rows.getString(1));
                }
            }
            return values;
        } catch (SQLException e) {
            throw new IllegalStateException(sql, e);
        }
    }

    @Override
    public void close() throws SQLException {
        try (cluster;
                operator;
                postgres;
                maria) {
            for (Connection connection : connections.values()) {
                connection.close();
            }
        }
    }
}
