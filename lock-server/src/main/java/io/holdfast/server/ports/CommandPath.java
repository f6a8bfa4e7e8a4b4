package io.holdfast.server.ports;

import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.port.ProtocolPort;
import io.holdfast.server.access.RequestProperties;
import io.holdfast.server.overload.Classification;
import io.holdfast.server.proposer.ReplicatedStore;
import io.holdfast.server.routing.Destination;
import io.holdfast.server.routing.Retries;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * Sends the commands of one port to the leader. A failure has one of the reasons of the public API. Unless the reason
 * says that there was no effect, each command of the call may have had one.
 */
interface CommandPath {
    ProtocolPort protocolPort();

    /** {@return the lease time for a new request id} */
    long issueTimeNanos();

    /** {@return where the next attempt goes} */
    Destination destination();

    /**
     * Makes one attempt to execute commands in their order. See {@link ReplicatedStore#submit(Command, Classification)}
     * for the order of several attempts {@link Destination#HERE}.
     */
    CompletionStage<List<Outcome>> attempt(
            Destination to, List<Command.OnKeyspace> commands, RequestProperties properties);

    /** {@return the rules for further attempts} */
    Retries retries();

    /**
     * {@return whether a connection should have several small forwarded calls under way} The leader then usually
     * executes them in their order.
     */
    boolean overlapsCalls();

    /** {@return finds the replies that this node computes when it applies the commands} */
    LocalReplies localReplies();

    /** Runs an action after a delay, unless the node stops. Returns what cancels it. */
    Runnable after(Duration delay, Runnable action);

    /** {@return the monotonic clock, in ns} */
    long nanoTime();
}
