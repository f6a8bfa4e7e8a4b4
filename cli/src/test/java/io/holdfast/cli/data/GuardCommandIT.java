package io.holdfast.cli.data;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.cli.CommandLineRun;
import io.holdfast.support.server.PostgresServer;
import java.io.BufferedReader;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the command that installs the guard in a real PostgreSQL, and the demo with and without that database. */
@Tag("faults")
class GuardCommandIT {
    private static PostgresServer postgres;

    @BeforeAll
    static void start() throws Exception {
        postgres = new PostgresServer(Map.of());
        run("CREATE TABLE stock (item int PRIMARY KEY, amount int NOT NULL)");
        run("INSERT INTO stock VALUES (7, 1)");
    }

    @AfterAll
    static void stop() throws Exception {
        postgres.close();
    }

    private static void run(String sql) throws SQLException {
        postgres.execute(sql);
    }

    private static String refusal(String sql) throws SQLException {
        try {
            run(sql);
            return "";
        } catch (SQLException e) {
            return e.getSQLState();
        }
    }

    private static CommandLineRun guard(String... options) throws Exception {
        List<String> arguments = new ArrayList<>(List.of(
                "guard", "postgres", "--url", "postgresql://postgres@127.0.0.1:" + postgres.port() + "/postgres"));
        arguments.addAll(List.of(options));
        return CommandLineRun.withoutServer(arguments.toArray(new String[0]));
    }

    @Test
    void the_sql_is_printed_and_runs_only_on_request() throws Exception {
        CommandLineRun printed = guard("--table", "stock:item:stock/");
        assertThat(printed.code()).isZero();
        assertThat(printed.out()).contains("CREATE SCHEMA", "holdfast.guard_row('stock/', 'item')");
        assertThat(refusal("UPDATE stock SET amount = 2")).isEmpty();

        CommandLineRun installed = guard("--table", "stock:item:stock/", "--install");
        assertThat(installed).isEqualTo(new CommandLineRun(0, printed.out(), "installed\n"));
        assertThat(refusal("UPDATE stock SET amount = 2")).isEqualTo("HF002");
        assertThat(refusal("BEGIN; SELECT holdfast.require('stock/7', 5); UPDATE stock SET amount = 2; COMMIT"))
                .isEmpty();

        assertThat(guard("--table", "stock:item", "--remove", "--install").err())
                .isEqualTo("removed\n");
        assertThat(refusal("UPDATE stock SET amount = 2")).isEmpty();
    }

    @Test
    void invalid_arguments_are_refused_by_name() throws Exception {
        assertThat(guard("--table", "stock").err())
                .isEqualTo("holdfast: --table is \"stock\"; it must be TABLE:KEY or TABLE:KEY:PREFIX\n");
        assertThat(guard("--remove").code()).isEqualTo(2);
        assertThat(guard("--table", "nothing:id", "--install")).satisfies(it -> {
            assertThat(it.code()).isEqualTo(1);
            assertThat(it.out()).isEmpty();
            assertThat(it.err())
                    .isEqualTo("holdfast: the database refused the SQL, and nothing has changed: ERROR: relation"
                            + " \"nothing\" does not exist\n");
        });
        assertThat(CommandLineRun.withoutServer(
                                "guard", "postgres", "--install", "--url", "postgresql://127.0.0.1:1/none")
                        .code())
                .isEqualTo(3);
    }

    @Test
    void a_database_that_cannot_be_used_is_named_before_anything_starts() throws Exception {
        CommandLineRun unreachable =
                CommandLineRun.withoutServer("demo", "--postgres", "postgresql://me@127.0.0.1:1/none");
        assertThat(unreachable.code()).isEqualTo(3);
        assertThat(unreachable.out()).isEmpty();
        assertThat(unreachable.err())
                .startsWith("holdfast: cannot connect to the database jdbc:postgresql://127.0.0.1:1/none: ")
                .hasLineCount(1);

        String url = "jdbc:postgresql://127.0.0.1:" + postgres.port() + "/postgres";
        assertThat(CommandLineRun.withoutServer("guard", "postgres", "--install", "--url", url)
                        .err())
                .contains("the URL names no user; add one")
                .hasLineCount(1);
    }

    @Test
    @Tag("extended") // CI has PostgresFenceIT and the fenced writers of FaultRunIT
    void the_demo_gives_the_right_result_and_leaves_nothing_behind() throws Exception {
        CommandLineRun demo = CommandLineRun.asProcess("demo", "--ttl", "2s");
        assertThat(demo.code()).as(demo.out() + demo.err()).isZero();
        assertThat(demo.out())
                .contains("the stock is -1", "the stock is still 0", "C still holds the lock")
                .containsPattern(
                        "refuses the write: 412 write to .* refused: token \\d+ is stale, token \\d+ is newer");
    }

    @Test
    @Tag("extended") // CI has PostgresFenceIT and the fenced writers of FaultRunIT
    void a_terminated_demo_leaves_nothing_behind() throws Exception {
        Process demo = CommandLineRun.start("demo");
        try (BufferedReader said = demo.inputReader(UTF_8)) {
            assertThat(said.readLine()).contains("starting n1, n2, n3");
            assertThat(said.readLine()).contains("a temporary cluster runs");
            List<ProcessHandle> nodes = demo.descendants()
                    .filter(it -> it.info().commandLine().orElse("").contains("config.yaml"))
                    .toList();
            assertThat(nodes).hasSize(3);
            Path folder =
                    Path.of(nodes.get(0).info().commandLine().orElseThrow().replaceFirst(".* (/.*)/cluster/.*", "$1"));
            assertThat(folder).isDirectory();

            demo.destroy();
            assertThat(demo.waitFor()).isEqualTo(143); // 128 + SIGTERM
            assertThat(nodes).noneMatch(ProcessHandle::isAlive);
            assertThat(folder).doesNotExist();
        } finally {
            demo.descendants().forEach(ProcessHandle::destroyForcibly);
            demo.destroyForcibly();
        }
    }

    @Test
    @Tag("nightly") // CI runs the demo without a database
    void the_demo_can_use_a_real_database() throws Exception {
        CommandLineRun demo = CommandLineRun.asProcess(
                "demo",
                "--ttl",
                "3s",
                "--postgres",
                "postgresql://postgres@127.0.0.1:" + postgres.port() + "/postgres");
        assertThat(demo.code()).as(demo.out() + demo.err()).isZero();
        assertThat(demo.out()).containsPattern("refuses the write: write to holdfast_demo.stock .*token \\d+ is newer");
        assertThat(refusal("SELECT 1 FROM holdfast_demo.stock")).isEqualTo("42P01"); // it is gone
    }
}
