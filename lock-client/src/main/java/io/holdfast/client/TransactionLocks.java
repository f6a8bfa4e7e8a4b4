package io.holdfast.client;

import io.holdfast.client.LockSetRequest.Want;
import io.holdfast.client.internal.lease.Watchdog;
import io.holdfast.guard.UncommittedWrites;
import io.holdfast.guard.internal.ReportingTransaction;
import io.holdfast.guard.internal.SpringTransactions;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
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
    /** How long another thread waits for a kept lock. The transaction can be waiting for that thread. */
    private static final Duration WAIT_OF_OTHER_THREAD = Duration.ofMinutes(2);

    /** How many names of its locks the warning about a transaction shows. */
    private static final int MOST_NAMES = 5;

    private static final Logger LOG = LoggerFactory.getLogger(TransactionLocks.class);

    private static final String REMEDY = "Take it with Locks.holdForTransaction, or commit before you release the lock";

    /** Limits the memory and the log lines of a program that has a resource for each row. */
    private static final int MOST_WARNINGS = 1_000;

    /** The thread that has started the asynchronous call which the current thread runs. */
    private static final ThreadLocal<Thread> CALLER = new ThreadLocal<>();

    private final WaitingCalls waits;
    private final Map<Thread, Locker> lockers = new ConcurrentHashMap<>();
    private final Map<Key, Explicit> explicit = new ConcurrentHashMap<>();
    private final Map<Key, Kept> kept = new ConcurrentHashMap<>();
    private final Set<String> warnedResources = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean hasWarnedOfSpring = new AtomicBoolean();
    private final Set<String> warnedWaits = ConcurrentHashMap.newKeySet();
    private volatile long minuteStartNanos;

    private record Key(String name, Thread thread) {}

    /**
     * A thread that has explicit locks or is taking one. The cluster sees its transactions as one, because an outer one
     * cannot end while an inner one waits. Only that thread changes this object.
     */
    private static final class Locker {
        final long transactionId = UUID.randomUUID().getLeastSignificantBits(); // never 0
        final Set<String> names = ConcurrentHashMap.newKeySet();
        boolean isTaking;
    }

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
        this.waits = new WaitingCalls(watchdog, () -> !lockers.isEmpty() || !kept.isEmpty(), this::check);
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
                title(wants), new Acquisition.NotGranted(Acquisition.Reason.DEADLOCK, Optional.empty()));
    }

    private static String title(List<Want> wants) {
        return wants.stream().map(Want::name).collect(Collectors.joining(", "));
    }

    // ---- requests

    /** Asks the cluster for locks. The id is that of the transaction that will hold them, or 0. */
    interface Asking<T> {
        T ask(long transactionId) throws InterruptedException;
    }

    /** Runs a request for locks. Each request of the client passes here, so that the long waits are known. */
    <T> T ask(List<Want> wants, Asking<T> asking) throws InterruptedException {
        Thread caller = Objects.requireNonNullElse(CALLER.get(), Thread.currentThread());
        keptOf(wants, caller)
                .forEach(it -> it.releaseEarly(
                        "the thread of that transaction asks for it in another form or transaction, or the"
                                + " lock is lost or being revoked"));
        Locker locker = lockers.get(Thread.currentThread());
        WaitingCalls.Call call = waits.begin(wants, caller);
        try (call) {
            return asking.ask(locker != null && locker.isTaking ? locker.transactionId : 0);
        }
    }

    /** Ends the kept locks that a transaction may be waiting for, and warns of the other waits that may never end. */
    private void check(List<WaitingCalls.Call> longWaits) {
        Set<Thread> threads = new HashSet<>();
        Map<String, Duration> forName = new HashMap<>();
        for (WaitingCalls.Call call : longWaits) {
            threads.add(call.caller);
            call.wants.forEach(it -> forName.merge(it.name(), call.waited(), TransactionLocks::longer));
            Locker locker = call.isAsynchronous ? null : lockers.get(call.caller);
            if (locker != null) {
                warnOfTransactionsWait(call.wants, locker);
            }
        }
        new HashSet<>(kept.values()).forEach(it -> it.endIfInTheWay(threads, forName));
        if (!forName.isEmpty()) {
            lockers.values().stream()
                    .flatMap(it -> it.names.stream())
                    .filter(forName::containsKey)
                    .forEach(this::warnOfWaitFor);
        }
    }

    private static Duration longer(Duration one, Duration other) {
        return one.compareTo(other) >= 0 ? one : other;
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
        Thread thread = Thread.currentThread();
        Locker locker = lockers.computeIfAbsent(thread, it -> new Locker());
        try {
            locker.isTaking = true;
            waits.watch();
            HeldLock handle = taking.take().forTransaction();
            holdUntilEnd(new Explicit(transaction, handle), locker);
            return handle;
        } finally {
            locker.isTaking = false;
            removeIfUnused(thread, locker);
        }
    }

    private void holdUntilEnd(Explicit entry, Locker locker) {
        Thread thread = Thread.currentThread();
        RenewedLock lock = entry.handle.lock;
        List<Key> keys = keys(lock, Set.of(thread));
        for (Key key : keys) {
            explicit.put(key, entry);
            locker.names.add(key.name);
        }
        entry.transaction.beforeCommit(lock::requireProtection);
        entry.transaction.afterEnd(() -> {
            for (Key key : keys) {
                explicit.remove(key, entry);
                locker.names.remove(key.name);
            }
            removeIfUnused(thread, locker);
            entry.handle.leave(false);
        });
    }

    private void removeIfUnused(Thread thread, Locker locker) {
        if (locker.names.isEmpty()) {
            lockers.remove(thread, locker);
        }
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
        private final AtomicBoolean hasReportedLoss = new AtomicBoolean();
        private final Set<Thread> threads;
        private final long sinceNanos = waits.nanoTime();
        private volatile boolean hasWarned;

        Kept(RenewedLock lock, UncommittedWrites writes, Set<Thread> threads) {
            this.lock = lock;
            this.writes = writes;
            this.threads = threads;
            this.keys = keys(lock, threads);
        }

        void start() {
            lock.keepAlive.stopInterrupts();
            keys.forEach(key -> kept.putIfAbsent(key, this));
            waits.watch();
            var unused = lock.keepAlive.lostFuture().thenAccept(loss -> reportLoss());
            writes.afterTransactions(() -> {
                if (!lock.isValid()) {
                    reportLoss(); // this process may have been frozen until now
                }
                if (end()) {
                    warnIfUncommitted(lock.first().name(), writes);
                    lock.leave(false);
                }
            });
        }

        private void reportLoss() {
            if (!isOver.get() && hasReportedLoss.compareAndSet(false, true)) {
                LOG.error(
                        "{} was lost before the transaction of its fenced write ended, so the next holder can read old"
                                + " values. {}",
                        lock.first().name(),
                        REMEDY);
            }
        }

        /**
         * Releases the lock if its transaction may be waiting for it.
         *
         * @param waiting the threads that have waited long
         * @param forName the longest of those waits for each name
         */
        void endIfInTheWay(Set<Thread> waiting, Map<String, Duration> forName) {
            Duration age = waits.since(sinceNanos);
            if (age.compareTo(WaitingCalls.LONG_WAIT) < 0) {
                return;
            }
            Duration waited = keys.stream()
                    .map(it -> forName.getOrDefault(it.name, Duration.ZERO))
                    .reduce(Duration.ZERO, TransactionLocks::longer);
            if (writes.hasOnlyMissingRows()) {
                releaseEarly("the guard has found no row, and the lock was closed 10 s ago");
            } else if (threads.stream().anyMatch(waiting::contains)) {
                releaseEarly("the thread of that transaction has waited for another lock for 10 s");
            } else if (waited.compareTo(WAIT_OF_OTHER_THREAD) >= 0 && age.compareTo(WAIT_OF_OTHER_THREAD) >= 0) {
                releaseEarly("another thread of this client has waited for it for two minutes");
            } else if (!waited.isZero() && !hasWarned) {
                hasWarned = true;
                LOG.warn(
                        "A thread has waited for {} for 10 s. The lock is closed, but this client keeps it until the"
                                + " transaction of its fenced write ends, or until the thread has waited for two"
                                + " minutes. {}",
                        lock.first().name(),
                        REMEDY);
            }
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

    // ---- warnings

    /** The cluster cannot see a cycle that passes through a row lock. */
    private void warnOfTransactionsWait(List<Want> wants, Locker locker) {
        if (isFirstInMinute("by a transaction " + title(wants))) {
            String held = locker.names.stream().limit(MOST_NAMES).collect(Collectors.joining(", "));
            LOG.warn(
                    "A transaction{} has waited for {} for 10 s. If the holder of that lock waits for a row of this"
                            + " transaction, neither can continue. Take all locks before the first statement",
                    held.isEmpty() ? "" : " that holds " + held,
                    title(wants));
        }
    }

    private void warnOfWaitFor(String name) {
        if (isFirstInMinute("for a transaction " + name)) {
            LOG.warn(
                    "A call has waited for {} for 10 s, which this client holds until a transaction ends. If that"
                            + " transaction waits for the call, neither can continue. Make the call in the thread of"
                            + " the transaction, or after its end",
                    name);
        }
    }

    private boolean isFirstInMinute(String wait) {
        if (waits.since(minuteStartNanos).toMinutes() >= 1 || warnedWaits.isEmpty()) {
            warnedWaits.clear();
            minuteStartNanos = waits.nanoTime();
        }
        return warnedWaits.size() < MOST_WARNINGS && warnedWaits.add(wait);
    }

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
