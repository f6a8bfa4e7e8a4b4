package io.holdfast.client;

import io.holdfast.client.LockSetRequest.Want;
import io.holdfast.client.internal.lease.Watchdog;
import io.holdfast.guard.UncommittedWrites;
import io.holdfast.guard.internal.ReportingTransaction;
import io.holdfast.guard.internal.SpringTransactions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The locks of a client that last until a transaction ends. Thread safe.
 *
 * <p>A lock is <em>explicit</em> if the application has asked for that. It is <em>kept</em> if the application has
 * closed it while the transaction of a fenced write was open. The thread of the transaction gets either of them without
 * a request, because it would wait for itself.
 */
final class TransactionLocks {
    /** How long a lock is kept after the application has closed it. The other clients have the same limit. */
    static final Duration KEEP_LIMIT = Duration.ofSeconds(10);

    private static final Logger LOG = LoggerFactory.getLogger(TransactionLocks.class);

    private static final String REMEDY = "Take it with Locks.holdForTransaction, or commit before you release the lock";

    /** Limits the memory and the log lines of a program that has a resource for each row. */
    private static final int MOST_WARNINGS = 1_000;

    /** The thread that has started the asynchronous call which the current thread runs. */
    private static final ThreadLocal<Thread> CALLER = new ThreadLocal<>();

    private final Watchdog watchdog;
    private final Map<Key, Explicit> explicit = new ConcurrentHashMap<>();
    private final Map<Key, Kept> kept = new ConcurrentHashMap<>();
    private final Set<String> warnedResources = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean hasWarnedOfSpring = new AtomicBoolean();

    private record Key(String name, Thread thread) {}

    private record Explicit(ReportingTransaction transaction, HeldLock handle) {
        /** {@return the lock, if it is held and covers a further request of the current transaction} */
        HeldLock requireFor(List<Want> wants) {
            // An inner transaction would not see what the outer one has written under the lock.
            if (!SpringTransactions.current().equals(Optional.of(transaction)) || !covers(handle.lock, wants)) {
                throw waitsForItself(wants);
            }
            handle.check();
            return handle;
        }
    }

    TransactionLocks(Watchdog watchdog) {
        this.watchdog = watchdog;
    }

    /** {@return a call that asks for locks on behalf of the current thread, in whichever thread it runs} */
    static <T> Callable<T> onBehalfOfThisThread(Callable<T> call) {
        Thread caller = Thread.currentThread();
        return () -> {
            CALLER.set(caller);
            try {
                return call.call();
            } finally {
                CALLER.remove();
            }
        };
    }

    private static List<Key> keys(RenewedLock lock, Set<Thread> threads) {
        return threads.stream()
                .flatMap(thread -> lock.grants.stream().map(it -> new Key(it.name(), thread)))
                .toList();
    }

    /** {@return whether a lock gives all that a request asks for} */
    static boolean covers(RenewedLock lock, List<Want> wants) {
        return wants.stream()
                .allMatch(want -> lock.grants.stream().anyMatch(it -> {
                    Mode held = it.terms().mode();
                    Mode wanted = want.terms().mode();
                    return it.name().equals(want.name())
                            && (held.equals(wanted)
                                    || (held instanceof Mode.Exclusive && wanted instanceof Mode.Shared));
                }));
    }

    static HoldfastException.NotAcquired waitsForItself(List<Want> wants) {
        return new HoldfastException.NotAcquired(
                wants.stream().map(Want::name).collect(Collectors.joining(", ")),
                new Acquisition.NotGranted(Acquisition.Reason.DEADLOCK, Optional.empty()));
    }

    // ---- explicit locks

    /** Takes a lock for the application. */
    interface Taking {
        HeldLock take() throws InterruptedException;
    }

    /** {@return the lock of the current transaction; it is taken if the transaction does not have it yet} */
    HeldLock holdForTransaction(List<Want> wants, Taking taking) throws InterruptedException {
        ReportingTransaction transaction = SpringTransactions.current()
                .filter(ReportingTransaction::isOpen)
                .orElseThrow(() ->
                        new IllegalStateException("cannot hold " + wants.get(0).name()
                                + " for a transaction: this thread has no open transaction of Spring, and other libraries do"
                                + " not report the end of theirs. Use Locks.hold, and commit inside the lock"));
        Optional<Explicit> present = explicitOf(wants);
        if (present.isPresent()) {
            return present.get().requireFor(wants);
        }
        HeldLock handle = taking.take().forTransaction();
        Explicit entry = new Explicit(transaction, handle);
        List<Key> keys = keys(handle.lock, Set.of(Thread.currentThread()));
        keys.forEach(key -> explicit.put(key, entry));
        transaction.beforeCommit(handle.lock::requireProtection);
        transaction.afterEnd(() -> {
            keys.forEach(key -> explicit.remove(key, entry));
            handle.leave(false);
        });
        return handle;
    }

    /** An asynchronous call finds none, so it waits for the end of the transaction. */
    private Optional<Explicit> explicitOf(List<Want> wants) {
        return explicit.isEmpty()
                ? Optional.empty()
                : wants.stream()
                        .map(it -> explicit.get(new Key(it.name(), Thread.currentThread())))
                        .filter(Objects::nonNull)
                        .findFirst();
    }

    /**
     * {@return the explicit lock of the current thread, for a block that asks for it in the usual way}
     *
     * @throws HoldfastException.NotAcquired if that lock is in the way, and does not cover the request
     */
    Optional<HeldLock> covering(List<Want> wants) {
        // A further request for permits needs further permits.
        if (wants.stream().allMatch(it -> it.terms().mode() instanceof Mode.Permits)) {
            return Optional.empty();
        }
        return explicitOf(wants).map(it -> it.requireFor(wants));
    }

    // ---- kept locks

    /** A lock that stays renewed until its fenced writes are committed or rolled back. */
    private final class Kept {
        final RenewedLock lock;
        final UncommittedWrites writes;
        private final List<Key> keys;
        // An inner transaction would not see what this one has written under the lock.
        private final Optional<ReportingTransaction> transaction = SpringTransactions.current();
        private final AtomicBoolean isOver = new AtomicBoolean();
        private volatile Runnable cancelLimit = () -> {};

        Kept(RenewedLock lock, UncommittedWrites writes, Set<Thread> threads) {
            this.lock = lock;
            this.writes = writes;
            this.keys = keys(lock, threads);
        }

        void start() {
            lock.keepAlive.stopInterrupts();
            keys.forEach(key -> kept.putIfAbsent(key, this));
            String late = "it was closed " + KEEP_LIMIT.toSeconds() + " s ago";
            cancelLimit = watchdog.agenda()
                    .after(KEEP_LIMIT.toNanos(), () -> watchdog.reports().start(() -> releaseEarly(late)));
            writes.afterTransactions(() -> {
                if (end()) {
                    warnIfUncommitted(lock.first().name(), writes);
                    lock.leave(false);
                }
            });
        }

        boolean isFor(List<Want> wants, Duration ttl) {
            Set<Want> held = lock.grants.stream()
                    .map(it -> new Want(it.name(), it.terms()))
                    .collect(Collectors.toSet());
            return held.equals(Set.copyOf(wants))
                    && lock.first().ttl().compareTo(ttl) >= 0
                    && transaction.equals(SpringTransactions.current())
                    && lock.isValid()
                    && lock.grants.stream().allMatch(it -> it.notice().isEmpty());
        }

        void releaseEarly(String why) {
            if (end()) {
                LOG.warn(
                        "{} is released while the transaction of its fenced write is still open, because {}. {}",
                        lock.first().name(),
                        why,
                        REMEDY);
                lock.leave(false);
            }
        }

        /** {@return whether the caller is now responsible for the lock} */
        boolean end() {
            keys.forEach(key -> kept.remove(key, this));
            cancelLimit.run();
            return isOver.compareAndSet(false, true);
        }
    }

    /**
     * Handles a lock that is held, and that its last user closes. Warns if it is about to be released too early.
     *
     * @return whether the lock is kept; otherwise the caller releases it
     */
    boolean keep(RenewedLock lock, UncommittedWrites writes) {
        Set<Thread> threads = writes.reportingThreads();
        if (threads.isEmpty()) {
            warnIfUncommitted(lock.first().name(), writes);
            warnIfSpringCommitsLater(lock.first());
            return false;
        }
        new Kept(lock, writes, threads).start();
        return true;
    }

    private List<Kept> keptOf(List<Want> wants, Thread caller) {
        if (kept.isEmpty()) {
            return List.of();
        }

        return wants.stream()
                .map(it -> kept.get(new Key(it.name(), caller)))
                .filter(Objects::nonNull)
                .toList();
    }

    /**
     * {@return the kept lock of the current thread, if it is what the request asks for}. An asynchronous call finds
     * none, because its work can have another transaction.
     *
     * @param renew renews the grants under the terms of the new request
     */
    Optional<HeldLock> takeBack(List<Want> wants, Duration ttl, Function<List<Grant>, HeldLock> renew) {
        for (Kept it : keptOf(wants, Thread.currentThread())) {
            if (it.isFor(wants, ttl) && it.end()) {
                HeldLock next = renew.apply(Grant.forNextBlock(it.lock.grants, it.writes));
                it.lock.keepAlive.close();
                return Optional.of(next);
            }
        }
        return Optional.empty();
    }

    /** Releases the kept locks of the caller's thread for which its request to the cluster would wait. */
    void releaseBefore(List<Want> wants) {
        keptOf(wants, Objects.requireNonNullElse(CALLER.get(), Thread.currentThread()))
                .forEach(it -> it.releaseEarly(
                        "the thread of that transaction asks for it in another form or transaction, or the"
                                + " lock is lost or being revoked"));
    }

    // ---- warnings

    /** Warns, once for each table or resource, if a lock is about to be released before the commit of its writes. */
    void warnIfUncommitted(String name, UncommittedWrites writes) {
        for (String resource : writes.openResources()) {
            if (warnedResources.size() < MOST_WARNINGS && warnedResources.add(resource)) {
                LOG.warn(
                        "{} is released, but the transaction of its fenced write to {} is still open, so the next"
                                + " holder can read old values. Commit before you release the lock",
                        name,
                        resource);
            }
        }
    }

    /** Warns at the commit, because Spring also calls a transaction active while it reports the commit. */
    private void warnIfSpringCommitsLater(Grant grant) {
        if (hasWarnedOfSpring.get() || !(grant.terms().mode() instanceof Mode.Exclusive)) {
            return;
        }
        SpringTransactions.currentUnlessReadOnly()
                .ifPresent(transaction -> transaction.beforeCommit(() -> {
                    if (hasWarnedOfSpring.compareAndSet(false, true)) {
                        LOG.warn(
                                "{} was released inside a transaction that commits only now, so the next holder can read old"
                                        + " values. {}. This warning is not repeated",
                                grant.name(),
                                REMEDY);
                    }
                }));
    }
}
