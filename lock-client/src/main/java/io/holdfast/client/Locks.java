package io.holdfast.client;

import com.google.errorprone.annotations.CheckReturnValue;
import io.holdfast.client.internal.lease.Watchdog;
import io.holdfast.client.spi.ClientClock;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Locks that are renewed while they are held, in other forms than {@link HoldfastClient#tryLock(String, Duration)}.
 * Thread safe.
 *
 * <p>These locks report problems as exceptions: {@link HoldfastException.NotAcquired} if the lock is not available, and
 * {@link HoldfastException.LeaseLost} when a lost lock is closed.
 */
public final class Locks {
    /** How long to search for a leader if the caller does not wait. An election takes less. */
    private static final Duration SEARCH_WITHOUT_WAIT = Duration.ofSeconds(3);

    /** A busy node can need this time for a response. */
    private static final Duration MIN_SEARCH = Duration.ofSeconds(1);

    private static final long POLL_NANOS = 5_000_000;

    private final HoldfastClient client;
    private final ClientClock clock;
    private final Watchdog watchdog;
    private final TransactionLocks transactions;
    private final ThreadHolds holds = new ThreadHolds();
    private final AtomicInteger releasing = new AtomicInteger();

    Locks(HoldfastClient client, Watchdog watchdog, TransactionLocks transactions) {
        this.transactions = transactions;
        this.client = client;
        this.clock = watchdog.clock();
        this.watchdog = watchdog;
    }

    /**
     * Returns a lock with a TTL of 10 s as a {@link java.util.concurrent.locks.Lock}.
     *
     * @param name the lock
     * @return an object that uses no resources until it is locked
     */
    public HoldfastLock lock(String name) {
        return lock(LockRequest.of(name), RenewalTerms.PLAIN, KeepAlive.NO_LISTENER);
    }

    /**
     * Returns a lock with other settings as a {@link java.util.concurrent.locks.Lock}.
     *
     * @param template name, TTL, label and terms; its owner and {@code maxWait} are not used. With a shared mode, the
     *     result is a read lock
     * @param terms until when to renew the lock; its holder is the thread that locks it
     * @param listener is told about renewals and the loss of the lock
     * @return the lock
     */
    public HoldfastLock lock(LockRequest template, RenewalTerms terms, LeaseListener listener) {
        if (template.terms().mode() instanceof Mode.Permits) {
            throw new HoldfastException.InvalidArgument(
                    "mode", "mode is " + template.terms().mode() + "; it must be exclusive or shared");
        }
        return new HoldfastLock(
                holds,
                clock,
                List.of(template.name()),
                template.terms().mode() instanceof Mode.Shared,
                maxWait -> hold(
                        template.withOwner(Owner.random()).withMaxWait(maxWait),
                        terms.withHolder(Thread.currentThread()),
                        listener,
                        search(maxWait)));
    }

    /** How long to search for a leader on behalf of a caller that waits this long for a lock. */
    private static Duration search(Duration maxWait) {
        if (maxWait.isZero()) {
            return SEARCH_WITHOUT_WAIT;
        }
        return maxWait.compareTo(MIN_SEARCH) < 0 ? MIN_SEARCH : maxWait;
    }

    /**
     * Returns a lock that either many readers or one writer can hold. New readers do not overtake a waiting writer.
     *
     * <p>A thread that holds the write lock can also take the read lock. It then keeps writing rights until it has
     * released both. A thread that holds only the read lock cannot take the write lock, because it would wait for
     * itself.
     *
     * @param name the lock; its write lock is the same as {@link #lock(String)}
     * @return both locks, each a {@link HoldfastLock}
     */
    public ReadWriteLock readWriteLock(String name) {
        HoldfastLock write = lock(name);
        HoldfastLock read = lock(LockRequest.of(name).shared(), RenewalTerms.PLAIN, KeepAlive.NO_LISTENER);
        return new ReadWriteLock() {
            @Override
            public HoldfastLock readLock() {
                return read;
            }

            @Override
            public HoldfastLock writeLock() {
                return write;
            }
        };
    }

    /**
     * Returns several locks as one: a thread gets all or none, with one token. A thread that already holds a part of
     * them in another way is refused, because it would wait for itself.
     *
     * @param names the locks, 1 to 128, each once
     * @return the lock, with a TTL of 10 s
     */
    public HoldfastLock multiLock(String... names) {
        List<String> sorted = Arrays.stream(names).sorted().distinct().toList();
        if (sorted.isEmpty() || sorted.size() < names.length) {
            throw new HoldfastException.InvalidArgument(
                    "names", "names are " + Arrays.toString(names) + "; they must be 1 to 128, each once");
        }
        if (sorted.size() == 1) {
            return lock(sorted.get(0));
        }
        return new HoldfastLock(
                holds,
                clock,
                sorted,
                false,
                maxWait -> holdAll(
                        LockSetRequest.of(sorted.toArray(String[]::new)).withMaxWait(maxWait),
                        RenewalTerms.PLAIN.withHolder(Thread.currentThread()),
                        KeepAlive.NO_LISTENER,
                        search(maxWait)));
    }

    /**
     * Returns a semaphore.
     *
     * @param name the semaphore
     * @param capacity the total number of permits, 1 to 1,000,000; all clients must use the same number
     * @return an object that uses no resources until a permit is acquired
     */
    public HoldfastSemaphore semaphore(String name, int capacity) {
        return new HoldfastSemaphore(this, name, capacity);
    }

    /**
     * Returns an election.
     *
     * @param name the election, which is also the name of its lock
     * @return an object that uses no resources until it is used
     */
    public Election election(String name) {
        return new Election(client, name);
    }

    /**
     * Takes a lock, and renews it until it is closed. As {@link HoldfastClient#tryLock(LockRequest)}, but throws an
     * exception if the lock is not available.
     *
     * @param request the lock, how long to wait for it, and the settings; its owner must be a one-shot owner
     * @return the lock
     * @throws HoldfastException.NotAcquired if the lock is not available
     * @throws HoldfastException if no leader answers in time, or the request is invalid
     * @throws InterruptedException if the thread is interrupted; the place in the queue is given up
     */
    @CheckReturnValue
    public HeldLock hold(LockRequest request) throws InterruptedException {
        return hold(request, RenewalTerms.PLAIN, KeepAlive.NO_LISTENER);
    }

    /**
     * Takes a lock, and renews it as long as the terms permit.
     *
     * @param request as in {@link #hold(LockRequest)}
     * @param terms until when to renew the lock
     * @return the lock
     * @throws HoldfastException as {@link #hold(LockRequest)}
     * @throws InterruptedException as {@link #hold(LockRequest)}
     */
    @CheckReturnValue
    public HeldLock hold(LockRequest request, RenewalTerms terms) throws InterruptedException {
        return hold(request, terms, KeepAlive.NO_LISTENER);
    }

    /**
     * Takes a lock, and renews it as long as the terms permit.
     *
     * @param request as in {@link #hold(LockRequest)}
     * @param terms until when to renew the lock
     * @param listener is told about renewals and the loss of the lock
     * @return the lock
     * @throws HoldfastException as {@link #hold(LockRequest)}
     * @throws InterruptedException as {@link #hold(LockRequest)}
     */
    @CheckReturnValue
    public HeldLock hold(LockRequest request, RenewalTerms terms, LeaseListener listener) throws InterruptedException {
        return hold(request, terms, listener, LockRequest.FOREVER);
    }

    private HeldLock hold(LockRequest request, RenewalTerms terms, LeaseListener listener, Duration search)
            throws InterruptedException {
        requireOneShot(request.owner());
        Optional<HeldLock> own = ownLock(wantsOf(request), terms, listener);
        if (own.isPresent()) {
            return own.get();
        }
        Acquisition result = client.acquire(request, search, holder -> {});
        if (result instanceof Acquisition.NotGranted no) {
            throw new HoldfastException.NotAcquired(request.name(), no);
        }
        return renewed(List.of(((Acquisition.Granted) result).grant()), terms, listener);
    }

    /**
     * Takes a lock if it is available in time.
     *
     * @return null if others hold it for longer than the request waits
     * @throws HoldfastException.NotAcquired if waiting would not help, for example because the name is a semaphore
     */
    @Nullable
    HeldLock tryHold(LockRequest request, RenewalTerms terms, LeaseListener listener) throws InterruptedException {
        requireOneShot(request.owner());
        Optional<HeldLock> own = ownLock(wantsOf(request), terms, listener);
        if (own.isPresent()) {
            return own.get();
        }
        long start = clock.nanoTime();
        Duration left = request.maxWait();
        boolean isForever = left.compareTo(LockRequest.FOREVER) >= 0;
        do {
            Acquisition result = client.acquire(request.withMaxWait(left), search(left), holder -> {});
            if (result instanceof Acquisition.Granted granted) {
                return renewed(List.of(granted.grant()), terms, listener);
            }
            Acquisition.NotGranted no = (Acquisition.NotGranted) result;
            switch (no.reason()) {
                case HELD, TIMED_OUT -> {
                    return null;
                }
                case EXPIRED -> {
                    // This process was frozen, and its place in the queue has expired. It waits again.
                    left = isForever ? left : request.maxWait().minusNanos(clock.nanoTime() - start);
                }
                default -> throw new HoldfastException.NotAcquired(request.name(), no);
            }
        } while (left.compareTo(Duration.ZERO) > 0 && request.requestId().isEmpty());
        return null;
    }

    /**
     * Takes several locks, all or none, and renews them as long as the terms permit. If one of them is lost, all are.
     *
     * @param request the locks, how long to wait for them, and the settings; its owner must be a one-shot owner
     * @param terms until when to renew the locks
     * @param listener is told about renewals and the loss of the locks, with the first of the grants
     * @return the locks
     * @throws HoldfastException as {@link #hold(LockRequest)}
     * @throws InterruptedException as {@link #hold(LockRequest)}
     */
    @CheckReturnValue
    public HeldLock holdAll(LockSetRequest request, RenewalTerms terms, LeaseListener listener)
            throws InterruptedException {
        return holdAll(request, terms, listener, LockRequest.FOREVER);
    }

    private HeldLock holdAll(LockSetRequest request, RenewalTerms terms, LeaseListener listener, Duration search)
            throws InterruptedException {
        requireOneShot(request.owner());
        Optional<HeldLock> own = ownLock(request.wants(), terms, listener);
        if (own.isPresent()) {
            return own.get();
        }
        LockSetAcquisition result = client.acquireAll(request, search, holder -> {});
        if (result instanceof LockSetAcquisition.NotGranted no) {
            String names =
                    request.wants().stream().map(LockSetRequest.Want::name).collect(Collectors.joining(", "));
            throw new HoldfastException.NotAcquired(names, no.why());
        }
        return renewed(((LockSetAcquisition.Granted) result).grant().grants(), terms, listener);
    }

    /**
     * Takes a lock until the current transaction of Spring ends, by commit or rollback. Needs no guard.
     *
     * <pre>{@code
     * // in a method with @Transactional
     * HeldLock lock = client.locks().holdForTransaction(LockRequest.of("accounts/1").withMaxWait(ofSeconds(5)));
     * }</pre>
     *
     * <p>If the transaction or its thread asks again, it gets the same lock at once, with the same token. If the lock
     * is lost, the commit fails with {@link HoldfastException.LeaseLost}, and Spring rolls back. Only a guard also
     * refuses a holder that freezes during its commit. If transactions wait for each other's locks, the call of one of
     * them fails with the reason {@link Acquisition.Reason#DEADLOCK}.
     *
     * @param request as in {@link #hold(LockRequest)}
     * @return the lock. It need not be closed; {@link HeldLock#close} only reports a loss
     * @throws IllegalStateException if this thread has no transaction of Spring. With plain JDBC or JPA, use
     *     {@code LockedTransactions}
     * @throws HoldfastException.NotAcquired if the lock is not available, or if the thread would wait for itself: an
     *     outer transaction has the lock, or this one has only a part of what the request asks for
     * @throws HoldfastException if no leader answers in time, or the request is invalid
     * @throws CancellationException if the thread is interrupted; it stays so. After a checked exception, Spring would
     *     commit
     */
    public HeldLock holdForTransaction(LockRequest request) {
        return holdForTransaction(request, RenewalTerms.PLAIN);
    }

    /**
     * As {@link #holdForTransaction(LockRequest)}, but renews the lock only as long as the terms permit.
     *
     * @param request as in {@link #hold(LockRequest)}
     * @param terms for example a longest hold time. If the transaction already has the lock, its terms do not change
     * @return the lock
     */
    public HeldLock holdForTransaction(LockRequest request, RenewalTerms terms) {
        return holdForTransaction(wantsOf(request), terms, () -> hold(request, terms));
    }

    /**
     * As {@link #holdForTransaction(LockRequest, RenewalTerms)}, for several locks, all or none.
     *
     * @param request as in {@link #holdAll}
     * @param terms until when to renew the locks
     * @return the locks
     */
    public HeldLock holdForTransaction(LockSetRequest request, RenewalTerms terms) {
        return holdForTransaction(request.wants(), terms, () -> holdAll(request, terms, KeepAlive.NO_LISTENER));
    }

    private HeldLock holdForTransaction(
            List<LockSetRequest.Want> wants, RenewalTerms terms, TransactionLocks.Taking taking) {
        try {
            return transactions.holdForTransaction(wants, () -> {
                Optional<HeldLock> entered = holds.covering(wants);
                return entered.isPresent() ? shared(entered.get(), terms, KeepAlive.NO_LISTENER) : taking.take();
            });
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CancellationException(
                    "interrupted while waiting for " + wants.get(0).name());
        }
    }

    /**
     * Waits until the threads of this process have released the locks that this client renews, or have lost them. Call
     * this before {@link HoldfastClient#close}, which releases nothing.
     *
     * @param limit how long to wait
     * @return false if some locks are still in use
     * @throws InterruptedException if the thread is interrupted
     */
    public boolean awaitReleases(Duration limit) throws InterruptedException {
        long start = clock.nanoTime();
        // In this order, because a release counts before its renewal stops.
        while (watchdog.holds().renewsLocks() || releasing.get() > 0) {
            if (Duration.ofNanos(clock.nanoTime() - start).compareTo(limit) >= 0) {
                return false;
            }
            clock.sleep(POLL_NANOS);
        }
        return true;
    }

    static List<LockSetRequest.Want> wantsOf(LockRequest request) {
        return List.of(new LockSetRequest.Want(request.name(), request.terms()));
    }

    /** {@return the lock that a transaction of the caller's thread has, so that a request would wait for itself} */
    private Optional<HeldLock> ownLock(List<LockSetRequest.Want> wants, RenewalTerms terms, LeaseListener listener) {
        return transactions.covering(wants).map(it -> shared(it, terms, listener));
    }

    private HeldLock shared(HeldLock lock, RenewalTerms terms, LeaseListener listener) {
        return lock.share(grant -> KeepAlive.startAsOne(watchdog, grant, terms, listener));
    }

    private HeldLock renewed(List<Grant> grants, RenewalTerms terms, LeaseListener listener) {
        KeepAlive keepAlive = KeepAlive.startAsOne(watchdog, grants.get(0), terms, listener);
        return new HeldLock(
                new RenewedLock(grants, keepAlive, () -> client.holds().releaseUninterruptibly(grants), releasing),
                transactions);
    }

    private static void requireOneShot(Owner owner) {
        if (!(owner instanceof Owner.OneShot)) {
            throw new HoldfastException.InvalidArgument(
                    "owner",
                    "owner is " + owner + "; it must be a one-shot owner, because a session is renewed as one");
        }
    }
}
