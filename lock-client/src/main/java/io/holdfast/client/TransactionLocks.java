package io.holdfast.client;

import io.holdfast.client.LockSetRequest.Want;
import io.holdfast.guard.internal.ReportingTransaction;
import io.holdfast.guard.internal.SpringTransactions;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The locks that a client holds until a Spring transaction ends. If the transaction asks for such a lock again, it gets
 * the lock without a request to the cluster, where it would wait for itself. Thread safe.
 */
final class TransactionLocks {
    private static final Logger LOG = LoggerFactory.getLogger(TransactionLocks.class);

    private final Map<Thread, Locker> lockers = new ConcurrentHashMap<>();
    private final Map<Key, TransactionHold> held = new ConcurrentHashMap<>();
    private final AtomicBoolean hasWarnedOfSpring = new AtomicBoolean();

    private record Key(String name, Thread thread) {}

    /**
     * A thread that has such locks or is taking one. The cluster sees its transactions as one, because an outer one
     * cannot end while an inner one waits. Only that thread changes this object.
     */
    private static final class Locker {
        final long transactionId = UUID.randomUUID().getLeastSignificantBits(); // never 0
        final Set<String> names = ConcurrentHashMap.newKeySet();
        boolean isTaking;
    }

    private record TransactionHold(ReportingTransaction transaction, HeldLock handle) {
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

    private static List<Key> keys(RenewedLock lock) {
        return lock.grants.stream()
                .map(it -> new Key(it.name(), Thread.currentThread()))
                .toList();
    }

    /** {@return whether a lock gives all that a request asks for} */
    static boolean covers(RenewedLock lock, List<Want> wants) {
        return wants.stream()
                .allMatch(want -> lock.grants.stream().anyMatch(it -> {
                    Mode own = it.terms().mode();
                    Mode wanted = want.terms().mode();
                    return it.name().equals(want.name())
                            && (own.equals(wanted) || (own instanceof Mode.Exclusive && wanted instanceof Mode.Shared));
                }));
    }

    static HoldfastException.NotAcquired waitsForItself(List<Want> wants) {
        return new HoldfastException.NotAcquired(
                title(wants), new Acquisition.NotGranted(Acquisition.Reason.DEADLOCK, Optional.empty()));
    }

    private static String title(List<Want> wants) {
        return wants.stream().map(Want::name).collect(Collectors.joining(", "));
    }

    /** {@return the id of the transaction for which this thread is taking a lock, or 0} */
    long idOfRequest() {
        Locker locker = lockers.get(Thread.currentThread());
        return locker != null && locker.isTaking ? locker.transactionId : 0;
    }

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
                                + " not report the end of theirs. Use LockedTransactions"));
        Optional<TransactionHold> present = heldOf(wants);
        if (present.isPresent()) {
            return present.get().requireFor(wants);
        }
        Thread thread = Thread.currentThread();
        Locker locker = lockers.computeIfAbsent(thread, it -> new Locker());
        try {
            locker.isTaking = true;
            HeldLock handle = taking.take().forTransaction();
            holdUntilEnd(new TransactionHold(transaction, handle), locker);
            return handle;
        } finally {
            locker.isTaking = false;
            removeIfUnused(thread, locker);
        }
    }

    private void holdUntilEnd(TransactionHold entry, Locker locker) {
        Thread thread = Thread.currentThread();
        RenewedLock lock = entry.handle.lock;
        List<Key> keys = keys(lock);
        for (Key key : keys) {
            held.put(key, entry);
            locker.names.add(key.name);
        }
        entry.transaction.beforeCommit(lock::requireProtection);
        entry.transaction.afterEnd(() -> {
            for (Key key : keys) {
                held.remove(key, entry);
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
    private Optional<TransactionHold> heldOf(List<Want> wants) {
        return held.isEmpty()
                ? Optional.empty()
                : wants.stream()
                        .map(it -> held.get(new Key(it.name(), Thread.currentThread())))
                        .filter(Objects::nonNull)
                        .findFirst();
    }

    /**
     * {@return the lock that the current transaction already holds, if it covers an ordinary request for a lock}
     *
     * @throws HoldfastException.NotAcquired if that lock is in the way, and does not cover the request
     */
    Optional<HeldLock> covering(List<Want> wants) {
        // A further request for permits needs further permits.
        if (wants.stream().allMatch(it -> it.terms().mode() instanceof Mode.Permits)) {
            return Optional.empty();
        }
        return heldOf(wants).map(it -> it.requireFor(wants));
    }

    /** Warns at the commit, because Spring also calls a transaction active while it reports the commit. */
    void warnIfSpringCommitsLater(Grant grant) {
        if (hasWarnedOfSpring.get() || !(grant.terms().mode() instanceof Mode.Exclusive)) {
            return;
        }
        SpringTransactions.currentUnlessReadOnly()
                .ifPresent(transaction -> transaction.beforeCommit(() -> {
                    if (hasWarnedOfSpring.compareAndSet(false, true)) {
                        LOG.warn(
                                "{} was released inside a transaction that commits only now, so a next holder without a claim can read old"
                                        + " values. Use @Locked or Locks.holdForTransaction, or commit before you release it. This warning is not repeated",
                                grant.name());
                    }
                }));
    }
}
