package io.holdfast.client.internal.acquire;

import io.holdfast.client.ClientObserver;
import io.holdfast.client.LockSetRequest;
import io.holdfast.client.internal.connect.Router;
import io.holdfast.client.internal.protocol.ProcessLabel;
import io.holdfast.client.internal.protocol.RequestFields;
import io.holdfast.client.internal.protocol.ResponseReader;
import io.holdfast.v1.AcquireAllRequest;
import io.holdfast.v1.AcquireAllResponse;
import io.holdfast.v1.AnswerHeader;
import io.holdfast.v1.GiveUpAllRequest;
import io.holdfast.v1.GiveUpAllResponse;
import io.holdfast.v1.GrantedAll;
import io.holdfast.v1.LockServiceGrpc;
import io.holdfast.v1.ReleaseAllRequest;
import io.holdfast.v1.RequestTag;
import io.holdfast.v1.Want;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Acquires several locks, all or none. */
final class LockSetCalls implements AcquireCalls {
    private final Router router;
    private final ClientObserver.Asked asked;
    private final List<String> names;
    private final AcquireAllRequest request;

    LockSetCalls(Router router, LockSetRequest wanted, long transactionId, RequestTag tag, ClientObserver.Asked asked) {
        this.router = router;
        this.asked = asked;
        this.names = wanted.wants().stream().map(LockSetRequest.Want::name).toList();
        AcquireAllRequest.Builder message = AcquireAllRequest.newBuilder()
                .setOwner(RequestFields.owner(wanted.owner()))
                .setTag(tag)
                .setTtlMs(LockAcquirer.ttlMillis(wanted.owner(), wanted.ttl()))
                .setWaitMs(LockAcquirer.waitMillis(wanted.maxWait()))
                .setOwnerLabel(ProcessLabel.or(wanted.label()))
                .setTraceparent(asked.traceparent())
                .setAllowDeadlock(wanted.allowsDeadlock())
                .setTransactionId(transactionId);
        for (LockSetRequest.Want want : wanted.wants()) {
            message.addWants(Want.newBuilder()
                    .setName(RequestFields.text("name", want.name()))
                    .setTerms(RequestFields.terms(want.terms())));
        }
        this.request = message.build();
    }

    @Override
    public Reply send(Sender sender, long blockMillis) throws InterruptedException {
        AcquireAllRequest message = request.toBuilder().setBlockMs(blockMillis).build();
        AcquireAllResponse response = sender.call(LockServiceGrpc.getAcquireAllMethod(), message);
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
        GiveUpAllRequest message = GiveUpAllRequest.newBuilder()
                .setOwner(request.getOwner())
                .addAllNames(names)
                .setTag(request.getTag())
                .build();
        GiveUpAllResponse response = router.call(LockServiceGrpc.getGiveUpAllMethod(), message, 0, timeout)
                .response();
        return response.hasGranted()
                ? Optional.of(held(response.getHeader(), response.getGranted(), response.getIsShared()))
                : Optional.empty();
    }

    @Override
    public void release(long token, RequestTag tag, Duration timeout) throws InterruptedException {
        ReleaseAllRequest message = ReleaseAllRequest.newBuilder()
                .setOwner(request.getOwner())
                .addAllNames(names)
                .setToken(token)
                .setTag(tag)
                .build();
        var unused = router.call(LockServiceGrpc.getReleaseAllMethod(), message, 0, timeout);
    }

    private static Held held(AnswerHeader header, GrantedAll all, boolean isShared) {
        return new Held(header, all.getToken(), all.getHoldsList(), isShared);
    }
}
