package io.holdfast.guard;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** A transaction that was open when a guard wrote in it. */
sealed interface OpenTransaction permits ReportingTransaction, JdbcTransaction {
    /** {@return the transactions that can be that of a connection; empty if its end cannot be detected} */
    static List<OpenTransaction> of(Connection connection) throws SQLException {
        SqlDialect dialect = SqlDialect.of(connection);
        if (!dialect.isInTransaction(connection)) {
            return List.of();
        }
        Optional<ReportingTransaction> own = FencedTransaction.begunOn(connection);
        if (own.isPresent()) {
            return List.of(own.get());
        }
        List<OpenTransaction> found = new ArrayList<>();
        SpringTransactions.current().ifPresent(found::add);
        // Spring reports only the end of its innermost transaction, which can be that of another data source.
        if (found.isEmpty() || SpringTransactions.usesSeveralDataSources()) {
            dialect.transactionId(connection)
                    .ifPresent(id -> found.add(new JdbcTransaction(connection, dialect, id, Thread.currentThread())));
        }
        return found;
    }

    /** {@return whether it is certainly still open} */
    boolean isOpen();

    /** {@return whether it has certainly ended, now that the given transaction is open}. Needs no network. */
    boolean hasEndedBefore(OpenTransaction later);
}
