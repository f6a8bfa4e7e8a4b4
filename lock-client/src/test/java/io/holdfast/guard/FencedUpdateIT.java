package io.holdfast.guard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The conditional update, in three databases. */
class FencedUpdateIT {
    @RegisterExtension
    static final TestPostgres POSTGRES = new TestPostgres();

    private static final FencedUpdate RESERVE = FencedUpdate.of("ticket_reservations")
            .set("user_id = ?, status = 'SOLD'")
            .where("ticket_id = ?");

    @TempDir
    Path folder;

    enum Database {
        POSTGRESQL,
        H2,
        SQLITE
    }

    private Connection connect(Database database) throws SQLException {
        return switch (database) {
            case POSTGRESQL -> POSTGRES.connect();
            case H2 -> DriverManager.getConnection("jdbc:h2:" + folder.resolve("h2"));
            case SQLITE ->
                DriverManager.getConnection("jdbc:sqlite:" + folder.resolve("sqlite") + "?busy_timeout=20000");
        };
    }

    private Connection filled(Database database) throws SQLException {
        Connection connection = connect(database);
        run(connection, "DROP TABLE IF EXISTS ticket_reservations");
        run(
                connection,
                "CREATE TABLE ticket_reservations (ticket_id bigint PRIMARY KEY, user_id varchar(40),"
                        + " last_fencing_token bigint, status varchar(10) NOT NULL)");
        run(connection, "INSERT INTO ticket_reservations VALUES (7, NULL, NULL, 'FREE'), (8, NULL, 0, 'FREE')");
        return connection;
    }

    private static void run(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    private static String row(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("SELECT * FROM ticket_reservations WHERE ticket_id = 7")) {
            rows.next();
            return rows.getString("user_id") + " " + rows.getLong("last_fencing_token") + " "
                    + rows.getString("status");
        }
    }

    @ParameterizedTest
    @EnumSource
    void a_stale_token_is_distinguished_from_a_missing_row(Database database) throws SQLException {
        try (Connection connection = filled(database)) {
            RESERVE.overwrite(connection, 200, "ann", 7);
            assertThat(Refusals.refusalOf(() -> RESERVE.overwrite(connection, 100, "bob", 7)))
                    .contains(new Refusals.Stale("ticket_reservations [ticket_id = 7]", 100, OptionalLong.of(200)));
            assertThatExceptionOfType(RowMissingException.class)
                    .isThrownBy(() -> RESERVE.overwrite(connection, 100, "bob", 9))
                    .withMessageEndingWith("ticket_reservations [ticket_id = 9]");
            assertThat(row(connection)).isEqualTo("ann 200 SOLD");
        }
    }

    @ParameterizedTest
    @EnumSource
    void tokens_in_a_text_column_are_compared_as_numbers(Database database) throws SQLException {
        FencedUpdate update = RESERVE.tokenIn("text_token");
        try (Connection connection = filled(database)) {
            run(connection, "ALTER TABLE ticket_reservations ADD COLUMN text_token varchar(20)");
            assertThat(Refusals.isAccepted(() -> update.overwrite(connection, 1_000_000_000_000_000_000L, "ann", 7)))
                    .isTrue();
            assertThat(Refusals.isAccepted(() -> update.overwrite(connection, 999_999_999_999_999_999L, "bob", 7)))
                    .isFalse();
        }
    }

    @ParameterizedTest
    @EnumSource
    void a_token_writes_many_times_unless_the_policy_says_once(Database database) throws SQLException {
        FencedUpdate once = RESERVE.allowing(WritesPerGrant.ONE);
        try (Connection connection = filled(database)) {
            assertThat(Refusals.isAccepted(() -> once.overwrite(connection, 200, "ann", 7)))
                    .isTrue();
            assertThat(Refusals.isAccepted(() -> once.overwrite(connection, 200, "amy", 7)))
                    .isFalse();
            assertThat(Refusals.isAccepted(() -> RESERVE.overwrite(connection, 200, null, 7)))
                    .isTrue();
            assertThat(Refusals.isAccepted(() -> RESERVE.overwrite(connection, 199, "bob", 7)))
                    .isFalse();
            assertThat(row(connection)).isEqualTo("null 200 SOLD");
        }
    }

    @ParameterizedTest
    @EnumSource
    void a_claim_with_a_newer_token_blocks_writes_with_an_older_one(Database database) throws SQLException {
        try (Connection connection = filled(database)) {
            assertThat(RESERVE.claim(connection, 200, 7).orElseThrow()).containsEntry("status", "FREE");
            assertThat(row(connection)).isEqualTo("null 200 FREE");
            assertThat(Refusals.isAccepted(() -> RESERVE.overwrite(connection, 100, "bob", 7)))
                    .isFalse();
            assertThatExceptionOfType(StaleTokenException.class).isThrownBy(() -> RESERVE.claim(connection, 100, 7));
            assertThat(RESERVE.claim(connection, 200, 9)).isEmpty();
            assertThatExceptionOfType(IllegalStateException.class)
                    .isThrownBy(() -> RESERVE.execute(connection, 300, "cat", 7))
                    .withMessageContaining("has not claimed");
            assertThat(Refusals.isAccepted(() -> RESERVE.execute(connection, 200, "ann", 7)))
                    .isTrue();
        }
    }

    @ParameterizedTest
    @EnumSource
    void with_many_concurrent_writers_the_newest_token_stays(Database database) throws Exception {
        int tokens = 300;
        try (Connection connection = filled(database)) {
            List<Long> accepted = Crowd.write(16, tokens, () -> writer(database));
            assertThat(row(connection)).isEqualTo("user " + tokens + " " + tokens + " SOLD");
            assertThat(accepted).contains((long) tokens).hasSizeLessThan(tokens);
        }
    }

    private Crowd.Writer writer(Database database) throws SQLException {
        Connection connection = connect(database);
        return new Crowd.Writer() {
            @Override
            public boolean write(long token) throws SQLException {
                return Refusals.isAccepted(() -> RESERVE.overwrite(connection, token, "user " + token, 7));
            }

            @Override
            public void close() throws SQLException {
                connection.close();
            }
        };
    }

    @ParameterizedTest
    @EnumSource
    void a_mistake_in_the_description_is_reported(Database database) throws SQLException {
        try (Connection connection = filled(database)) {
            connection.setAutoCommit(false);
            FencedUpdate all = FencedUpdate.of("ticket_reservations").where("ticket_id > ?");
            assertThatExceptionOfType(IllegalStateException.class)
                    .isThrownBy(() -> all.overwrite(connection, 5, 1))
                    .withMessageContaining("several rows");
            connection.rollback();
            assertThatExceptionOfType(IllegalArgumentException.class)
                    .isThrownBy(() -> RESERVE.overwrite(connection, 5, 7))
                    .withMessageContaining("have 2");
            assertThatExceptionOfType(IllegalArgumentException.class)
                    .isThrownBy(() -> RESERVE.overwrite(connection, 0, "ann", 7));
            assertThatExceptionOfType(IllegalArgumentException.class)
                    .isThrownBy(() -> FencedUpdate.of("t").overwrite(connection, 5))
                    .withMessageContaining("where");
            assertThat(row(connection)).isEqualTo("null 0 FREE");
        }
    }

    @ParameterizedTest
    @EnumSource
    void nothing_is_written_for_a_lost_lock(Database database) throws SQLException {
        TestHold lost = new TestHold(200).lose();
        try (Connection connection = filled(database)) {
            assertThatExceptionOfType(TestHold.Lost.class)
                    .isThrownBy(() -> RESERVE.overwrite(connection, lost, "ann", 7));
            assertThatExceptionOfType(TestHold.Lost.class).isThrownBy(() -> RESERVE.claim(connection, lost, 7));
            assertThat(row(connection)).isEqualTo("null 0 FREE");
        }
    }

    @ParameterizedTest
    @EnumSource
    void a_condition_for_two_rows_writes_none_even_if_only_one_accepts_the_token(Database database)
            throws SQLException {
        try (Connection connection = filled(database)) {
            var _ = RESERVE.claim(connection, 200, 8).orElseThrow();
            for (long token : new long[] {100, 300}) {
                assertThatExceptionOfType(IllegalStateException.class)
                        .isThrownBy(() -> RESERVE.where("ticket_id > ?").overwrite(connection, token, "bob", 1))
                        .withMessageContaining("nothing was written");
            }
            assertThat(row(connection)).isEqualTo("null 0 FREE");
        }
    }

    @ParameterizedTest
    @EnumSource
    void any_condition_that_selects_one_row_is_accepted(Database database) throws SQLException {
        FencedUpdate withAlias = FencedUpdate.of("ticket_reservations AS t").set("user_id = ?");
        try (Connection connection = filled(database)) {
            RESERVE.where("ticket_id = (SELECT MAX(ticket_id) FROM ticket_reservations WHERE status = ?)")
                    .overwrite(connection, 1, "ann", "FREE");
            RESERVE.where("status = ? OR ticket_id = ?").overwrite(connection, 2, "bob", "FREE", 7);
            withAlias.where("t.ticket_id < ? AND t.user_id = ?").overwrite(connection, 3, "cat", 9, "bob");
            assertThat(row(connection)).isEqualTo("cat 3 SOLD");
        }
    }

    @Test
    void a_real_column_of_sqlite_gets_no_token_that_it_would_round() throws SQLException {
        long greatest = 1L << 53;
        try (Connection connection = filled(Database.SQLITE)) {
            run(connection, "ALTER TABLE ticket_reservations ADD COLUMN rounded REAL");
            run(connection, "ALTER TABLE ticket_reservations ADD COLUMN exact NUMERIC");
            RESERVE.tokenIn("exact").overwrite(connection, greatest + 1, "ann", 7);
            RESERVE.overwrite(connection, greatest + 1, "ann", 7);
            RESERVE.tokenIn("rounded").overwrite(connection, greatest, "ann", 7);

            assertThatExceptionOfType(IllegalStateException.class)
                    .isThrownBy(() -> RESERVE.tokenIn("rounded").overwrite(connection, greatest + 1, "bob", 7))
                    .withMessageContaining("change it to bigint");
            assertThat(row(connection)).startsWith("ann");
        }
    }

    @Test
    void a_claim_changes_no_setting_of_postgresql() throws SQLException {
        try (Connection connection = filled(Database.POSTGRESQL)) {
            connection.setAutoCommit(false);
            var _ = RESERVE.claim(connection, 5, 7).orElseThrow();
            assertThat(TestPostgres.lockTimeout(connection)).isEqualTo("0");
        }
    }
}
