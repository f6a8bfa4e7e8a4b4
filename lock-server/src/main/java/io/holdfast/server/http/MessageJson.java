package io.holdfast.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.util.RawValue;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.MessageOrBuilder;
import com.google.protobuf.util.JsonFormat;
import io.holdfast.server.error.ApiException;
import io.holdfast.v1.ErrorReason;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;

/** Converts between messages of the API and JSON or query parameters, with the JSON mapping of protobuf. */
final class MessageJson {
    /** Larger messages take so long to convert that other connections would notice it. */
    static final int MAX_QUICK_BYTES = 16 << 10;

    private static final int MAX_DEPTH = 16;
    private static final int MAX_NUMBER_LENGTH = 40;

    /** Three bytes can become objects of 600, so the size of a body does not limit its memory (invariant I8). */
    private static final int MAX_VALUES = 131_072;

    /** More than the longest list of a valid request. */
    private static final int MAX_LIST_ITEMS = 32_768;

    /** Finds what protobuf's own parser ignores or reads without a limit: duplicate names, comments, deep nesting. */
    private static final JsonFactory STRICT = JsonFactory.builder()
            .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxNestingDepth(MAX_DEPTH)
                    .maxNumberLength(MAX_NUMBER_LENGTH)
                    .build())
            .build();

    /**
     * Also prints numbers, strings and booleans that have their default value, so that clients need not know the
     * defaults.
     */
    private static final JsonFormat.Printer PRINTER =
            JsonFormat.printer().includingDefaultValueFields().omittingInsignificantWhitespace();

    private MessageJson() {}

    static String write(MessageOrBuilder message) {
        try {
            return PRINTER.print(message);
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("only a field of the type Any can fail, and the API has none", e);
        }
    }

    /**
     * Reads a request body.
     *
     * @param prototype a message of the type of the request
     * @param json the body; an empty one is a message without fields
     * @throws ApiException if the body is not such a message
     */
    static RequestForm read(Message prototype, byte[] json) {
        String text = utf8(json, "the body");
        text = text.startsWith("\uFEFF") ? text.substring(1) : text;
        return new RequestForm(prototype, text.isEmpty() ? JsonNodeFactory.instance.objectNode() : parse(text));
    }

    /**
     * Reads query parameters. A dot in a name leads to a field of a nested message, as in {@code owner.id}.
     *
     * @throws ApiException if there is no such field, or if a value does not fit
     */
    static RequestForm read(Message prototype, Map<String, List<String>> parameters) {
        ObjectNode json = JsonNodeFactory.instance.objectNode();
        parameters.forEach((name, values) -> {
            if (values.size() > 1) {
                throw invalid(name + " has " + values.size() + " values");
            }
            ObjectNode parent = json;
            String[] path = name.split("\\.", MAX_DEPTH);
            for (int i = 0; i < path.length - 1; i++) {
                JsonNode child = parent.has(path[i]) ? parent.get(path[i]) : parent.putObject(path[i]);
                if (!(child instanceof ObjectNode message)) {
                    throw invalid(path[i] + " and " + name + " are both set; use only one of them");
                }
                parent = message;
            }
            String field = path[path.length - 1];
            if (parent.has(field)) {
                throw invalid(name + " and one of its fields are both set; use only one of them");
            }
            parent.put(field, values.getFirst());
        });
        return new RequestForm(prototype, json);
    }

    /**
     * Decodes text.
     *
     * @param what names the text in the error
     * @throws ApiException if it is not UTF-8
     */
    static String utf8(byte[] bytes, String what) {
        try {
            return UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
        } catch (CharacterCodingException e) {
            throw invalid(what + " contains characters that are not UTF-8");
        }
    }

    private static ObjectNode parse(String json) {
        try (JsonParser parser = STRICT.createParser(json)) {
            if (parser.nextToken() != JsonToken.START_OBJECT) {
                throw new IOException("it must begin with {");
            }
            JsonNode object = value(parser, new AtomicInteger());
            if (parser.nextToken() != null) {
                throw new IOException("there is more text after its end");
            }
            return (ObjectNode) object;
        } catch (IOException e) {
            throw invalid("the body is not a JSON object: "
                    + (e instanceof JsonProcessingException it ? it.getOriginalMessage() : e.getMessage()));
        }
    }

    /** Reads the value that begins with the present token. Numbers keep their digits, so that none is rounded. */
    private static JsonNode value(JsonParser parser, AtomicInteger values) throws IOException {
        if (values.incrementAndGet() > MAX_VALUES) {
            throw tooLarge(MAX_VALUES + " values");
        }
        JsonNodeFactory nodes = JsonNodeFactory.instance;
        return switch (parser.currentToken()) {
            case START_OBJECT -> {
                ObjectNode object = nodes.objectNode();
                while (parser.nextToken() != JsonToken.END_OBJECT) {
                    String name = text(parser);
                    parser.nextToken();
                    object.set(name, value(parser, values));
                }
                yield object;
            }
            case START_ARRAY -> {
                ArrayNode array = nodes.arrayNode();
                while (parser.nextToken() != JsonToken.END_ARRAY) {
                    if (array.size() == MAX_LIST_ITEMS) {
                        throw tooLarge(MAX_LIST_ITEMS + " items in a list");
                    }
                    array.add(value(parser, values));
                }
                yield array;
            }
            case VALUE_STRING -> nodes.textNode(text(parser));
            case VALUE_TRUE, VALUE_FALSE -> nodes.booleanNode(parser.getBooleanValue());
            case VALUE_NULL -> nodes.nullNode();
            default -> nodes.rawValueNode(new RawValue(parser.getText()));
        };
    }

    private static String text(JsonParser parser) throws IOException {
        String text = parser.getText();
        for (int i = 0; i < text.length(); i += Character.charCount(text.codePointAt(i))) {
            if (Character.isSurrogate(text.charAt(i)) && Character.isBmpCodePoint(text.codePointAt(i))) {
                throw new IOException("a text contains half of a surrogate pair, which is not a character");
            }
        }
        return text;
    }

    private static ApiException tooLarge(String limit) {
        return ApiException.because(
                ErrorReason.REQUEST_TOO_LARGE,
                "the body has more than " + limit + "; split it into several requests",
                Map.of("field", "request", "value", "more than " + limit, "limit", limit));
    }

    private static ApiException invalid(String reason) {
        return ApiException.because(ErrorReason.INVALID_FIELD, reason);
    }
}
