package io.holdfast.etcd.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.buffer.ByteBuf;
import java.io.ByteArrayOutputStream;
import java.util.Optional;

/** Finds the JSON objects in a request body, which can arrive in any pieces and, for a stream, contain many. */
final class JsonSplitter {
    private ByteArrayOutputStream object = new ByteArrayOutputStream();
    private int depth;
    private boolean isInString;
    private boolean isEscaped;

    /** {@return the next object; empty if the input has ended before its end} */
    Optional<String> next(ByteBuf input) {
        while (input.isReadable()) {
            byte next = input.readByte();
            if (depth == 0 && next != '{') {
                if (!Character.isWhitespace(next)) {
                    throw GatewayJson.invalid("the request must be a JSON object");
                }
                continue;
            }
            object.write(next);
            if (isInString) {
                isInString = isEscaped || next != '"';
                isEscaped = !isEscaped && next == '\\';
            } else if (next == '"') {
                isInString = true;
            } else if (next == '{') {
                depth++;
            } else if (next == '}' && --depth == 0) {
                String text = object.toString(UTF_8);
                object = new ByteArrayOutputStream();
                return Optional.of(text);
            }
        }
        return Optional.empty();
    }

    /** {@return the bytes of an object that has not ended yet} */
    int buffered() {
        return object.size();
    }
}
