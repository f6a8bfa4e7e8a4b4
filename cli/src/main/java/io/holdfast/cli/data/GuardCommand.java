package io.holdfast.cli.data;

import io.holdfast.cli.options.ClientOptions;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.Printer;
import io.holdfast.client.HoldfastClient;
import io.holdfast.guard.FencingTable;
import io.holdfast.guard.PostgresFence;
import io.holdfast.guard.PostgresFence.GuardedTable;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code holdfast guard}. */
@Command(
        name = "guard",
        description = "Creates or prunes the table of tokens in a SQL database.",
        subcommands = {GuardCommand.Postgres.class, GuardCommand.MariaDb.class, GuardCommand.Sqlite.class})
public final class GuardCommand {
    /**
     * The option {@code --prune}, which deletes the rows whose token is below the {@link TokenFloor}.
     *
     * <p>The SQL stores the floor in the table before it deletes any row, so the database still refuses the tokens of
     * the deleted rows. The stored floor is never greater than the newest token in the table. Therefore, even if the
     * floor comes from the wrong cluster, the database does not refuse future tokens.
     */
    static final class Pruning {
        @Option(
                names = "--prune",
                description = "Give the SQL that deletes the rows of locks that have ended. The database then refuses"
                        + " each token that is older than all held locks. Needs the cluster, and the permissions read and"
                        + " acquire for all names.")
        private boolean isGiven;

        @Mixin
        private ClientOptions cluster = new ClientOptions();

        /** {@return the statements, with the floor in the place of {@code FLOOR}} */
        String sql(String statements) throws InterruptedException {
            try (HoldfastClient client = cluster.client()) {
                TokenFloor floor = TokenFloor.of(client);
                Printer.note("the SQL prunes below token " + floor.token() + ": " + floor.reason());
                return statements.replace("FLOOR", Long.toString(floor.token()));
            }
        }
    }

    /** {@code holdfast guard mariadb}. */
    @Command(
            name = "mariadb",
            description = "Prints the SQL for MariaDB and MySQL.",
            footer = {
                "",
                "Creates the table holdfast_fencing with the newest token of each lock. The application needs SELECT,"
                        + " INSERT and UPDATE on it. Run the SQL with a pipe, or copy it into a migration.",
                "",
                "Examples:",
                "  holdfast guard mariadb | mariadb shop",
                "  holdfast guard mariadb --prune | mariadb shop"
            })
    static final class MariaDb implements Callable<ExitCode> {
        // With READ COMMITTED, the deletion locks only the rows that it deletes.
        private static final String PRUNE = """
            SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED;
            SET @lowest = (SELECT LEAST(FLOOR, COALESCE(max(token), 1)) FROM holdfast_fencing);
            INSERT INTO holdfast_fencing (resource, token) VALUES ('', @lowest)
              ON DUPLICATE KEY UPDATE token = GREATEST(token, @lowest);
            COMMIT;
            SET @lowest = (SELECT token FROM holdfast_fencing WHERE resource = '');
            DELETE FROM holdfast_fencing WHERE token < @lowest;
            COMMIT;""";

        @Mixin
        private Pruning pruning = new Pruning();

        @Override
        public ExitCode call() throws InterruptedException {
            Printer.result(pruning.isGiven ? pruning.sql(PRUNE) : FencingTable.MARIADB_DDL);
            return ExitCode.YES;
        }
    }

    /** {@code holdfast guard sqlite}. */
    @Command(
            name = "sqlite",
            description = "Prints the SQL for SQLite.",
            footer = {
                "",
                "Creates the table holdfast_fencing with the newest token of each lock. Run the SQL with a pipe, or copy"
                        + " it into a migration.",
                "",
                "Examples:",
                "  holdfast guard sqlite | sqlite3 shop.db",
                "  holdfast guard sqlite --prune | sqlite3 -cmd '.timeout 5000' shop.db"
            })
    static final class Sqlite implements Callable<ExitCode> {
        private static final String PRUNE = """
            INSERT INTO holdfast_fencing (resource, token)
              VALUES ('', (SELECT min(FLOOR, coalesce(max(token), 1)) FROM holdfast_fencing))
              ON CONFLICT (resource) DO UPDATE SET token = max(token, excluded.token);
            DELETE FROM holdfast_fencing WHERE token < (SELECT token FROM holdfast_fencing WHERE resource = '');""";

        @Mixin
        private Pruning pruning = new Pruning();

        @Override
        public ExitCode call() throws InterruptedException {
            Printer.result(pruning.isGiven ? pruning.sql(PRUNE) : FencingTable.SQLITE_DDL);
            return ExitCode.YES;
        }
    }

    /** {@code holdfast guard postgres}. */
    @Command(
            name = "postgres",
            description = "Prints or runs the SQL for PostgreSQL.",
            footer = {
                "",
                "Creates a schema 'holdfast' with the newest token of each lock. With --table, it also creates triggers."
                        + " Then a transaction can write to a row only after it has presented a valid token for the lock"
                        + " of this row:",
                "  BEGIN; SELECT holdfast.require('tickets/7', 3342336); UPDATE …; COMMIT;",
                "Only --prune needs a cluster. If a statement fails, nothing is changed. Run it again after an upgrade of Holdfast, and"
                        + " after you have added a partition or a child table; the newest tokens stay. Locks each table for"
                        + " a moment.",
                "Exit code: 0 printed or installed, 2 bad input, 3 the database cannot be reached, 1 it refused.",
                "",
                "Examples:",
                "  holdfast guard postgres --install --url postgresql://shop@db/shop",
                "  holdfast guard postgres --prune --install",
                "  holdfast guard postgres --table stock:item:stock/",
                "  holdfast guard postgres --table stock:item --install  # $HOLDFAST_POSTGRES_URL",
                "  holdfast guard postgres --table stock:item --install --remove"
            })
    static final class Postgres implements Callable<ExitCode> {
        private static final String RAISE_FLOOR = """
            UPDATE holdfast.fencing SET token = GREATEST(token, LEAST(FLOOR, (SELECT max(token) FROM holdfast.fencing)))
              WHERE resource = '';""";

        // Skips locked rows instead of waiting for them. Such a row belongs to an open transaction, whose client can be
        // frozen.
        private static final String DELETE_ROWS = """
            DELETE FROM holdfast.fencing WHERE resource IN (SELECT resource FROM holdfast.fencing
              WHERE token < (SELECT token FROM holdfast.fencing WHERE resource = '') FOR UPDATE SKIP LOCKED);""";

        @Mixin
        private Pruning pruning = new Pruning();

        @Option(
                names = "--table",
                paramLabel = "TABLE:KEY[:PREFIX]",
                description =
                        "A table to guard, the column with the name of the resource, and a prefix for this name. Can be"
                                + " repeated.")
        private List<String> tables = List.of();

        @Option(names = "--install", description = "Run the SQL, and print it if it succeeded.")
        private boolean isInstalling;

        @Option(names = "--remove", description = "Remove the triggers of the tables instead; the newest tokens stay.")
        private boolean isRemoving;

        @Option(
                names = "--url",
                paramLabel = "URL",
                description = "The database, postgresql://USER@HOST/DB or jdbc:postgresql://… (default:"
                        + " $HOLDFAST_POSTGRES_URL). A password is better in $PGPASSWORD.")
        private @Nullable String url;

        @Override
        public ExitCode call() throws InterruptedException {
            List<GuardedTable> guarded = tables.stream().map(Postgres::table).toList();
            if (isRemoving && guarded.isEmpty()) {
                throw CommandFailure.usage(
                        "--table", "--remove needs --table: the tables whose triggers are to be removed");
            }
            if (pruning.isGiven && (isRemoving || !guarded.isEmpty())) {
                throw CommandFailure.usage("--prune", "--prune applies to all tables; remove --table and --remove");
            }
            // Pruning first installs the current SQL functions, because the database can still have the functions of an
            // earlier version, which ignore the floor.
            List<String> transactions = pruning.isGiven
                    ? List.of(PostgresFence.ddl() + pruning.sql(RAISE_FLOOR), DELETE_ROWS)
                    : List.of(sql(guarded));
            if (isInstalling) { // before the SQL is printed, so that an error message is easy to find
                transactions.forEach(it -> install(PostgresUrl.of(url), it));
            }
            Printer.result(String.join("\n", transactions));
            if (isInstalling) {
                Printer.note(pruning.isGiven ? "pruned" : isRemoving ? "removed" : "installed");
            }
            return ExitCode.YES;
        }

        private String sql(List<GuardedTable> guarded) {
            List<String> parts = new ArrayList<>(isRemoving ? List.of() : List.of(PostgresFence.ddl()));
            guarded.forEach(it -> parts.add(isRemoving ? PostgresFence.removal(it) : PostgresFence.ddl(it)));
            return String.join("\n", parts).stripTrailing();
        }

        private static void install(PostgresUrl database, String sql) {
            try (Connection connection = database.connect()) {
                PostgresFence.run(connection, sql);
            } catch (SQLException e) {
                throw PostgresUrl.failure("the database refused the SQL, and nothing has changed", e);
            }
        }

        private static GuardedTable table(String text) {
            String[] parts = text.split(":", 3);
            if (parts.length < 2) {
                throw CommandFailure.usage(
                        "--table", "--table is \"" + text + "\"; it must be TABLE:KEY or TABLE:KEY:PREFIX");
            }
            try {
                return new GuardedTable(parts[0], parts[1], parts.length == 3 ? parts[2] : "");
            } catch (IllegalArgumentException e) {
                throw CommandFailure.usage("--table", "--table " + text + ": " + e.getMessage());
            }
        }
    }
}
