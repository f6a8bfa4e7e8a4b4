package io.holdfast.client;

import io.holdfast.client.internal.lease.Watchdog;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** Knows the calls of a client that ask the cluster for locks, and reports those that wait long. Thread safe. */
final class WaitingCalls {
    /** After this time, a wait counts as long. The other clients have the same limit. */
    static final Duration LONG_WAIT = Duration.ofSeconds(10);

    private static final Duration CHECK_INTERVAL = Duration.ofMillis(500);

    private final Watchdog watchdog;
    private final BooleanSupplier isWatched;
    private final Consumer<List<Call>> check;
    private final Set<Call> calls = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean isScheduled = new AtomicBoolean();

    /** One call. It counts until it is closed. */
    final class Call implements AutoCloseable {
        final List<LockSetRequest.Want> wants;

        /** The thread that has made the call, or has started the asynchronous one. */
        final Thread caller;

        final boolean isAsynchronous;
        private final long startNanos = nanoTime();

        private Call(List<LockSetRequest.Want> wants, Thread caller) {
            this.wants = wants;
            this.caller = caller;
            this.isAsynchronous = !caller.equals(Thread.currentThread());
        }

        Duration waited() {
            return since(startNanos);
        }

        @Override
        public void close() {
            calls.remove(this);
        }
    }

    /**
     * Creates the list of a client.
     *
     * @param isWatched whether checks are still needed
     * @param check receives the calls that wait long, also if there is none. It may block, and never runs twice at once
     */
    WaitingCalls(Watchdog watchdog, BooleanSupplier isWatched, Consumer<List<Call>> check) {
        this.watchdog = watchdog;
        this.isWatched = isWatched;
        this.check = check;
    }

    long nanoTime() {
        return watchdog.clock().nanoTime();
    }

    Duration since(long nanos) {
        return Duration.ofNanos(nanoTime() - nanos);
    }

    Call begin(List<LockSetRequest.Want> wants, Thread caller) {
        Call call = new Call(wants, caller);
        calls.add(call);
        return call;
    }

    /** Starts the checks, which repeat as long as they are needed. */
    void watch() {
        if (isWatched.getAsBoolean() && isScheduled.compareAndSet(false, true)) {
            var unused = watchdog.agenda()
                    .after(CHECK_INTERVAL.toNanos(), () -> watchdog.reports().start(this::check));
        }
    }

    private void check() {
        try {
            check.accept(calls.stream()
                    .filter(it -> it.waited().compareTo(LONG_WAIT) >= 0)
                    .toList());
        } finally {
            isScheduled.set(false);
            watch();
        }
    }
}
