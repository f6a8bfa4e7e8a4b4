package io.holdfast.server.http;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.POJONode;
import com.fasterxml.jackson.databind.util.RawValue;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.MessageOrBuilder;
import com.google.protobuf.util.JsonFormat;
import java.util.Base64;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Applies the JSON mapping of protobuf to the kinds of fields that the API has. The results are those of
 * {@link JsonFormat}, which examines the type again for each message, and reads only text.
 */
final class JsonMapping {
    private static final JsonFormat.Parser PARSER = JsonFormat.parser();
    private static final Map<Descriptor, Fields> FIELDS = new ConcurrentHashMap<>();

    private JsonMapping() {}

    private record Fields(List<FieldDescriptor> byNumber, Map<String, FieldDescriptor> byName) {
        static Fields of(Descriptor type) {
            Map<String, FieldDescriptor> byName = new HashMap<>();
            for (FieldDescriptor field : type.getFields()) {
                byName.put(field.getName(), field);
                byName.put(field.getJsonName(), field);
            }
            return new Fields(
                    type.getFields().stream()
                            .sorted(Comparator.comparingInt(FieldDescriptor::getNumber))
                            .toList(),
                    byName);
        }
    }

    /** {@return the field with this name in protobuf or in JSON; null if there is none} */
    static @Nullable FieldDescriptor field(Descriptor type, String name) {
        return FIELDS.computeIfAbsent(type, Fields::of).byName().get(name);
    }

    /** Writes a message. Unset numbers, texts and booleans appear too, so that clients need no defaults. */
    static void write(MessageOrBuilder message, StringBuilder json) {
        json.append('{');
        int start = json.length();
        for (FieldDescriptor field : FIELDS.computeIfAbsent(message.getDescriptorForType(), Fields::of)
                .byNumber()) {
            if (field.hasPresence() && !message.hasField(field)) {
                continue;
            }
            json.append(json.length() == start ? "\"" : ",\"")
                    .append(field.getJsonName())
                    .append("\":");
            if (field.isRepeated()) {
                json.append('[');
                for (int i = 0, count = message.getRepeatedFieldCount(field); i < count; i++) {
                    write(field, message.getRepeatedField(field, i), json.append(i == 0 ? "" : ","));
                }
                json.append(']');
            } else {
                write(field, message.getField(field), json);
            }
        }
        json.append('}');
    }

    private static void write(FieldDescriptor field, Object value, StringBuilder json) {
        switch (field.getType()) {
            case MESSAGE -> write((MessageOrBuilder) value, json);
            case STRING -> writeText((String) value, json);
            case BOOL, INT32 -> json.append(value);
            case INT64 -> json.append('"').append((long) value).append('"');
            case BYTES ->
                json.append('"')
                        .append(Base64.getEncoder().encodeToString(((ByteString) value).toByteArray()))
                        .append('"');
            case ENUM -> {
                EnumValueDescriptor constant = (EnumValueDescriptor) value;
                if (constant.getIndex() < 0) {
                    json.append(constant.getNumber()); // only a newer leader knows its name
                } else {
                    json.append('"').append(constant.getName()).append('"');
                }
            }
            default -> throw new IllegalArgumentException(field.getFullName() + " has the type " + field.getType());
        }
    }

    private static void writeText(String text, StringBuilder json) {
        json.append('"');
        int written = 0;
        for (int i = 0; i < text.length(); i++) {
            String escape = escape(text.charAt(i));
            if (escape != null) {
                json.append(text, written, i).append(escape);
                written = i + 1;
            }
        }
        json.append(text, written, text.length()).append('"');
    }

    /** Also escapes the characters that have a meaning in HTML or end a line of JavaScript. */
    private static @Nullable String escape(char c) {
        return switch (c) {
            case '"' -> "\\\"";
            case '\\' -> "\\\\";
            case '\b' -> "\\b";
            case '\f' -> "\\f";
            case '\n' -> "\\n";
            case '\r' -> "\\r";
            case '\t' -> "\\t";
            case '<', '>', '&', '=', '\'', 0x2028, 0x2029 -> byNumber(c);
            default -> c < ' ' ? byNumber(c) : null;
        };
    }

    private static String byNumber(char c) {
        return "\\u" + HexFormat.of().toHexDigits(c);
    }

    /**
     * Sets the fields of an empty message. Protobuf's parser gets the objects with an error or with an unusual
     * spelling, such as {@code 1e3} for a whole number.
     *
     * @param json an object in which no field occurs twice
     */
    static void read(JsonNode json, Message.Builder message) throws InvalidProtocolBufferException {
        if (!readUsual(json, message)) {
            PARSER.merge(json.toString(), message.clear());
        }
    }

    /** {@return whether all fields were set} */
    static boolean readUsual(JsonNode json, Message.Builder message) {
        for (Map.Entry<String, JsonNode> entry : json.properties()) {
            FieldDescriptor field = field(message.getDescriptorForType(), entry.getKey());
            if (field == null
                    || field.isRepeated() != entry.getValue().isArray()
                    || (field.getContainingOneof() != null && message.hasOneof(field.getContainingOneof()))) {
                return false;
            }
            for (JsonNode item : field.isRepeated() ? entry.getValue() : List.of(entry.getValue())) {
                Object value = usualValue(field, item, message);
                if (value == null) {
                    return false;
                } else if (field.isRepeated()) {
                    message.addRepeatedField(field, value);
                } else {
                    message.setField(field, value);
                }
            }
        }
        return json.isObject();
    }

    private static @Nullable Object usualValue(FieldDescriptor field, JsonNode json, Message.Builder parent) {
        try {
            return switch (field.getType()) {
                case MESSAGE -> {
                    Message.Builder child = parent.newBuilderForField(field);
                    yield readUsual(json, child) ? child.build() : null;
                }
                case STRING -> json.textValue();
                case BOOL -> json.isBoolean() ? json.booleanValue() : null;
                case INT32 -> Integer.valueOf(digits(json));
                case INT64 -> Long.valueOf(digits(json));
                case BYTES ->
                    json.isTextual() ? ByteString.copyFrom(Base64.getDecoder().decode(json.textValue())) : null;
                case ENUM -> json.isTextual() ? field.getEnumType().findValueByName(json.textValue()) : null;
                default -> null;
            };
        } catch (IllegalArgumentException e) {
            return null;
        }
    }

    private static String digits(JsonNode json) {
        return json instanceof POJONode it && it.getPojo() instanceof RawValue number
                ? number.rawValue().toString()
                : json.asText();
    }
}
