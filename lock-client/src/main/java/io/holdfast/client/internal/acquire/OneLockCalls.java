package io.holdfast.client.internal.acquire;

import io.holdfast.client.ClientObserver;
import io.holdfast.client.LockRequest;
import io.holdfast.client.internal.connect.Router;
import io.holdfast.client.internal.protocol.ProcessLabel;
import io.holdfast.client.internal.protocol.RequestFields;
import io.holdfast.client.internal.protocol.ResponseReader;
import io.holdfast.v1.AcquireRequest;
import io.holdfast.v1.AcquireResponse;
import io.holdfast.v1.AnswerHeader;
import io.holdfast.v1.GiveUpRequest;
import io.holdfast.v1.GiveUpResponse;
import io.holdfast.v1.Hold;
import io.holdfast.v1.LockServiceGrpc;
import io.holdfast.v1.ReleaseRequest;
import io.holdfast.v1.RequestTag;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Acquires one lock. */
final class OneLockCalls implements AcquireCalls {
    private final Router router;
    private final ClientObserver.Asked asked;
    private final AcquireRequest request;

    /** The message {@code more} has the fields that a {@link LockRequest} does not have. */
    OneLockCalls(Router router, LockRequest wanted, AcquireRequest more, RequestTag tag, ClientObserver.Asked asked) {
        this.router = router;
        this.asked = asked;
        this.request = more.toBuilder()
                .setOwner(RequestFields.owner(wanted.owner()))
                .setTag(tag)
                .setTtlMs(LockAcquirer.ttlMillis(wanted.owner(), wanted.ttl()))
                .setWaitMs(LockAcquirer.waitMillis(wanted.maxWait()))
                .setOwnerLabel(ProcessLabel.or(wanted.label()))
                .setTraceparent(asked.traceparent())
                .setAllowDeadlock(wanted.allowsDeadlock())
                .setName(RequestFields.text("name", wanted.name()))
                .setTerms(RequestFields.terms(wanted.terms()))
                .build();
    }

    @Override
    public Reply send(Sender sender, long blockMillis) throws InterruptedException {
        AcquireRequest message = request.toBuilder().setBlockMs(blockMillis).build();
        AcquireResponse response = sender.call(LockServiceGrpc.getAcquireMethod(), message);
        if (response.hasHolderTraceparent()) {
            asked.metHolder(response.getHolderTraceparent());
        }
        AnswerHeader header = response.getHeader();
        return switch (response.getResultCase()) {
            case GRANTED -> held(header, response.getGranted(), false);
            case NOT_GRANTED -> new Over(header, ResponseReader.notGranted(response.getNotGranted()));
            case ENDED -> new Over(header, ResponseReader.ended(response.getEnded()));
            case WAITING -> new Queued(header, response.getWaiting());
            case RESULT_NOT_SET -> throw ResponseReader.unknownResult();
        };
    }

    @Override
    public Optional<Held> giveUp(Duration timeout) throws InterruptedException {
        GiveUpRequest message = GiveUpRequest.newBuilder()
                .setOwner(request.getOwner())
                .setName(request.getName())
                .setTag(request.getTag())
                .build();
        GiveUpResponse response = router.call(LockServiceGrpc.getGiveUpMethod(), message, 0, timeout)
                .response();
        return response.hasGranted()
                ? Optional.of(held(response.getHeader(), response.getGranted(), response.getIsShared()))
                : Optional.empty();
    }

    @Override
    public void release(long token, RequestTag tag, Duration timeout) throws InterruptedException {
        ReleaseRequest message = ReleaseRequest.newBuilder()
                .setOwner(request.getOwner())
                .setName(request.getName())
                .setToken(token)
                .setTag(tag)
                .build();
        var unused = router.call(LockServiceGrpc.getReleaseMethod(), message, 0, timeout);
    }

    private static Held held(AnswerHeader header, Hold hold, boolean isShared) {
        return new Held(header, hold.getToken(), List.of(hold), isShared);
    }
}
