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

/** The entity managers of one factory. With {@code open-in-view}, a request has one before its transaction begins. */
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
     * After a look-up, the session of a request keeps its connection. Waiting requests would then take the whole pool,
     * and the holder of the lock would get no connection. The session takes another one when it needs it.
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

    /** The transaction manager itself replaces an entity manager that takes part in a synchronization. */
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
