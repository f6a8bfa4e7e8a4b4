package io.holdfast.jpa;

import io.holdfast.client.HoldfastClient;
import io.holdfast.transaction.LockedTransactions;
import io.holdfast.transaction.TransactionSource;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.RollbackException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;

/** Runs JPA transactions under locks. With Spring, use {@code @Locked} instead. */
public final class JpaTransactions {
    private JpaTransactions() {}

    /**
     * Gives each transaction a new entity manager, so all its entities are read under the lock.
     *
     * @param client takes the locks
     * @param factory has resource-local transactions
     * @return as {@link LockedTransactions#of}
     */
    public static LockedTransactions<EntityManager> of(HoldfastClient client, EntityManagerFactory factory) {
        return LockedTransactions.from(client, new Source(factory));
    }

    /**
     * Runs statements in the transaction of an entity manager, without a flush.
     *
     * @param entities in a transaction
     * @param statements get its connection
     * @throws SQLException as the database says. JPA would wrap each exception of the statements
     */
    public static void runOnConnection(EntityManager entities, TransactionSource.Statements statements)
            throws SQLException {
        Optional<Exception> error = entities.callWithConnection((Connection connection) -> {
            try {
                statements.run(connection);
                return Optional.empty();
            } catch (SQLException | RuntimeException e) {
                return Optional.of(e);
            }
        });
        if (error.orElse(null) instanceof SQLException ofDatabase) {
            throw ofDatabase;
        }
        if (error.orElse(null) instanceof RuntimeException other) {
            throw other;
        }
    }

    private record Source(EntityManagerFactory factory) implements TransactionSource<EntityManager> {
        @Override
        public Open<EntityManager> begin() {
            EntityManager entities = factory.createEntityManager();
            try {
                entities.getTransaction().begin();
                return new WithEntities(entities);
            } catch (RuntimeException e) {
                entities.close();
                throw e;
            }
        }
    }

    private record WithEntities(EntityManager session) implements TransactionSource.Open<EntityManager> {
        @Override
        public void run(TransactionSource.Statements statements) throws SQLException {
            session.flush();
            runOnConnection(session, statements);
        }

        @Override
        public void commit() {
            if (session.getTransaction().getRollbackOnly()) { // Hibernate can roll back without an exception
                throw new RollbackException("the transaction was rolled back, because it is marked for a rollback");
            }
            session.getTransaction().commit();
        }

        @Override
        public void close() {
            try (session) {
                if (session.getTransaction().isActive()) {
                    session.getTransaction().rollback();
                }
            }
        }
    }
}
