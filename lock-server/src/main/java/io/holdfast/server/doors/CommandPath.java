package io.holdfast.server.doors;

import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.door.FrontDoor;
import io.holdfast.server.overload.Classification;
import io.holdfast.server.proposer.ReplicatedStore;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;

/**
 * The ways in which the commands of one door reach the leader. A failure has one of the reasons of the public API.
 * Unless the reason says that there was no effect, each command of the call may have had one.
 */
interface CommandPath {
    FrontDoor door();

    /** {@return the lease time for a new request id; empty while the cluster does not support request ids} */
    OptionalLong issueTimeNanos();

    /**
     * Executes a command if this node leads. See {@link ReplicatedStore#submit(Command, Classification)} for the order.
     */
    CompletionStage<Outcome> executeHere(Command.OnKeyspace command, Classification classification);

    /** Executes commands on the leader in their order, and waits some time if there is none. */
    CompletionStage<List<Outcome>> execute(List<Command.OnKeyspace> commands, Classification classification);

    /**
     * {@return whether a connection should have several small calls of {@link #execute} under way} The leader then
     * usually executes them in their order.
     */
    boolean overlapsCalls();

    /** {@return finds the replies that this node computes when it applies the commands} */
    LocalReplies localReplies();

    /** Runs an action after a delay, unless the node stops. Returns what cancels it. */
    Runnable after(Duration delay, Runnable action);

    /** {@return the monotonic clock, in ns} */
    long nanoTime();
}
