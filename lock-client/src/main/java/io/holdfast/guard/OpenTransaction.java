package io.holdfast.guard;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;

/** A transaction that was open when a guard wrote in it. */
sealed interface OpenTransaction permits ReportingTransaction, JdbcTransaction {
    /** {@return the transaction of a connection; empty if there is none, or if its end cannot be detected} */
    static Optional<OpenTransaction> of(Connection connection) throws SQLException {
        SqlDialect dialect = SqlDialect.of(connection);
        if (!dialect.isInTransaction(connection)) {
            return Optional.empty();
        }
        Optional<OpenTransaction> reporting = FencedTransaction.begunOn(connection)
                .or(SpringTransactions::current)
                .map(OpenTransaction.class::cast);
        return reporting.isPresent()
                ? reporting
                : dialect.transactionId(connection)
                        .map(id -> new JdbcTransaction(connection, dialect, id, Thread.currentThread()));
    }

    /** {@return whether it is certainly still open} */
    boolean isOpen();

    /** {@return whether it has certainly ended, now that the given transaction is open}. Needs no network. */
    boolean hasEndedBefore(OpenTransaction later);
}
