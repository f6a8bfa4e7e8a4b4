package io.holdfast.server.http;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.MessageOrBuilder;
import io.holdfast.v1.AcquireAllRequestOrBuilder;
import io.holdfast.v1.AcquireAllResponse;
import io.holdfast.v1.AcquireResponse;
import io.holdfast.v1.GiveUpAllResponse;
import io.holdfast.v1.GiveUpResponse;
import io.holdfast.v1.RenewLeasesResponse;
import io.holdfast.v1.RenewResponse;
import io.holdfast.v1.RenewSessionsResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/** Turns a refusal of the lock model into an error with status 409, because many clients check only that. */
final class Refusals {
    /** Every other result is a refusal, also one that only a newer leader knows. */
    private static final Set<String> SUCCESSES = Set.of(
            "granted",
            "released",
            "permits_released",
            "renewed",
            "converted",
            "proclaimed",
            "handed_off",
            "revoking",
            "revoked",
            "current",
            "known");

    private static final Set<String> WITH_EFFECT = Set.of("WAITING", "GONE", "PARTLY_ENDED", "REVOKING");

    private Refusals() {}

    /** {@return what finds the error in the answer to a request; empty if the request has succeeded} */
    static Function<Message, Optional<ProblemDetails>> of(MessageOrBuilder request) {
        int locks = request instanceof AcquireAllRequestOrBuilder all ? all.getWantsCount() : 0;
        return answer -> refusal(answer, locks);
    }

    private static Optional<ProblemDetails> refusal(Message answer, int locks) {
        return reason(answer, locks)
                .map(reason -> new ProblemDetails(
                        HttpResponseStatus.CONFLICT,
                        reason,
                        detail(reason),
                        WITH_EFFECT.contains(reason),
                        reason.equals("WAITING") || reason.equals("HELD"),
                        List.of(),
                        Map.of()));
    }

    private static Optional<String> reason(Message answer, int locks) {
        return switch (answer) {
            case AcquireAllResponse it
            when it.hasGranted() && it.getGranted().getHoldsCount() < locks -> Optional.of("PARTLY_ENDED");
            case RenewSessionsResponse it -> gone(it.getGoneCount()).or(() -> revoking(it.getRevokingCount()));
            case RenewLeasesResponse it ->
                gone(it.getGoneSessionsCount()
                                + it.getGoneHoldsCount()
                                + it.getSessionHolds().getGoneCount())
                        .or(() -> revoking(
                                it.getRevokingCount() + it.getSessionHolds().getRevokingCount()));
            case RenewResponse it when it.getRenewed().hasNotice() -> Optional.of("REVOKING");
            // The wait has ended, whatever the result is.
            case GiveUpResponse it -> Optional.empty();
            case GiveUpAllResponse it -> Optional.empty();
            default ->
                answer.getDescriptorForType().getRealOneofs().stream()
                        .filter(it -> it.getName().equals("result"))
                        .findFirst()
                        .flatMap(it -> reason(answer, it));
        };
    }

    private static Optional<String> reason(Message answer, OneofDescriptor results) {
        FieldDescriptor result = answer.getOneofFieldDescriptor(results);
        if (result == null) {
            return Optional.of("REFUSED");
        }
        if (answer.getField(result) instanceof AcquireResponse.NotGranted no) {
            return Optional.of(no.getReason().name());
        }
        return SUCCESSES.contains(result.getName())
                ? Optional.empty()
                : Optional.of(result.getName().toUpperCase(Locale.ROOT));
    }

    private static Optional<String> gone(int count) {
        return count == 0 ? Optional.empty() : Optional.of("GONE");
    }

    private static Optional<String> revoking(int count) {
        return count == 0 ? Optional.empty() : Optional.of("REVOKING");
    }

    private static String detail(String reason) {
        return switch (reason) {
            case "HELD" -> "the lock was not granted, because it is in use";
            case "OWNER_BUSY" -> "the lock was not granted, because this owner already holds it or waits for it";
            case "WAITING" -> "the lock is not granted yet; send the same request with the same Idempotency-Key again";
            case "ENDED" -> "the wait or the hold of this request has ended";
            case "PARTLY_ENDED" -> "a lock of the set has ended; release the other locks, see the field 'answer'";
            case "NOT_HELD" -> "the lock is not held by this owner, or not with this token";
            case "STALE", "FREE" -> "the token is not that of a present holder";
            case "GONE" -> "at least one lease has ended; the others were renewed";
            case "REVOKING" -> "the lock is being revoked; stop the work and release it before the end of its notice";
            default -> "the request was refused; the field answer has the details";
        };
    }
}
