package io.holdfast.guard;

import com.google.errorprone.annotations.CheckReturnValue;
import io.holdfast.guard.internal.LoadedEntities;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Guards one row with a column that contains the newest token. The rule is: claim the row, read it, write it. Plain
 * SQL, for any JDBC database in which a single {@code UPDATE} is atomic. Immutable and thread safe.
 *
 * <pre>{@code
 * static final FencedUpdate BALANCE = FencedUpdate.of("accounts").set("balance = ?").where("id = ?");
 *
 * long balance = (Long) BALANCE.claim(connection, lock, id).orElseThrow().get("balance");
 * BALANCE.execute(connection, lock, balance - 30, id);
 * }</pre>
 *
 * <p>Each method is part of the connection's transaction if there is one. Roll that back after an exception, because it
 * can have locked the row. In a transaction of Spring, each method flushes Hibernate's session first, and reloads the
 * entity of its row afterwards. Table, column and conditions go into the statement as they are: they are code, never
 * input.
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
     * Sets whether {@link #overwrite} accepts the token that the row has already.
     *
     * @param policy {@link WritesPerGrant#MANY} unless set
     * @return an update with that policy
     */
    public FencedUpdate allowing(WritesPerGrant policy) {
        return new FencedUpdate(table, assignments, condition, column, policy);
    }

    /**
     * Stores the token in the row unless the row has a newer token, and returns the row. From then on, the row refuses
     * earlier holders. If an earlier holder has claimed the row in a transaction that is still open, this method waits
     * until that transaction ends.
     *
     * @param connection to the database
     * @param hold the lock. If it is lost or released, its {@link FencingHold#check} throws an exception
     * @param parameters of the condition
     * @return the current values by column name, which is not case-sensitive; empty if no row matches
     * @throws StaleTokenException if the row has a newer token
     * @throws IllegalArgumentException if parameters are missing or too many, or the lock is not exclusive
     * @throws IllegalStateException if the condition selects several rows, or the column is too small for the token
     * @throws SQLException as the database says
     */
    @CheckReturnValue
    public Optional<Map<String, @Nullable Object>> claim(
            Connection connection, FencingHold hold, @Nullable Object... parameters) throws SQLException {
        FencedUpdate claim = new FencedUpdate(table, "", condition, column, WritesPerGrant.MANY);
        Execution execution = claim.new Execution(connection, hold, false, parameters);
        try {
            execution.run();
            return Optional.of(execution.readAccepted(true).values());
        } catch (RowMissingException _) {
            return Optional.empty();
        }
    }

    /**
     * Claims the row with a bare token. The guard then cannot know whether the lock is still held.
     *
     * @param connection to the database
     * @param token of the grant
     * @param parameters of the condition
     * @return as {@link #claim(Connection, FencingHold, Object...)}
     * @throws SQLException as the database says
     */
    @CheckReturnValue
    public Optional<Map<String, @Nullable Object>> claim(
            Connection connection, long token, @Nullable Object... parameters) throws SQLException {
        return claim(connection, FencingHold.unchecked(token), parameters);
    }

    /**
     * Updates a row that this holder has {@linkplain #claim(Connection, FencingHold, Object...) claimed}, in this
     * transaction or an earlier one. No other holder has written between the claim and this write.
     *
     * @param connection to the database
     * @param hold the lock. If it is lost or released, its {@link FencingHold#check} throws an exception
     * @param parameters of the assignments, then of the condition
     * @return that the write was done
     * @throws StaleTokenException if the row has a newer token
     * @throws RowMissingException if no row matches
     * @throws IllegalStateException if the row is not claimed; otherwise as the claim
     * @throws SQLException as the database says
     */
    public WriteResult execute(Connection connection, FencingHold hold, @Nullable Object... parameters)
            throws SQLException {
        if (writes == WritesPerGrant.ONE) {
            throw new IllegalStateException("nothing was written to " + table + ": WritesPerGrant.ONE refuses the token"
                    + " of a claim, so it needs overwrite instead of execute");
        }
        new Execution(connection, hold, true, parameters).run();
        return WriteResult.ACCEPTED;
    }

    /**
     * Updates a claimed row with a bare token.
     *
     * @param connection to the database
     * @param token of the grant under which to write
     * @param parameters of the assignments, then of the condition
     * @return as {@link #execute(Connection, FencingHold, Object...)}
     * @throws SQLException as the database says
     */
    public WriteResult execute(Connection connection, long token, @Nullable Object... parameters) throws SQLException {
        return execute(connection, FencingHold.unchecked(token), parameters);
    }

    /**
     * Updates a row and stores the token in it, unless the row has a newer one. It needs no claim, so use it only for a
     * write that depends on no earlier read: an earlier holder can have written since that read.
     *
     * @param connection to the database
     * @param hold the lock. If it is lost or released, its {@link FencingHold#check} throws an exception
     * @param parameters of the assignments, then of the condition
     * @throws StaleTokenException if the row has a newer token, or with {@link WritesPerGrant#ONE} the same one
     * @throws RowMissingException if no row matches
     * @throws SQLException as the database says
     */
    public void overwrite(Connection connection, FencingHold hold, @Nullable Object... parameters) throws SQLException {
        new Execution(connection, hold, false, parameters).run();
    }

    /**
     * Does the same as {@link #overwrite(Connection, FencingHold, Object...)} with a bare token.
     *
     * @param connection to the database
     * @param token of the grant under which to write
     * @param parameters of the assignments, then of the condition
     * @throws SQLException as the database says
     */
    public void overwrite(Connection connection, long token, @Nullable Object... parameters) throws SQLException {
        overwrite(connection, FencingHold.unchecked(token), parameters);
    }

    private record Row(long newest, Map<String, @Nullable Object> values, List<String> texts) {}

    /** One claim or write. */
    private final class Execution {
        private final Connection connection;
        private final SqlDialect dialect;
        private final FencingHold hold;
        private final long token;
        private final boolean needsClaim;
        private final @Nullable Object[] parameters;
        private final int assigned = placeholders(assignments);

        Execution(Connection connection, FencingHold hold, boolean needsClaim, @Nullable Object... parameters)
                throws SQLException {
            requireParameters(parameters.length);
            this.token = Tokens.of(hold);
            this.connection = connection;
            this.dialect = SqlDialect.of(connection);
            this.hold = hold;
            this.needsClaim = needsClaim;
            this.parameters = parameters;
        }

        void run() throws SQLException {
            LoadedEntities entities = LoadedEntities.current();
            if (!entities.isEmpty()) {
                flush(entities);
            }
            // In MySQL, check the row with a separate locking query first. A subquery in the update would take a shared
            // lock before the exclusive one, and two writers would deadlock. In SQLite, a query first checks that the
            // column can store a very large token.
            boolean readsFirst = dialect == SqlDialect.MYSQL
                    || (dialect == SqlDialect.SQLITE && token > TokenColumn.GREATEST_IN_DOUBLE)
                    || !entities.isEmpty();
            Optional<Row> before = readsFirst ? Optional.of(readAccepted(!entities.isEmpty())) : Optional.empty();
            for (int tries = 1; !update(); tries++) {
                Row now = readAccepted(!entities.isEmpty());
                // With useAffectedRows, MySQL does not count a row that has the new values already.
                if (dialect == SqlDialect.MYSQL && before.orElseThrow().newest() == token && now.newest() == token) {
                    break;
                }
                if (tries == MOST_TRIES) {
                    throw new IllegalStateException("nothing was written to " + resource(parameters)
                            + ": the row has changed during each try, or a trigger or a policy skips the update");
                }
                before = Optional.of(now);
            }
            before.ifPresent(it -> entities.reload(it.values().values()));
        }

        /**
         * Flushes the loaded entities, and throws an exception if the flush has changed a row that still had the token
         * of an earlier holder. Hibernate writes all columns of an entity that it considers changed. If the entity was
         * loaded before the claim, that can undo the write of an earlier holder, even if the application has not
         * touched the entity.
         */
        private void flush(LoadedEntities entities) throws SQLException {
            Optional<Row> before = read(true, dialect == SqlDialect.POSTGRESQL);
            entities.flush();
            Optional<Row> after = read(true, false);
            boolean isOfEarlierHolder = Stream.concat(before.stream(), after.stream())
                    .anyMatch(it -> it.newest() != 0 && it.newest() < token);
            if (isOfEarlierHolder && !before.map(Row::texts).equals(after.map(Row::texts))) {
                throw new IllegalStateException(
                        "the entity of " + resource(parameters) + " was changed before its claim,"
                                + " perhaps from old values. Roll back, and claim the row before you load it. If the application"
                                + " has not changed it, give each of its converted attributes an equals method");
            }
        }

        /**
         * {@return the row} Throws an exception if the row is missing, refuses the token, or lacks a required claim.
         */
        Row readAccepted(boolean withValues) throws SQLException {
            Row row = read(withValues, false).orElseThrow(() -> new RowMissingException(resource(parameters)));
            if (!writes.accepts(row.newest(), token)) {
                throw new StaleTokenException(resource(parameters), token, row.newest());
            }
            if (needsClaim && row.newest() != token) {
                throw new IllegalStateException("nothing was written: token " + token + " has not claimed "
                        + resource(parameters) + ". Call claim before you read the row. If the write depends on no"
                        + " read, call overwrite. LockedTransactions needs neither");
            }
            return row;
        }

        private boolean update() throws SQLException {
            // Check the lock again, because an earlier query can have waited for the row.
            hold.check();
            // Without the cast, SQLite compares the tokens of a text column as text, and takes 9 for newer than 10.
            String comparison = needsClaim ? " = ?" : writes == WritesPerGrant.ONE ? " < ?" : " <= ?";
            boolean countsRows = dialect != SqlDialect.MYSQL;
            String sql = "UPDATE " + table + " SET " + assignments + (assignments.isEmpty() ? "" : ", ") + column
                    + " = ? WHERE (" + condition + ") AND COALESCE(CAST(" + column + " AS DECIMAL(19)), 0)" + comparison
                    + (countsRows ? " AND (SELECT COUNT(*) FROM " + table + " WHERE " + condition + ") < 2" : "");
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

        /**
         * Reads the row. In MySQL, the query uses FOR UPDATE. A plain read would see an old snapshot of the
         * transaction, or would begin a snapshot that makes the later reads of the application out of date.
         */
        private Optional<Row> read(boolean withValues, boolean locks) throws SQLException {
            String sql = "SELECT " + (withValues ? "*, " : "") + column + " FROM " + table + " WHERE " + condition
                    + (locks || dialect == SqlDialect.MYSQL ? " FOR UPDATE" : "");
            try (PreparedStatement statement = connection.prepareStatement(sql)) {
                bindCondition(statement, 1);
                try (ResultSet rows = statement.executeQuery()) {
                    ResultSetMetaData columns = rows.getMetaData();
                    int index = columns.getColumnCount();
                    TokenColumn.requireRoom(dialect, columns, index, table + "." + column, token);
                    if (!rows.next()) {
                        return Optional.empty();
                    }
                    List<String> texts = new ArrayList<>();
                    Map<String, @Nullable Object> values = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
                    for (int i = 1; i < index; i++) {
                        values.put(columns.getColumnLabel(i), rows.getObject(i));
                        texts.add(rows.getString(i));
                    }
                    Row row = new Row(rows.getLong(index), Collections.unmodifiableMap(values), texts);
                    if (rows.next()) {
                        throw new IllegalStateException("nothing was written: " + resource(parameters) + " selects"
                                + " several rows; the condition must select one, for example by a unique key");
                    }
                    return Optional.of(row);
                }
            }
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
