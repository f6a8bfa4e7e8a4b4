package io.holdfast.jepsen.load;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import com.google.protobuf.Any;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.rpc.ErrorInfo;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import io.holdfast.jepsen.history.Answer;
import io.holdfast.jepsen.history.RecordedLease;
import io.holdfast.jepsen.history.RecordedMode;
import io.holdfast.jepsen.wire.WireConnection;
import io.holdfast.v1.AcquireRequest;
import io.holdfast.v1.AcquireResponse;
import io.holdfast.v1.ErrorReason;
import io.holdfast.v1.GetLockRequest;
import io.holdfast.v1.Hold;
import io.holdfast.v1.Lock;
import io.holdfast.v1.Owner;
import io.holdfast.v1.ReleaseRequest;
import io.holdfast.v1.RenewRequest;
import io.holdfast.v1.RequestTag;
import io.holdfast.v1.Terms;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Calls the nodes with gRPC directly. If a call fails and may be retried, it sends the same request to the next node.
 */
public final class WireCaller implements LockCaller {
    private static final long MIN_ATTEMPT_NANOS = SECONDS.toNanos(1);
    private static final long MAX_ATTEMPT_NANOS = SECONDS.toNanos(4);
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final long PAUSE_NANOS = MILLISECONDS.toNanos(50);

    private final List<WireConnection> nodes;
    private final Duplicates duplicates;
    private int present;

    /** The time limit of an attempt. With a fixed one, the retries of many callers would keep a slow cluster slow. */
    private volatile Duration attemptLimit = Duration.ofNanos(MIN_ATTEMPT_NANOS);

    /** The attempts since the last answer that have reached their time limit. */
    private int lateAttempts;

    private Optional<AcquireRequest> acquired = Optional.empty();

    /**
     * Connects when it is called.
     *
     * @param nodes all nodes
     * @param first the index of the node to start with
     * @param duplicates repeats some requests
     */
    public WireCaller(List<WireConnection> nodes, int first, Duplicates duplicates) {
        this.nodes = List.copyOf(nodes);
        this.present = first;
        this.duplicates = duplicates;
    }

    /** An answer, and when its request was sent. */
    private record Answered<T>(T answer, long sentNanos) {}

    @Override
    public Result acquire(Request request) {
        Optional<RequestTag> tag = tag();
        if (tag.isEmpty()) {
            return Result.ended(Answer.FAILED, "no node answers");
        }
        AcquireRequest wire = AcquireRequest.newBuilder()
                .setName(request.lock())
                .setOwner(Owner.newBuilder().setId("owner-" + UUID.randomUUID()))
                .setTag(tag.get())
                .setTtlMs(request.ttl().toMillis())
                .setWaitMs(request.maxWait().toMillis())
                .setTerms(terms(request.mode()).setValue(request.value()))
                .build();
        acquired = Optional.of(wire);
        Attempts attempts = new Attempts(TIMEOUT.plus(request.maxWait()));
        Duration block = request.ttl().dividedBy(3);
        while (true) {
            var answered =
                    attempts.call(node -> node.locks(attemptLimit.plus(block)).acquire(wire));
            if (answered.isEmpty()) {
                return attempts.failure();
            }
            AcquireResponse answer = answered.get().answer();
            switch (answer.getResultCase()) {
                case GRANTED -> {
                    return attempts.granted(answer.getGranted(), answered.get().sentNanos());
                }
                case WAITING -> attempts.mayHaveHappened = true; // it can be granted even if this client stops asking
                case NOT_GRANTED -> {
                    return Result.ended(
                            Answer.NO, answer.getNotGranted().getReason().name());
                }
                case ENDED -> {
                    return Result.ended(Answer.NO, answer.getEnded().getHow().name());
                }
                case RESULT_NOT_SET -> throw new IllegalStateException("an answer without a result");
            }
        }
    }

    private Optional<RequestTag> tag() {
        for (int i = 0; i < nodes.size(); i++) {
            Optional<RequestTag> tag = nodes.get(present).newTag();
            if (tag.isPresent()) {
                return tag;
            }
            tryNextNode();
        }
        return Optional.empty();
    }

    private static Terms.Builder terms(RecordedMode mode) {
        return switch (mode.kind()) {
            case EXCLUSIVE -> Terms.newBuilder();
            case SHARED -> Terms.newBuilder().setMode(Lock.Mode.SHARED);
            case PERMITS ->
                Terms.newBuilder()
                        .setMode(Lock.Mode.SEMAPHORE)
                        .setPermits(mode.permits())
                        .setCapacity(mode.capacity());
        };
    }

    @Override
    public Result renew() {
        AcquireRequest hold = acquired.orElseThrow();
        RenewRequest request = RenewRequest.newBuilder()
                .setOwnerId(hold.getOwner().getId())
                .setName(hold.getName())
                .build();
        Attempts attempts = new Attempts(Duration.ofMillis(hold.getTtlMs()));
        return attempts.call(node -> node.locks(attemptLimit).renew(request))
                .map(it -> it.answer().hasRenewed()
                        ? attempts.granted(it.answer().getRenewed(), it.sentNanos())
                        : Result.ended(Answer.NO, "NOT_HELD"))
                .orElseGet(attempts::failure);
    }

    @Override
    public Result release() {
        AcquireRequest hold = acquired.orElseThrow();
        ReleaseRequest request = ReleaseRequest.newBuilder()
                .setOwner(hold.getOwner())
                .setName(hold.getName())
                .setTag(WireConnection.newTag(hold.getTag().getIssuedAt()))
                .build();
        Attempts attempts = new Attempts(TIMEOUT);
        return attempts.call(node -> node.locks(attemptLimit).release(request))
                .map(it ->
                        it.answer().hasReleased() ? Result.ended(Answer.YES, "") : Result.ended(Answer.NO, "NOT_HELD"))
                .orElseGet(attempts::failure);
    }

    @Override
    public Holders read(String lock) {
        GetLockRequest request = GetLockRequest.newBuilder().setName(lock).build();
        Attempts attempts = new Attempts(TIMEOUT);
        return attempts.call(node -> node.locks(attemptLimit).getLock(request))
                .map(it -> it.answer().getLock().getHoldersList())
                .map(holders -> new Holders(
                        Answer.YES,
                        holders.stream().map(Hold::getToken).toList(),
                        holders.stream().map(hold -> hold.getTerms().getValue()).collect(Collectors.joining(" "))))
                // A read that failed has changed nothing.
                .orElseGet(() ->
                        new Holders(Answer.FAILED, List.of(), attempts.failure().note()));
    }

    private void scaleAttemptLimit(double factor) {
        long scaled = (long) (factor * attemptLimit.toNanos());
        attemptLimit = Duration.ofNanos(Math.clamp(scaled, MIN_ATTEMPT_NANOS, MAX_ATTEMPT_NANOS));
    }

    private void tryNextNode() {
        present = (present + 1) % nodes.size();
        LockSupport.parkNanos(PAUSE_NANOS);
    }

    /** All attempts to send one request. */
    private final class Attempts {
        private final long deadlineNanos;
        private boolean mayHaveHappened;
        private boolean isRepeated;
        private String error = "";

        Attempts(Duration timeout) {
            deadlineNanos = System.nanoTime() + timeout.toNanos();
        }

        /** {@return the first answer; empty if there is none in time, or the request was refused} */
        <T> Optional<Answered<T>> call(Function<WireConnection, T> request) {
            while (System.nanoTime() - deadlineNanos < 0) {
                long sent = System.nanoTime();
                try {
                    WireConnection another = nodes.get((present + 1) % nodes.size());
                    isRepeated |= duplicates.maybeRepeat(() -> {
                        var unused = request.apply(another);
                    });
                    T answer = request.apply(nodes.get(present));
                    lateAttempts = 0;
                    if (System.nanoTime() - sent < attemptLimit.toNanos() / 4) {
                        scaleAttemptLimit(0.75);
                    }
                    return Optional.of(new Answered<>(answer, sent));
                } catch (StatusRuntimeException e) {
                    if (e.getStatus().getCode() == Status.Code.DEADLINE_EXCEEDED && ++lateAttempts >= nodes.size()) {
                        scaleAttemptLimit(2);
                    }
                    if (!mayRetry(e)) {
                        return Optional.empty();
                    }
                    tryNextNode();
                }
            }
            return Optional.empty();
        }

        Result granted(Hold hold, long sentNanos) {
            long ttl = MILLISECONDS.toNanos(hold.getTtlMs());
            var lease = new RecordedLease(hold.getToken(), ttl, sentNanos, sentNanos + ttl - ttl / 100);
            return new Result(Answer.YES, Optional.of(lease), isRepeated ? Duplicates.SENT_TWICE : "");
        }

        /** If the request was repeated, the copy may take effect although this one was refused. */
        Result failure() {
            return Result.ended(mayHaveHappened || isRepeated ? Answer.UNKNOWN : Answer.FAILED, error);
        }

        private boolean mayRetry(StatusRuntimeException e) {
            ErrorReason reason = reason(e);
            error = e.getStatus().getCode() + " " + reason + " " + e.getStatus().getDescription();
            return switch (reason) {
                case NO_LEADER, SHUTTING_DOWN, OVERLOADED -> true;
                // Without a reason, the connection broke or the call timed out.
                case OUTCOME_UNKNOWN, ERROR_REASON_UNSPECIFIED -> {
                    mayHaveHappened = true;
                    yield true;
                }
                default -> false;
            };
        }
    }

    /** {@return why a node refused a call; unspecified if the error does not come from a node} */
    private static ErrorReason reason(StatusRuntimeException e) {
        var status = StatusProto.fromThrowable(e);
        try {
            for (Any detail : status == null ? List.<Any>of() : status.getDetailsList()) {
                if (detail.is(ErrorInfo.class)) {
                    return ErrorReason.valueOf(detail.unpack(ErrorInfo.class).getReason());
                }
            }
            return ErrorReason.ERROR_REASON_UNSPECIFIED;
        } catch (InvalidProtocolBufferException broken) {
            throw new IllegalStateException("a node sent an error that cannot be read", broken);
        }
    }
}
