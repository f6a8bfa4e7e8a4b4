package io.holdfast.cli.options;

import io.holdfast.cli.output.Durations;
import io.holdfast.client.Owner;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options of commands that acquire locks. */
public final class AcquireOptions {
    @Mixin
    private OwnerOptions owner = new OwnerOptions();

    @Mixin
    private LeaseOptions lease = new LeaseOptions();

    @Option(
            names = "--wait",
            paramLabel = "DURATION",
            defaultValue = "0",
            converter = Durations.WaitConverter.class,
            description = "Wait in the queue: 0, a time, or forever (default: 0).")
    private Duration wait = Duration.ZERO;

    @Option(
            names = "--request",
            paramLabel = "ID",
            description = "32 hex digits; a retry with this ID gets the same lock.")
    private @Nullable String request;

    @Option(names = "--allow-deadlock", description = "Wait even if the session would wait for itself.")
    private boolean allowsDeadlock;

    /** {@return the owner that the user named, or a new one} */
    public Owner owner() {
        return owner.owner().orElseGet(Owner::random);
    }

    /** {@return whether the user named an owner or a session} */
    public boolean hasOwner() {
        return owner.owner().isPresent();
    }

    /** {@return the lease time and the label} */
    public LeaseOptions lease() {
        return lease;
    }

    /** {@return how long to wait in the queue} */
    public Duration maxWait() {
        return wait;
    }

    /** {@return the id of the request, if the user named one} */
    public Optional<String> request() {
        return Optional.ofNullable(request);
    }

    /** {@return whether to wait even if that would be a deadlock} */
    public boolean allowsDeadlock() {
        return allowsDeadlock;
    }
}
