package io.holdfast.transaction;

import io.holdfast.client.HeldLock;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.LockRequest;
import io.holdfast.client.LockSetRequest;
import io.holdfast.client.RenewalTerms;
import io.holdfast.guard.FencingHold;
import io.holdfast.guard.FencingTable;
import io.holdfast.guard.StaleTokenException;
import io.holdfast.transaction.TransactionSource.Open;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs database transactions under locks. One call takes the lock, begins a transaction, presents the token as its
 * first statement, runs the application's code, commits, and releases the lock. Immutable and thread safe.
 *
 * <pre>{@code
 * LockedTransactions<Connection> transactions = LockedTransactions.of(client, pool);
 * transactions.run("orders/42", connection -> pay(connection, 42));
 * }</pre>
 *
 * <p>The database makes the next holder wait for the commit, and refuses an earlier holder. It needs the table that the
 * SQL of {@code holdfast guard} creates. If a call returns, its transaction has committed, even if the lock was lost
 * afterwards. The transaction is rolled back if the work throws an exception, or if the client knows before the commit
 * that the lock is lost.
 *
 * <p>A nested call joins the outer transaction if the outer call already holds all its locks. If the nested call fails,
 * the outer one cannot commit. A nested call for another lock is refused.
 *
 * @param <S> what the work gets, such as a connection
 */
public final class LockedTransactions<S> {
    private static final Logger LOG = LoggerFactory.getLogger(LockedTransactions.class);
    private static final ScopedValue<Running> RUNNING = ScopedValue.newInstance();

    /**
     * The maximum number of attempts to begin a transaction. Each conflict means that another transaction has
     * committed, so few attempts are enough.
     */
    private static final int MOST_TRIES = 20;

    private final HoldfastClient client;
    private final TransactionSource<S> source;
    private final Duration maxWait;
    private final Duration ttl;

    private LockedTransactions(HoldfastClient client, TransactionSource<S> source, Duration maxWait, Duration ttl) {
        this.client = client;
        this.source = source;
        this.maxWait = maxWait;
        this.ttl = ttl;
    }

    /**
     * Uses the connections of a pool. A call takes its connection only when it has the lock.
     *
     * @param client takes the locks
     * @param pool leads to PostgreSQL, MariaDB or SQLite
     * @return an object whose calls wait up to 30 s for their locks, which have a TTL of 10 s
     */
    public static LockedTransactions<Connection> of(HoldfastClient client, DataSource pool) {
        return from(client, new JdbcSource(pool));
    }

    /**
     * Uses the transactions of another library. For JPA, call {@code JpaTransactions.of}.
     *
     * @param <S> what the work gets
     * @param client takes the locks
     * @param source begins the transactions
     * @return as {@link #of}
     */
    public static <S> LockedTransactions<S> from(HoldfastClient client, TransactionSource<S> source) {
        return new LockedTransactions<>(client, source, Duration.ofSeconds(30), Duration.ofSeconds(10));
    }

    /**
     * Sets how long a call waits for its locks.
     *
     * @param other zero does not wait, {@link LockRequest#FOREVER} has no limit
     * @return an object with that limit
     */
    public LockedTransactions<S> withMaxWait(Duration other) {
        return new LockedTransactions<>(client, source, other, ttl);
    }

    /**
     * Sets how long a lock outlives a holder that has died.
     *
     * @param other the TTL
     * @return an object with that TTL
     */
    public LockedTransactions<S> withTtl(Duration other) {
        return new LockedTransactions<>(client, source, maxWait, other);
    }

    /**
     * The code of a transaction. It neither commits nor rolls back.
     *
     * @param <S> what it works with
     * @param <E> the application's own exception
     */
    @FunctionalInterface
    public interface Work<S, E extends Exception> {
        /**
         * Runs the code.
         *
         * @param session in the transaction
         * @throws SQLException as the database says
         * @throws E to roll back
         */
        void run(S session) throws SQLException, E;
    }

    /**
     * The code of a transaction that has a result.
     *
     * @param <S> what it works with
     * @param <T> the result
     * @param <E> the application's own exception
     */
    @FunctionalInterface
    public interface Call<S, T extends @Nullable Object, E extends Exception> {
        /**
         * Runs the code.
         *
         * @param session in the transaction
         * @return the result
         * @throws SQLException as the database says
         * @throws E to roll back
         */
        T call(S session) throws SQLException, E;
    }

    /**
     * Runs a transaction under one lock; see {@link #call(Collection, Call)}.
     *
     * @param <E> the application's own exception
     * @param name the lock
     * @param work the code
     * @throws SQLException as the database says
     * @throws InterruptedException if the thread is interrupted while it waits for the lock
     * @throws E if the work throws it
     */
    public <E extends Exception> void run(String name, Work<S, E> work) throws SQLException, InterruptedException, E {
        this.<Boolean, E>call(List.of(name), session -> {
            work.run(session);
            return true;
        });
    }

    /**
     * Runs a transaction under one lock or several, which it takes all at once.
     *
     * @param <T> the result
     * @param <E> the application's own exception
     * @param names the locks
     * @param work the code
     * @return the result of the work, after the commit
     * @throws HoldfastException.NotAcquired if a lock is not available in time
     * @throws HoldfastException.LeaseLost if a lock was lost before the commit; nothing is stored
     * @throws StaleTokenException if a later holder has committed; the work has not run
     * @throws IllegalStateException inside another transaction, or if the database lacks the table
     * @throws SQLException as the database says
     * @throws InterruptedException if the thread is interrupted while it waits for the locks
     * @throws E if the work throws it
     */
    public <T extends @Nullable Object, E extends Exception> T call(Collection<String> names, Call<S, T, E> work)
            throws SQLException, InterruptedException, E {
        if (RUNNING.isBound()) {
            return join(RUNNING.get(), resourcesOf(names), work);
        }
        source.prepare();
        HeldLock lock = take(names.stream().distinct().toArray(String[]::new));
        try {
            return transact(lock, resourcesOf(names), work);
        } finally {
            try {
                lock.close();
            } catch (HoldfastException.LeaseLost _) {
                // Ignore a loss of the lock here: the commit or rollback has already decided the outcome. The client
                // has logged the loss.
            }
        }
    }

    /**
     * Runs a transaction under a lock that the application holds, for example as a leader.
     *
     * @param <T> the result
     * @param <E> the application's own exception
     * @param hold the lock, or a {@linkplain FencingHold#unchecked bare token}
     * @param name the name of that lock
     * @param work the code
     * @return as {@link #call(Collection, Call)}
     * @throws SQLException as the database says
     * @throws E if the work throws it
     */
    public <T extends @Nullable Object, E extends Exception> T callUnder(
            FencingHold hold, String name, Call<S, T, E> work) throws SQLException, E {
        if (RUNNING.isBound()) {
            return join(RUNNING.get(), resourcesOf(List.of(name)), work);
        }
        source.prepare();
        return transact(hold, resourcesOf(List.of(name)), work);
    }

    /**
     * {@return the lock of the transaction that this thread runs, for a guard of another resource}
     *
     * @throws IllegalStateException outside of such a transaction
     */
    public static FencingHold currentLock() {
        return RUNNING.orElseThrow(() -> new IllegalStateException("this thread runs no locked transaction")).hold;
    }

    private HeldLock take(String[] names) throws InterruptedException {
        if (names.length == 1) {
            return client.locks()
                    .hold(LockRequest.of(names[0]).withMaxWait(maxWait).withTtl(ttl));
        }
        LockSetRequest request = LockSetRequest.of(names).withMaxWait(maxWait).withTtl(ttl);
        return client.locks().holdAll(request, RenewalTerms.PLAIN, (_, _) -> {});
    }

    /**
     * Returns the full names of the locks, including the namespace. Clients with and without a namespace then use the
     * same row of the fencing table for the same lock.
     */
    private List<String> resourcesOf(Collection<String> names) {
        String prefix = client.namespace().isEmpty() ? "" : client.namespace() + "/";
        return names.stream().map(it -> prefix + it).toList();
    }

    private <T extends @Nullable Object, E extends Exception> T transact(
            FencingHold hold, List<String> resources, Call<S, T, E> work) throws SQLException, E {
        Open<S> open = begin(hold, resources);
        try {
            Running running = new Running(source, open, resources, hold);
            T result = running.call(work, open.session());
            running.requireSuccess();
            open.run(FencingTable::end);
            hold.check();
            open.commit();
            return result;
        } finally {
            close(open);
        }
    }

    /**
     * Begins a transaction and presents the token. After a serialization failure or a deadlock, it retries with a new
     * transaction. That is safe, because no code of the application has run yet.
     */
    private Open<S> begin(FencingHold hold, List<String> resources) throws SQLException {
        for (int tries = 1; ; tries++) {
            Open<S> open = source.begin();
            try {
                open.run(connection -> FencingTable.begin(connection, resources, hold));
                // Check the lock again, because the statement can have waited for an earlier holder.
                hold.check();
                return open;
            } catch (Throwable e) {
                close(open);
                if (!(e instanceof SQLException error && FencingTable.isConflict(error) && tries < MOST_TRIES)) {
                    throw e;
                }
            }
        }
    }

    /**
     * Closes a transaction, and only logs an error in doing so. Such an error must neither hide an exception of the
     * work, nor make a committed transaction look failed.
     */
    private static void close(Open<?> open) {
        try {
            open.close();
        } catch (SQLException | RuntimeException e) {
            LOG.warn("Cannot close the connection of a transaction: {}", e.toString());
        }
    }

    @SuppressWarnings("unchecked") // the sources are equal, so their sessions have the same type
    private <T extends @Nullable Object, E extends Exception> T join(
            Running outer, List<String> resources, Call<S, T, E> work) throws SQLException, E {
        if (!outer.resources.containsAll(resources)) {
            throw new IllegalStateException("cannot lock " + resources + " inside the transaction of " + outer.resources
                    + ", which can have read old values. Name all locks in the outer call");
        }
        if (!outer.source.equals(source) || !outer.open.isCurrent()) {
            throw new IllegalStateException("cannot join the transaction of " + outer.resources + ", because this call"
                    + " uses another database or another transaction. Make it after the outer call");
        }
        outer.requireSuccess();
        try {
            return work.call((S) outer.open.session());
        } catch (Throwable e) {
            outer.failure = e;
            throw e;
        }
    }

    /** The transaction whose work the current thread runs. */
    private static final class Running {
        final TransactionSource<?> source;
        final Open<?> open;
        final List<String> resources;
        final FencingHold hold;

        @Nullable
        Throwable failure;

        Running(TransactionSource<?> source, Open<?> open, List<String> resources, FencingHold hold) {
            this.source = source;
            this.open = open;
            this.resources = resources;
            this.hold = hold;
        }

        /**
         * Throws an exception if a nested call has failed. This check runs before the commit, and before each further
         * nested call, which would otherwise report success for work that cannot be committed.
         */
        void requireSuccess() {
            if (failure != null) {
                throw new IllegalStateException(
                        "the transaction is rolled back, because a nested call has failed in it", failure);
            }
        }

        @SuppressWarnings("unchecked") // the work throws nothing else, but ScopedValue knows only one type of exception
        <S, T extends @Nullable Object, E extends Exception> T call(Call<S, T, E> work, S session)
                throws SQLException, E {
            try {
                return ScopedValue.where(RUNNING, this).call(() -> work.call(session));
            } catch (SQLException | RuntimeException e) {
                throw e;
            } catch (Exception e) {
                throw (E) e;
            }
        }
    }
}
