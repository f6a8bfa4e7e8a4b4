package io.holdfast.server.http;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.Bounds.Violation;
import io.holdfast.server.error.ApiException;
import io.holdfast.server.text.DurationText;
import io.holdfast.v1.AcquireAllRequest;
import io.holdfast.v1.AcquireRequest;
import io.holdfast.v1.ErrorReason;
import io.holdfast.v1.HandOffRequest;
import io.holdfast.v1.OpenSessionRequest;
import io.holdfast.v1.Owner;
import io.holdfast.v1.RenewRequest;
import io.holdfast.v1.Terms;
import io.holdfast.v1.Want;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A request as its client wrote it. Expands the short forms to the JSON mapping of protobuf, and remembers the client's
 * name of each field for error messages.
 *
 * <p>The short forms are a text for an owner or a wanted lock, a duration such as {@code "ttl": "30s"} for a field in
 * milliseconds, the fields of {@code terms} beside the name, and values of enums in lower case.
 */
final class RequestForm {
    private static final long DEFAULT_TTL_MILLIS = Bounds.USUAL_TTL_NANOS / 1_000_000;
    private static final int MAX_SHOWN_CHARS = 64;

    /** For a number in quotes. The time to convert a number grows with the square of its length. */
    private static final int MAX_NUMBER_CHARS = 100;

    /** The search for an invalid value parses each value alone, which is slow. */
    private static final int MAX_CHECKED_VALUES = 2_000;

    private final Message.Builder message;

    /** The client's names by the paths that the API uses, such as {@code mode} by {@code terms.mode}. */
    private final Map<String, String> names = new HashMap<>();

    private final List<Scalar> scalars = new ArrayList<>();

    private record Scalar(FieldDescriptor field, String name, JsonNode value) {}

    /**
     * Reads a request.
     *
     * @param prototype a message of the type of the request
     * @throws ApiException if there is no such field, or if a value does not fit
     */
    RequestForm(Message prototype, ObjectNode json) {
        message = prototype.newBuilderForType();
        try {
            JsonFormat.parser()
                    .merge(
                            expand(prototype.getDescriptorForType(), json, "", "")
                                    .toString(),
                            message);
        } catch (InvalidProtocolBufferException e) {
            scalars.stream().limit(MAX_CHECKED_VALUES).forEach(RequestForm::check);
            throw ApiException.because(ErrorReason.INVALID_FIELD, "the request is not valid: " + e.getMessage());
        }
        if (needsTtl() && !names.containsKey("ttl_ms")) {
            message.setField(message.getDescriptorForType().findFieldByName("ttl_ms"), DEFAULT_TTL_MILLIS);
        }
    }

    Message.Builder message() {
        return message;
    }

    /** Refuses a parameter in the URL of a POST, because one such as {@code ttl=1h} would have no effect. */
    static void refuseQueryOfPost(String query) {
        if (!query.isEmpty()) {
            throw invalid(cut(query.split("[&;=]", 2)[0]), "in the URL", "a field of the body");
        }
    }

    /** {@return the client's name for each field of the API, or its name in JSON if the client has left it out} */
    UnaryOperator<String> fieldNames() {
        // A request can wait for long, so it keeps only the names that differ.
        Map<String, String> unusual = new HashMap<>(names);
        unusual.entrySet().removeIf(it -> it.getValue().equals(jsonName(it.getKey())));
        return path -> unusual.getOrDefault(path, jsonName(path));
    }

    private static String jsonName(String path) {
        int i = path.indexOf('_');
        return i < 0 || i == path.length() - 1
                ? path
                : path.substring(0, i) + Character.toUpperCase(path.charAt(i + 1)) + jsonName(path.substring(i + 2));
    }

    /** {@return whether the request starts a lease} The locks of a session use the lease of the session. */
    private boolean needsTtl() {
        return switch (message) {
            case AcquireRequest.Builder it -> !it.getOwner().hasSessionId();
            case AcquireAllRequest.Builder it -> !it.getOwner().hasSessionId();
            case HandOffRequest.Builder it -> !it.getTo().hasSessionId();
            case OpenSessionRequest.Builder it -> true;
            default -> false;
        };
    }

    /**
     * Expands an object.
     *
     * @param path what precedes its fields in the API, such as {@code wants[0].terms.}
     * @param prefix the same in the client's spelling
     */
    private ObjectNode expand(Descriptor type, JsonNode json, String path, String prefix) {
        ObjectNode full = JsonNodeFactory.instance.objectNode();
        for (Map.Entry<String, JsonNode> entry : json.properties()) {
            String name = prefix + entry.getKey();
            if (!add(full, type, path, entry.getKey(), name, entry.getValue())) {
                throw ApiException.invalid(List.of(new Violation(cut(name), "not a field", fields(type))));
            }
        }
        return full;
    }

    /** Adds a field to an expanded object, and returns whether the type has such a field. */
    private boolean add(ObjectNode full, Descriptor type, String path, String key, String name, JsonNode value) {
        Optional<FieldDescriptor> plain = find(type, key);
        Optional<FieldDescriptor> millis =
                plain.or(() -> find(type, key + "Ms")).or(() -> find(type, key + "_ms"));
        if (plain.isPresent()) {
            set(full, plain.get(), path, name, value);
        } else if (millis.isPresent() && isDuration(millis.get())) {
            set(full, millis.get(), path, name, millis(millis.get(), name, value));
        } else if (key.equals("owner") && type.equals(RenewRequest.getDescriptor())) {
            set(full, type.findFieldByName("owner_id"), path, name, ownerId(name, value));
        } else {
            return type.findFieldByName("terms") != null
                    && add(full.withObjectProperty("terms"), Terms.getDescriptor(), path + "terms.", key, name, value);
        }
        return true;
    }

    private static Optional<FieldDescriptor> find(Descriptor type, String key) {
        return type.getFields().stream()
                .filter(it -> it.getJsonName().equals(key) || it.getName().equals(key))
                .findFirst();
    }

    private static boolean isDuration(FieldDescriptor field) {
        return field.getName().endsWith("_ms") && !field.getName().endsWith("wall_time_ms");
    }

    private void set(ObjectNode full, FieldDescriptor field, String parent, String name, JsonNode value) {
        if (value.isNull()) {
            return;
        }
        String path = parent + field.getName();
        String earlier = names.put(path, name);
        if (earlier != null) {
            throw invalid(name, "set together with " + earlier, "left out, because both mean the same");
        }
        if (!field.isRepeated()) {
            JsonNode one = one(field, path, name, value);
            if (one instanceof ObjectNode fields && full.get(field.getName()) instanceof ObjectNode terms) {
                terms.setAll(fields);
            } else {
                full.set(field.getName(), one);
            }
        } else if (value.isArray()) {
            ArrayNode all = full.putArray(field.getName());
            for (int i = 0; i < value.size(); i++) {
                names.put(path + "[" + i + "]", name + "[" + i + "]");
                all.add(one(field, path + "[" + i + "]", name + "[" + i + "]", value.get(i)));
            }
        } else {
            throw invalid(name, shown(value), "a list");
        }
    }

    /** Expands the value of a field, or one element of a list. */
    private JsonNode one(FieldDescriptor field, String path, String name, JsonNode value) {
        if (field.getJavaType() != FieldDescriptor.JavaType.MESSAGE) {
            if (field.getJavaType() != FieldDescriptor.JavaType.STRING
                    && field.getJavaType() != FieldDescriptor.JavaType.BYTE_STRING
                    && isLong(value)) {
                throw invalid(name, shown(value), allowed(field));
            }
            JsonNode scalar = value;
            if (field.getJavaType() == FieldDescriptor.JavaType.ENUM && value.isTextual()) {
                String constant = value.asText().toUpperCase(Locale.ROOT).replace('-', '_');
                if (field.getEnumType().findValueByName(constant) != null) {
                    scalar = JsonNodeFactory.instance.textNode(constant);
                }
            }
            scalars.add(new Scalar(field, name, scalar));
            return scalar;
        }
        Descriptor type = field.getMessageType();
        if (value.isObject()) {
            return expand(type, value, path + ".", name + ".");
        }
        boolean isOwner = type.equals(Owner.getDescriptor());
        if (!isOwner && !type.equals(Want.getDescriptor())) {
            throw invalid(name, shown(value), "an object with " + fields(type));
        }
        if (!value.isTextual()) {
            throw invalid(name, shown(value), "a text, or an object with " + fields(type));
        }
        ObjectNode full = JsonNodeFactory.instance.objectNode();
        set(full, type.findFieldByName(isOwner ? "id" : "name"), path + ".", name, value);
        return full;
    }

    /** Protobuf's parser also accepts a number in a list of one item. */
    private static boolean isLong(JsonNode value) {
        return (value.isContainerNode() ? value.toString() : value.asText()).length() > MAX_NUMBER_CHARS;
    }

    private static JsonNode millis(FieldDescriptor field, String name, JsonNode value) {
        if (value.isNull()) {
            return value;
        }
        boolean isWait = field.getName().equals("wait_ms");
        String text = value.isTextual() ? value.asText() : value.toString();
        try {
            return JsonNodeFactory.instance.numberNode(
                    isWait && text.equalsIgnoreCase("forever")
                            ? -1
                            : DurationText.parse(text).toMillis());
        } catch (IllegalArgumentException e) {
            throw invalid(
                    name,
                    shown(value),
                    "a duration with a unit, such as \"250ms\", \"30s\" or \"1h30m\""
                            + (isWait ? ", or \"forever\"" : ""));
        }
    }

    private static JsonNode ownerId(String name, JsonNode owner) {
        if (!owner.isObject()) {
            return owner;
        }
        if (owner.size() != 1 || !owner.has("id")) {
            throw invalid(name, shown(owner), "a text, or an object with id; /v1/sessions/renew renews a session");
        }
        return owner.get("id");
    }

    /** Refuses a value that the parser of protobuf refuses. The message of that parser does not name the field. */
    private static void check(Scalar scalar) {
        FieldDescriptor field = scalar.field();
        ObjectNode alone = JsonNodeFactory.instance.objectNode();
        alone.set(field.getName(), field.isRepeated() ? alone.arrayNode().add(scalar.value()) : scalar.value());
        try {
            JsonFormat.parser().merge(alone.toString(), DynamicMessage.newBuilder(field.getContainingType()));
        } catch (InvalidProtocolBufferException e) {
            throw invalid(scalar.name(), shown(scalar.value()), allowed(field));
        }
    }

    private static String allowed(FieldDescriptor field) {
        return switch (field.getJavaType()) {
            case INT -> "a whole number of at most 32 bits";
            case LONG ->
                isDuration(field)
                        ? "a whole number of milliseconds; " + shortName(field) + " takes a duration such as \"30s\""
                        : "a whole number of at most 64 bits";
            case FLOAT, DOUBLE -> "a number";
            case BOOLEAN -> "true or false";
            case STRING -> "a text";
            case BYTE_STRING -> "Base64; in a URL, write + as %2B";
            case MESSAGE -> "an object";
            case ENUM ->
                field.getEnumType().getValues().stream()
                        .map(EnumValueDescriptor::getName)
                        .filter(it -> !it.endsWith("UNSPECIFIED"))
                        .map(it -> it.toLowerCase(Locale.ROOT))
                        .collect(Collectors.joining(", ", "one of ", ""));
        };
    }

    private static String shortName(FieldDescriptor field) {
        return field.getJsonName().replaceFirst("Ms$", "");
    }

    private static String fields(Descriptor type) {
        String all = keys(type).collect(Collectors.joining(", "));
        return all.isEmpty() ? "left out, because there are no fields" : "one of the fields " + all;
    }

    private static Stream<String> keys(Descriptor type) {
        return type.getFields().stream().flatMap(field -> switch (field.getName()) {
            case "terms" -> Stream.concat(Stream.of("terms"), keys(Terms.getDescriptor()));
            case "owner_id" -> Stream.of("owner", "ownerId");
            default ->
                isDuration(field) ? Stream.of(shortName(field), field.getJsonName()) : Stream.of(field.getJsonName());
        });
    }

    private static String shown(JsonNode value) {
        return cut(value.toString());
    }

    private static String cut(String text) {
        return text.codePointCount(0, text.length()) <= MAX_SHOWN_CHARS
                ? text
                : text.substring(0, text.offsetByCodePoints(0, MAX_SHOWN_CHARS)) + "…";
    }

    private static ApiException invalid(String name, String value, String limit) {
        return ApiException.invalid(List.of(new Violation(name, value, limit)));
    }
}
