package io.holdfast.jepsen.wire;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.time.Duration;
import java.util.Map;

/** Sends one request to the JSON gateway of an etcd port, with the access token of the harness. */
public final class EtcdGateway {
    private static final ObjectMapper MAPPER = new ObjectMapper();
    private static final int OK = 200;

    private EtcdGateway() {}

    /** {@return a key or value as the gateway needs it: Jackson writes an array of bytes in base64} */
    public static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    /**
     * Sends a request once.
     *
     * @param address host and port
     * @param path the part after {@code /v3/}
     * @param timeout for the connection, and for the response
     * @return the response; of a stream, its first
     * @throws IOException if there is no response or it is an error, whose text the message contains
     */
    public static JsonNode call(String address, String path, Map<String, ?> request, Duration timeout)
            throws IOException {
        byte[] body = MAPPER.writeValueAsBytes(request);
        HttpURLConnection http = (HttpURLConnection)
                URI.create("http://" + address + "/v3/" + path).toURL().openConnection(Proxy.NO_PROXY);
        http.setConnectTimeout((int) timeout.toMillis());
        http.setReadTimeout((int) timeout.toMillis());
        http.setRequestProperty("Authorization", HarnessToken.VALUE);
        http.setDoOutput(true);
        http.setFixedLengthStreamingMode(body.length); // otherwise the JDK can repeat the request
        try (OutputStream out = http.getOutputStream()) {
            out.write(body);
        }
        try (InputStream in = http.getResponseCode() == OK ? http.getInputStream() : http.getErrorStream()) {
            JsonNode response = MAPPER.readTree(in == null ? new byte[0] : in.readAllBytes());
            if (!response.isObject() || response.has("error")) {
                throw new IOException(path + ": " + http.getResponseCode() + " " + response.path("error"));
            }
            return response.has("result") ? response.get("result") : response;
        }
    }
}
