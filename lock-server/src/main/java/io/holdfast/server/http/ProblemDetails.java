package io.holdfast.server.http;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.util.RawValue;
import com.google.protobuf.Any;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.rpc.BadRequest;
import com.google.rpc.ErrorInfo;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.protobuf.StatusProto;
import io.holdfast.server.error.StatusMapper;
import io.holdfast.v1.ErrorReason;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.UnaryOperator;

/**
 * An error as problem details (RFC 9457), with the same reason, message and details as the gRPC error.
 *
 * @param status the HTTP status
 * @param reason the name of an {@link ErrorReason}, or the reason of an error of HTTP itself
 * @param detail the message for people
 * @param mayHaveHappened whether the request may have had an effect
 * @param canRetry whether the same request can succeed later or at another node
 * @param violations the invalid fields
 * @param metadata further values, as in {@code google.rpc.ErrorInfo}
 */
record ProblemDetails(
        HttpResponseStatus status,
        String reason,
        String detail,
        boolean mayHaveHappened,
        boolean canRetry,
        List<BadRequest.FieldViolation> violations,
        Map<String, String> metadata) {
    static final String CONTENT_TYPE = "application/problem+json";

    /** {@return an error of HTTP itself, without an effect; the same request would fail again} */
    static ProblemDetails refusal(HttpResponseStatus status, String reason, String detail) {
        return new ProblemDetails(status, reason, detail, false, false, List.of(), Map.of());
    }

    static ProblemDetails of(Status error, Metadata trailers) {
        com.google.rpc.Status status = StatusProto.fromStatusAndTrailers(error, trailers);
        String reason = error.getCode().name();
        Map<String, String> metadata = Map.of();
        List<BadRequest.FieldViolation> violations = List.of();
        try {
            for (Any detail : status.getDetailsList()) {
                if (detail.is(ErrorInfo.class)) {
                    ErrorInfo info = detail.unpack(ErrorInfo.class);
                    reason = info.getReason();
                    metadata = info.getMetadataMap();
                } else if (detail.is(BadRequest.class)) {
                    violations = detail.unpack(BadRequest.class).getFieldViolationsList();
                }
            }
        } catch (InvalidProtocolBufferException e) {
            // The details of another node are damaged. Code and message are still there.
        }
        ErrorReason known = StatusMapper.reasonNamed(reason);
        return new ProblemDetails(
                status(known, error.getCode()),
                reason,
                status.getMessage(),
                mayHaveHappened(known),
                canRetry(known),
                violations,
                metadata);
    }

    private static HttpResponseStatus status(ErrorReason reason, Status.Code code) {
        return switch (reason) {
            case REQUEST_TOO_LARGE -> HttpResponseStatus.REQUEST_ENTITY_TOO_LARGE;
            case TOO_OLD -> HttpResponseStatus.GONE;
            default ->
                switch (code) {
                    case INVALID_ARGUMENT, OUT_OF_RANGE -> HttpResponseStatus.BAD_REQUEST;
                    case UNAUTHENTICATED -> HttpResponseStatus.UNAUTHORIZED;
                    case PERMISSION_DENIED -> HttpResponseStatus.FORBIDDEN;
                    case NOT_FOUND -> HttpResponseStatus.NOT_FOUND;
                    case ALREADY_EXISTS, ABORTED, FAILED_PRECONDITION -> HttpResponseStatus.CONFLICT;
                    case RESOURCE_EXHAUSTED -> HttpResponseStatus.TOO_MANY_REQUESTS;
                    case UNIMPLEMENTED -> HttpResponseStatus.NOT_IMPLEMENTED;
                    case UNAVAILABLE, CANCELLED -> HttpResponseStatus.SERVICE_UNAVAILABLE;
                    case DEADLINE_EXCEEDED -> HttpResponseStatus.GATEWAY_TIMEOUT;
                    case OK, UNKNOWN, INTERNAL, DATA_LOSS -> HttpResponseStatus.INTERNAL_SERVER_ERROR;
                };
        };
    }

    private static boolean mayHaveHappened(ErrorReason reason) {
        return switch (reason) {
            case OUTCOME_UNKNOWN, INTERNAL_ERROR, TOO_LATE, UNRECOGNIZED -> true;
            default -> false;
        };
    }

    private static boolean canRetry(ErrorReason reason) {
        return switch (reason) {
            case NO_LEADER,
                    OUTCOME_UNKNOWN,
                    LIMIT_REACHED,
                    SHUTTING_DOWN,
                    OVERLOADED,
                    CHANGE_UNDER_WAY,
                    MEMBER_NOT_READY,
                    DISK_UNUSABLE,
                    FEATURE_LEVEL_TOO_LOW,
                    WATCH_TOO_SLOW,
                    WATCH_INTERRUPTED -> true;
            default -> false;
        };
    }

    /** {@return the same problem with other names for its invalid fields} Each message begins with its field. */
    ProblemDetails withFieldNames(UnaryOperator<String> names) {
        String text = detail;
        List<BadRequest.FieldViolation> renamed = new ArrayList<>();
        for (BadRequest.FieldViolation violation : violations) {
            String field = names.apply(violation.getField());
            String message = violation.getDescription().replace("an id or a session_id", "an id or a sessionId");
            if (message.startsWith(violation.getField())) {
                message = field + message.substring(violation.getField().length());
            }
            text = text.replace(violation.getDescription(), message);
            renamed.add(violation.toBuilder()
                    .setField(field)
                    .setDescription(message)
                    .build());
        }
        Map<String, String> values = new LinkedHashMap<>(metadata);
        values.computeIfPresent("field", (key, field) -> names.apply(field));
        return new ProblemDetails(status, reason, text, mayHaveHappened, canRetry, renamed, values);
    }

    /** {@return the problem as JSON, in one line} */
    String json() {
        return tree().toString();
    }

    /** {@return the problem as JSON, with the JSON of the answer that it stands for} */
    String json(String answer) {
        return tree().putRawValue("answer", new RawValue(answer)).toString();
    }

    private ObjectNode tree() {
        String words = reason.toLowerCase(Locale.ROOT).replace('_', ' ');
        ObjectNode json = JsonNodeFactory.instance
                .objectNode()
                .put("type", "/errors#" + reason)
                .put("title", words.substring(0, 1).toUpperCase(Locale.ROOT) + words.substring(1))
                .put("status", status.code())
                .put("detail", detail)
                .put("reason", reason)
                .put("mayHaveHappened", mayHaveHappened)
                .put("canRetry", canRetry);
        ArrayNode fields = json.putArray("violations");
        violations.forEach(it -> fields.addObject().put("field", it.getField()).put("message", it.getDescription()));
        ObjectNode more = json.putObject("metadata");
        metadata.forEach(more::put);
        return json;
    }
}
