package io.holdfast.cli.lock;

import io.holdfast.cli.options.AcquireOptions;
import io.holdfast.cli.options.NameConverter;
import io.holdfast.cli.options.TokenCommand;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.JsonObject;
import io.holdfast.cli.output.LockText;
import io.holdfast.cli.process.GracefulStop;
import io.holdfast.client.Grant;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.LockSetAcquisition;
import io.holdfast.client.LockSetGrant;
import io.holdfast.client.LockSetRequest;
import io.holdfast.client.LockSetRequest.Want;
import io.holdfast.client.Mode;
import io.holdfast.client.Owner;
import io.holdfast.client.Terms;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code holdfast lock-all}. */
@Command(
        name = "lock-all",
        description = "Acquires several locks together: all or none.",
        footer = {
            "",
            "All locks get the same fencing token and one lease. 'renew' of one renews all. Sets of locks cannot deadlock with each other.",
            "Exit code: 0 all obtained, 1 none obtained, 3 no leader within --timeout.",
            "",
            "Examples:",
            "  holdfast lock-all accounts/1 accounts/2 --wait 30s --owner transfer-7",
            "  holdfast release accounts/1 accounts/2 --owner transfer-7"
        })
public final class LockAllCommand extends TokenCommand {
    @Parameters(
            index = "0..*",
            arity = "2..*",
            paramLabel = "NAME",
            converter = NameConverter.class,
            description = "The locks, 2 to 128.")
    private List<String> names = List.of();

    @Mixin
    private AcquireOptions options = new AcquireOptions();

    @Option(names = "--shared", description = "Share all of them with other clients that use --shared.")
    private boolean isShared;

    @Override
    protected ExitCode run(HoldfastClient client) throws InterruptedException {
        names.forEach(NameConverter::checkNewLock);
        Terms terms = isShared ? Terms.PLAIN.withMode(Mode.SHARED) : Terms.PLAIN;
        LockSetRequest request = new LockSetRequest(
                names.stream().map(name -> new Want(name, terms)).toList(),
                options.owner(),
                options.lease().ttl(),
                options.maxWait(),
                options.lease().label(),
                options.request(),
                options.allowsDeadlock());
        String all = String.join(", ", names);
        WaitingLine waiting = new WaitingLine(all);
        return switch (GracefulStop.run(() -> client.acquireAll(request, waiting::show))) {
            case LockSetAcquisition.Granted it -> print(it.grant());
            case LockSetAcquisition.NotGranted no ->
                throw LockText.notGranted(all, waiting.withHolder(client, no.why()));
        };
    }

    private ExitCode print(LockSetGrant set) {
        Grant first = set.grants().get(0);
        JsonObject json = new JsonObject()
                .put("names", set.names())
                .put("token", set.token())
                .put("logIndex", first.logIndex())
                .put(set.owner() instanceof Owner.Session ? "session" : "owner", LockText.ownerId(set.owner()))
                .put("ttlMs", first.ttl())
                .put("remainingMs", first.remaining());
        return print(set.token(), json, String.join("\n", set.names()) + LockText.grantFacts(first));
    }
}
