package io.holdfast.cli.lock;

import io.holdfast.cli.options.HoldOptions;
import io.holdfast.cli.options.NameConverter;
import io.holdfast.cli.options.TokenCommand;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.Durations;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.JsonObject;
import io.holdfast.cli.output.LockText;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.Owner;
import io.holdfast.client.Renewal;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code holdfast renew}. */
@Command(
        name = "renew",
        description = "Renews the lease of a lock or a session.",
        footer = {
            "",
            "A renewal never shortens the lease. Exit code: 0 renewed, 1 not held any more.",
            "",
            "Examples:",
            "  holdfast renew orders/42 --owner worker-7 --ttl 1m",
            "  holdfast renew --session 0123456789abcdef0123456789abcdef"
        })
public final class RenewCommand extends TokenCommand {
    @Parameters(
            index = "0",
            arity = "0..1",
            paramLabel = "NAME",
            converter = NameConverter.class,
            description = "The lock; not with --session.")
    private @Nullable String name;

    @Mixin
    private HoldOptions hold = new HoldOptions();

    @Option(
            names = "--ttl",
            paramLabel = "DURATION",
            converter = Durations.Converter.class,
            description = "A new lease time, 100ms to 400d (default: unchanged).")
    private @Nullable Duration ttl;

    @Override
    protected ExitCode run(HoldfastClient client) throws InterruptedException {
        return switch (hold.owner()) {
            case Owner.Session session -> renewSession(client, session.id());
            case Owner.OneShot one -> renewLock(client, one.id());
        };
    }

    private ExitCode renewLock(HoldfastClient client, String ownerId) throws InterruptedException {
        if (name == null) {
            throw CommandFailure.usage("name", "NAME is missing: which lock of this owner?");
        }
        name = NameConverter.existing(client, name);
        return switch (client.renew(name, ownerId, hold.token(), Optional.ofNullable(ttl))) {
            case Renewal.Renewed it -> print(it.grant());
            case Renewal.NotHeld no ->
                throw LockText.heldSinceBackup(name, ownerId, hold.token(), no)
                        .map(why -> CommandFailure.no("NOT_HELD", why))
                        .orElse(LockText.notHeld(name, no.holder()));
        };
    }

    private ExitCode renewSession(HoldfastClient client, String id) throws InterruptedException {
        if (name != null || ttl != null || hold.token().isPresent()) {
            throw CommandFailure.usage(
                    "session", "--session renews all locks of the session; NAME, --ttl and --token exclude it");
        }
        if (!client.sessions().renew(id)) {
            throw CommandFailure.noSuchSession(id);
        }
        return print(new JsonObject().put("session", id), "session " + id + " renewed");
    }
}
