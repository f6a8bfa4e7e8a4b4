package io.holdfast.cli.lock;

import io.holdfast.cli.options.AcquireOptions;
import io.holdfast.cli.options.NameConverter;
import io.holdfast.cli.options.TermsOptions;
import io.holdfast.cli.options.TokenCommand;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.LockText;
import io.holdfast.cli.process.GracefulStop;
import io.holdfast.client.Acquisition;
import io.holdfast.client.Grant;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.LockRequest;
import io.holdfast.client.Owner;
import io.holdfast.client.Renewal;
import java.util.Optional;
import java.util.OptionalLong;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code holdfast acquire}. */
@Command(
        name = "acquire",
        description = "Acquires a lock and prints its fencing token.",
        footer = {
            "",
            "The lock is held until --ttl is over. 'renew' extends it, 'release' ends it. To hold a lock while a command runs, use 'run'.",
            "Exit code: 0 obtained, 1 held by another owner, 3 no leader within --timeout.",
            "",
            "Examples:",
            "  TOKEN=$(holdfast acquire orders/42 --ttl 1m --wait 30s -q)",
            "  holdfast acquire orders/42 --owner worker-7 --or-renew -o json",
            "  holdfast acquire gpu --permits 2 --capacity 8 --wait 5m"
        })
public final class AcquireCommand extends TokenCommand {
    @Parameters(
            index = "0",
            paramLabel = "NAME",
            converter = NameConverter.class,
            description = "The lock, 1 to 512 bytes.")
    private String name = "";

    @Mixin
    private AcquireOptions options = new AcquireOptions();

    @Mixin
    private TermsOptions terms = new TermsOptions();

    @Option(
            names = "--or-renew",
            description = "If this owner has the lock already, renew it and print the same token.")
    private boolean isRenewing;

    @Override
    protected ExitCode run(HoldfastClient client) throws InterruptedException {
        NameConverter.checkNewLock(name);
        if (isRenewing && !options.hasOwner()) {
            throw CommandFailure.usage(
                    "--or-renew", "--or-renew needs --owner: a new owner cannot have the lock already");
        }
        LockRequest request = new LockRequest(
                name,
                options.owner(),
                options.lease().ttl(),
                options.maxWait(),
                options.lease().label(),
                options.request(),
                terms.terms(),
                options.allowsDeadlock());
        WaitingLine waiting = new WaitingLine(name);
        Acquisition result = GracefulStop.run(() -> client.acquire(request, waiting::show));
        if (result instanceof Acquisition.NotGranted no) {
            Optional<Grant> own = renewed(client, request, no);
            if (own.isEmpty()) {
                throw LockText.notGranted(name, waiting.withHolder(client, no));
            }
            return print(own.get());
        }
        return print(((Acquisition.Granted) result).grant());
    }

    /**
     * {@return the lock that this owner holds already, renewed; empty without --or-renew, or if the owner holds it in
     * another mode}
     */
    private Optional<Grant> renewed(HoldfastClient client, LockRequest request, Acquisition.NotGranted no)
            throws InterruptedException {
        boolean isOwn = no.reason() == Acquisition.Reason.OWNER_BUSY;
        if (!isRenewing || !isOwn || !(request.owner() instanceof Owner.OneShot owner)) {
            return Optional.empty();
        }
        Renewal renewal = client.renew(name, owner.id(), OptionalLong.empty(), Optional.of(request.ttl()));
        if (renewal instanceof Renewal.NotHeld refusal) {
            LockText.heldSinceBackup(name, owner.id(), OptionalLong.empty(), refusal)
                    .ifPresent(why -> {
                        throw CommandFailure.no(no.reason().name(), why);
                    });
        }
        return renewal instanceof Renewal.Renewed it
                        && it.grant().terms().mode().equals(request.terms().mode())
                ? Optional.of(it.grant())
                : Optional.empty();
    }
}
