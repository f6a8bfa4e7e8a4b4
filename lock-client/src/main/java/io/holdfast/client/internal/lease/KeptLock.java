package io.holdfast.client.internal.lease;

import io.holdfast.guard.UncommittedWrites;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A lock that the application has closed, and that stays renewed until its fenced writes are committed or rolled back.
 * Thread safe.
 *
 * <p>The thread of such a transaction must not wait for a lock forever, because the kept lock can be the cause. So the
 * lock is released early if that thread asks for it again, or waits for another lock for longer than its TTL.
 */
public final class KeptLock {
    private static final Logger LOG = LoggerFactory.getLogger(KeptLock.class);

    /** Limits the memory and the log lines of a program that has a resource for each row. */
    private static final int MOST_WARNINGS = 1_000;

    private static final Set<String> WARNED = ConcurrentHashMap.newKeySet();

    /** The kept locks of all clients, because a thread can use several clients of one cluster. */
    private static final Map<Thread, Set<KeptLock>> BY_THREAD = new ConcurrentHashMap<>();

    /** The thread that has started the asynchronous call which the current thread runs. */
    private static final ThreadLocal<Thread> CALLER = new ThreadLocal<>();

    private final LocalHold first;
    private final List<String> names;
    private final Duration ttl;
    private final Set<Thread> threads;
    private final Runnable release;
    private final AtomicBoolean isReleased = new AtomicBoolean();

    // When the threads first asked for locks that they have not got yet. So a loop of short waits counts as one wait.
    private final Map<List<String>, Long> waitingSinceNanos = new ConcurrentHashMap<>();

    private KeptLock(List<LocalHold> holds, Set<Thread> threads, Runnable release) {
        this.first = holds.get(0);
        this.names = holds.stream().map(LocalHold::name).toList();
        this.ttl = first.lease.ttl();
        this.threads = threads;
        this.release = release;
    }

    /**
     * Keeps a lock until the transactions of its writes have ended.
     *
     * @param holds the locks of one set
     * @param release runs once, and does not throw an exception
     */
    public static void keep(List<LocalHold> holds, UncommittedWrites writes, Runnable release) {
        KeptLock kept = new KeptLock(holds, writes.reportingThreads(), release);
        for (Thread thread : kept.threads) {
            BY_THREAD.compute(thread, (key, others) -> {
                Set<KeptLock> all = others == null ? ConcurrentHashMap.newKeySet() : others;
                all.add(kept);
                return all;
            });
        }
        writes.afterTransactions(() -> {
            if (kept.end()) {
                warnIfUncommitted(kept.first.name, writes);
                release.run();
            }
        });
    }

    /** Warns, once for each table or resource, if a lock is about to be released before the commit of its writes. */
    public static void warnIfUncommitted(String name, UncommittedWrites writes) {
        for (String resource : writes.openResources()) {
            if (WARNED.size() < MOST_WARNINGS && WARNED.add(resource)) {
                LOG.warn(
                        "{} is released, but the transaction of its fenced write to {} is still open, so the next"
                                + " holder can read old values. Commit before you release the lock",
                        name,
                        resource);
            }
        }
    }

    /** {@return a call that asks for locks on behalf of the current thread, in whichever thread it runs} */
    public static <T> Callable<T> onBehalfOfThisThread(Callable<T> call) {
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

    /** Releases the kept locks that could block a request. Called before the request and each of its repetitions. */
    public static void beforeRequest(HoldRegistry client, List<String> wanted) {
        for (KeptLock kept : ofCaller()) {
            long now = kept.first.registry.nanoTime();
            if (kept.first.registry == client && wanted.stream().anyMatch(kept.names::contains)) {
                kept.releaseEarly("asks for it again. Take the lock once, around the whole transaction");
            } else if (now - kept.waitingSinceNanos.computeIfAbsent(wanted, key -> now) > kept.ttl.toNanos()) {
                kept.releaseEarly("has waited for " + String.join(", ", wanted) + " for more than "
                        + kept.ttl.toMillis() + " ms. Take all locks together, before the transaction");
            }
        }
    }

    /** Records that the current thread no longer waits for these locks. */
    public static void afterGrant(List<String> wanted) {
        ofCaller().forEach(kept -> kept.waitingSinceNanos.remove(wanted));
    }

    private static Set<KeptLock> ofCaller() {
        return BY_THREAD.isEmpty()
                ? Set.of()
                : BY_THREAD.getOrDefault(Objects.requireNonNullElse(CALLER.get(), Thread.currentThread()), Set.of());
    }

    private void releaseEarly(String why) {
        if (end()) {
            LOG.warn(
                    "{} is released while the transaction of its fenced write is still open, because the thread of"
                            + " that transaction {}",
                    first.name,
                    why);
            release.run();
        }
    }

    /** {@return whether the caller must release the lock} */
    private boolean end() {
        for (Thread thread : threads) {
            BY_THREAD.computeIfPresent(thread, (key, all) -> {
                all.remove(this);
                return all.isEmpty() ? null : all;
            });
        }
        return isReleased.compareAndSet(false, true);
    }
}
