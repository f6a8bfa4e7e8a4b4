package io.holdfast.transaction;

import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;

/** Begins transactions on the connections of a pool. */
record JdbcSource(DataSource pool) implements TransactionSource<Connection> {
    @Override
    public Open<Connection> begin() throws SQLException {
        Connection connection = pool.getConnection();
        try {
            boolean wasAutoCommit = connection.getAutoCommit();
            connection.setAutoCommit(false);
            return new OnConnection(connection, wasAutoCommit);
        } catch (SQLException | RuntimeException e) {
            try (connection) {
                throw e;
            }
        }
    }

    private record OnConnection(Connection session, boolean wasAutoCommit) implements Open<Connection> {
        @Override
        public void run(Statements statements) throws SQLException {
            statements.run(session);
        }

        @Override
        public void commit() throws SQLException {
            session.commit();
        }

        @Override
        public void close() throws SQLException {
            try (session) {
                session.rollback(); // does nothing after the commit
                session.setAutoCommit(wasAutoCommit);
            }
        }
    }
}
