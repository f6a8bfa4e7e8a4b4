package io.holdfast.guard;

import com.google.errorprone.annotations.CheckReturnValue;
import io.holdfast.guard.internal.HibernateSession;
import io.holdfast.guard.internal.SpringTransactions;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * An {@code UPDATE} of one row that is refused if its token is stale. A column of the row has the newest token. Plain
 * SQL: for any JDBC database in which a single {@code UPDATE} is atomic, at any isolation level. Immutable and thread
 * safe.
 *
 * <pre>{@code
 * static final FencedUpdate RESERVE = FencedUpdate.of("ticket_reservations")
 *         .set("user_id = ?, status = 'SOLD'")
 *         .where("ticket_id = ?");
 *
 * RESERVE.execute(connection, lock, userId, ticketId).orElseThrow();
 * }</pre>
 *
 * <p>The statement also sets {@code last_fencing_token}, and changes the row only if that column has no newer token and
 * the condition selects no other row. In MySQL and MariaDB, a {@code SELECT … FOR UPDATE} comes first. In PostgreSQL,
 * the rest of the transaction waits at most 20 s for each lock, unless the application has set {@code lock_timeout}.
 *
 * <p>Table, column and conditions go into the statement as they are: they are code, never input.
 */
public final class FencedUpdate {
    /** The row can be added or changed between the update, which did not find it, and the query. */
    private static final int MOST_TRIES = 3;

    /** A condition that is always true. It is part of the update, so that it also works in auto-commit mode. */
    private static final String LIMIT_WAIT = "(SELECT set_config('lock_timeout',"
            + " COALESCE(NULLIF(current_setting('lock_timeout'), '0'), '20s'), true)) IS NOT NULL";

    /** Assignments such as {@code stock = stock - ?}, whose new values the database computes. */
    private static final Pattern ONLY_ADDITIONS = Pattern.compile("(\\s*(\\S+)\\s*=\\s*\\2\\s*[-+][^,]*(,|$))*");

    /**
     * Lets a locking read fail if its row has changed since the snapshot. A plain read would itself fix the snapshot.
     * MySQL reads this as a comment.
     */
    private static final String CHECK_SNAPSHOT = "/*M! SET STATEMENT innodb_snapshot_isolation=ON FOR */ ";

    private static final int CHANGED_SINCE_SNAPSHOT = 1020;
    private static final int UNKNOWN_VARIABLE = 1193;

    private final String table;
    private final String assignments;
    private final String condition;
    private final String column;
    private final WritesPerGrant writes;

    private FencedUpdate(String table, String assignments, String condition, String column, WritesPerGrant writes) {
        this.table = table;
        this.assignments = assignments;
        this.condition = condition;
        this.column = column;
        this.writes = writes;
    }

    /**
     * Starts the description of an update.
     *
     * @param table its name, as SQL has it
     * @return an update that also needs {@link #where}
     */
    public static FencedUpdate of(String table) {
        return new FencedUpdate(table, "", "", "last_fencing_token", WritesPerGrant.MANY);
    }

    /**
     * Sets the assignments of the update. The token is added to them.
     *
     * @param sql assignments, such as {@code stock = stock - 1, status = ?}
     * @return an update with them
     */
    public FencedUpdate set(String sql) {
        return new FencedUpdate(table, sql, condition, column, writes);
    }

    /**
     * Sets the condition that selects the row.
     *
     * @param sql selects one row at most, for example by a unique key: {@code ticket_id = ?}
     * @return an update of it
     */
    public FencedUpdate where(String sql) {
        return new FencedUpdate(table, assignments, sql, column, writes);
    }

    /**
     * Sets the column that contains the newest token.
     *
     * @param name a column of 64-bit integers; {@code last_fencing_token} unless set. Null means that there was no
     *     token yet
     * @return an update with this column
     */
    public FencedUpdate tokenIn(String name) {
        return new FencedUpdate(table, assignments, condition, name, writes);
    }

    /**
     * Sets whether a token may write to the row once or many times.
     *
     * @param policy {@link WritesPerGrant#MANY} unless set
     * @return an update with that policy
     */
    public FencedUpdate allowing(WritesPerGrant policy) {
        return new FencedUpdate(table, assignments, condition, column, policy);
    }

    /**
     * Runs the update, as part of the connection's transaction if there is one.
     *
     * @param connection to the database
     * @param hold the lock under which to write. If it is lost or released, its {@link FencingHold#check} throws an
     *     exception, and nothing is written
     * @param parameters of the assignments, then of the condition
     * @return accepted; stale if the row has seen a newer token; missing if there is no such row. After a refusal, end
     *     the transaction, because it can have locked the row
     * @throws IllegalArgumentException if parameters are missing or too many
     * @throws IllegalStateException if the condition selects several rows, or the column is too small for the token
     * @throws StaleTokenException if the row is not claimed, and the transaction has an old snapshot of it, or in
     *     Spring an old entity. MariaDB has then rolled the transaction back
     * @throws SQLException as the database says
     */
    @CheckReturnValue
    public WriteResult execute(Connection connection, FencingHold hold, @Nullable Object... parameters)
            throws SQLException {
        requireParameters(parameters.length);
        hold.check();
        FencedUpdate permitted = allowing(UncommittedWrites.permitted(hold, () -> resource(parameters), writes));
        // The application can insert a missing row under the lock. A transaction that only this update has begun may
        // never end.
        boolean needsLockWithoutRow = assignments.isEmpty()
                || SqlDialect.of(connection).hasBegun(connection)
                || SpringTransactions.current().isPresent();
        Execution execution = permitted.new Execution(connection, hold, parameters);
        List<HibernateSession.Entity> loaded = execution.checkEntities();
        WriteResult result = execution.run();
        if (result.isAccepted() || (result instanceof WriteResult.Missing && needsLockWithoutRow)) {
            var unused = UncommittedWrites.record(hold, connection);
        }
        if (result.isAccepted()) {
            loaded.forEach(HibernateSession.Entity::refresh);
        }
        return result;
    }

    /**
     * Runs the update with a bare token. The guard then cannot know whether the lock is still held.
     *
     * @param connection to the database
     * @param token of the grant under which to write
     * @param parameters of the assignments, then of the condition
     * @return as {@link #execute(Connection, FencingHold, Object...)}
     * @throws IllegalArgumentException if the token is below 1, or parameters are missing or too many
     * @throws IllegalStateException if the condition selects several rows, or the column is too small for the token
     * @throws SQLException as the database says
     */
    @CheckReturnValue
    public WriteResult execute(Connection connection, long token, @Nullable Object... parameters) throws SQLException {
        return execute(connection, FencingHold.unchecked(token), parameters);
    }

    /**
     * Stores the token in the row before the row is read. From then on, the row refuses earlier holders, so its values
     * stay the same until this holder or a later one writes. Without a claim, an earlier holder can still write between
     * the read and the write of a later one.
     *
     * <p>In a transaction of Spring, an entity that Hibernate has loaded from the row is refreshed. If the application
     * has changed it before the first claim, the claim throws an {@link IllegalStateException}.
     *
     * <p>The write that follows needs {@link WritesPerGrant#MANY}, the default. A claim is not necessary if
     * {@link #where} repeats all values that were read, as in {@code ticket_id = ? AND status = 'AVAILABLE'}.
     *
     * @param connection to the database; the claim must be committed, or be part of the same transaction
     * @param hold the lock, which is checked first
     * @param parameters of the condition
     * @return as {@link #execute(Connection, FencingHold, Object...)}
     * @throws IllegalArgumentException if parameters are missing or too many
     * @throws SQLException as the database says
     */
    @CheckReturnValue
    public WriteResult claim(Connection connection, FencingHold hold, @Nullable Object... parameters)
            throws SQLException {
        return new FencedUpdate(table, "", condition, column, WritesPerGrant.MANY)
                .execute(connection, hold, parameters);
    }

    /**
     * Stores a bare token in the row; see {@link #claim(Connection, FencingHold, Object...)}.
     *
     * @param connection to the database; the claim must be committed, or be part of the same transaction
     * @param token of the grant
     * @param parameters of the condition
     * @return as {@link #execute(Connection, FencingHold, Object...)}
     * @throws IllegalArgumentException if the token is below 1, or parameters are missing or too many
     * @throws SQLException as the database says
     */
    @CheckReturnValue
    public WriteResult claim(Connection connection, long token, @Nullable Object... parameters) throws SQLException {
        return claim(connection, FencingHold.unchecked(token), parameters);
    }

    private record Row(long newest, List<Object> key) {}

    /** One call of {@code execute}. */
    private final class Execution {
        private final Connection connection;
        private final SqlDialect dialect;
        private final FencingHold hold;
        private final long token;
        private final @Nullable Object[] parameters;
        private final int assigned = placeholders(assignments);

        Execution(Connection connection, FencingHold hold, @Nullable Object... parameters) throws SQLException {
            this.connection = connection;
            this.dialect = SqlDialect.of(connection);
            this.hold = hold;
            this.token = Tokens.requireToken(hold.token());
            this.parameters = parameters;
        }

        WriteResult run() throws SQLException {
            if (dialect == SqlDialect.SQLITE && token > TokenColumn.GREATEST_IN_DOUBLE) {
                try (Statement statement = connection.createStatement();
                        ResultSet none = statement.executeQuery(select("1 = 0"))) {
                    requireRoom(none);
                }
            }
            // In MySQL, the query comes first and counts the rows. A subquery of the update would take a shared lock
            // before the exclusive one, so that two writers deadlock.
            if (dialect != SqlDialect.MYSQL && update()) {
                return new WriteResult.Accepted();
            }
            for (int tries = 1; ; tries++) {
                OptionalLong newest = newest("", dialect == SqlDialect.MYSQL ? " FOR UPDATE" : "");
                if (newest.isEmpty()) {
                    return new WriteResult.Missing(resource(parameters));
                }
                if (!writes.accepts(newest.getAsLong(), token)) {
                    return new WriteResult.Stale(resource(parameters), token, newest);
                }
                if (tries == 1) {
                    refuseOldSnapshot(newest.getAsLong());
                }
                if (tries == MOST_TRIES) {
                    // With useAffectedRows, MySQL does not count a row that has the new values already. Otherwise the
                    // update sees a newer token, and the query reads from a snapshot.
                    return dialect == SqlDialect.MYSQL && newest.getAsLong() == token
                            ? new WriteResult.Accepted()
                            : new WriteResult.Stale(resource(parameters), token, OptionalLong.empty());
                }
                hold.check(); // the query can have waited for the row
                if (update()) {
                    return new WriteResult.Accepted();
                }
            }
        }

        /** Refuses a write whose values or reason can come from a snapshot without the write of an earlier holder. */
        private void refuseOldSnapshot(long newest) throws SQLException {
            if (dialect != SqlDialect.MYSQL || newest == 0 || newest == token || assignments.isEmpty()) {
                return;
            }
            // Other servers show the snapshot only to a plain read. That opens one, so mere additions do without it.
            String locking = ONLY_ADDITIONS.matcher(assignments).matches() ? " FOR UPDATE" : "";
            OptionalLong seen;
            try {
                seen = newest(CHECK_SNAPSHOT, locking.isEmpty() ? " /*M! FOR UPDATE */" : locking);
            } catch (SQLException e) {
                if (e.getErrorCode() != CHANGED_SINCE_SNAPSHOT && e.getErrorCode() != UNKNOWN_VARIABLE) {
                    throw e;
                }
                seen = e.getErrorCode() == UNKNOWN_VARIABLE ? newest("", locking) : OptionalLong.empty();
            }
            // Without a transaction, the row is not locked, and can have a newer token by now.
            if (seen.orElse(0) < newest) {
                throw oldRead();
            }
        }

        /** No mere result, because the transaction must end, and MariaDB has rolled it back. */
        private StaleTokenException oldRead() {
            return new StaleTokenException(new WriteResult.Stale(resource(parameters), token, OptionalLong.empty()));
        }

        /**
         * {@return the entities of the row that Hibernate must read again after a claim} Refuses old ones otherwise.
         */
        List<HibernateSession.Entity> checkEntities() throws SQLException {
            Map<List<String>, Optional<Row>> rows = new HashMap<>();
            List<HibernateSession.Entity> unchanged = new ArrayList<>();
            for (HibernateSession.Entity entity : SpringConnections.sessionOf(connection)
                    .map(it -> it.entitiesOf(table))
                    .orElse(List.of())) {
                List<String> keyColumns = entity.keyColumns();
                if (!rows.containsKey(keyColumns)) {
                    rows.put(keyColumns, read(keyColumns));
                }
                Optional<Row> row =
                        rows.getOrDefault(keyColumns, Optional.empty()).filter(it -> entity.canHaveKey(it.key()));
                if (!assignments.isEmpty()) {
                    if (row.filter(it -> it.newest() != 0 && it.newest() < token)
                                    .isPresent()
                            && entity.isOld()) {
                        throw oldRead();
                    }
                } else if (row.isPresent() && !entity.isChanged()) {
                    unchanged.add(entity);
                } else if (row.isPresent() && row.get().newest() < token) {
                    throw new IllegalStateException(resource(parameters) + " was not claimed: its entity was changed"
                            + " before the claim, perhaps from old values. Roll back, and claim the row first");
                }
            }
            return unchanged;
        }

        private Optional<Row> read(List<String> keyColumns) throws SQLException {
            String sql = "SELECT " + column + ", " + String.join(", ", keyColumns) + " FROM " + table + " WHERE "
                    + condition + (dialect == SqlDialect.MYSQL ? " FOR UPDATE" : "");
            try (PreparedStatement statement = connection.prepareStatement(sql)) {
                bindCondition(statement, 1);
                try (ResultSet rows = statement.executeQuery()) {
                    if (!rows.next()) {
                        return Optional.empty();
                    }
                    List<Object> key = new ArrayList<>();
                    for (int i = 0; i < keyColumns.size(); i++) {
                        key.add(rows.getObject(i + 2));
                    }
                    return Optional.of(new Row(rows.getLong(1), key));
                }
            }
        }

        private boolean update() throws SQLException {
            // Without the cast, SQLite compares the tokens of a text column as text, and takes 9 for newer than 10.
            String isNewest = "CAST(" + column + " AS DECIMAL(19))" + (writes == WritesPerGrant.ONE ? " < ?" : " <= ?");
            boolean countsRows = dialect != SqlDialect.MYSQL;
            String sql = "UPDATE " + table + " SET " + assignments + (assignments.isEmpty() ? "" : ", ") + column
                    + " = ? WHERE (" + condition + ") AND (" + column + " IS NULL OR " + isNewest + ")"
                    + (countsRows ? " AND (SELECT COUNT(*) FROM " + table + " WHERE " + condition + ") < 2" : "")
                    + (dialect == SqlDialect.POSTGRESQL ? " AND " + LIMIT_WAIT : "");
            try (PreparedStatement statement = connection.prepareStatement(sql)) {
                for (int i = 0; i < assigned; i++) {
                    statement.setObject(i + 1, parameters[i]);
                }
                statement.setLong(assigned + 1, token);
                bindCondition(statement, assigned + 2);
                statement.setLong(parameters.length + 2, token);
                if (countsRows) {
                    bindCondition(statement, parameters.length + 3);
                }
                int rows = statement.executeUpdate();
                if (rows > 1) {
                    // Another row has begun to match since the rows were counted.
                    throw new IllegalStateException(rows + " rows of " + table + " were written: \"" + condition
                            + "\" must select one; roll back");
                }
                return rows == 1;
            }
        }

        /** {@return the newest token of the row; 0 if there was none, empty if there is no such row} */
        private OptionalLong newest(String prefix, String locking) throws SQLException {
            try (PreparedStatement statement = connection.prepareStatement(prefix + select(condition) + locking)) {
                bindCondition(statement, 1);
                try (ResultSet rows = statement.executeQuery()) {
                    if (dialect == SqlDialect.MYSQL) {
                        requireRoom(rows);
                    }
                    if (!rows.next()) {
                        return OptionalLong.empty();
                    }
                    long newest = rows.getLong(1);
                    int count = 1;
                    while (rows.next()) {
                        count++;
                    }
                    if (count > 1) {
                        throw new IllegalStateException("nothing was written: " + resource(parameters) + " selects "
                                + count + " rows; the condition must select one, for example by a unique key");
                    }
                    return OptionalLong.of(newest);
                }
            }
        }

        private String select(String where) {
            return "SELECT " + column + " FROM " + table + " WHERE " + where;
        }

        private void requireRoom(ResultSet rows) throws SQLException {
            TokenColumn.requireRoom(dialect, rows.getMetaData(), table + "." + column, token);
        }

        private void bindCondition(PreparedStatement statement, int firstIndex) throws SQLException {
            for (int i = assigned; i < parameters.length; i++) {
                statement.setObject(firstIndex + i - assigned, parameters[i]);
            }
        }
    }

    private void requireParameters(int given) {
        if (condition.isEmpty()) {
            throw new IllegalArgumentException("the update of " + table + " names no row: where(…) is missing");
        }
        int needed = placeholders(assignments) + placeholders(condition);
        if (given != needed) {
            throw new IllegalArgumentException(
                    given + " parameters are given; set and where of the update of " + table + " have " + needed);
        }
    }

    private String resource(@Nullable Object... parameters) {
        StringBuilder text = new StringBuilder(table).append(" [");
        int next = placeholders(assignments);
        for (int i = 0; i < condition.length(); i++) {
            char c = condition.charAt(i);
            if (c == '?' && next < parameters.length) {
                text.append(parameters[next++]);
            } else {
                text.append(c);
            }
        }
        return text.append(']').toString();
    }

    private static int placeholders(String sql) {
        boolean quoted = false;
        int found = 0;
        for (int i = 0; i < sql.length(); i++) {
            char c = sql.charAt(i);
            quoted ^= c == '\'';
            found += c == '?' && !quoted ? 1 : 0;
        }
        return found;
    }
}
