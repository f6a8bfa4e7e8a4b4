package io.holdfast.cli.options;

import io.holdfast.cli.output.CommandFailure;
import io.holdfast.client.Owner;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The owner of a lock: an id or a session. */
public final class OwnerOptions {
    @Option(
            names = "--owner",
            converter = NameConverter.OwnerId.class,
            paramLabel = "ID",
            description = "The owner, 1 to 256 bytes, unique for each process.")
    private @Nullable String owner;

    @Option(names = "--session", paramLabel = "ID", description = "The session that owns the lock (32 digits).")
    private @Nullable String session;

    /** {@return the owner, if the user named one} */
    public Optional<Owner> owner() {
        if (owner != null && session != null) {
            throw CommandFailure.usage("owner", "--owner and --session exclude each other");
        }
        return session != null
                ? Optional.of(new Owner.Session(session))
                : Optional.ofNullable(owner).map(Owner.OneShot::new);
    }

    /** {@return the owner, which the user must have named} */
    public Owner required() {
        return owner().orElseThrow(
                        () -> CommandFailure.usage("owner", "--owner or --session is missing: whose lock is it?"));
    }
}
