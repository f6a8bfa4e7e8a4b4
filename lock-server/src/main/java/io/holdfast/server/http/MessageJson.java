package io.holdfast.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.MessageOrBuilder;
import com.google.protobuf.util.JsonFormat;
import io.holdfast.server.error.ApiException;
import io.holdfast.v1.ErrorReason;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/** Converts between messages of the API and JSON or query parameters, with the JSON mapping of protobuf. */
final class MessageJson {
    /** Larger messages take so long to convert that other connections would notice it. */
    static final int MAX_QUICK_BYTES = 16 << 10;

    private static final int MAX_DEPTH = 16;
    private static final int MAX_NUMBER_LENGTH = 40;

    /** Finds what protobuf's own parser ignores or reads without a limit: duplicate names, comments, deep nesting. */
    private static final JsonFactory STRICT = JsonFactory.builder()
            .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxNestingDepth(MAX_DEPTH)
                    .maxNumberLength(MAX_NUMBER_LENGTH)
                    .build())
            .build();

    private static final JsonFormat.Parser PARSER = JsonFormat.parser();

    /** Writes unset numbers, texts and booleans too, so that clients need no defaults. */
    private static final JsonFormat.Printer PRINTER =
            JsonFormat.printer().includingDefaultValueFields().omittingInsignificantWhitespace();

    private MessageJson() {}

    static String write(MessageOrBuilder message) {
        try {
            return PRINTER.print(message);
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("only a google.protobuf.Any cannot be written, and the API has none", e);
        }
    }

    /**
     * Reads a request body.
     *
     * @param prototype a message of the type of the request
     * @param json the body; an empty one is a message without fields
     * @throws ApiException if the body is not such a message
     */
    static Message.Builder read(Message prototype, byte[] json) {
        return json.length == 0 ? prototype.newBuilderForType() : parse(prototype, json);
    }

    /**
     * Reads query parameters. A dot in a name leads to a field of a nested message, as in {@code owner.id}.
     *
     * @throws ApiException if there is no such field, or if a value does not fit
     */
    static Message.Builder read(Message prototype, Map<String, List<String>> parameters) {
        ObjectNode json = JsonNodeFactory.instance.objectNode();
        parameters.forEach((name, values) -> {
            if (values.size() > 1) {
                throw invalid(prototype, name + " has " + values.size() + " values");
            }
            ObjectNode parent = json;
            String[] path = name.split("\\.", MAX_DEPTH);
            for (int i = 0; i < path.length - 1; i++) {
                JsonNode child = parent.has(path[i]) ? parent.get(path[i]) : parent.putObject(path[i]);
                if (!(child instanceof ObjectNode message)) {
                    throw invalid(prototype, path[i] + " and " + name + " are both set; use only one of them");
                }
                parent = message;
            }
            String field = path[path.length - 1];
            if (parent.has(field)) {
                throw invalid(prototype, name + " and one of its fields are both set; use only one of them");
            }
            parent.put(field, values.getFirst());
        });
        return parse(prototype, json.toString().getBytes(UTF_8));
    }

    private static Message.Builder parse(Message prototype, byte[] json) {
        try {
            check(json);
            Message.Builder message = prototype.newBuilderForType();
            PARSER.merge(new String(json, UTF_8), message);
            return message;
        } catch (JsonProcessingException e) {
            throw invalid(prototype, e.getOriginalMessage());
        } catch (IOException e) {
            throw invalid(prototype, String.valueOf(e.getMessage()));
        }
    }

    private static void check(byte[] json) throws IOException {
        try (JsonParser parser = STRICT.createParser(json)) {
            int depth = 0;
            for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
                if ((token == JsonToken.VALUE_STRING || token == JsonToken.FIELD_NAME)
                        && !UTF_8.newEncoder().canEncode(parser.getText())) {
                    throw new IOException("a text contains half of a surrogate pair, which is not a character");
                }
                depth += token.isStructStart() ? 1 : token.isStructEnd() ? -1 : 0;
                if (depth == 0 && parser.nextToken() != null) {
                    throw new IOException("there is more text after the end of the message");
                }
            }
        }
    }

    private static ApiException invalid(Message prototype, String reason) {
        return ApiException.because(
                ErrorReason.INVALID_FIELD,
                "the request is not a valid " + prototype.getDescriptorForType().getFullName() + " in JSON: " + reason);
    }
}
