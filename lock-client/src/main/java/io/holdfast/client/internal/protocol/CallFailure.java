package io.holdfast.client.internal.protocol;

import com.google.common.base.Throwables;
import com.google.protobuf.Any;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.rpc.BadRequest;
import com.google.rpc.ErrorInfo;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import io.holdfast.client.HoldfastException;
import io.holdfast.v1.ErrorReason;
import io.holdfast.v1.JobServiceGrpc;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.security.cert.CertificateException;
import java.util.Arrays;
import java.util.Optional;
import java.util.regex.Pattern;
import javax.net.ssl.SSLPeerUnverifiedException;

/**
 * Why a call failed, as far as the node or the transport tells.
 *
 * @param reason the reason that the node gave, or the one that comes closest to the gRPC status
 * @param field the field that is wrong; empty if none is
 * @param isIndefinite whether the request may have had an effect
 * @param isLate whether there was no response in time
 * @param firstIndex with {@code TOO_OLD} the first log index whose events are still available
 */
public record CallFailure(
        ErrorReason reason, String field, String message, boolean isIndefinite, boolean isLate, long firstIndex) {
    /** How gRPC describes a port that uses another protocol. */
    private static final Pattern OTHER_PROTOCOL =
            Pattern.compile("End of stream|frame handler|SETTINGS|SSL message|HTTP/2|ALPN|no_application_protocol");

    private static final String NO_JOBS = "this operation on jobs needs feature level 14; upgrade all nodes";

    private CallFailure(ErrorReason reason, String field, String message, boolean isIndefinite) {
        this(reason, field, message, isIndefinite, false, 0);
    }

    public static CallFailure of(StatusRuntimeException e) {
        String message = Optional.ofNullable(e.getStatus().getDescription())
                .orElse(e.getStatus().getCode().name());
        com.google.rpc.Status status =
                Optional.ofNullable(StatusProto.fromThrowable(e)).orElse(com.google.rpc.Status.getDefaultInstance());
        Optional<ErrorInfo> info = detail(status, ErrorInfo.class);
        ErrorReason reason = info.map(it -> reason(it.getReason())).orElse(ErrorReason.ERROR_REASON_UNSPECIFIED);
        if (reason == ErrorReason.ERROR_REASON_UNSPECIFIED) {
            return ofTransport(e, message);
        }
        String field = detail(status, BadRequest.class)
                .filter(it -> it.getFieldViolationsCount() > 0)
                .map(it -> it.getFieldViolations(0).getField())
                .orElse("");
        boolean isIndefinite = reason == ErrorReason.OUTCOME_UNKNOWN || reason == ErrorReason.INTERNAL_ERROR;
        String firstIndex = info.get().getMetadataMap().getOrDefault("first_index", "");
        return new CallFailure(
                reason,
                field,
                message,
                isIndefinite,
                false,
                firstIndex.matches("\\d{1,18}") ? Long.parseLong(firstIndex) : 0);
    }

    private static <T extends Message> Optional<T> detail(com.google.rpc.Status status, Class<T> type) {
        try {
            for (Any detail : status.getDetailsList()) {
                if (detail.is(type)) {
                    return Optional.of(detail.unpack(type));
                }
            }
        } catch (InvalidProtocolBufferException e) {
            return Optional.empty(); // the gRPC status says enough
        }
        return Optional.empty();
    }

    /** A newer node may send a reason that this client does not know. */
    private static ErrorReason reason(String name) {
        return Arrays.stream(ErrorReason.values())
                .filter(it -> it.name().equals(name))
                .findFirst()
                .orElse(ErrorReason.ERROR_REASON_UNSPECIFIED);
    }

    /** Unless the connection was refused, the request may have arrived. */
    private static CallFailure ofTransport(StatusRuntimeException e, String message) {
        return switch (e.getStatus().getCode()) {
            case DEADLINE_EXCEEDED ->
                new CallFailure(ErrorReason.ERROR_REASON_UNSPECIFIED, "", "no answer in time", true, true, 0);
            case UNAVAILABLE, CANCELLED, UNKNOWN ->
                new CallFailure(ErrorReason.ERROR_REASON_UNSPECIFIED, "", withCause(message, e), !isConnectFailure(e));
            case UNAUTHENTICATED, PERMISSION_DENIED -> new CallFailure(ErrorReason.ACCESS_DENIED, "", message, false);
            case INVALID_ARGUMENT -> new CallFailure(ErrorReason.INVALID_FIELD, "request", message, false);
            case RESOURCE_EXHAUSTED -> new CallFailure(ErrorReason.REQUEST_TOO_LARGE, "request", message, false);
            case UNIMPLEMENTED ->
                message.contains(JobServiceGrpc.SERVICE_NAME)
                        ? new CallFailure(ErrorReason.FEATURE_LEVEL_TOO_LOW, "", NO_JOBS, false)
                        : new CallFailure(ErrorReason.INTERNAL_ERROR, "", message, true);
            default -> new CallFailure(ErrorReason.INTERNAL_ERROR, "", message, true);
        };
    }

    /**
     * gRPC's own message does not tell a refused connection from a certificate that is not trusted. The innermost cause
     * does.
     */
    private static String withCause(String message, StatusRuntimeException e) {
        Throwable root = Throwables.getRootCause(e);
        if (isConnectFailure(e)) {
            return String.valueOf(root.getMessage());
        }
        if (hasCause(e, CertificateException.class) || hasCause(e, SSLPeerUnverifiedException.class)) {
            return untrustedCertificate(String.valueOf(root.getMessage()));
        }
        return root == e ? message : message + " (" + root.getMessage() + ")";
    }

    /** {@return the message for a node whose certificate this client does not trust} */
    public static String untrustedCertificate(String cause) {
        return "its certificate is not trusted: " + cause
                + "; check --tls-ca (Java: ClientTls.trusting), the host name,"
                + " and that the certificate has not expired";
    }

    private static boolean isConnectFailure(StatusRuntimeException e) {
        return hasCause(e, ConnectException.class) || hasCause(e, UnknownHostException.class);
    }

    private static boolean hasCause(StatusRuntimeException e, Class<? extends Exception> type) {
        return Throwables.getCausalChain(e).stream().skip(1).anyMatch(type::isInstance);
    }

    public CallFailure withMessage(String other) {
        return new CallFailure(reason, field, other, isIndefinite, isLate, firstIndex);
    }

    /** {@return whether the port seems to use another protocol} */
    public boolean isOtherProtocol() {
        return (reason == ErrorReason.ERROR_REASON_UNSPECIFIED || reason == ErrorReason.INTERNAL_ERROR)
                && OTHER_PROTOCOL.matcher(message).find();
    }

    /** {@return whether a connection was opened, but ended without a response} */
    public boolean isBrokenConnection() {
        return reason == ErrorReason.ERROR_REASON_UNSPECIFIED ? isIndefinite && !isLate : isOtherProtocol();
    }

    /** {@return whether the node seems to be busy} */
    public boolean isOverload() {
        return isLate || reason == ErrorReason.OVERLOADED;
    }

    /** {@return whether the same request can succeed later, or at another node} */
    public boolean isRetryable() {
        return switch (reason) {
            case NO_LEADER, OUTCOME_UNKNOWN, SHUTTING_DOWN, OVERLOADED, ERROR_REASON_UNSPECIFIED -> true;
            case DISK_UNUSABLE, WATCH_TOO_SLOW, WATCH_INTERRUPTED, OTHER_CLUSTER -> true; // at another node
            default -> false;
        };
    }

    /** {@return whether every node would refuse the content of the request} */
    public boolean isInvalidRequest() {
        return reason == ErrorReason.INVALID_FIELD || reason == ErrorReason.REQUEST_TOO_LARGE;
    }

    public boolean isDenied() {
        return reason == ErrorReason.ACCESS_DENIED;
    }

    /** {@return whether the node refused an operation of an administrator} */
    public boolean isOperationRefused() {
        return switch (reason) {
            case NO_SUCH_MEMBER, ALREADY_MEMBER, CHANGE_UNDER_WAY, MEMBER_NOT_READY, LAST_MEMBER, DISK_UNUSABLE -> true;
            default -> false;
        };
    }

    /**
     * Converts a failure that a retry does not solve.
     *
     * @param mayHaveArrivedBefore whether an earlier attempt of the request may have had an effect
     */
    public HoldfastException toException(boolean mayHaveArrivedBefore) {
        if (isOperationRefused()) {
            return new HoldfastException.OperationRefused(reason.name(), message);
        }
        return switch (reason) {
            case INVALID_FIELD, REQUEST_TOO_LARGE -> new HoldfastException.InvalidArgument(field, message);
            case NO_SUCH_SESSION -> new HoldfastException.NoSuchSession(message);
            case TOO_LATE, ALREADY_ANSWERED -> new HoldfastException.TooLate(!mayHaveArrivedBefore, message);
            case TOO_OLD -> new HoldfastException.TooOld(firstIndex, message);
            case ACCESS_DENIED -> new HoldfastException.Denied(mayHaveArrivedBefore, message);
            case LIMIT_REACHED -> new HoldfastException.LimitReached(mayHaveArrivedBefore, message);
            case FEATURE_LEVEL_TOO_LOW -> new HoldfastException.FeatureLevelTooLow(message);
            default -> new HoldfastException.ServerFault(message);
        };
    }
}
