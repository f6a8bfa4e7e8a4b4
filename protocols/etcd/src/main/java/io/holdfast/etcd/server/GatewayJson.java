package io.holdfast.etcd.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.holdfast.etcd.keyspace.EtcdCode;
import io.holdfast.etcd.keyspace.EtcdError;
import io.netty.buffer.ByteBuf;
import java.io.StringReader;
import java.util.Base64;
import java.util.List;
import java.util.Map;

/**
 * Converts messages to and from the JSON of etcd's gateway. Protobuf's own parser does not fit: if it ignores unknown
 * fields, as clients need, it also takes a misspelled enum name for the default.
 */
final class GatewayJson {
    private static final int MAX_DEPTH = 90;
    private static final int MAX_SHOWN = 40;

    private GatewayJson() {}

    /** {@return a message of the same type as the default instance} Throws {@link EtcdError.Thrown} for bad input. */
    static Message parse(String text, Message type) {
        JsonReader reader = new JsonReader(new StringReader(text));
        reader.setStrictness(Strictness.STRICT);
        reader.setNestingLimit(MAX_DEPTH);
        try {
            return message(JsonParser.parseReader(reader).getAsJsonObject(), type.newBuilderForType());
        } catch (JsonParseException e) {
            throw invalid("the request is no valid JSON, or has more than " + MAX_DEPTH + " levels");
        }
    }

    static EtcdError.Thrown invalid(String problem) {
        return EtcdError.own(EtcdCode.INVALID_ARGUMENT, problem).exception();
    }

    private static Message message(JsonObject json, Message.Builder message) {
        for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
            JsonElement value = json.get(json.has(field.getName()) ? field.getName() : field.getJsonName());
            if (value == null || value.isJsonNull()) {
                continue;
            }
            if (!field.isRepeated()) {
                message.setField(field, value(value, field, message));
            } else if (value instanceof JsonArray list) {
                list.forEach(it -> message.addRepeatedField(field, value(it, field, message)));
            } else {
                throw wrong(field, value, "a list");
            }
        }
        return message.build();
    }

    private static Object value(JsonElement json, FieldDescriptor field, Message.Builder parent) {
        if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
            if (json instanceof JsonObject object) {
                return message(object, parent.newBuilderForField(field));
            }
        } else if (json instanceof JsonPrimitive primitive) {
            try {
                return scalar(primitive, field);
            } catch (IllegalArgumentException e) {
                // The error below names the field.
            }
        }
        throw wrong(
                field,
                json,
                switch (field.getJavaType()) {
                    case MESSAGE -> "an object";
                    case LONG -> "a whole number of 64 bits";
                    case BOOLEAN -> "true or false";
                    case BYTE_STRING -> "a string in base64";
                    case ENUM -> "one of " + field.getEnumType().getValues();
                    default -> "a string";
                });
    }

    private static Object scalar(JsonPrimitive json, FieldDescriptor field) {
        String text = json.getAsString();
        Object value = switch (field.getJavaType()) {
            case LONG -> Long.parseLong(text);
            case BOOLEAN -> json.isBoolean() ? json.getAsBoolean() : null;
            case BYTE_STRING ->
                json.isString()
                        ? ByteString.copyFrom(Base64.getDecoder()
                                .decode(text.replace('-', '+').replace('_', '/').replace("\n", "")))
                        : null;
            case ENUM ->
                field.getEnumType().getValues().stream()
                        .filter(it -> it.getName().equals(text)
                                || Integer.toString(it.getNumber()).equals(text))
                        .findFirst()
                        .orElse(null);
            default -> json.isString() ? text : null;
        };
        if (value == null) {
            throw new IllegalArgumentException();
        }
        return value;
    }

    private static EtcdError.Thrown wrong(FieldDescriptor field, JsonElement value, String expected) {
        String shown = field.getName().equals("password") ? "no string" : value.toString();
        return invalid(
                field.getName() + " is " + (shown.length() > MAX_SHOWN ? shown.substring(0, MAX_SHOWN) + "..." : shown)
                        + "; it must be " + expected);
    }

    /**
     * Writes a message without the fields that have their default value, and with 64-bit numbers as strings. It builds
     * no tree, which would need more than ten times the memory of a response with many small keys.
     */
    static ByteBuf print(Message message, ByteBuf out) {
        String separator = "\"";
        out.writeByte('{');
        for (Map.Entry<FieldDescriptor, Object> field : message.getAllFields().entrySet()) {
            out.writeCharSequence(separator + field.getKey().getName() + "\":", UTF_8);
            printValue(field.getValue(), out);
            separator = ",\"";
        }
        return out.writeByte('}');
    }

    private static void printValue(Object value, ByteBuf out) {
        switch (value) {
            case Message message -> print(message, out);
            case List<?> list -> {
                out.writeByte('[');
                for (int i = 0; i < list.size(); i++) {
                    printValue(list.get(i), i == 0 ? out : out.writeByte(','));
                }
                out.writeByte(']');
            }
            case ByteString bytes ->
                out.writeByte('"')
                        .writeBytes(Base64.getEncoder().encode(bytes.toByteArray()))
                        .writeByte('"');
            case String text -> out.writeCharSequence(new JsonPrimitive(text).toString(), UTF_8);
            case EnumValueDescriptor name -> out.writeCharSequence("\"" + name.getName() + "\"", UTF_8);
            case Boolean flag -> out.writeCharSequence(flag.toString(), UTF_8);
            default -> out.writeCharSequence("\"" + value + "\"", UTF_8);
        }
    }
}
