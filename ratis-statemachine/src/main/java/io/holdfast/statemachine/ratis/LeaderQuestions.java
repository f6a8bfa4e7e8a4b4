package io.holdfast.statemachine.ratis;

import io.holdfast.statemachine.ratis.config.RaftNodeConfig;
import io.holdfast.statemachine.ratis.folder.StartChecks;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.apache.ratis.util.function.CheckedFunction;

/** Asks the leader four times a second for a log index, on its own thread, and tells {@link CatchUp}. Thread safe. */
final class LeaderQuestions implements AutoCloseable {
    private static final Duration INTERVAL = Duration.ofMillis(250);
    private static final Duration AFTER_FAILURE = Duration.ofMillis(100);
    private static final Duration WITHOUT_LEADER = Duration.ofMillis(25);

    private final Supplier<Optional<RaftNodeConfig.Member>> leader;
    private final CheckedFunction<RaftNodeConfig.Member, Long, IOException> readIndex;
    private final Runnable closeConnections;
    private final CatchUp catchUp;

    // A virtual thread would wait for a carrier behind the work for clients.
    private final Thread thread =
            Thread.ofPlatform().daemon().name("holdfast-catch-up").unstarted(this::run);

    private volatile Optional<RaftNodeConfig.Member> asked = Optional.empty();
    private volatile boolean isClosed;

    /**
     * Creates the object. The first question follows the first {@link #poll}.
     *
     * @param leader returns the leader, which can be this node; empty if there is none, or this node is not a member
     * @param readIndex asks it once. An interrupt ends the wait
     */
    LeaderQuestions(
            Supplier<Optional<RaftNodeConfig.Member>> leader,
            CheckedFunction<RaftNodeConfig.Member, Long, IOException> readIndex,
            Runnable closeConnections,
            CatchUp catchUp) {
        this.leader = leader;
        this.readIndex = readIndex;
        this.closeConnections = closeConnections;
        this.catchUp = catchUp;
    }

    /** Starts to ask, and gives up a question to a former leader. Must be called several times a second. */
    synchronized void poll() {
        if (thread.getState() == Thread.State.NEW) {
            thread.start();
        } else if (asked.isPresent()
                && leader.get().filter(it -> !asked.equals(Optional.of(it))).isPresent()) {
            thread.interrupt();
        }
    }

    private void run() {
        try {
            while (!isClosed) {
                Duration pause = AFTER_FAILURE;
                try {
                    pause = askOnce();
                } catch (RuntimeException e) {
                    catchUp.failed("the leader cannot be asked: " + StartChecks.reason(e));
                }
                boolean unused = Thread.interrupted();
                LockSupport.parkNanos(pause.toNanos());
            }
        } finally {
            closeConnections.run();
        }
    }

    /** {@return the time until the next question} */
    private Duration askOnce() {
        Optional<RaftNodeConfig.Member> present = leader.get();
        if (present.isEmpty()) {
            return WITHOUT_LEADER;
        }
        if (!present.equals(asked)) {
            closeConnections.run(); // one that was idle for long can be dead
            asked = present;
        }
        RaftNodeConfig.Member member = present.get();
        long askedNanos = System.nanoTime();
        try {
            catchUp.answered(askedNanos, readIndex.apply(member));
            return INTERVAL;
        } catch (IOException | RuntimeException e) {
            catchUp.failed("the leader " + member.nodeId() + " at " + member.raftAddress() + " names no log index: "
                    + StartChecks.reason(e));
            return AFTER_FAILURE;
        }
    }

    @Override
    public void close() {
        isClosed = true;
        thread.interrupt();
    }
}
