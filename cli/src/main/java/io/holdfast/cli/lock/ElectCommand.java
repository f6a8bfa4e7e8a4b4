package io.holdfast.cli.lock;

import io.holdfast.cli.options.ClientOptions;
import io.holdfast.cli.options.CommandWords;
import io.holdfast.cli.options.LeaseOptions;
import io.holdfast.cli.options.LingerOption;
import io.holdfast.cli.options.NameConverter;
import io.holdfast.cli.options.OutputOptions;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.Durations;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.LockJson;
import io.holdfast.cli.output.LockText;
import io.holdfast.cli.process.GracefulStop;
import io.holdfast.cli.process.Supervisor;
import io.holdfast.client.Acquisition;
import io.holdfast.client.Grant;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.KeepAlive;
import io.holdfast.client.LockRequest;
import io.holdfast.protocol.InvisibleCharacters;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code holdfast elect}. */
@Command(
        name = "elect",
        description = "Becomes the leader of an election, and leads until it ends.",
        footer = {
            "",
            "An election is a lock with a value that all clients see, such as the leader's address. With CMD, it works as 'run' does. Without CMD, it prints the fencing token and leads until it is stopped.",
            "'observe' shows the leader, 'proclaim' changes the value.",
            "Exit code: that of CMD, 1 not elected in time, 2 bad input, 3 no leader of the cluster within --timeout, 4 leadership lost, 128 + n stopped by signal n.",
            "",
            "Examples:",
            "  holdfast elect scheduler --value http://10.0.0.7:80 ./scheduler",
            "  holdfast elect scheduler --value $(hostname) --wait 1m --owner node-7"
        })
public final class ElectCommand implements Callable<Integer> {
    @Mixin
    private ClientOptions cluster = new ClientOptions();

    @Mixin
    private OutputOptions output = new OutputOptions();

    @Parameters(
            index = "0",
            paramLabel = "NAME",
            converter = NameConverter.class,
            description = "The election, 1 to 512 bytes.")
    private String name = "";

    @Parameters(
            index = "1..*",
            arity = "0..*",
            paramLabel = "CMD",
            parameterConsumer = CommandWords.class,
            description = "The command and its arguments.")
    private List<String> command = List.of();

    @Option(
            names = "--value",
            required = true,
            paramLabel = "TEXT",
            description = "What other clients see, up to 4096 bytes.")
    private String value = "";

    @Mixin
    private LeaseOptions lease = new LeaseOptions();

    @Option(
            names = "--wait",
            paramLabel = "DURATION",
            defaultValue = "forever",
            converter = Durations.WaitConverter.class,
            description = "How long to wait: 0, a time, or forever (default: forever).")
    private Duration wait = LockRequest.FOREVER;

    @Option(
            names = "--owner",
            paramLabel = "ID",
            converter = NameConverter.OwnerId.class,
            description = "The owner, 1 to 256 bytes (default: a random UUID).")
    private @Nullable String owner;

    @Mixin
    private LingerOption leftovers = new LingerOption();

    @Override
    public Integer call() throws InterruptedException {
        LockRequest request =
                LockedRun.request(name, owner, lease).withMaxWait(wait).withValue(value);
        if (!command.isEmpty()) {
            LockedRun.Refusal refusal = new LockedRun.Refusal(ExitCode.NO.code(), false);
            return new LockedRun(
                            request,
                            Supervisor.Work.of(command),
                            LockedRun.Rules.usual(lease.ttl(), leftovers.linger()))
                    .run(cluster, refusal, refusal);
        }
        try (HoldfastClient client = cluster.client()) {
            // One scope for both steps, so that a signal directly after the grant also releases the lock.
            throw GracefulStop.run(() -> campaign(client, request));
        }
    }

    private CommandFailure campaign(HoldfastClient client, LockRequest request) throws InterruptedException {
        WaitingLine waiting = new WaitingLine(name);
        return switch (client.acquire(request, waiting::show)) {
            case Acquisition.Granted it -> lead(client, it.grant());
            case Acquisition.NotGranted no -> LockText.notGranted(name, waiting.withHolder(client, no));
        };
    }

    /**
     * Leads until the lease is lost, or is being revoked.
     *
     * @throws InterruptedException if the process is stopped; the lock is released then, so that another client can
     *     lead at once
     */
    private CommandFailure lead(HoldfastClient client, Grant grant) throws InterruptedException {
        CompletableFuture<String> lost = new CompletableFuture<>();
        KeepAlive renewing = client.keepAlive(grant, (gone, reason) -> lost.complete(reason));
        var unusedNotice = renewing.noticeFuture().thenAccept(notice -> lost.complete(LockText.revocation(notice)));
        try {
            output.print(LockJson.grant(grant), LockText.grant(grant));
            String reason = lost.get();
            // The lock is not released: a program that relies on this process needs time to notice its end.
            return new CommandFailure(
                    ExitCode.LOST, "LOST", "", InvisibleCharacters.showName(name) + ": leadership is lost: " + reason);
        } catch (InterruptedException e) {
            renewing.close();
            var unused = client.release(grant);
            throw e;
        } catch (ExecutionException e) {
            throw new IllegalStateException("the future never fails", e);
        } finally {
            renewing.close();
        }
    }
}
