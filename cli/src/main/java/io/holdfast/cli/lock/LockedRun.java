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
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Acquires a lock, runs a command while it renews the lease, and releases the lock when the command has ended. */
final class LockedRun {
    /** The longest time by which an unconfirmed release delays the end of this process. */
    private static final Duration RELEASE_TIMEOUT = Duration.ofSeconds(3);

    /** The same for a report without a lock. Usually the cluster has just answered, or cannot be reached at all. */
    private static final Duration REPORT_TIMEOUT = Duration.ofSeconds(2);

    private final LockRequest request;
    private final List<String> command;
    private final Rules rules;

    /**
     * When the command runs, and when it is stopped.
     *
     * @param grace the time between SIGTERM and SIGKILL
     * @param linger how long the processes that the command leaves behind may continue
     * @param period present if the command runs only once in each period
     * @param record tells the cluster about this start
     * @param isQuiet whether to leave out warnings, and the report of a skipped start
     */
    record Rules(
            Supervisor.OnLost onLost,
            Duration grace,
            Optional<Duration> maxTime,
            Supervisor.Linger linger,
            Optional<OncePerPeriod> period,
            RunRecord record,
            boolean isQuiet) {

        /** {@return the rules for a command that runs for as long as it has the lock} */
        static Rules usual(Duration ttl, Supervisor.Linger linger) {
            return new Rules(
                    Supervisor.OnLost.KILL,
                    Supervisor.usualGrace(ttl),
                    Optional.empty(),
                    linger,
                    Optional.empty(),
                    RunRecord.NONE,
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

    LockedRun(LockRequest request, List<String> command, Rules rules) {
        this.request = request;
        this.command = command;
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
     * @param ifPeriodTaken applies if another run has this period
     * @return the exit code of this process
     */
    int run(ClientOptions cluster, Refusal ifLocked, Refusal ifPeriodTaken) throws InterruptedException {
        Optional<StandbyRenewal> standby = StandbyRenewal.ofThisProcess();
        if (standby.isPresent()) {
            try (HoldfastClient client = cluster.client()) {
                standby.get().run(client, request.name(), request.ttl());
                return ExitCode.LOST.code();
            }
        }
        Optional<Executables.Problem> problem = Executables.problem(command.get(0));
        if (problem.isPresent()) {
            Printer.note("holdfast: " + problem.get().message());
            try (HoldfastClient client = cluster.client()) {
                recordWithoutLock(client, JobResult.EXIT_CODE, problem.get().exitCode());
            }
            return problem.get().exitCode();
        }
        try (HoldfastClient client = cluster.client();
                Supervisor supervisor = Supervisor.prepare(request.name(), this::tell)) {
            try {
                return acquireAndRun(client, supervisor, ifLocked);
            } catch (OncePerPeriod.Skipped e) {
                if (e.cause() == OncePerPeriod.Cause.SAME_START ? !ifPeriodTaken.isQuiet() : !rules.isQuiet()) {
                    tell(String.valueOf(e.getMessage()));
                }
                return e.cause() == OncePerPeriod.Cause.FAILED_RUN ? ExitCode.NO.code() : ifPeriodTaken.exitCode();
            } finally {
                if (rules.period().isPresent()) {
                    rules.period().get().end(client, supervisor.hasStarted(), this::tell);
                }
            }
        } catch (IOException e) {
            throw new CommandFailure(ExitCode.INTERNAL, "CANNOT_RUN", "", "cannot run the command: " + e.getMessage());
        }
    }

    private int acquireAndRun(HoldfastClient client, Supervisor supervisor, Refusal ifLocked)
            throws InterruptedException, OncePerPeriod.Skipped {
        CommandSignals signals = new CommandSignals(supervisor);
        WaitingLine waiting = new WaitingLine(request.name());
        try {
            return switch (acquire(client, signals, waiting)) {
                case Acquisition.Granted it -> run(client, it.grant(), supervisor, signals);
                case Acquisition.NotGranted no -> {
                    recordWithoutLock(client, JobResult.NO_LOCK, 0);
                    Acquisition.NotGranted known = ifLocked.isQuiet() ? no : waiting.withHolder(client, no);
                    yield ifLocked.report(() -> "not obtained: " + LockText.whyNotGranted(request.name(), known));
                }
            };
        } catch (InterruptedException e) {
            if (supervisor.hasStarted()) {
                throw e;
            }
            tell("stopped waiting");
            return signals.exitCode();
        }
    }

    private Acquisition acquire(HoldfastClient client, CommandSignals signals, WaitingLine waiting)
            throws InterruptedException, OncePerPeriod.Skipped {
        try {
            return signals.interrupting(() -> rules.period().isPresent()
                    ? rules.period().get().acquire(client, rules.record(), waiting)
                    : rules.record().acquire(client, request, waiting));
        } catch (OncePerPeriod.Skipped e) {
            recordWithoutLock(client, JobResult.SKIPPED, 0);
            throw e;
        }
    }

    private void recordWithoutLock(HoldfastClient client, JobResult result, int code) throws InterruptedException {
        var unused = TimedRequests.send(REPORT_TIMEOUT, () -> rules.record().endedWithoutLock(client, result, code));
    }

    private int run(HoldfastClient client, Grant grant, Supervisor supervisor, CommandSignals signals)
            throws InterruptedException, OncePerPeriod.Skipped {
        KeepAlive renewing = client.keepAlive(grant, new Listener(supervisor));
        End end = endWith(ExitCode.INTERNAL.code());
        boolean wasTaken;
        try {
            end = runUnder(grant, client, supervisor, signals);
            if (supervisor.hasStarted()) {
                recordEnd(client, end.exitCode());
            }
        } catch (OncePerPeriod.Skipped e) {
            end = new End(0, JobResult.SKIPPED, 0);
            throw e;
        } finally {
            renewing.close();
            wasTaken = !release(client, grant, end);
        }
        int exitCode = end.exitCode();
        if (!wasTaken || exitCode == ExitCode.LOST.code()) {
            return exitCode;
        }
        tell("lock lost: it was released or revoked by somebody else before the command ended");
        if (exitCode != 0 || rules.onLost() == Supervisor.OnLost.WARN) {
            return exitCode;
        }
        recordEnd(client, ExitCode.LOST.code());
        return ExitCode.LOST.code();
    }

    private End runUnder(Grant grant, HoldfastClient client, Supervisor supervisor, CommandSignals signals)
            throws InterruptedException, OncePerPeriod.Skipped {
        End lost = new End(ExitCode.LOST.code(), JobResult.LOST_LOCK, 0);
        if (rules.period().isPresent()) {
            boolean isHeld = signals.interrupting(() -> {
                rules.period().get().begin(client);
                return grant.isHeld();
            });
            if (!isHeld && rules.onLost() == Supervisor.OnLost.KILL) {
                tell("lock lost before the start of the command");
                return lost;
            }
        }
        Supervisor.Outcome outcome = supervisor.run(
                new GrantLease(grant),
                new Supervisor.Order(
                        command,
                        environment(grant),
                        rules.onLost(),
                        rules.grace(),
                        rules.maxTime(),
                        rules.linger(),
                        rules.isQuiet()));
        if (outcome.lost().isPresent()) {
            return lost;
        }
        if (outcome.isOverTime()) {
            return new End(ExitCode.OVER_TIME.code(), JobResult.TIME_LIMIT, 0);
        }
        return outcome.signal().isPresent()
                ? new End(outcome.exitCode(), JobResult.SIGNAL, outcome.signal().getAsInt())
                : endWith(outcome.exitCode());
    }

    private static End endWith(int exitCode) {
        return new End(exitCode, exitCode == 0 ? JobResult.SUCCESS : JobResult.EXIT_CODE, exitCode);
    }

    private void recordEnd(HoldfastClient client, int exitCode) throws InterruptedException {
        if (rules.period().isEmpty()) {
            return;
        }
        try {
            rules.period().get().ended(client, exitCode);
        } catch (HoldfastException e) {
            if (exitCode == 0) {
                tell("the success of the command was not recorded, so other hosts do not know of it: "
                        + e.getMessage());
            }
        }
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
     * Records the end of the run and releases the lock, but does not wait long: the lease of a lock that is not
     * released expires.
     *
     * @return false if the cluster says that the hold had already ended
     */
    private boolean release(HoldfastClient client, Grant grant, End end) throws InterruptedException {
        if (grant.remaining().isZero()) {
            End lost = new End(end.exitCode(), JobResult.LOST_LOCK, 0);
            var unused = TimedRequests.send(REPORT_TIMEOUT, () -> rules.record().ended(client, grant, lost));
            return true;
        }
        AtomicBoolean wasHeld = new AtomicBoolean(true);
        boolean isAnswered = TimedRequests.send(RELEASE_TIMEOUT, () -> {
            rules.record().ended(client, grant, end);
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
        Printer.note("holdfast: " + InvisibleCharacters.showName(request.name()) + ": " + message);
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
