package io.holdfast.cli.output;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A result as one line of JSON, with its fields in the order in which they were added.
 *
 * <p>A {@code long} becomes a string, because a JavaScript number cannot hold a fencing token. A {@link Duration}
 * becomes a number of milliseconds.
 */
public final class JsonObject {
    private final Map<String, @Nullable Object> fields = new LinkedHashMap<>();

    /** Adds a field. Its value may also be a {@link JsonObject}, a collection, or null. */
    public JsonObject put(String name, @Nullable Object value) {
        fields.put(name, value);
        return this;
    }

    /** Adds a field if it has a value. */
    public JsonObject putIfPresent(String name, Optional<?> value) {
        value.ifPresent(it -> put(name, it));
        return this;
    }

    /** Adds a field unless its value is an empty text or 0. */
    public JsonObject putUnlessEmpty(String name, Object value) {
        return value.equals("") || value.equals(0) || value.equals(0L) ? this : put(name, value);
    }

    /** Adds all fields of another object. */
    public JsonObject putAll(JsonObject other) {
        fields.putAll(other.fields);
        return this;
    }

    /** {@return the object in one line} */
    @Override
    public String toString() {
        StringWriter line = new StringWriter();
        try (JsonGenerator json = Jackson.FACTORY.createGenerator(line)) {
            write(json, this);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write JSON to memory", e);
        }
        return line.toString();
    }

    /** Loads Jackson only when it is needed: commands also create these objects when they print text. */
    private static final class Jackson {
        static final JsonFactory FACTORY = new JsonFactory();
    }

    private static void write(JsonGenerator json, @Nullable Object value) throws IOException {
        if (value instanceof JsonObject object) {
            json.writeStartObject();
            for (Map.Entry<String, @Nullable Object> field : object.fields.entrySet()) {
                json.writeFieldName(field.getKey());
                write(json, field.getValue());
            }
            json.writeEndObject();
        } else if (value instanceof Collection<?> items) {
            json.writeStartArray();
            for (Object item : items) {
                write(json, item);
            }
            json.writeEndArray();
        } else if (value instanceof Duration duration) {
            json.writeNumber(duration.toMillis());
        } else if (value == null || value instanceof Integer || value instanceof Boolean) {
            json.writeRawValue(String.valueOf(value));
        } else {
            json.writeString(value.toString());
        }
    }
}
