package io.holdfast.spring;

import io.holdfast.jpa.JpaTransactions;
import io.holdfast.transaction.TransactionSource;
import jakarta.persistence.EntityManagerFactory;
import java.sql.SQLException;
import java.util.Objects;
import org.hibernate.engine.spi.SharedSessionContractImplementor;
import org.springframework.orm.jpa.EntityManagerFactoryUtils;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/**
 * Gives access to the entity managers of one factory. With {@code open-in-view}, a web request already has an entity
 * manager before its transaction begins.
 */
record JpaResource(EntityManagerFactory factory) implements SpringSource.Resource {
    private static final boolean HAS_HIBERNATE =
            ClassUtils.isPresent("org.hibernate.Session", JpaResource.class.getClassLoader());

    static boolean isFactory(Object factory) {
        return factory instanceof EntityManagerFactory;
    }

    static SpringSource.Resource of(Object factory) {
        return new JpaResource((EntityManagerFactory) factory);
    }

    @Override
    public void run(TransactionSource.Statements statements) throws SQLException {
        JpaTransactions.runOnConnection(
                Objects.requireNonNull(EntityManagerFactoryUtils.getTransactionalEntityManager(factory)), statements);
    }

    /**
     * Returns the connection of the request's Hibernate session to the pool. With {@code open-in-view}, the session
     * keeps its connection after a query. Requests that wait for a lock could then use up the pool, and the holder of
     * the lock would get no connection. The session takes another connection when it needs one.
     */
    @Override
    public void freeConnection() {
        if (HAS_HIBERNATE
                && TransactionSynchronizationManager.getResource(factory) instanceof EntityManagerHolder holder
                && holder.getEntityManager().getDelegate() instanceof SharedSessionContractImplementor session
                && !session.isTransactionInProgress()) {
            session.getJdbcCoordinator().getLogicalConnection().manualDisconnect();
        }
    }

    /**
     * Unbinds the entity manager of {@code open-in-view} from the thread, so that the transaction gets a new one. An
     * entity manager that takes part in a synchronization stays bound, because the transaction manager replaces it.
     */
    @Override
    public Runnable hideSession() {
        if (TransactionSynchronizationManager.getResource(factory) instanceof EntityManagerHolder holder
                && !holder.isSynchronizedWithTransaction()) {
            TransactionSynchronizationManager.unbindResource(factory);
            return () -> TransactionSynchronizationManager.bindResource(factory, holder);
        }
        return () -> {};
    }
}
