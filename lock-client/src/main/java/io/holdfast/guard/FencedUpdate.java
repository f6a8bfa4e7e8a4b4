package io.holdfast.guard;

import com.google.errorprone.annotations.CheckReturnValue;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.OptionalLong;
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
 * RESERVE.execute(connection, grant.token(), userId, ticketId).orElseThrow();
 * }</pre>
 *
 * runs {@code UPDATE ticket_reservations SET user_id = ?, status = 'SOLD', last_fencing_token = ? WHERE (ticket_id = ?)
 * AND (last_fencing_token IS NULL OR CAST(last_fencing_token AS DECIMAL(19)) <= ?)}.
 *
 * <p>Table, column and conditions go into the statement as they are: they are code, never input.
 */
public final class FencedUpdate {
    /** The row can be added or changed between the update, which did not find it, and the query. */
    private static final int MOST_TRIES = 3;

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
     * @param token of the grant under which to write
     * @param parameters of the assignments, then of the condition
     * @return accepted; stale if the row has seen a newer token; missing if there is no such row
     * @throws IllegalArgumentException if the token is below 1, or parameters are missing or too many
     * @throws IllegalStateException if several rows were written, because the condition selects more than one; roll
     *     back
     * @throws SQLException as the database says
     */
    @CheckReturnValue
    public WriteResult execute(Connection connection, long token, @Nullable Object... parameters) throws SQLException {
        Tokens.requireToken(token);
        requireParameters(parameters.length);
        for (int tries = 1; ; tries++) {
            if (update(connection, token, parameters)) {
                return new WriteResult.Accepted();
            }
            OptionalLong newest = newest(connection, parameters);
            if (newest.isEmpty()) {
                return new WriteResult.Missing(resource(parameters));
            }
            if (!writes.accepts(newest.getAsLong(), token)) {
                return new WriteResult.Stale(resource(parameters), token, newest);
            }
            if (tries == MOST_TRIES) {
                // The update sees the newer token and the query does not: MySQL's REPEATABLE READ reads from a
                // snapshot.
                return new WriteResult.Stale(resource(parameters), token, OptionalLong.empty());
            }
        }
    }

    /**
     * Stores the token in the row before the row is read. From then on, the row refuses earlier holders, so its values
     * stay the same until this holder or a later one writes. Without a claim, an earlier holder can still write between
     * the read and the write of a later one.
     *
     * <p>The write that follows needs {@link WritesPerGrant#MANY}, the default. A claim is not necessary if
     * {@link #where} repeats all values that were read, as in {@code ticket_id = ? AND status = 'AVAILABLE'}.
     *
     * @param connection to the database; the claim must be committed, or be part of the same transaction
     * @param token of the grant
     * @param parameters of the condition
     * @return as {@link #execute}
     * @throws IllegalArgumentException if the token is below 1, or parameters are missing or too many
     * @throws SQLException as the database says
     */
    @CheckReturnValue
    public WriteResult claim(Connection connection, long token, @Nullable Object... parameters) throws SQLException {
        return new FencedUpdate(table, "", condition, column, WritesPerGrant.MANY)
                .execute(connection, token, parameters);
    }

    private boolean update(Connection connection, long token, @Nullable Object... parameters) throws SQLException {
        int before = placeholders(assignments);
        try (PreparedStatement statement = connection.prepareStatement(sql())) {
            int index = 1;
            for (int i = 0; i < before; i++) {
                statement.setObject(index++, parameters[i]);
            }
            statement.setLong(index++, token);
            for (int i = before; i < parameters.length; i++) {
                statement.setObject(index++, parameters[i]);
            }
            statement.setLong(index, token);
            int rows = statement.executeUpdate();
            if (rows > 1) {
                throw new IllegalStateException(
                        rows + " rows of " + table + " were written: \"" + condition + "\" must name one; roll back");
            }
            return rows == 1;
        }
    }

    /** {@return the newest token of the row; 0 if there was none, empty if there is no such row} */
    private OptionalLong newest(Connection connection, @Nullable Object... parameters) throws SQLException {
        try (PreparedStatement statement =
                connection.prepareStatement("SELECT " + column + " FROM " + table + " WHERE " + condition)) {
            int before = placeholders(assignments);
            for (int i = before; i < parameters.length; i++) {
                statement.setObject(i - before + 1, parameters[i]);
            }
            try (ResultSet rows = statement.executeQuery()) {
                return rows.next() ? OptionalLong.of(rows.getLong(1)) : OptionalLong.empty();
            }
        }
    }

    /** The statement, for logs and reviews. */
    String sql() {
        // Without the cast, SQLite compares the tokens of a text column as text, and takes 9 for newer than 10.
        String comparison = writes == WritesPerGrant.ONE ? " < ?" : " <= ?";
        String isNewest = "CAST(" + column + " AS DECIMAL(19))" + comparison;
        return "UPDATE " + table + " SET " + assignments + (assignments.isEmpty() ? "" : ", ") + column + " = ? WHERE ("
                + condition + ") AND (" + column + " IS NULL OR " + isNewest + ")";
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
