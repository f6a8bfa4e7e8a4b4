package io.holdfast.jepsen.history;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializer;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Writes an operation as one line of JSON. 64-bit numbers are strings, as in the public API, and default values are
 * left out.
 */
final class OperationJson {
    private static final ObjectMapper MAPPER = JsonMapper.builder()
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .defaultPropertyInclusion(
                    JsonInclude.Value.construct(JsonInclude.Include.NON_NULL, JsonInclude.Include.NON_NULL))
            .withConfigOverride(Long.class, type -> type.setFormat(JsonFormat.Value.forShape(JsonFormat.Shape.STRING)))
            .build();

    /** The fields of a line, in their order. */
    private record Line(
            @JsonProperty(required = true) int id,
            String client,
            @JsonProperty(required = true) Action action,
            String lock,
            @JsonProperty(required = true) Long invokedNanos,
            @Nullable Long completedNanos,
            @JsonProperty(required = true) Answer answer,
            @Nullable RecordedMode mode,
            @Nullable RecordedLease lease,
            @Nullable Long token,

            @JsonSerialize(contentUsing = ToStringSerializer.class) @Nullable
            List<Long> seen,

            @Nullable String note) {}

    private OperationJson() {}

    static String write(Operation operation) {
        boolean hasSeen = operation.did(Action.READ) || !operation.seen().isEmpty();
        try {
            return MAPPER.writeValueAsString(new Line(
                    (int) operation.id(),
                    operation.client(),
                    operation.action(),
                    operation.lock(),
                    operation.invokedNanos(),
                    operation.completedNanos() == Operation.NEVER ? null : operation.completedNanos(),
                    operation.answer(),
                    operation.mode().equals(RecordedMode.EXCLUSIVE) ? null : operation.mode(),
                    operation.lease().orElse(null),
                    operation.token() == 0 ? null : operation.token(),
                    hasSeen ? operation.seen() : null,
                    operation.note().isEmpty() ? null : operation.note()));
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("cannot write operation " + operation.brief(), e);
        }
    }

    /** @throws IllegalArgumentException if the line is not an operation */
    static Operation read(String text) {
        try {
            Line line = MAPPER.readValue(text, Line.class);
            return new Operation(
                    line.id,
                    new RecordedCall(
                            line.client,
                            line.action,
                            line.lock,
                            Objects.requireNonNullElse(line.mode, RecordedMode.EXCLUSIVE),
                            Objects.requireNonNullElse(line.token, 0L)),
                    line.invokedNanos,
                    Objects.requireNonNullElse(line.completedNanos, Operation.NEVER),
                    line.answer,
                    Optional.ofNullable(line.lease),
                    Objects.requireNonNullElse(line.seen, List.of()),
                    Objects.requireNonNullElse(line.note, ""));
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException("not an operation: " + text + ": " + e.getOriginalMessage(), e);
        }
    }
}
