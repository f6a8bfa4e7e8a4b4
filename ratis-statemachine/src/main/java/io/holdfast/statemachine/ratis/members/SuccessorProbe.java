package io.holdfast.statemachine.ratis.members;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.RaftServer;

/**
 * Examines one follower as the next leader, on a thread of its own, until it passes or the time is over. It must be
 * {@linkplain CurrentFollowers current}, and pass the {@link SuccessorCheck}. Thread safe.
 */
final class SuccessorProbe implements AutoCloseable {
    private static final Duration PAUSE = Duration.ofMillis(100);

    final String nodeId;

    private final RaftServer.Division leader;
    private final CurrentFollowers followers;
    private final SuccessorCheck check;
    private final long endNanos;
    private final CountDownLatch ended = new CountDownLatch(1);
    private final Thread thread;

    private volatile boolean hasPassed;

    /** The result of the last attempt that has ended. */
    private volatile Optional<String> objection = Optional.empty();

    private volatile boolean wasCurrent;

    private SuccessorProbe(
            String nodeId,
            RaftServer.Division leader,
            CurrentFollowers followers,
            SuccessorCheck check,
            long endNanos) {
        this.nodeId = nodeId;
        this.leader = leader;
        this.followers = followers;
        this.check = check;
        this.endNanos = endNanos;
        // A virtual thread would wait for a carrier behind the work for clients.
        this.thread = Thread.ofPlatform().daemon().name("holdfast-successor").unstarted(this::run);
    }

    /** {@return a running examination, which begins no attempt after the timeout} */
    static SuccessorProbe start(
            String nodeId,
            RaftServer.Division leader,
            CurrentFollowers followers,
            SuccessorCheck check,
            Duration timeout) {
        SuccessorProbe examination =
                new SuccessorProbe(nodeId, leader, followers, check, System.nanoTime() + timeout.toNanos());
        examination.thread.start();
        return examination;
    }

    private void run() {
        try {
            while (isCurrent()) {
                wasCurrent = true;
                Set<String> others = new HashSet<>(followers.answering(leader));
                others.remove(nodeId);
                Optional<String> found = check.objection(nodeId, others);
                if (found.isEmpty()) {
                    hasPassed = true;
                    return;
                }
                objection = found;
                if (endNanos - System.nanoTime() < PAUSE.toNanos()) {
                    return;
                }
                Thread.sleep(PAUSE);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt(); // the result is no longer needed
        } finally {
            ended.countDown();
        }
    }

    private boolean isCurrent() {
        return followers
                .await(leader, it -> it.contains(nodeId), Duration.ofNanos(endNanos - System.nanoTime()))
                .contains(nodeId);
    }

    boolean hasPassed() {
        return hasPassed;
    }

    boolean hasEnded() {
        return ended.getCount() == 0;
    }

    /** Waits until the examination has ended, or for the timeout. */
    void await(Duration timeout) throws InterruptedException {
        boolean unused = ended.await(timeout.toNanos(), TimeUnit.NANOSECONDS);
    }

    /** {@return why the follower has not passed, as a clause} */
    String whyNot() {
        return objection.orElseGet(() -> {
            if (wasCurrent) {
                return nodeId + " has not shown in time that it can serve";
            }
            String why = followers.describe(leader, List.of(nodeId));
            return why.isEmpty() ? "node " + leader.getId() + " has no follower " + nodeId : why;
        });
    }

    @Override
    public void close() {
        thread.interrupt();
    }
}
