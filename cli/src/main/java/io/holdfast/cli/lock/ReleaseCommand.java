package io.holdfast.cli.lock;

import io.holdfast.cli.options.ClientCommand;
import io.holdfast.cli.options.HoldOptions;
import io.holdfast.cli.options.NameConverter;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.JsonObject;
import io.holdfast.cli.output.LockText;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.Mode;
import io.holdfast.client.Owner;
import io.holdfast.client.ReleaseResult;
import io.holdfast.client.TokenCheck;
import io.holdfast.protocol.InvisibleCharacters;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code holdfast release}. */
@Command(
        name = "release",
        description = "Releases a lock, some permits of a semaphore, or several locks.",
        footer = {
            "",
            "Name the hold by its token, its owner or its session. With NAME alone, the command shows who holds the lock and how to release it.",
            "With permissions, the token alone is enough for the principal that holds the lock, and for administrators.",
            "Exit code: 0 released, 1 not held by that owner or with that token.",
            "",
            "Examples:",
            "  holdfast release orders/42 --token 1376256",
            "  holdfast release gpu --owner worker-7 --permits 1",
            "  holdfast release accounts/1 accounts/2 --owner transfer-7"
        })
public final class ReleaseCommand extends ClientCommand {
    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Parameters(
            index = "0..*",
            arity = "1..*",
            paramLabel = "NAME",
            converter = NameConverter.class,
            description = "The lock, or several of which the owner holds at least one.")
    private List<String> names = List.of();

    @Mixin
    private HoldOptions hold = new HoldOptions();

    @Option(
            names = "--permits",
            paramLabel = "N",
            description = "How many permits of a semaphore to release (default: all).")
    private @Nullable Integer permits;

    @Override
    protected ExitCode run(HoldfastClient client) throws InterruptedException {
        List<String> existing = new ArrayList<>();
        for (String name : names) {
            existing.add(NameConverter.existing(client, name));
        }
        names = existing;
        if (permits != null && names.size() > 1) {
            throw CommandFailure.usage("permits", "--permits needs exactly one NAME");
        }
        return switch (release(client)) {
            case ReleaseResult.Released it ->
                print(json(it.token()).put("released", true), all() + " released (token " + it.token() + ")");
            case ReleaseResult.PermitsReleased it -> printPermits(it);
            case ReleaseResult.NotHeld no -> throw notHeld(client, no);
            case ReleaseResult.FewerPermits no ->
                throw CommandFailure.no("FEWER_PERMITS", shown() + " is held with only " + no.held() + " permits");
            case ReleaseResult.NoSemaphore no ->
                throw CommandFailure.no("OTHER_KIND", shown() + " is a lock, not a semaphore");
        };
    }

    /** A release by the token of a current hold fails only if that hold belongs to a client of another protocol. */
    private CommandFailure notHeld(HoldfastClient client, ReleaseResult.NotHeld no) throws InterruptedException {
        if (hold.ownerIfNamed().isEmpty() && no.holder().isPresent()) {
            long token = hold.token().orElseThrow();
            for (String name : names) {
                if (client.check(name, token) instanceof TokenCheck.Current) {
                    return CommandFailure.no(
                            "NOT_HELD",
                            InvisibleCharacters.showName(name)
                                    + " is held through another protocol, so only its client can release it; to take"
                                    + " it away, use 'holdfast revoke' with --if-token " + token);
                }
            }
        }
        return LockText.notHeld(shown(), no.holder());
    }

    private ReleaseResult release(HoldfastClient client) throws InterruptedException {
        Optional<Owner> named = hold.ownerIfNamed();
        if (named.isPresent()) {
            return release(client, named.get());
        }

        if (hold.token().isEmpty()) {
            throw MissingHold.failure(
                    client, names.get(0), spec, "release", it -> List.of("--token", Long.toString(it.token())));
        }
        if (permits != null && permits < 1) {
            throw new HoldfastException.InvalidArgument(
                    "permits", "permits is " + permits + "; it must be 1 to 1000000");
        }
        return client.holds().releaseByToken(names, hold.token().getAsLong(), permits == null ? 0 : permits);
    }

    private ReleaseResult release(HoldfastClient client, Owner owner) throws InterruptedException {
        if (names.size() > 1) {
            return client.releaseAll(names, owner, hold.token());
        }
        return permits == null
                ? client.release(names.get(0), owner, hold.token())
                : client.releasePermits(names.get(0), owner, hold.token(), permits);
    }

    private String shown() {
        return names.size() == 1 ? all() : "each of " + all();
    }

    private String all() {
        return String.join(
                ", ", names.stream().map(InvisibleCharacters::showName).toList());
    }

    private JsonObject json(long token) {
        JsonObject json = new JsonObject();
        return (names.size() == 1 ? json.put("name", names.get(0)) : json.put("names", names)).put("token", token);
    }

    private ExitCode printPermits(ReleaseResult.PermitsReleased released) {
        int left = released.hold()
                .map(it -> it.terms().mode() instanceof Mode.Permits some ? some.permits() : 0)
                .orElse(0);
        return print(
                json(released.token()).put("released", left == 0).put("permits", left),
                shown() + " released " + permits + " permits, " + left + " left (token " + released.token() + ")");
    }
}
