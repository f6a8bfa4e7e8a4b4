package io.holdfast.door;

import io.netty.channel.Channel;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;

/**
 * Lets the connections of one port take turns at sending events. Thread safe.
 *
 * <p>A thread runs a few turns, and then serves its sockets and its other tasks. So a renewal waits for these few, not
 * for all watchers (invariant I8). A connection with one event does not wait for those that have a backlog.
 */
public final class OutputTurns {
    private final int turnsPerPass;
    private final Map<ScheduledExecutorService, ThreadTurns> byThread = new ConcurrentHashMap<>();

    /** Creates it for a port whose threads run this many first turns, and as many further ones, in one pass. */
    public OutputTurns(int turnsPerPass) {
        this.turnsPerPass = turnsPerPass;
    }

    /** {@return an executor that runs each task of a connection in a turn of its own} */
    public Executor on(Channel connection) {
        return task -> add(connection.eventLoop(), () -> {
            task.run();
            return false;
        });
    }

    /**
     * Plans a turn. First turns run in the order in which they were added.
     *
     * @param thread the thread of the connection
     * @param turn sends a few KiB, and returns whether it needs a further turn
     */
    public void add(ScheduledExecutorService thread, BooleanSupplier turn) {
        ThreadTurns turns = byThread.computeIfAbsent(thread, ThreadTurns::new);
        turns.first.add(turn);
        turns.plan();
    }

    private final class ThreadTurns {
        final Queue<BooleanSupplier> first = new ConcurrentLinkedQueue<>();
        private final Queue<BooleanSupplier> further = new ArrayDeque<>();
        private final AtomicBoolean isPlanned = new AtomicBoolean();
        private final ScheduledExecutorService thread;

        ThreadTurns(ScheduledExecutorService thread) {
            this.thread = thread;
        }

        /** Netty runs a scheduled task only after it has looked at the sockets, unlike one that a task executes. */
        void plan() {
            if (!isPlanned.getAndSet(true)) {
                try {
                    var unused = thread.schedule(this::runPass, 0, TimeUnit.NANOSECONDS);
                } catch (RejectedExecutionException e) {
                    // The port is closed, and so are its connections.
                }
            }
        }

        private void runPass() {
            isPlanned.set(false);
            try {
                run(further);
                run(first);
            } finally {
                if (!first.isEmpty() || !further.isEmpty()) {
                    plan();
                }
            }
        }

        private void run(Queue<BooleanSupplier> turns) {
            for (int i = 0; i < turnsPerPass && !turns.isEmpty(); i++) {
                BooleanSupplier turn = turns.remove();
                if (turn.getAsBoolean()) {
                    further.add(turn);
                }
            }
        }
    }
}
