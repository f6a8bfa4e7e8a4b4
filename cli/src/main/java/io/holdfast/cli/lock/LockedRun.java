package io.holdfast.cli.lock;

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
import io.holdfast.cli.process.Supervisor;
import io.holdfast.client.Acquisition;
import io.holdfast.client.Grant;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.KeepAlive;
import io.holdfast.client.LeaseListener;
import io.holdfast.client.LockRequest;
import io.holdfast.client.Notice;
import io.holdfast.client.Owner;
import io.holdfast.protocol.InvisibleCharacters;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Acquires a lock, runs a command while it renews the lease, and releases the lock when the command has ended. */
final class LockedRun {
    /** The longest time by which an unconfirmed release delays the end of this process. */
    private static final Duration RELEASE_TIMEOUT = Duration.ofSeconds(3);

    private final LockRequest request;
    private final List<String> command;
    private final Supervisor.OnLost onLost;
    private final Duration grace;

    /**
     * Creates a run.
     *
     * @param grace the time between SIGTERM and SIGKILL if the lease is lost
     */
    LockedRun(LockRequest request, List<String> command, Supervisor.OnLost onLost, Duration grace) {
        this.request = request;
        this.command = command;
        this.onLost = onLost;
        this.grace = grace;
    }

    /** {@return the request for the lock, after a check of the names in it} */
    static LockRequest request(String name, @Nullable String owner, LeaseOptions lease) {
        Arguments.requireUtf8(name);
        NameConverter.checkNewLock(name);
        if (owner != null) {
            NameConverter.requireVisible("--owner", owner);
        }
        return LockRequest.of(name)
                .withOwner(owner == null ? Owner.random() : new Owner.OneShot(owner))
                .withTtl(lease.ttl())
                .withLabel(lease.label());
    }

    /**
     * Runs the command.
     *
     * @param conflictExitCode the exit code if the lock is not obtained
     * @param isQuiet whether to print nothing in that case
     * @return the exit code of this process
     */
    int run(ClientOptions cluster, int conflictExitCode, boolean isQuiet) throws InterruptedException {
        Optional<Executables.Problem> problem = Executables.problem(command.get(0));
        if (problem.isPresent()) {
            Printer.note("holdfast: " + problem.get().message());
            return problem.get().exitCode();
        }
        try (HoldfastClient client = cluster.client();
                Supervisor supervisor = Supervisor.prepare(request.name(), this::tell)) {
            CommandSignals signals = new CommandSignals(supervisor);
            WaitingLine waiting = new WaitingLine(request.name());
            Acquisition acquisition;
            try {
                acquisition = signals.interrupting(() -> client.acquire(request, waiting::show));
            } catch (InterruptedException e) {
                tell("stopped waiting");
                return signals.exitCode();
            }
            return switch (acquisition) {
                case Acquisition.Granted it -> run(client, it.grant(), supervisor);
                case Acquisition.NotGranted no -> {
                    if (!isQuiet) {
                        Printer.note("holdfast: not obtained: "
                                + LockText.whyNotGranted(request.name(), waiting.withHolder(client, no)));
                    }
                    yield conflictExitCode;
                }
            };
        } catch (IOException e) {
            throw new CommandFailure(ExitCode.INTERNAL, "CANNOT_RUN", "", "cannot run the command: " + e.getMessage());
        }
    }

    private int run(HoldfastClient client, Grant grant, Supervisor supervisor)
            throws InterruptedException, IOException {
        Supervisor.Outcome outcome;
        KeepAlive renewing = client.keepAlive(grant, new Listener(supervisor));
        try {
            outcome = supervisor.run(
                    new GrantLease(grant), new Supervisor.Order(command, environment(grant), onLost, grace));
        } finally {
            renewing.close();
            release(client, grant);
        }
        return outcome.lost().isPresent() ? ExitCode.LOST.code() : outcome.exitCode();
    }

    private static Map<String, String> environment(Grant grant) {
        String owner = grant.owner() instanceof Owner.OneShot it ? it.id() : "";
        Map<String, String> environment = new HashMap<>(Map.of(
                "HOLDFAST_NAME", grant.name(),
                "HOLDFAST_TOKEN", Long.toString(grant.token()),
                "HOLDFAST_OWNER", owner));
        // The launcher sets LC_ALL so that this JVM reads UTF-8. The command gets the user's value; an empty one
        // removes LC_ALL.
        Optional.ofNullable(System.getProperty("holdfast.locale"))
                .ifPresent(locale -> environment.put("LC_ALL", locale));
        return environment;
    }

    /** Releases the lock, but does not wait long: the lease of a lock that is not released expires. */
    private void release(HoldfastClient client, Grant grant) throws InterruptedException {
        if (grant.remaining().isZero()) {
            return;
        }
        Thread releasing = new Thread(
                () -> {
                    try {
                        var unused = client.release(grant);
                    } catch (HoldfastException e) {
                        tell("not released: " + e.getMessage());
                    } catch (InterruptedException e) {
                        Thread.currentThread().interrupt(); // the message below says it
                    }
                },
                "holdfast-release");
        releasing.setDaemon(true);
        releasing.start();
        releasing.join(RELEASE_TIMEOUT);
        if (releasing.isAlive()) {
            tell("the release was not confirmed; the lease expires in " + Durations.text(grant.remaining()));
            releasing.interrupt();
        }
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
            tell("the lease cannot be renewed at the moment; it expires in " + Durations.text(remaining));
        }

        @Override
        public void lost(Grant grant, String reason) {
            supervisor.lost(reason);
        }
    }
}
