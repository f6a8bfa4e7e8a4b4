package io.holdfast.server.access;

import io.grpc.Deadline;
import io.holdfast.server.overload.Classification;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * What a port knows about a request besides its content. It travels with the request on the way to the leader.
 *
 * <p>The authorization refers to the request and its headers. An operation that can continue after its client has left
 * must therefore keep only the other parts (invariant I8).
 *
 * @param caller the sender
 * @param authorization confirms the permission before each attempt; null if the request has no credentials
 * @param classification its client, its queue and its memory
 * @param origin the encoded origin of the client if the request can create a lease; otherwise empty
 * @param isForwarded whether another node has received it from its client
 * @param deadline when the client stops waiting; null if it has not said that
 */
public record RequestProperties(
        Caller caller,
        @Nullable Authorization authorization,
        Classification classification,
        String origin,
        boolean isForwarded,
        @Nullable Deadline deadline) {
    /** The properties of a request that the node makes itself. */
    public static final RequestProperties OF_NODE = of(Caller.NODE, () -> Caller.NODE);

    /** {@return the properties of a request without a deadline that this node has admitted} */
    public static RequestProperties of(Caller caller, Authorization authorization) {
        return new RequestProperties(caller, authorization, Classification.NODE, "", false, null);
    }

    /** {@return a copy with another classification} */
    public RequestProperties with(Classification other) {
        return new RequestProperties(caller, authorization, other, origin, isForwarded, deadline);
    }

    /** {@return a copy whose deadline is this far from now} */
    public RequestProperties withTimeout(Duration timeout) {
        Deadline end = Deadline.after(timeout.toNanos(), TimeUnit.NANOSECONDS);
        return new RequestProperties(caller, authorization, classification, origin, isForwarded, end);
    }

    /** {@return how long the client still waits, or the given time if that is shorter} */
    public Duration timeLeft(Duration most) {
        if (deadline == null) {
            return most;
        }
        Duration left = Duration.ofNanos(Math.max(0, deadline.timeRemaining(TimeUnit.NANOSECONDS)));
        return left.compareTo(most) < 0 ? left : most;
    }
}
