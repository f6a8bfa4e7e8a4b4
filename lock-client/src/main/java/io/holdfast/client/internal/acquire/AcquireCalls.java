package io.holdfast.client.internal.acquire;

import io.grpc.MethodDescriptor;
import io.holdfast.client.Acquisition;
import io.holdfast.client.Holder;
import io.holdfast.client.internal.protocol.ResponseReader;
import io.holdfast.v1.AcquireResponse;
import io.holdfast.v1.AnswerHeader;
import io.holdfast.v1.Hold;
import io.holdfast.v1.RequestTag;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** The calls of one acquire request. The protocol has different methods for one lock and for a set of locks. */
interface AcquireCalls {
    /** Sends the request. The node may wait up to {@code blockMillis} for a grant before it answers. */
    Reply send(Sender sender, long blockMillis) throws InterruptedException;

    /** Gives up the place in the queue. Returns the grant if it is too late for that. */
    Optional<Held> giveUp(Duration timeout) throws InterruptedException;

    /** Releases the grant with this token. */
    void release(long token, RequestTag tag, Duration timeout) throws InterruptedException;

    /** Sends a message to the leader. */
    interface Sender {
        <Q, R> R call(MethodDescriptor<Q, R> method, Q message) throws InterruptedException;
    }

    /** The response to {@link #send}. */
    sealed interface Reply {
        AnswerHeader header();
    }

    /**
     * The request is granted.
     *
     * @param holds the holds of the grant that have not ended yet
     * @param isShared whether another request of the session has the same grant; only {@link #giveUp} reports this
     */
    record Held(AnswerHeader header, long token, List<Hold> holds, boolean isShared) implements Reply {}

    /** The request is refused, or its wait or grant has ended. */
    record Over(AnswerHeader header, Acquisition.NotGranted why) implements Reply {}

    /** The client has a place in the queue. */
    record Queued(AnswerHeader header, Optional<Holder> holder) implements Reply {
        Queued(AnswerHeader header, AcquireResponse.Waiting waiting) {
            this(header, ResponseReader.holder(waiting.hasHolder(), waiting.getHolder()));
        }
    }
}
