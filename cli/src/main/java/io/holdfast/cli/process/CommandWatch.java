package io.holdfast.cli.process;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.holdfast.cli.output.Durations;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.process.Supervisor.Event;
import io.holdfast.cli.process.Supervisor.OnLost;
import io.holdfast.cli.process.Supervisor.Outcome;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Watches one running command and its lease, and stops the command in time. Used by one thread. */
final class CommandWatch implements AutoCloseable {
    /** How often to check whether the machine was suspended. */
    private static final long CHECK_NANOS = 500_000_000;

    /** The time between SIGTERM and SIGKILL for processes that the command has left running. */
    private static final Duration LEFTOVER_GRACE = Duration.ofSeconds(1);

    private static final long FIRST_LINGER_PAUSE_NANOS = 10_000_000;

    /** The signals with which a person or a service manager asks for the end of a command. */
    private static final Set<String> STOP_SIGNALS = Set.of("TERM", "INT", "HUP", "QUIT");

    /** If the cluster reports that the lock is lost, another client may hold it already. */
    private static final long GONE_GRACE_NANOS = 250_000_000;

    private static final long ORPHAN_GRACE_NANOS = 5_000_000_000L;

    /** Programs that run their command as another user. */
    private static final Set<String> USER_SWITCHES = Set.of("sudo", "su", "doas", "pkexec");

    /** The exit code with which {@code timeout} reports that it has ended its command. */
    private static final int TIMEOUT_EXIT_CODE = 124;

    /** How long the processes that su or sudo has left behind keep the lock after a successful command. */
    private static final Duration DETACHED_WAIT = Duration.ofSeconds(2);

    private static final int MAX_NAMED_PROCESSES = 5;

    private final Job job;
    private final Supervisor.Lease lease;
    private final Supervisor.Order order;
    private final BootClock clock;
    private final WardenStart wardens;
    private final Consumer<String> messages;

    private final long overTimeAt;
    private Warden warden;
    private Phase phase = Phase.RUNNING;
    private StopTimes times;
    private long killAt;
    private @Nullable String lost;

    // Whether the command may use the grace period of a revocation to stop. The lease is still renewed meanwhile.
    private boolean isInGracePeriod;
    private boolean hasNotice;
    private boolean isOverTime;
    private @Nullable String stopSignal;
    private boolean hasEnded;
    private boolean isLingering;
    private boolean hasSurvivors;

    // The processes that su or sudo has left behind, as of the last search.
    private List<String> detached = List.of();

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

    /** An order that the warden answers, unless it was killed. */
    private interface Question<T> {
        Optional<T> to(Warden warden) throws InterruptedException;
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
        this.overTimeAt = order.maxTime().map(it -> clock.now() + it.toNanos()).orElse(Long.MAX_VALUE);
        instructWarden();
    }

    /** Returns when no process of the command is left. */
    Outcome awaitEnd(BlockingQueue<Event> events) throws InterruptedException, IOException {
        Event event;
        do {
            event = handleNext(events, CHECK_NANOS);
        } while (!(event instanceof Event.Ended));
        hasEnded = true;
        int exitCode = ((Event.Ended) event).exitCode();
        if (exitCode == Job.UNKNOWN_EXIT_CODE) {
            messages.accept("the command has ended, but its exit code is unknown: its parent was killed or frozen");
            exitCode = ExitCode.INTERNAL.code();
        }
        // Before its own signals, the warden has searched for the processes.
        if (exitCode == TIMEOUT_EXIT_CODE && stopSignal == null && !isStopping()) {
            warden.noticeTimeout();
        }
        boolean wasSignalled = stopSignal != null;
        if (exitCode == 0) {
            stopSignal = null; // the command has handled it, as an interactive program handles Ctrl-C
        }
        // After a failure, what su or sudo has left is likely to be unfinished work.
        Duration detachedWait = exitCode == 0 ? DETACHED_WAIT : order.linger().time();
        if (isStopping() || !awaitLeftovers(events, detachedWait, wasSignalled) || isStopping()) {
            boolean hasCutOff = stopLeftovers(events);
            detached = ask(Warden::findLeftovers).detached();
            if (exitCode == 0 && stopSignal != null) {
                exitCode = Signals.exitCode(stopSignal); // the signal has cut off a part of the work
            } else if (exitCode == 0 && hasCutOff && !isStopping()) {
                exitCode = ExitCode.OVER_TIME.code();
            }
        }
        if (!detached.isEmpty() && (exitCode != 0 || isStopping() || !order.isQuiet())) {
            reportDetached();
        }
        warden.dismiss();
        return new Outcome(exitCode, Optional.ofNullable(lost), isOverTime);
    }

    private boolean isStopping() {
        return lost != null || isOverTime;
    }

    /**
     * {@return whether all processes that still belong to the command have ended by themselves in their time}
     *
     * @param detachedWait how long to wait also for the processes that su or sudo has left behind
     * @param wasSignalled whether somebody has asked for the end, and must be told the reason for a long wait
     */
    private boolean awaitLeftovers(BlockingQueue<Event> events, Duration detachedWait, boolean wasSignalled)
            throws InterruptedException, IOException {
        long end = Math.min(overTimeAt, clock.now() + order.linger().time().toNanos());
        long detachedEnd = Math.min(end, clock.now() + detachedWait.toNanos());
        boolean mustExplain = wasSignalled;
        isLingering = true;
        try {
            for (long pause = FIRST_LINGER_PAUSE_NANOS; ; pause = Math.min(2 * pause, CHECK_NANOS)) {
                Warden.Leftovers left = ask(Warden::findLeftovers);
                detached = left.detached();
                boolean hasMembers = left.members() > 0;
                long until = hasMembers ? end : detachedEnd;
                if ((!hasMembers && detached.isEmpty()) || stopSignal != null || isStopping() || clock.now() >= until) {
                    return !hasMembers;
                }
                if (mustExplain && hasMembers && pause == CHECK_NANOS) {
                    mustExplain = false;
                    messages.accept(
                            "waiting at most " + Durations.text(order.linger().time())
                                    + " for processes that the command has left; to stop them now, repeat the signal");
                }
                var unused = handleNext(events, Math.min(pause, until - clock.now()));
            }
        } finally {
            isLingering = false;
        }
    }

    private void reportDetached() {
        int named = Math.min(detached.size(), MAX_NAMED_PROCESSES);
        messages.accept("processes that su or sudo has left continue without the lock: "
                + String.join(", ", detached.subList(0, named))
                + (named < detached.size() ? " and " + (detached.size() - named) + " more" : "")
                + "; if they need the lock, add --linger-all; if they are servers, start them with 'setsid -f'");
    }

    /** {@return whether any process was still running} */
    private boolean stopLeftovers(BlockingQueue<Event> events) throws InterruptedException, IOException {
        Duration grace = isStopping() ? Duration.ofNanos(Math.max(0, killAt - clock.now())) : LEFTOVER_GRACE;
        boolean isTimeOver = clock.now() >= overTimeAt;
        if (isTimeOver) {
            warden.includeDescendants();
        }
        String advice = isTimeOver
                ? "; --max-time is over"
                : "; give them more time with --linger, or start a daemon with 'setsid -f'";
        Warden.Swept swept = ask(it -> it.sweep(grace));
        if (isStopping()) {
            job.killTree();
        }
        if (swept.survivors() > 0) {
            awaitSurvivors(events);
        } else if (!isStopping() && swept.found() > 0) {
            messages.accept("stopped processes that the command had left running: " + swept.found()
                    + (stopSignal != null ? "" : advice));
        }
        return swept.found() > 0;
    }

    /** Waits for an event or for the time to act, and handles it. The end of the command is left to the caller. */
    private @Nullable Event handleNext(BlockingQueue<Event> events, long maxNanos)
            throws InterruptedException, IOException {
        Event event = events.poll(Math.min(maxNanos, nextAct() - clock.now()), NANOSECONDS);
        if (event instanceof Event.Ended) {
            return event;
        }
        if (event instanceof Event.Signalled signal) {
            if (STOP_SIGNALS.contains(signal.name())) {
                stopSignal = signal.name();
            }
            warden.signal(signal.name());
        }
        if (event instanceof Event.Noticed signal && STOP_SIGNALS.contains(signal.name())) {
            stopSignal = signal.name();
            warden.noticeSignal();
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
        return event;
    }

    /** Keeps the lock for the processes that cannot be stopped. The warden has named them. */
    private void awaitSurvivors(BlockingQueue<Event> events) throws InterruptedException, IOException {
        hasSurvivors = true;
        boolean hasReportedExpiry = false;
        do {
            if (!hasReportedExpiry && clock.now() >= timesNow().deadline()) {
                hasReportedExpiry = true;
                messages.accept("processes of the command still run, and another client may get the lock now");
            }
            var unused = handleNext(events, CHECK_NANOS);
        } while (ask(it -> it.sweep(Duration.ZERO)).survivors() > 0);
        messages.accept("the last process of the command has ended");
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
        if (order.isQuiet()) {
            warden.beQuiet();
        }
        if (order.linger().coversAll()) {
            warden.keepAll();
        }
        lease.forStandby().ifPresent(warden::allowStandby);
        if (USER_SWITCHES.contains(program())) {
            warden.expectOtherUser();
        }
        if (job.leadsSession()) {
            warden.guard(job.pid());
        } else {
            warden.guard(job.pid(), "HOLDFAST_TOKEN=" + order.environment().get("HOLDFAST_TOKEN"));
        }
    }

    /** {@return the name of the command's program, without its folder} */
    private String program() {
        String path = order.command().getFirst();
        return path.substring(path.lastIndexOf('/') + 1);
    }

    private StopTimes timesNow() {
        long deadline = lease.deadlineNanos();
        Duration ttl = lease.ttl();
        // The deadline is a TTL after the request was sent.
        return StopTimes.before(clock.at(deadline, deadline - ttl.toNanos()), ttl, order.grace());
    }

    private long nextAct() {
        return switch (phase) {
            case RUNNING -> Math.min(times.termAt(), overTimeAt);
            case CONTINUING -> overTimeAt;
            case TERMINATING -> killAt;
            case KILLED -> Long.MAX_VALUE;
        };
    }

    private void actOnTime() {
        StopTimes now = timesNow();
        if (phase == Phase.RUNNING) {
            // After the times, which a notice changes, and before the warden gets them.
            lease.revocation().ifPresent(this::revoking);
        }
        if (!now.equals(times)) {
            times = now;
            if (order.onLost() == OnLost.KILL) {
                warden.lease(times);
            }
        }
        if (isInGracePeriod) {
            killAt = times.killAt();
        } else if (phase == Phase.RUNNING && clock.now() >= times.termAt()) {
            lose(lease.revocation().orElse("its lease could not be renewed in time"), times.killAt());
        }
        if ((phase == Phase.RUNNING || phase == Phase.CONTINUING) && !isLingering && clock.now() >= overTimeAt) {
            isOverTime = true;
            terminate(clock.now() + order.grace().toNanos());
            messages.accept("--max-time of " + Durations.text(order.maxTime().orElseThrow()) + " is over" + stopping());
        }
        if (phase == Phase.TERMINATING && clock.now() >= killAt) {
            phase = Phase.KILLED;
            warden.kill();
            // After its end, the pid of the command can belong to another process.
            if (!hasEnded) {
                job.killTree();
            }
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
        lost = reason;
        terminate(times.killAt());
        isInGracePeriod = true;
        messages.accept(reason + stopping() + ", which has at most " + left + " to end");
    }

    private void terminate(long deadline) {
        phase = Phase.TERMINATING;
        killAt = deadline;
        if (!hasEnded) {
            job.findDescendants();
        }
        warden.terminate();
    }

    private String stopping() {
        return hasSurvivors ? "; waiting for the command" : "; stopping the command";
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
        lost = reason;
        terminate(deadline);
        messages.accept("lock lost: " + reason + stopping());
    }

    private <T> T ask(Question<T> question) throws InterruptedException, IOException {
        Optional<T> answer = question.to(warden);
        if (answer.isEmpty()) {
            replaceWarden();
            answer = question.to(warden);
        }
        if (lost == null && warden.hasExpired()) {
            lost = "its lease was not renewed in time, because this process was frozen or very slow";
            messages.accept("lock lost: " + lost);
        }
        return answer.orElseThrow(() -> new IOException("the warden process does not answer"));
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
