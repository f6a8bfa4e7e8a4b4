package io.holdfast.cli.process;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.holdfast.cli.output.Durations;
import io.holdfast.cli.process.Supervisor.Event;
import io.holdfast.cli.process.Supervisor.OnLost;
import io.holdfast.cli.process.Supervisor.Outcome;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Watches one running command and its lease, and stops the command in time. Used by one thread. */
final class CommandWatch implements AutoCloseable {
    /** How often to check whether the machine was suspended. */
    private static final long CHECK_NANOS = 500_000_000;

    /** The time between SIGTERM and SIGKILL for processes that the command has left running. */
    private static final Duration LEFTOVER_GRACE = Duration.ofSeconds(1);

    /** If the cluster reports that the lock is lost, another client may hold it already. */
    private static final long GONE_GRACE_NANOS = 250_000_000;

    private static final long ORPHAN_GRACE_NANOS = 5_000_000_000L;

    private final Job job;
    private final Supervisor.Lease lease;
    private final Supervisor.Order order;
    private final BootClock clock;
    private final WardenStart wardens;
    private final Consumer<String> messages;

    private Warden warden;
    private Phase phase = Phase.RUNNING;
    private StopTimes times;
    private long killAt;
    private @Nullable String lost;

    // Whether the command may use the grace period of a revocation to stop. The lease is still renewed meanwhile.
    private boolean isInGracePeriod;
    private boolean hasNotice;

    private enum Phase {
        RUNNING,
        /** The lease is lost, but the command may continue. */
        CONTINUING,
        TERMINATING,
        KILLED
    }

    /** Starts another warden if the first was killed. */
    interface WardenStart {
        Warden start() throws IOException;
    }

    CommandWatch(
            Job job,
            Supervisor.Lease lease,
            Supervisor.Order order,
            BootClock clock,
            Warden warden,
            WardenStart wardens,
            Consumer<String> messages) {
        this.job = job;
        this.lease = lease;
        this.order = order;
        this.clock = clock;
        this.warden = warden;
        this.wardens = wardens;
        this.messages = messages;
        this.times = timesNow();
        instructWarden();
    }

    Outcome awaitEnd(BlockingQueue<Event> events) throws InterruptedException, IOException {
        while (true) {
            Event event = events.poll(Math.min(CHECK_NANOS, nextAct() - clock.now()), NANOSECONDS);
            if (event instanceof Event.Ended ended) {
                return ended(ended.exitCode());
            }
            if (event instanceof Event.Signalled signal) {
                warden.signal(signal.name());
            }
            if (event instanceof Event.Orphaned && order.onLost() == OnLost.KILL) {
                lose("the holdfast process was killed", Math.min(clock.now() + ORPHAN_GRACE_NANOS, times.killAt()));
            }
            if (event instanceof Event.Lost gone) {
                lose(gone.reason(), Math.min(clock.now() + GONE_GRACE_NANOS, times.killAt()));
            }
            actOnTime();
            if (!warden.isAlive()) {
                replaceWarden();
            }
        }
    }

    /**
     * Tells the warden about the lease and the command. The lease comes first, because the command starts when the
     * warden knows its pid.
     */
    private void instructWarden() {
        if (order.onLost() == OnLost.WARN) {
            warden.ignoreLease();
        } else {
            warden.lease(times);
        }
        if (job.leadsSession()) {
            warden.guard(job.pid());
        } else {
            warden.guard(job.pid(), "HOLDFAST_TOKEN=" + order.environment().get("HOLDFAST_TOKEN"));
        }
    }

    private StopTimes timesNow() {
        long deadline = lease.deadlineNanos();
        Duration ttl = lease.ttl();
        // The deadline is a TTL after the request was sent.
        return StopTimes.before(clock.at(deadline, deadline - ttl.toNanos()), ttl, order.grace());
    }

    private long nextAct() {
        return switch (phase) {
            case RUNNING -> times.termAt();
            case TERMINATING -> killAt;
            case CONTINUING, KILLED -> Long.MAX_VALUE;
        };
    }

    private void actOnTime() {
        if (phase == Phase.RUNNING || isInGracePeriod) {
            StopTimes now = timesNow();
            // After the times, which a notice changes, and before the warden gets them.
            lease.revocation().ifPresent(this::revoking);
            if (!now.equals(times)) {
                times = now;
                if (order.onLost() == OnLost.KILL) {
                    warden.lease(times);
                }
            }
            if (isInGracePeriod) {
                killAt = times.killAt();
            } else if (clock.now() >= times.termAt()) {
                lose(lease.revocation().orElse("its lease could not be renewed in time"), times.killAt());
            }
        }
        if (phase == Phase.TERMINATING && clock.now() >= killAt) {
            phase = Phase.KILLED;
            warden.kill();
            job.killTree();
        }
    }

    /** Asks the command to stop at once, so that it has the whole grace period for that. */
    private void revoking(String reason) {
        if (hasNotice) {
            return;
        }
        hasNotice = true;
        String left = Durations.text(Duration.ofNanos(Math.max(0, timesNow().deadline() - clock.now())));
        if (order.onLost() == OnLost.WARN) {
            messages.accept(reason + "; the lock ends in " + left + ", and the command continues");
            return;
        }
        terminate(reason, times.killAt());
        isInGracePeriod = true;
        messages.accept(reason + "; the command is stopped, and has at most " + left + " to end");
    }

    private void terminate(String reason, long deadline) {
        phase = Phase.TERMINATING;
        lost = reason;
        killAt = deadline;
        job.findDescendants();
        warden.terminate();
    }

    private void lose(String reason, long deadline) {
        isInGracePeriod = false;
        if (phase == Phase.TERMINATING) {
            killAt = Math.min(killAt, deadline);
        }
        if (phase != Phase.RUNNING) {
            return;
        }
        if (order.onLost() == OnLost.WARN) {
            phase = Phase.CONTINUING;
            messages.accept("lock lost: " + reason + "; the command continues without it");
            return;
        }
        terminate(reason, deadline);
        messages.accept("lock lost: " + reason + "; the command is stopped");
    }

    private Outcome ended(int exitCode) throws InterruptedException, IOException {
        Duration grace = lost == null ? LEFTOVER_GRACE : Duration.ofNanos(Math.max(0, killAt - clock.now()));
        Optional<Integer> swept = warden.sweep(grace);
        if (swept.isEmpty()) {
            replaceWarden();
            swept = warden.sweep(grace);
        }
        if (lost == null && warden.hasExpired()) {
            lost = "its lease was not renewed in time, because this process was frozen or very slow";
            messages.accept("lock lost: " + lost + "; the command was stopped");
        }
        if (lost != null) {
            job.killTree();
        } else if (swept.orElse(0) > 0) {
            messages.accept("stopped processes that the command had left running: " + swept.get());
        }
        warden.dismiss();
        return new Outcome(exitCode, Optional.ofNullable(lost));
    }

    private void replaceWarden() throws IOException, InterruptedException {
        warden.close();
        warden = wardens.start();
        warden.awaitReady();
        instructWarden();
        messages.accept("the warden process was killed; a new one was started");
    }

    @Override
    public void close() {
        warden.close();
    }
}
