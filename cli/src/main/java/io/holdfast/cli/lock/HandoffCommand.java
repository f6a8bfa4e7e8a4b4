package io.holdfast.cli.lock;

import io.holdfast.cli.options.HoldOptions;
import io.holdfast.cli.options.NameConverter;
import io.holdfast.cli.options.TokenCommand;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.Durations;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.JsonObject;
import io.holdfast.cli.output.LockText;
import io.holdfast.client.HandOff;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.Owner;
import io.holdfast.protocol.InvisibleCharacters;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code holdfast handoff}. */
@Command(
        name = "handoff",
        description = "Passes a held lock to another owner, ahead of the queue.",
        footer = {
            "",
            "The new owner gets a new fencing token, which is printed; the old token is invalid. If the new owner does not wait for the lock, its first acquire in the same mode succeeds.",
            "Exit code: 0 passed on, 1 not held by this owner, or the new owner cannot have it.",
            "",
            "Examples:",
            "  holdfast handoff orders/42 --owner worker-7 --to worker-8 --ttl 30s"
        })
public final class HandoffCommand extends TokenCommand {
    @Parameters(index = "0", paramLabel = "NAME", converter = NameConverter.class, description = "The lock.")
    private String name = "";

    @Mixin
    private HoldOptions hold = new HoldOptions();

    @Option(names = "--to", paramLabel = "ID", converter = NameConverter.OwnerId.class, description = "The new owner.")
    private @Nullable String to;

    @Option(names = "--to-session", paramLabel = "ID", description = "The session that becomes the new owner.")
    private @Nullable String toSession;

    @Option(
            names = "--ttl",
            paramLabel = "DURATION",
            defaultValue = "10s",
            converter = Durations.Converter.class,
            description = "Lease time of the new owner, 100ms to 400d (default: 10s).")
    private Duration ttl = Duration.ofSeconds(10);

    @Option(
            names = "--label",
            paramLabel = "TEXT",
            defaultValue = "",
            description = "Shown to people as the new holder.")
    private String label = "";

    @Override
    protected ExitCode run(HoldfastClient client) throws InterruptedException {
        name = NameConverter.existing(client, name);
        Owner target = target();
        String id = LockText.ownerId(target);
        return switch (client.holds().handOff(name, hold.owner(), hold.token(), target, ttl, label)) {
            case HandOff.Done it ->
                print(
                        it.token(),
                        new JsonObject()
                                .put("name", name)
                                .put("token", it.token())
                                .put(to != null ? "owner" : "session", id),
                        InvisibleCharacters.showName(name) + " is now locked by " + id + " (token " + it.token() + ")");
            case HandOff.NotHeld no -> throw LockText.notHeld(name, no.holder());
            case HandOff.NoSuchTarget no ->
                throw CommandFailure.no("NO_SUCH_SESSION", "session " + id + " does not exist or has expired");
            case HandOff.TargetBusy no ->
                throw CommandFailure.no(
                        "TARGET_BUSY",
                        "the new owner holds " + InvisibleCharacters.showName(name)
                                + " already, or waits for it in another mode, with other locks, or at the"
                                + " etcd or ZooKeeper port");
        };
    }

    private Owner target() {
        if ((to == null) == (toSession == null)) {
            throw CommandFailure.usage("to", "give the new owner with --to or --to-session, not both");
        }
        return to != null ? new Owner.OneShot(to) : new Owner.Session(String.valueOf(toSession));
    }
}
