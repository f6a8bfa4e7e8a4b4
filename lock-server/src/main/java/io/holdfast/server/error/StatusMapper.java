package io.holdfast.server.error;

import com.google.common.base.Enums;
import com.google.protobuf.Any;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.rpc.BadRequest;
import com.google.rpc.ErrorInfo;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import io.holdfast.server.proposer.NoAnswerException;
import io.holdfast.v1.ErrorReason;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ThreadLocalRandom;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Converts exceptions to errors of the public API: a gRPC status with {@code google.rpc.ErrorInfo} in its details. */
public final class StatusMapper {
    /** The domain of our error reasons. */
    static final String DOMAIN = "holdfast";

    private static final Logger LOG = LoggerFactory.getLogger(StatusMapper.class);

    // An entry of the metadata of an error.
    private static final String TRANSFER = "transfer";
    private static final String NOT_STARTED = "not-started";

    private StatusMapper() {}

    /**
     * Converts an exception. An unexpected one is logged with an id that the client receives.
     *
     * @param failure the exception that ended the call
     * @param method the full name of the RPC, for the log
     */
    public static StatusRuntimeException of(Throwable failure, String method) {
        return switch (cause(failure)) {
            case ApiException refused -> of(refused);
            case NoAnswerException unanswered ->
                of(ApiException.because(reason(unanswered), String.valueOf(unanswered.getMessage())));
            case OperationRefusedException refused ->
                of(ApiException.because(
                        reason(refused),
                        String.valueOf(refused.getMessage()),
                        refused.why() == OperationRefusedException.Why.CANNOT_LEAD
                                ? Map.of(TRANSFER, NOT_STARTED)
                                : Map.of()));
            case StatusRuntimeException relayed -> relayed;
            case Throwable bug -> {
                String id =
                        HexFormat.of().toHexDigits(ThreadLocalRandom.current().nextInt());
                LOG.error("Internal error {} in {}", id, method, bug);
                yield of(ApiException.because(
                        ErrorReason.INTERNAL_ERROR,
                        "internal error; please report it with the lines about " + id + " in the log of the server",
                        Map.of("id", id)));
            }
        };
    }

    /** {@return the reason of an error of the public API; empty for other exceptions} */
    public static Optional<ErrorReason> reason(Throwable failure) {
        return switch (cause(failure)) {
            case ApiException refused -> Optional.of(refused.reason());
            case NoAnswerException unanswered -> Optional.of(reason(unanswered));
            case OperationRefusedException refused -> Optional.of(reason(refused));
            case StatusRuntimeException relayed -> reasonInDetails(relayed);
            case Throwable other -> Optional.empty();
        };
    }

    private static Throwable cause(Throwable failure) {
        return failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
    }

    private static ErrorReason reason(NoAnswerException unanswered) {
        return switch (unanswered.why()) {
            case NOT_LEADER -> ErrorReason.NO_LEADER;
            case OVERLOADED -> ErrorReason.OVERLOADED;
            case STOPPING -> ErrorReason.SHUTTING_DOWN;
            case OUTCOME_UNKNOWN -> ErrorReason.OUTCOME_UNKNOWN;
        };
    }

    private static ErrorReason reason(OperationRefusedException refused) {
        return switch (refused.why()) {
            case NO_SUCH_MEMBER -> ErrorReason.NO_SUCH_MEMBER;
            case ALREADY_MEMBER -> ErrorReason.ALREADY_MEMBER;
            case CHANGE_UNDER_WAY -> ErrorReason.CHANGE_UNDER_WAY;
            case NOT_READY, CANNOT_LEAD -> ErrorReason.MEMBER_NOT_READY;
            case LAST_MEMBER -> ErrorReason.LAST_MEMBER;
            case DISK_UNUSABLE -> ErrorReason.DISK_UNUSABLE;
        };
    }

    /** {@return whether another node has refused a transfer of its leadership before it could disturb any client} */
    public static boolean isTransferNotStarted(Throwable failure) {
        return cause(failure) instanceof StatusRuntimeException relayed
                && details(relayed)
                        .filter(it -> NOT_STARTED.equals(it.getMetadataMap().get(TRANSFER)))
                        .isPresent();
    }

    private static Optional<ErrorReason> reasonInDetails(StatusRuntimeException relayed) {
        return details(relayed).map(it -> reasonNamed(it.getReason()));
    }

    private static Optional<ErrorInfo> details(StatusRuntimeException relayed) {
        com.google.rpc.Status status = StatusProto.fromThrowable(relayed);
        if (status == null) {
            return Optional.empty();
        }
        for (Any detail : status.getDetailsList()) {
            if (detail.is(ErrorInfo.class)) {
                try {
                    ErrorInfo info = detail.unpack(ErrorInfo.class);
                    return info.getDomain().equals(DOMAIN) ? Optional.of(info) : Optional.empty();
                } catch (InvalidProtocolBufferException e) {
                    return Optional.empty(); // an error of another service
                }
            }
        }
        return Optional.empty();
    }

    /** {@return the reason with this name} A node with a newer version can send reasons that this one does not know. */
    public static ErrorReason reasonNamed(String name) {
        return Enums.getIfPresent(ErrorReason.class, name).or(ErrorReason.UNRECOGNIZED);
    }

    private static StatusRuntimeException of(ApiException refused) {
        com.google.rpc.Status.Builder status = com.google.rpc.Status.newBuilder()
                .setCode(code(refused).value())
                .setMessage(String.valueOf(refused.getMessage()))
                .addDetails(Any.pack(ErrorInfo.newBuilder()
                        .setDomain(DOMAIN)
                        .setReason(refused.reason().name())
                        .putAllMetadata(refused.metadata())
                        .build()));
        if (!refused.violations().isEmpty()) {
            BadRequest.Builder bad = BadRequest.newBuilder();
            refused.violations()
                    .forEach(violation -> bad.addFieldViolations(BadRequest.FieldViolation.newBuilder()
                            .setField(violation.field())
                            .setDescription(violation.message())
                            .build()));
            status.addDetails(Any.pack(bad.build()));
        }
        return StatusProto.toStatusRuntimeException(ErrorTrailers.fitting(status.build()));
    }

    private static Status.Code code(ApiException refused) {
        boolean isKnownCaller = refused.metadata().containsKey("permission");
        return switch (refused.reason()) {
            case INVALID_FIELD -> Status.Code.INVALID_ARGUMENT;
            case REQUEST_TOO_LARGE, LIMIT_REACHED, WATCH_TOO_SLOW -> Status.Code.RESOURCE_EXHAUSTED;
            case TOO_OLD -> Status.Code.OUT_OF_RANGE;
            case NO_LEADER, OUTCOME_UNKNOWN, SHUTTING_DOWN, OVERLOADED, DISK_UNUSABLE, WATCH_INTERRUPTED ->
                Status.Code.UNAVAILABLE;
            case NO_SUCH_SESSION, NO_SUCH_MEMBER, NO_SUCH_PRINCIPAL -> Status.Code.NOT_FOUND;
            case ALREADY_MEMBER -> Status.Code.ALREADY_EXISTS;
            case CHANGE_UNDER_WAY -> Status.Code.ABORTED;
            case TOO_LATE,
                    ALREADY_ANSWERED,
                    MEMBER_NOT_READY,
                    LAST_MEMBER,
                    FEATURE_LEVEL_TOO_LOW,
                    NO_ADMINISTRATOR,
                    OTHER_CLUSTER -> Status.Code.FAILED_PRECONDITION;
            case ACCESS_DENIED -> isKnownCaller ? Status.Code.PERMISSION_DENIED : Status.Code.UNAUTHENTICATED;
            case INTERNAL_ERROR, ERROR_REASON_UNSPECIFIED, UNRECOGNIZED -> Status.Code.INTERNAL;
        };
    }
}
