package io.holdfast.cli.process;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.holdfast.cli.output.Durations;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.Printer;
import io.holdfast.cli.process.Supervisor.Event;
import io.holdfast.cli.process.Supervisor.OnLost;
import io.holdfast.cli.process.Supervisor.Outcome;
import io.holdfast.cli.process.Supervisor.Servers;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Watches one running job and its lease, and stops the job in time. Used by one thread. */
final class CommandWatch {
    /** How often to check whether the machine was suspended. */
    private static final long CHECK_NANOS = 500_000_000;

    private static final long FIRST_PAUSE_NANOS = 10_000_000;

    /** The time between SIGTERM and SIGKILL for processes that the command has left running. */
    private static final long LEFTOVER_GRACE_NANOS = 1_000_000_000;

    /** The shortest wait for leftovers: {@code setsid -f} exits before its child has begun the new session. */
    private static final long MIN_LINGER_NANOS = 250_000_000;

    /** A shorter wait for leftovers needs no explanation. */
    private static final long SILENT_WAIT_NANOS = 2_000_000_000;

    /** If the cluster reports that the lock is lost, another client may hold it already. */
    private static final long GONE_GRACE_NANOS = 250_000_000;

    private static final long ORPHAN_GRACE_NANOS = 5_000_000_000L;

    /** After this time, a process that has survived SIGKILL is reported. */
    private static final long KILL_NANOS = 3_000_000_000L;

    /** The pause between two searches for processes of other users is at least this many times as long as a search. */
    private static final int SEARCH_PAUSE_FACTOR = 200;

    private static final int MAX_NAMED_PROCESSES = 5;

    private static final String SERVER_ADVICE = "start a server with 'setsid -f', or add --leave-running";

    private final Job job;
    private final Supervisor.Lease lease;
    private final Supervisor.Order order;
    private final BootClock clock;
    private final Optional<JobWatchdog> watchdog;
    private final BlockingQueue<Event> events;
    private final Consumer<String> messages;
    private final long overTimeAt;

    private Phase phase = Phase.RUNNING;
    private StopTimes times;
    private long killAt;
    private @Nullable String lost;
    private Event.@Nullable Ended end;
    private Servers servers;

    // Whether the command may use the grace period of a revocation to stop. The lease is still renewed meanwhile.
    private boolean isInGracePeriod;
    private boolean hasNotice;
    private boolean isOverTime;
    private boolean wasDisturbed;
    private @Nullable String stopSignal;

    // The processes of other users at the last search, and the time of the next one.
    private List<Long> foreign = List.of();
    private long searchAt;
    private boolean hasSurvivors;

    private enum Phase {
        RUNNING,
        /** The lease is lost, but the command may continue. */
        CONTINUING,
        TERMINATING,
        KILLED
    }

    CommandWatch(
            Job job,
            Supervisor.Lease lease,
            Supervisor.Order order,
            StopTimes times,
            long overTimeAt,
            BootClock clock,
            Optional<JobWatchdog> watchdog,
            BlockingQueue<Event> events,
            Consumer<String> messages) {
        this.job = job;
        this.lease = lease;
        this.order = order;
        this.times = times;
        this.clock = clock;
        this.watchdog = watchdog;
        this.events = events;
        this.messages = messages;
        this.servers = order.linger().servers();
        this.overTimeAt = overTimeAt;
        boolean canStopAll = Libc.call("geteuid") == 0;
        this.searchAt = canStopAll || order.onLost() == OnLost.WARN ? Long.MAX_VALUE : clock.now() + CHECK_NANOS / 2;
    }

    /** Returns when no process of the job is left. After an exception, the job is killed. */
    Outcome awaitEnd() throws InterruptedException {
        try {
            Outcome outcome = watch();
            watchdog.ifPresent(JobWatchdog::end);
            return outcome;
        } catch (InterruptedException | RuntimeException | Error e) {
            var unused = job.signalAll("KILL");
            throw e;
        }
    }

    /** {@return whether this process was told to stop, or the lock was lost or revoked} */
    boolean wasDisturbed() {
        return wasDisturbed || hasNotice;
    }

    private Outcome watch() throws InterruptedException {
        applyServerRule();
        while (end == null) {
            handleNext(CHECK_NANOS);
        }
        Event.Ended ended = end;
        int exitCode = ended.exitCode();
        boolean wasSignalled = stopSignal != null;
        if (exitCode == 0) {
            stopSignal = null; // the command has handled it, as an interactive program handles Ctrl-C
        }
        if (exitCode == Signals.exitCode("KILL") && !isStopping()) {
            servers = Servers.NONE; // a killed su leaves its shell behind, which leads a session
            applyServerRule();
        }
        if (!awaitLeftovers(wasSignalled) && stopLeftovers() && exitCode == 0) {
            if (stopSignal != null) {
                exitCode = Signals.exitCode(stopSignal); // the signal has cut off a part of the work
            } else if (!isStopping()) {
                exitCode = ExitCode.OVER_TIME.code();
                isOverTime = true;
            }
        }
        return new Outcome(exitCode, Optional.ofNullable(lost), isOverTime, ended.signal());
    }

    private void applyServerRule() {
        if (servers == Servers.NONE) {
            job.fixServers(Set.of());
        }
        watchdog.ifPresent(it -> it.command(job.pid(), servers != Servers.NONE));
    }

    private boolean isStopping() {
        return lost != null || isOverTime;
    }

    /**
     * {@return whether nothing is left to stop: the processes that outlive the command have ended, or may continue}
     *
     * @param wasSignalled whether somebody has asked for the end, and must be told the reason for a wait
     */
    private boolean awaitLeftovers(boolean wasSignalled) throws InterruptedException {
        long start = clock.now();
        long until = start + Math.max(MIN_LINGER_NANOS, order.linger().time().toNanos());
        long explainAt = start + (wasSignalled ? CHECK_NANOS : SILENT_WAIT_NANOS);
        for (long pause = FIRST_PAUSE_NANOS; !job.isOver(); pause = Math.min(2 * pause, CHECK_NANOS)) {
            long now = clock.now();
            if (isStopping() || stopSignal != null) {
                return false;
            }
            if (now >= Math.min(until, overTimeAt)) {
                return servers == Servers.ALL;
            }
            if (now >= explainAt && explainWait(wasSignalled)) {
                explainAt = Long.MAX_VALUE;
            }
            handleNext(Math.min(pause, Math.min(until, overTimeAt) - now));
        }
        return true;
    }

    /**
     * Says what this process waits for. Cron sends a mail for any output, so a plain child of the command is no reason.
     *
     * @return whether it has said that
     */
    private boolean explainWait(boolean wasSignalled) {
        List<Long> left = job.members();
        boolean isInDoubt = servers == Servers.SESSION_LEADERS && left.stream().anyMatch(job::isDetached);
        if (left.isEmpty() || !(wasSignalled || (!order.isQuiet() && (isInDoubt || Printer.isWatched())))) {
            return false;
        }
        messages.accept("waiting at most " + Durations.text(order.linger().time())
                + " for processes that the command has left: " + describe(left)
                + (wasSignalled ? "; to stop them now, repeat the signal" : isInDoubt ? "; " + SERVER_ADVICE : ""));
        return true;
    }

    /** {@return whether any process was still running}. Keeps the lock for those that cannot be stopped. */
    private boolean stopLeftovers() throws InterruptedException {
        List<Long> left = job.members();
        String names = describe(left);
        String advice = stopSignal != null
                ? ""
                : clock.now() >= overTimeAt
                        ? "; --max-time is over"
                        : "; give them more time with --linger, " + SERVER_ADVICE;
        boolean hasCutOff = !left.isEmpty();
        if (phase == Phase.RUNNING || phase == Phase.CONTINUING) {
            hasCutOff |= terminate(clock.now() + LEFTOVER_GRACE_NANOS);
        }
        boolean hasReportedExpiry = false;
        for (long pause = FIRST_PAUSE_NANOS; !job.isOver(); pause = Math.min(2 * pause, CHECK_NANOS)) {
            hasCutOff = hasCutOff || !job.members().isEmpty();
            if (hasSurvivors && !hasReportedExpiry && clock.now() >= times.deadline()) {
                hasReportedExpiry = true;
                messages.accept("processes of the command still run, and another client may get the lock now");
            }
            handleNext(pause);
        }
        if (hasSurvivors) {
            messages.accept("the last process of the command has ended");
        } else if (hasCutOff && !isStopping()) {
            messages.accept("stopped processes that the command had left running: " + names + advice);
        }
        return hasCutOff;
    }

    /** Waits for an event or for the time to act, and handles it. */
    private void handleNext(long maxNanos) throws InterruptedException {
        Event event = events.poll(Math.min(maxNanos, nextAct() - clock.now()), NANOSECONDS);
        noticeWatchdog();
        switch (event) {
            case Event.Ended it -> end = it;
            case Event.Signalled(String name) -> {
                notice(name);
                job.passOn(name);
            }
            case Event.Noticed(String name) -> notice(name);
            case Event.Orphaned() -> {
                wasDisturbed = true;
                if (order.onLost() == OnLost.KILL) {
                    lose("the holdfast process was killed", clock.now() + ORPHAN_GRACE_NANOS);
                }
            }
            case Event.Lost(String reason) -> lose(reason, clock.now() + GONE_GRACE_NANOS);
            case null, default -> {}
        }
        if (!(event instanceof Event.Ended)) {
            actOnTime();
        }
    }

    private void notice(String signal) {
        if (Signals.stopsProcess(signal)) {
            stopSignal = signal;
            wasDisturbed = true;
        }
    }

    /** The watchdog stops the job when its time has come. Its report can arrive after the end of the command. */
    private void noticeWatchdog() {
        if (watchdog.isEmpty() || order.onLost() == OnLost.WARN) {
            return;
        }
        Optional<Set<Long>> atExpiry = watchdog.get().serversAtExpiry();
        if (lost == null && (atExpiry.isPresent() || clock.now() >= times.watchdogTermAt())) {
            lose("its lease was not renewed in time, because this process was frozen or very slow", times.killAt());
        }
        atExpiry.ifPresent(job::fixServers);
    }

    private long nextAct() {
        long limit = end == null ? overTimeAt : Long.MAX_VALUE;
        return switch (phase) {
            case RUNNING -> Math.min(times.termAt(), limit);
            case CONTINUING -> limit;
            case TERMINATING -> Math.min(killAt, order.onLost() == OnLost.KILL ? times.killAt() : Long.MAX_VALUE);
            case KILLED -> clock.now() + (hasSurvivors ? CHECK_NANOS : FIRST_PAUSE_NANOS);
        };
    }

    private void actOnTime() {
        StopTimes now = StopTimes.of(lease, order.grace(), clock);
        if (phase == Phase.RUNNING) {
            // After the times, which a notice changes, and before the watchdog gets them.
            lease.revocation().ifPresent(this::revoking);
        }
        if (!now.equals(times)) {
            times = now;
            if (order.onLost() == OnLost.KILL) {
                watchdog.ifPresent(it -> it.lease(now));
            }
        }
        if (isInGracePeriod) {
            killAt = times.killAt();
        } else if (phase == Phase.RUNNING && clock.now() >= times.termAt()) {
            lose(lease.revocation().orElse("its lease could not be renewed in time"), times.killAt());
        }
        if ((phase == Phase.RUNNING || phase == Phase.CONTINUING) && end == null && clock.now() >= overTimeAt) {
            isOverTime = true;
            terminate(clock.now() + order.grace().toNanos());
            messages.accept("--max-time of " + Durations.text(order.maxTime().orElseThrow()) + " is over" + stopping());
        }
        if (phase == Phase.TERMINATING && clock.now() >= nextAct()) {
            phase = Phase.KILLED;
            killAt = clock.now();
        }
        if (phase == Phase.KILLED) {
            kill();
        } else if (phase == Phase.RUNNING && clock.now() >= searchAt) {
            searchForOtherUsers();
        }
    }

    /** Starts the standby early, because on a busy machine its start can take longer than a lease. */
    private void searchForOtherUsers() {
        long start = clock.now();
        List<Long> before = foreign;
        foreign = job.members().stream().filter(ProcessTable::isForeign).toList();
        searchAt = start
                + Math.max(CHECK_NANOS / 2, (clock.now() - start) * (foreign.isEmpty() ? SEARCH_PAUSE_FACTOR : 1));
        if (foreign.stream().anyMatch(before::contains)) { // a short use of sudo has no effect
            searchAt = Long.MAX_VALUE;
            watchdog.ifPresent(JobWatchdog::startStandby);
            if (!order.isQuiet()) {
                messages.accept("warning: the command runs processes as another user, which holdfast cannot stop if the"
                        + " lock is lost; start holdfast as that user or as root");
            }
        }
    }

    /** Asks the command to stop at once, so that it has the whole grace period for that. */
    private void revoking(String reason) {
        if (hasNotice) {
            return;
        }
        hasNotice = true;
        long deadline = StopTimes.of(lease, order.grace(), clock).deadline();
        String left = Durations.text(Duration.ofNanos(Math.max(0, deadline - clock.now())));
        if (order.onLost() == OnLost.WARN) {
            messages.accept(reason + "; the lock ends in " + left + ", and the command continues");
            return;
        }
        lost = reason;
        terminate(times.killAt());
        isInGracePeriod = true;
        messages.accept(reason + stopping() + ", which has at most " + left + " to end");
    }

    /** Sends SIGTERM to all processes of the job, and returns whether there were any. */
    private boolean terminate(long deadline) {
        phase = Phase.TERMINATING;
        killAt = deadline;
        Set<Long> spared = watchdog.flatMap(JobWatchdog::serversAtExpiry).orElseGet(job::servers);
        job.fixServers(spared);
        watchdog.ifPresent(it -> it.stopping(spared));
        // A stopped process handles the signal only when it continues.
        List<Long> members = job.signalAll("TERM", "CONT");
        reportForeign(members);
        return !members.isEmpty();
    }

    /** Is repeated until the job is over, because a process can start another one just before its end. */
    private void kill() {
        List<Long> members = job.signalAll("KILL");
        reportForeign(members);
        if (clock.now() >= killAt + KILL_NANOS) {
            reportSurvivors("do not end after SIGKILL", members);
        }
    }

    private void reportForeign(List<Long> members) {
        reportSurvivors(
                "belong to another user",
                members.stream().filter(ProcessTable::isForeign).toList());
    }

    private void reportSurvivors(String why, List<Long> survivors) {
        if (!hasSurvivors && !survivors.isEmpty()) {
            hasSurvivors = true;
            watchdog.ifPresent(JobWatchdog::startStandby);
            messages.accept("cannot stop processes that " + why + ": " + describe(survivors)
                    + "; keeping the lock for as long as possible while they run");
        }
    }

    private String stopping() {
        return hasSurvivors ? "; waiting for the command" : "; stopping the command";
    }

    private void lose(String reason, long deadline) {
        isInGracePeriod = false;
        wasDisturbed = true;
        if (order.onLost() == OnLost.WARN) {
            if (phase == Phase.RUNNING) {
                phase = Phase.CONTINUING;
                messages.accept("lock lost: " + reason + "; the command continues without it");
            }
            return;
        }
        if (phase == Phase.TERMINATING) {
            killAt = Math.min(killAt, deadline);
        }
        if (phase == Phase.RUNNING) {
            lost = reason;
            terminate(deadline);
            messages.accept("lock lost: " + reason + stopping());
        }
    }

    private static String describe(List<Long> processes) {
        int more = processes.size() - MAX_NAMED_PROCESSES;
        return processes.stream()
                        .limit(MAX_NAMED_PROCESSES)
                        .map(ProcessTable::describe)
                        .collect(Collectors.joining(", "))
                + (more > 0 ? " and " + more + " more" : "");
    }
}
