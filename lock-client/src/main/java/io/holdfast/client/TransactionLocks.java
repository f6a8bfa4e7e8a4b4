package io.holdfast.client;

import io.holdfast.client.LockSetRequest.Want;
import io.holdfast.client.internal.acquire.Uninterruptibly;
import io.holdfast.client.internal.lease.Watchdog;
import io.holdfast.client.spi.ClientClock;
import io.holdfast.guard.UncommittedWrites;
import io.holdfast.guard.internal.ReportingTransaction;
import io.holdfast.guard.internal.SpringTransactions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The locks of a client that last until a transaction ends. Thread safe.
 *
 * <p>A lock is <em>explicit</em> if the application has asked for that. It is <em>kept</em> if the application has
 * closed it while the transaction of a fenced write was open. A transaction of Spring gets either of them again without
 * a request, because it would wait for itself.
 */
final class TransactionLocks {
    /** After this time, a wait counts as long. The other clients have the same limits. */
    private static final Duration LONG_WAIT = Duration.ofSeconds(10);

    private static final Duration MAX_WAIT_BESIDE_KEPT = Duration.ofSeconds(20);

    /** How many names of its locks the warning about a transaction shows. */
    private static final int MOST_NAMES = 5;

    private static final Logger LOG = LoggerFactory.getLogger(TransactionLocks.class);

    /** Limits the memory and the log lines of a program that waits for many locks. */
    private static final int MOST_WARNINGS = 1_000;

    /** The kept locks of all clients, because a transaction can use several. */
    private static final Map<Key, Set<Kept>> KEPT = new ConcurrentHashMap<>();

    private static final Set<Thread> CAMPAIGNING = ConcurrentHashMap.newKeySet();

    private final ClientClock clock;
    private final Map<Thread, Locker> lockers = new ConcurrentHashMap<>();
    private final Map<Key, Explicit> explicit = new ConcurrentHashMap<>();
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
        this.clock = watchdog.clock();
    }

    private Duration since(long nanos) {
        return Duration.ofNanos(clock.nanoTime() - nanos);
    }

    private static List<Key> keys(RenewedLock lock) {
        return lock.grants.stream()
                .map(it -> new Key(it.name(), Thread.currentThread()))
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
        T ask(long transactionId, Runnable whileWaiting) throws InterruptedException;
    }

    /** Runs a request for locks. Each request of the client passes here, so that the long waits are known. */
    <T> T ask(List<Want> wants, Asking<T> asking) throws InterruptedException {
        UncommittedWrites.noticeEnds();
        for (Kept it : keptOf(wants)) {
            it.refuseOrRelease(wants, this);
        }
        Locker locker = lockers.get(Thread.currentThread());
        long start = clock.nanoTime();
        return asking.ask(
                locker != null && locker.isTaking ? locker.transactionId : 0, () -> checkWait(wants, locker, start));
    }

    /** Fails a long wait for which the transaction of a kept lock can be waiting, and warns of other long waits. */
    private void checkWait(List<Want> wants, @Nullable Locker locker, long startNanos) {
        Duration waited = since(startNanos);
        if (waited.compareTo(LONG_WAIT) < 0) {
            return;
        }
        Set<String> names = wants.stream().map(Want::name).collect(Collectors.toSet());
        if (waited.compareTo(MAX_WAIT_BESIDE_KEPT) >= 0) {
            KEPT.forEach((key, all) -> {
                for (Kept it : all) {
                    Duration age = it.age();
                    if (age.compareTo(MAX_WAIT_BESIDE_KEPT) >= 0
                            && it.lock.isValid()
                            && (names.contains(key.name)
                                    || (age.compareTo(waited) >= 0
                                            && !isIndependentOf(key.thread, locker)
                                            && it.isWanted()))) {
                        throw it.refusal(
                                wants,
                                "the call has waited for " + MAX_WAIT_BESIDE_KEPT.toSeconds()
                                        + " s while this process");
                    }
                }
            });
        }
        if (locker != null) {
            warnOfTransactionsWait(wants, locker);
        }
        lockers.values().stream()
                .flatMap(it -> it.names.stream())
                .filter(names::contains)
                .forEach(this::warnOfWaitFor);
    }

    /** {@return whether the current call is a campaign, or names a transaction that is not one of the given thread} */
    private static boolean isIndependentOf(Thread keeper, @Nullable Locker locker) {
        Thread caller = Thread.currentThread();
        return CAMPAIGNING.contains(caller) || (locker != null && locker.isTaking && !keeper.equals(caller));
    }

    /** Runs a request for the lock of an election, which is expected to wait for long. */
    static <T> T campaign(Uninterruptibly.Call<T> request) throws InterruptedException {
        CAMPAIGNING.add(Thread.currentThread());
        try {
            return request.run();
        } finally {
            CAMPAIGNING.remove(Thread.currentThread());
        }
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
        List<Key> keys = keys(lock);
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
        private final long sinceNanos = clock.nanoTime();

        Kept(RenewedLock lock, UncommittedWrites writes) {
            this.lock = lock;
            this.writes = writes;
            this.keys = keys(lock);
        }

        void start() {
            lock.keepAlive.stopInterrupts();
            for (Key key : keys) {
                KEPT.compute(key, (same, all) -> {
                    Set<Kept> more = all == null ? ConcurrentHashMap.newKeySet() : all;
                    more.add(this);
                    return more;
                });
            }
            writes.afterTransactions(this::release);
        }

        Duration age() {
            return since(sinceNanos);
        }

        /** Without a waiter for the kept lock, a wait for another one is part of no cycle. */
        boolean isWanted() {
            try {
                return lock.hasWaiters.run();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt(); // the next request of the wait ends with it
                return false;
            } catch (HoldfastException e) {
                return false; // the wait asks again
            }
        }

        boolean isFor(List<Want> wants, TransactionLocks client) {
            return client == TransactionLocks.this
                    && covers(lock, wants)
                    && writes.areReported()
                    && transaction.equals(SpringTransactions.current())
                    && lock.isValid();
        }

        /**
         * The thread that has kept the lock would wait for itself, unless its transaction has just ended. Another
         * client can belong to another cluster, so its call may wait.
         */
        void refuseOrRelease(List<Want> wants, TransactionLocks client) {
            if (!writes.isOpen() || !lock.isValid()) {
                release();
            } else if (client == TransactionLocks.this) {
                throw refusal(wants, "this thread");
            }
        }

        HoldfastException.NotAcquired refusal(List<Want> wants, String subject) {
            return new HoldfastException.NotAcquired(
                    title(wants) + " was not granted: " + subject + " keeps "
                            + lock.first().name()
                            + " for the open transaction of a guarded write, which may wait for the call. Commit inside"
                            + " the lock, or take it with Locks.holdForTransaction",
                    Acquisition.Reason.DEADLOCK);
        }

        /** Also waits for a release that another thread has begun. */
        private synchronized void release() {
            try {
                if (isOver.compareAndSet(false, true)) {
                    lock.leave(false);
                }
            } finally {
                forget();
            }
        }

        /** {@return whether the caller is now responsible for the lock} */
        boolean end() {
            forget();
            return isOver.compareAndSet(false, true);
        }

        private void forget() {
            for (Key key : keys) {
                KEPT.computeIfPresent(key, (same, all) -> {
                    all.remove(this);
                    return all.isEmpty() ? null : all;
                });
            }
        }
    }

    /**
     * Handles a lock that is held, and that its last user closes.
     *
     * @return whether the lock is kept; otherwise the caller releases it
     */
    boolean keep(RenewedLock lock, UncommittedWrites writes) {
        if (!writes.isOpen()) {
            warnIfSpringCommitsLater(lock.first());
            return false;
        }
        new Kept(lock, writes).start();
        return true;
    }

    /** An asynchronous call finds none, because its work can have another transaction. */
    private static List<Kept> keptOf(List<Want> wants) {
        if (KEPT.isEmpty()) {
            return List.of();
        }
        return wants.stream()
                .flatMap(it -> KEPT.getOrDefault(new Key(it.name(), Thread.currentThread()), Set.of()).stream())
                .toList();
    }

    /**
     * {@return the lock that is kept for the transaction of the current thread, if it covers the request}
     *
     * @param renew renews the grants under the terms of the new request
     */
    Optional<HeldLock> takeBack(List<Want> wants, Function<List<Grant>, HeldLock> renew) {
        for (Kept it : keptOf(wants)) {
            if (it.isFor(wants, this) && it.end()) {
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
        if (since(minuteStartNanos).toMinutes() >= 1 || warnedWaits.isEmpty()) {
            warnedWaits.clear();
            minuteStartNanos = clock.nanoTime();
        }
        return warnedWaits.size() < MOST_WARNINGS && warnedWaits.add(wait);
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
                                        + " values. Take it with Locks.holdForTransaction, or commit before you release it. This warning is not repeated",
                                grant.name());
                    }
                }));
    }
}
