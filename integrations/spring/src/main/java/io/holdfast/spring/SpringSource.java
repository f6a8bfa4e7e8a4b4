package io.holdfast.spring;

import io.holdfast.transaction.TransactionSource;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.ResourceTransactionManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/** Begins the transactions of {@link Locked} with a transaction manager for JDBC or JPA. */
final class SpringSource implements TransactionSource<TransactionStatus> {
    private static final boolean HAS_JPA = ClassUtils.isPresent(
            "org.springframework.orm.jpa.EntityManagerHolder", SpringSource.class.getClassLoader());

    private final PlatformTransactionManager manager;
    private final DefaultTransactionDefinition definition = new DefaultTransactionDefinition();
    private final boolean joinsOpen;
    private final Resource resource;

    /** What a transaction manager manages. */
    interface Resource {
        /** Runs statements in the current transaction. */
        void run(Statements statements) throws SQLException;

        /** Frees a connection that the thread has outside of a transaction. */
        default void freeConnection() {}

        /** Hides the session that the thread has outside of a transaction. The result shows it again. */
        default Runnable hideSession() {
            return () -> {};
        }
    }

    /**
     * Creates a source.
     *
     * @param given has the isolation and the timeout
     * @param joinsOpen whether to run inside an open transaction, which only a test may do
     */
    SpringSource(PlatformTransactionManager manager, @Nullable TransactionDefinition given, boolean joinsOpen) {
        this.manager = manager;
        this.joinsOpen = joinsOpen;
        if (given != null) {
            definition.setIsolationLevel(given.getIsolationLevel());
            definition.setTimeout(given.getTimeout());
        }
        Object factory = manager instanceof ResourceTransactionManager it ? it.getResourceFactory() : manager;
        if (factory instanceof DataSource pool) {
            resource = statements -> statements.run(DataSourceUtils.getConnection(pool));
        } else if (HAS_JPA && JpaResource.isFactory(factory)) {
            resource = JpaResource.of(factory);
        } else {
            throw new IllegalStateException("@Locked needs the transaction manager of a DataSource or of JPA, but the"
                    + " application has a " + manager.getClass().getName());
        }
    }

    @Override
    public void prepare() {
        if (!TransactionSynchronizationManager.isActualTransactionActive()) {
            resource.freeConnection();
        } else if (!joinsOpen) {
            throw new IllegalStateException("no lock was taken, because the method with @Locked was called inside the"
                    + " transaction " + TransactionSynchronizationManager.getCurrentTransactionName()
                    + ", which can have read old values. Move @Locked to the method that begins the transaction. In a"
                    + " test that rolls back, set holdfast.locked.join-test-transaction=true");
        }
    }

    @Override
    public Open<TransactionStatus> begin() {
        Runnable showSession =
                TransactionSynchronizationManager.isActualTransactionActive() ? () -> {} : resource.hideSession();
        try {
            Managed open = new Managed(manager.getTransaction(definition), showSession);
            TransactionSynchronizationManager.registerSynchronization(open);
            return open;
        } catch (RuntimeException e) {
            showSession.run();
            throw e;
        }
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof SpringSource it && manager.equals(it.manager);
    }

    @Override
    public int hashCode() {
        return manager.hashCode();
    }

    private final class Managed implements Open<TransactionStatus>, TransactionSynchronization {
        private final TransactionStatus status;
        private final Runnable showSession;
        private boolean isSuspended;

        Managed(TransactionStatus status, Runnable showSession) {
            this.status = status;
            this.showSession = showSession;
        }

        @Override
        public TransactionStatus session() {
            return status;
        }

        @Override
        public void run(Statements statements) throws SQLException {
            if (!status.isRollbackOnly()) { // otherwise the commit reports the rollback
                status.flush(); // this translates the exceptions of JPA, as a commit does
                resource.run(statements);
            }
        }

        @Override
        public void suspend() {
            isSuspended = true;
        }

        @Override
        public void resume() {
            isSuspended = false;
        }

        @Override
        public boolean isCurrent() {
            return !isSuspended;
        }

        @Override
        public void commit() {
            manager.commit(status);
        }

        @Override
        public void close() {
            try {
                if (!status.isCompleted()) {
                    manager.rollback(status);
                }
            } finally {
                showSession.run();
            }
        }
    }
}
