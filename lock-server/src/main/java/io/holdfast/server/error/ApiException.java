package io.holdfast.server.error;

import io.holdfast.core.model.Bounds.Violation;
import io.holdfast.core.model.Limit;
import io.holdfast.v1.ErrorReason;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Ends a request with an error of the public API. {@link StatusMapper} converts it to a gRPC status. Has no stack
 * trace, because it is no bug.
 */
public final class ApiException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final ErrorReason reason;
    private final transient List<Violation> violations;
    private final transient Map<String, String> metadata;

    private ApiException(ErrorReason reason, String message, List<Violation> violations, Map<String, String> metadata) {
        super(message, null, false, false);
        this.reason = reason;
        this.violations = List.copyOf(violations);
        this.metadata = Map.copyOf(metadata);
    }

    public static ApiException because(ErrorReason reason, String message) {
        return new ApiException(reason, message, List.of(), Map.of());
    }

    public static ApiException because(ErrorReason reason, String message, Map<String, String> metadata) {
        return new ApiException(reason, message, List.of(), metadata);
    }

    /** Refuses a request because there are too many of something. */
    public static ApiException limit(String what, long limit) {
        String reason = what.equals(Limit.STORE_PERCENT_PER_PRINCIPAL.words())
                ? "the locks, sessions and data of this principal would need more than " + limit
                        + " % of store-mib. Release locks or delete keys, or raise the limit"
                        + " store-percent-per-principal or store-mib"
                : "there can be at most " + limit + " " + what;
        return because(
                ErrorReason.LIMIT_REACHED,
                "limit reached: " + reason,
                Map.of("limit", what, "value", Long.toString(limit)));
    }

    /** Refuses a request because of its content. */
    public static ApiException invalid(List<Violation> violations) {
        String message = violations.stream().map(Violation::message).collect(Collectors.joining("; "));
        Violation first = violations.get(0);
        Map<String, String> metadata = Map.of("field", first.field(), "value", first.value(), "limit", first.limit());
        return new ApiException(ErrorReason.INVALID_FIELD, message, violations, metadata);
    }

    ErrorReason reason() {
        return reason;
    }

    /** {@return the invalid fields; empty if the request was refused for another reason} */
    List<Violation> violations() {
        return violations;
    }

    public Map<String, String> metadata() {
        return metadata;
    }
}
