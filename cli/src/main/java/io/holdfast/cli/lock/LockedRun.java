package io.holdfast.cli.lock;

import io.holdfast.cli.lock.RunRecord.End;
import io.holdfast.cli.options.Arguments;
import io.holdfast.cli.options.ClientOptions;
import io.holdfast.cli.options.LeaseOptions;
import io.holdfast.cli.options.NameConverter;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.Durations;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.LockText;
import io.holdfast.cli.output.Printer;
import io.holdfast.cli.process.CommandSignals;
import io.holdfast.cli.process.Executables;
import io.holdfast.cli.process.StandbyRenewal;
import io.holdfast.cli.process.Supervisor;
import io.holdfast.client.Acquisition;
import io.holdfast.client.Grant;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.JobResult;
import io.holdfast.client.KeepAlive;
import io.holdfast.client.LeaseListener;
import io.holdfast.client.LockRequest;
import io.holdfast.client.Notice;
import io.holdfast.client.Owner;
import io.holdfast.client.ReleaseResult;
import io.holdfast.protocol.InvisibleCharacters;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Acquires a lock, runs a command while it renews the lease, and releases the lock when the command has ended. */
final class LockedRun {
    /** The longest time by which an unconfirmed release delays the end of this process. */
    private static final Duration RELEASE_TIMEOUT = Duration.ofSeconds(3);

    /**
     * How long to wait for the cluster to confirm the report of a run, if this process has no lease or was told to stop
     * by a signal. A short wait is enough: usually the cluster has just answered, or cannot be reached at all.
     */
    private static final Duration REPORT_TIMEOUT = Duration.ofSeconds(2);

    private final LockRequest request;
    private final Supervisor.Work work;
    private final Rules rules;

    /**
     * When the command runs, and when it is stopped.
     *
     * @param grace the time between SIGTERM and SIGKILL
     * @param linger how long the processes that the command leaves behind may continue
     * @param job what to record about the job; empty if the command is not a job, as with {@code holdfast elect}
     * @param isQuiet whether to leave out warnings
     */
    record Rules(
            Supervisor.OnLost onLost,
            Duration grace,
            Optional<Duration> maxTime,
            Supervisor.Linger linger,
            Optional<RunRecord.Terms> job,
            boolean isQuiet) {

        /** {@return the rules for a command that runs for as long as it has the lock} */
        static Rules usual(Duration ttl, Supervisor.Linger linger) {
            return new Rules(
                    Supervisor.OnLost.KILL,
                    Supervisor.usualGrace(ttl),
                    Optional.empty(),
                    linger,
                    Optional.empty(),
                    false);
        }
    }

    /**
     * How a run ends that does not start its command.
     *
     * @param isQuiet whether it prints nothing
     */
    record Refusal(int exitCode, boolean isQuiet) {
        private int report(Supplier<String> why) {
            if (!isQuiet) {
                Printer.note("holdfast: " + why.get());
            }
            return exitCode;
        }
    }

    LockedRun(LockRequest request, Supervisor.Work work, Rules rules) {
        this.request = request;
        this.work = work;
        this.rules = rules;
    }

    /** {@return the request for the lock, after a check of its name} */
    static LockRequest request(String name, @Nullable String owner, LeaseOptions lease) {
        Arguments.requireUtf8(name);
        NameConverter.checkNewLock(name);
        return LockRequest.of(name)
                .withOwner(owner == null ? Owner.random() : new Owner.OneShot(owner))
                .withTtl(lease.ttl())
                .withLabel(lease.label());
    }

    /**
     * Runs the command.
     *
     * @param ifLocked applies if the lock is not obtained
     * @param ifSkipped applies if the job is paused, or another run has this period
     * @return the exit code of this process
     */
    int run(ClientOptions cluster, Refusal ifLocked, Refusal ifSkipped) throws InterruptedException {
        Optional<StandbyRenewal> standby = StandbyRenewal.ofThisProcess();
        if (standby.isPresent()) {
            try (HoldfastClient client = cluster.client()) {
                standby.get().run(client, request.name(), request.ttl());
                return ExitCode.LOST.code();
            }
        }
        Optional<Executables.Problem> problem = Executables.problem(work.words().getFirst());
        if (problem.isPresent()) {
            Printer.note("holdfast: " + problem.get().message());
            try (HoldfastClient client = cluster.client()) {
                recordWithoutLock(
                        record(client), JobResult.EXIT_CODE, problem.get().exitCode());
            }
            return problem.get().exitCode();
        }
        try (HoldfastClient client = cluster.client();
                Supervisor supervisor = Supervisor.prepare(request.name(), this::tell)) {
            try {
                return acquireAndRun(client, supervisor, ifLocked);
            } catch (RunRecord.Skipped e) {
                if (e.hasFailed() ? !rules.isQuiet() : !ifSkipped.isQuiet()) {
                    tell(String.valueOf(e.getMessage()));
                }
                return e.hasFailed() ? ExitCode.NO.code() : ifSkipped.exitCode();
            }
        } catch (IOException e) {
            throw new CommandFailure(ExitCode.INTERNAL, "CANNOT_RUN", "", "cannot run the command: " + e.getMessage());
        }
    }

    private Optional<RunRecord> record(HoldfastClient client) {
        return rules.job()
                .map(job -> new RunRecord(client, job, message -> {
                    if (!rules.isQuiet()) {
                        tell(message);
                    }
                }));
    }

    private int acquireAndRun(HoldfastClient client, Supervisor supervisor, Refusal ifLocked)
            throws InterruptedException, RunRecord.Skipped {
        CommandSignals signals = new CommandSignals(supervisor);
        WaitingLine waiting = new WaitingLine(request.name());
        Optional<RunRecord> record = record(client);
        Acquisition answer;
        try {
            answer = signals.interrupting(() -> record.isPresent()
                    ? record.get().acquire(request, waiting)
                    : client.acquire(request, waiting::show));
        } catch (RunRecord.Skipped e) {
            recordWithoutLock(record, JobResult.SKIPPED, 0);
            throw e;
        } catch (InterruptedException e) {
            tell("stopped waiting");
            recordWithoutLock(record, JobResult.NO_LOCK, 0);
            return signals.exitCode();
        }
        return switch (answer) {
            case Acquisition.Granted it -> run(client, it.grant(), record, supervisor, signals);
            case Acquisition.NotGranted no -> {
                recordWithoutLock(record, JobResult.NO_LOCK, 0);
                Acquisition.NotGranted known = ifLocked.isQuiet() ? no : waiting.withHolder(client, no);
                yield ifLocked.report(() -> "not obtained: " + LockText.whyNotGranted(request.name(), known));
            }
        };
    }

    private static void recordWithoutLock(Optional<RunRecord> record, JobResult result, int code)
            throws InterruptedException {
        if (record.isPresent()) {
            var unused = TimedRequests.send(REPORT_TIMEOUT, () -> record.get().endedWithoutLock(result, code));
        }
    }

    private int run(
            HoldfastClient client,
            Grant grant,
            Optional<RunRecord> record,
            Supervisor supervisor,
            CommandSignals signals)
            throws InterruptedException, RunRecord.Skipped {
        KeepAlive renewing = client.keepAlive(grant, new Listener(supervisor));
        End end = endWith(ExitCode.INTERNAL.code());
        boolean wasHeld;
        try {
            if (record.isPresent()) {
                record.get().requireOpenMarker();
            }
            end = runUnder(grant, supervisor);
        } catch (RunRecord.Skipped e) {
            end = new End(0, JobResult.SKIPPED, 0);
            throw e;
        } finally {
            renewing.close();
            wasHeld = !grant.remaining().isZero();
            End known = wasHeld ? end : new End(ExitCode.LOST.code(), JobResult.LOST_LOCK, 0);
            if (record.isEmpty() || report(record.get(), grant, known, supervisor.errorOutput(), signals)) {
                wasHeld = wasHeld && release(client, grant);
            }
        }
        if (wasHeld || end.exitCode() == ExitCode.LOST.code()) {
            return end.exitCode();
        }
        tell("lock lost: it expired, or somebody else released or revoked it, before the command ended");
        return end.exitCode() == 0 ? ExitCode.LOST.code() : end.exitCode();
    }

    private End runUnder(Grant grant, Supervisor supervisor) throws InterruptedException {
        Supervisor.Outcome outcome = supervisor.run(
                new GrantLease(grant),
                new Supervisor.Order(
                        work,
                        environment(grant),
                        rules.onLost(),
                        rules.grace(),
                        rules.maxTime(),
                        rules.linger(),
                        rules.isQuiet()));
        int exitCode = outcome.lost().isPresent() ? ExitCode.LOST.code() : outcome.exitCode();
        if (!supervisor.hasStarted()) {
            return new End(exitCode, JobResult.NO_LOCK, 0); // NO_LOCK leaves the period free for another start
        }
        if (outcome.lost().isPresent()) {
            return new End(exitCode, JobResult.LOST_LOCK, 0);
        }
        if (outcome.isOverTime()) {
            return new End(ExitCode.OVER_TIME.code(), JobResult.TIME_LIMIT, 0);
        }
        return outcome.signal().isPresent()
                ? new End(exitCode, JobResult.SIGNAL, outcome.signal().getAsInt())
                : endWith(exitCode);
    }

    private static End endWith(int exitCode) {
        return new End(exitCode, exitCode == 0 ? JobResult.SUCCESS : JobResult.EXIT_CODE, exitCode);
    }

    private static String ownerId(Grant grant) {
        return grant.owner() instanceof Owner.OneShot it ? it.id() : "";
    }

    private static Map<String, String> environment(Grant grant) {
        return Map.of(
                "HOLDFAST_NAME", grant.name(),
                "HOLDFAST_TOKEN", Long.toString(grant.token()),
                "HOLDFAST_OWNER", ownerId(grant));
    }

    /**
     * Reports the end of a run, and returns whether the cluster has answered. If the report does not arrive, the
     * cluster records the run as failed when its lease expires.
     */
    private boolean report(RunRecord record, Grant grant, End end, String errorOutput, CommandSignals signals) {
        boolean isAnswered = TimedRequests.send(
                REPORT_TIMEOUT, grant.remaining(), signals, () -> record.ended(grant, end, errorOutput));
        if (!isAnswered && end.result() != JobResult.LOST_LOCK) {
            tell("the cluster has not confirmed the end of this run, and may record it as a vanished host");
        }
        return isAnswered;
    }

    /**
     * Releases the lock, but does not wait long: the lease of a lock that is not released expires.
     *
     * @return false if the cluster says that the hold had already ended
     */
    private boolean release(HoldfastClient client, Grant grant) throws InterruptedException {
        AtomicBoolean wasHeld = new AtomicBoolean(true);
        boolean isAnswered = TimedRequests.send(RELEASE_TIMEOUT, () -> {
            try {
                // After its lease, the hold can have expired while the request was on its way.
                long deadline = grant.deadlineNanos();
                boolean isRefused = client.release(grant) instanceof ReleaseResult.NotHeld;
                wasHeld.set(!isRefused || System.nanoTime() - deadline >= 0);
            } catch (HoldfastException e) {
                tell("not released: " + e.getMessage());
            }
        });
        if (!isAnswered) {
            tell("the release was not confirmed; the lease expires in " + Durations.text(grant.remaining()));
        }
        return wasHeld.get();
    }

    private void tell(String message) {
        Printer.note("holdfast: "
                + InvisibleCharacters.showName(
                        rules.job().map(RunRecord.Terms::name).orElse(request.name())) + ": " + message);
    }

    /** The lease of a grant, as the supervisor needs it. */
    private record GrantLease(Grant grant) implements Supervisor.Lease {
        @Override
        public Duration ttl() {
            return grant.ttl();
        }

        @Override
        public long deadlineNanos() {
            return grant.deadlineNanos();
        }

        @Override
        public Optional<String> revocation() {
            return grant.notice().map(LockText::revocation);
        }

        @Override
        public Optional<String> forStandby() {
            return StandbyRenewal.describe(grant.token(), ownerId(grant));
        }
    }

    /** Tells the supervisor about renewals and the loss of the lease. */
    private final class Listener implements LeaseListener {
        private final Supervisor supervisor;

        private Listener(Supervisor supervisor) {
            this.supervisor = supervisor;
        }

        @Override
        public void renewed(Grant grant) {
            supervisor.renewed();
        }

        @Override
        public void revoking(Grant grant, Notice notice) {
            supervisor.renewed();
        }

        @Override
        public void atRisk(Grant grant, Duration remaining) {
            // Each change of the leader can cause this, and cron sends a mail for any output.
            if (!rules.isQuiet() && Printer.isWatched()) {
                tell("the lease cannot be renewed at the moment; it expires in " + Durations.text(remaining));
            }
        }

        @Override
        public void lost(Grant grant, String reason) {
            supervisor.lost(reason);
        }
    }
}
