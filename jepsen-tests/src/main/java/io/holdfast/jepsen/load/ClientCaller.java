package io.holdfast.jepsen.load;

import io.holdfast.client.Acquisition;
import io.holdfast.client.Grant;
import io.holdfast.client.Holder;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.LockRequest;
import io.holdfast.client.Owner;
import io.holdfast.client.ReleaseResult;
import io.holdfast.client.Renewal;
import io.holdfast.jepsen.history.Answer;
import io.holdfast.jepsen.history.RecordedLease;
import io.holdfast.jepsen.history.RecordedMode;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;

/** Calls the store through the client library, with the settings that an application has by default. */
public final class ClientCaller implements LockCaller {
    /** The clock drift that the library allows for. */
    private static final double DRIFT = 0.01;

    private final HoldfastClient client;
    private Optional<Grant> acquired = Optional.empty();

    /** Uses a client, and does not close it. */
    public ClientCaller(HoldfastClient client) {
        this.client = client;
    }

    /** {@return the lock that was acquired last} */
    Grant grant() {
        return acquired.orElseThrow();
    }

    @Override
    public Result acquire(Request request) {
        LockRequest plain = LockRequest.of(request.lock())
                .withTtl(request.ttl())
                .withMaxWait(request.maxWait())
                .withValue(request.value());
        RecordedMode mode = request.mode();
        LockRequest wanted = switch (mode.kind()) {
            case EXCLUSIVE -> plain;
            case SHARED -> plain.shared();
            case PERMITS -> plain.withPermits(mode.permits(), mode.capacity());
        };
        return call(() -> switch (client.acquire(wanted)) {
            case Acquisition.Granted granted -> {
                acquired = Optional.of(granted.grant());
                yield Result.granted(lease(granted.grant()));
            }
            case Acquisition.NotGranted refused ->
                Result.ended(Answer.NO, refused.reason().name());
        });
    }

    @Override
    public Holders read(String lock) {
        List<Holder> holders = new ArrayList<>();
        Result result = call(() -> {
            client.get(lock, false).ifPresent(found -> holders.addAll(found.holders()));
            return Result.ended(
                    Answer.YES,
                    holders.stream().map(holder -> holder.terms().value()).collect(Collectors.joining(" ")));
        });
        // A read that failed has changed nothing.
        return new Holders(
                result.answer() == Answer.YES ? Answer.YES : Answer.FAILED,
                holders.stream().map(Holder::token).toList(),
                result.note());
    }

    @Override
    public Result renew() {
        Grant grant = grant();
        String owner = ((Owner.OneShot) grant.owner()).id();
        return call(() -> switch (client.renew(grant.name(), owner, OptionalLong.of(grant.token()), Optional.empty())) {
            case Renewal.Renewed renewed -> Result.granted(lease(renewed.grant()));
            case Renewal.NotHeld notHeld -> Result.ended(Answer.NO, notHeld.toString());
        });
    }

    @Override
    public Result release() {
        return call(() -> switch (client.release(grant())) {
            case ReleaseResult.Released released -> Result.ended(Answer.YES, "");
            case ReleaseResult refused -> Result.ended(Answer.NO, refused.toString());
        });
    }

    private static Result call(Callable<Result> call) {
        try {
            return call.call();
        } catch (HoldfastException e) {
            return Result.ended(e.mayHaveTakenEffect() ? Answer.UNKNOWN : Answer.FAILED, e.toString());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Result.ended(Answer.UNKNOWN, "interrupted");
        } catch (Exception e) {
            throw new IllegalStateException("the client library failed", e);
        }
    }

    /** The library shows only the deadline, from which follows when the request was sent. */
    private static RecordedLease lease(Grant grant) {
        long ttl = grant.ttl().toNanos();
        long sent = grant.deadlineNanos() - (long) (ttl * (1 - DRIFT));
        return new RecordedLease(grant.token(), ttl, sent, grant.deadlineNanos());
    }
}
