package io.holdfast.jepsen.wire;

import com.google.protobuf.ByteString;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.Locale;

/** A connection to the HTTP port. An answer is the body of a response; an event stream never has one. */
public final class HttpClientConnection extends PipelinedConnection {
    private static final String LENGTH = "content-length:";

    /** Does not connect yet. */
    public HttpClientConnection(Traffic traffic) {
        super(traffic);
    }

    /** {@return a GET request} */
    public static WireRequest get(String target, WireCredentials credentials) {
        return WireRequest.of(ByteString.copyFromUtf8("GET " + target + headers(credentials) + "\r\n"));
    }

    /** {@return a POST request with a body in ASCII} */
    public static WireRequest post(String target, WireCredentials credentials, String json) {
        return WireRequest.of(ByteString.copyFromUtf8("POST " + target + headers(credentials)
                + "Content-Type: application/json\r\nContent-Length: " + json.length() + "\r\n\r\n" + json));
    }

    private static String headers(WireCredentials credentials) {
        return " HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer " + credentials.token() + "\r\n";
    }

    @Override
    void greet(WireCredentials credentials, Duration timeout) {}

    @Override
    void read(DataInputStream input) throws IOException {
        String status = textLine(input);
        // As with gRPC, a refusal of the lock model is an answer.
        boolean isOk = status.startsWith("HTTP/1.1 200") || status.startsWith("HTTP/1.1 409");
        int length = -1;
        for (String header = textLine(input); !header.isEmpty(); header = textLine(input)) {
            if (header.toLowerCase(Locale.ROOT).startsWith(LENGTH)) {
                length = Integer.parseInt(header.substring(LENGTH.length()).strip());
            }
        }
        if (length < 0) {
            var unused = input.transferTo(OutputStream.nullOutputStream());
        } else {
            answer(!isOk, beginning(input, length));
        }
    }
}
