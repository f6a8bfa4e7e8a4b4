package io.holdfast.guard;

import io.holdfast.guard.internal.HibernateSession;
import io.holdfast.guard.internal.SpringTransactions;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Finds out whether a connection belongs to a transaction of Spring. The application can have opened another one. */
final class SpringConnections {
    /** How a connection relates to the transactions of Spring in the current thread. */
    enum Relation {
        /** Spring does not commit it. */
        FOREIGN,
        /** It is the only connection that Spring commits. */
        ONLY,
        /** Spring commits it, but perhaps in an outer transaction of another manager. */
        ONE_OF_SEVERAL,
        /** The transaction manager, such as that of JTA, or the driver does not show its connections. */
        UNKNOWN
    }

    private SpringConnections() {}

    static Relation relationOf(Connection connection) throws SQLException {
        if (SpringTransactions.current().isEmpty()) {
            return Relation.FOREIGN;
        }
        List<Connection> all = SpringTransactions.connections();
        List<Boolean> matches = new ArrayList<>();
        for (Connection it : all) {
            matches.add(isSame(it, connection));
        }
        if (matches.contains(true)) {
            return matches.contains(false) ? Relation.ONE_OF_SEVERAL : Relation.ONLY;
        }
        return all.isEmpty() || SqlDialect.unwrap(connection).isEmpty() ? Relation.UNKNOWN : Relation.FOREIGN;
    }

    /** {@return the session of Hibernate whose transaction runs on a connection} */
    static Optional<HibernateSession> sessionOf(Connection connection) throws SQLException {
        for (HibernateSession it : SpringTransactions.sessions()) {
            if (isSame(it.connection(), connection)) {
                return Optional.of(it);
            }
        }
        return Optional.empty();
    }

    private static boolean isSame(Connection one, Connection two) throws SQLException {
        Optional<Object> own = SqlDialect.unwrap(two);
        return own.isPresent()
                ? own.equals(SqlDialect.unwrap(one))
                : one.getMetaData().getConnection().equals(two.getMetaData().getConnection());
    }
}
