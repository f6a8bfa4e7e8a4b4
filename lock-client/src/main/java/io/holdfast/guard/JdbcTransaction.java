package io.holdfast.guard;

import io.holdfast.guard.internal.OpenTransaction;
import io.holdfast.guard.internal.ReportingTransaction;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * A transaction whose end is not reported, so that the driver must be asked. JDBC permits no check before the commit.
 * So a thread repeats the checks while the transaction is open, and ends the connection if one fails. Thread safe.
 */
final class JdbcTransaction implements OpenTransaction {
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    /** A driver refuses further calls at once, but may then need the network to end a running statement. */
    private static final long MAX_ABORT_WAIT_MILLIS = 500;

    /** The newest transaction of each connection of a driver, until its end is noticed. */
    private static final Map<Object, JdbcTransaction> OPEN = Collections.synchronizedMap(new IdentityHashMap<>());

    private static final Executor THREADS = Executors.newCachedThreadPool(work -> {
        Thread thread = new Thread(work, "holdfast-commit");
        thread.setDaemon(true);
        return thread;
    });

    private final Connection connection;
    private final SqlDialect dialect;
    private final String id;
    private final ReportingTransaction callbacks = new ReportingTransaction();
    private volatile Thread writer = Thread.currentThread();
    private volatile @Nullable Thread watcher;

    // Once set, a later transaction of the connection is no longer taken for this one.
    private volatile boolean isOver;

    private JdbcTransaction(Connection connection, SqlDialect dialect, String id) {
        this.connection = connection;
        this.dialect = dialect;
        this.id = id;
    }

    /**
     * {@return the open transaction of a connection; the same object for each write}
     *
     * @param id the result of {@link SqlDialect#mark}
     */
    static JdbcTransaction of(Connection connection, SqlDialect dialect, String id) {
        Object key = SqlDialect.unwrap(connection).orElse(connection);
        JdbcTransaction earlier = OPEN.get(key);
        if (earlier != null && dialect.isSameTransaction(earlier.id, id) && earlier.isOpen(false)) {
            earlier.writer = Thread.currentThread();
            return earlier;
        }
        if (earlier != null) {
            earlier.end();
        }
        // A container can close its handle before it commits. Only PostgreSQL's mark tells that from the next user.
        Connection watched = dialect == SqlDialect.POSTGRESQL && key instanceof Connection own ? own : connection;
        JdbcTransaction begun = new JdbcTransaction(watched, dialect, id);
        OPEN.put(key, begun);
        THREADS.execute(() -> begun.watch(key));
        return begun;
    }

    /** Notices the ends that only the current thread can see. */
    static void noticeEnds() {
        List<JdbcTransaction> all;
        synchronized (OPEN) {
            all = List.copyOf(OPEN.values());
        }
        for (JdbcTransaction it : all) {
            if (it.writer.equals(Thread.currentThread())) {
                var unused = it.isOpen();
            }
        }
    }

    private void watch(Object key) {
        watcher = Thread.currentThread();
        while (isOpen(false)) {
            LockSupport.parkNanos(POLL_NANOS);
            if (mustAbort()) {
                abort();
            }
        }
        watcher = null;
        OPEN.remove(key, this);
        callbacks.end();
    }

    private void end() {
        isOver = true;
        LockSupport.unpark(watcher);
    }

    @Override
    public boolean isOpen() {
        // A query from another thread would disturb the statements of the application.
        return isOpen(writer.equals(Thread.currentThread()));
    }

    private boolean isOpen(boolean mayQuery) {
        if (!isOver && (isClosed() || !dialect.hasBegun(connection) || isReplaced(mayQuery))) {
            end();
        }
        return !isOver;
    }

    private boolean isClosed() {
        try {
            return connection.isClosed();
        } catch (SQLException e) {
            return true;
        }
    }

    private boolean isReplaced(boolean mayQuery) {
        try {
            return (mayQuery || dialect != SqlDialect.MYSQL)
                    && dialect.transactionId(connection)
                            .filter(it -> !dialect.isSameTransaction(id, it))
                            .isPresent();
        } catch (SQLException e) {
            return isClosed(); // otherwise the connection is busy, for example with a streamed result
        }
    }

    @Override
    public boolean hasEnded() {
        return isOver;
    }

    @Override
    public void afterEnd(Runnable action) {
        if (isOpen()) {
            callbacks.afterEnd(action);
        } else {
            action.run();
        }
    }

    @Override
    public void beforeCommit(Runnable check) {
        callbacks.beforeCommit(check);
    }

    /** Runs the checks now. If one fails, the connection refuses the commit when this method returns. */
    void preventUnprotectedCommit() {
        if (isOpen() && mustAbort()) {
            CompletableFuture.runAsync(this::abort, THREADS)
                    .completeOnTimeout(null, MAX_ABORT_WAIT_MILLIS, TimeUnit.MILLISECONDS)
                    .join();
        }
    }

    private boolean mustAbort() {
        try {
            callbacks.commitBegins();
            return false;
        } catch (RuntimeException lost) {
            return isOpen(false); // after the checks, because a lock can be released as soon as the transaction ends
        }
    }

    /** After a mere rollback, the application would commit its later statements without an error. */
    private void abort() {
        try {
            connection.abort(Runnable::run);
        } catch (SQLException e) {
            // The connection has just ended.
        }
    }
}
