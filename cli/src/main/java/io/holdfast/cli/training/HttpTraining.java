package io.holdfast.cli.training;

import java.io.IOException;
import java.util.Locale;
import java.util.UUID;

/** Uses the HTTP API. */
final class HttpTraining extends TrainingClient {
    private static final String LENGTH = "content-length:";

    HttpTraining(int port) throws IOException {
        super(port);
    }

    @Override
    public void lockAndUnlock(String name) throws IOException {
        String hold = "\"name\": \"" + name + "\", \"owner\": {\"id\": \"" + UUID.randomUUID() + "\"}";
        post("acquire", "{" + hold + ", \"ttlMs\": 10000, \"waitMs\": 1000}");
        post("renew", "{" + hold + "}");
        post("release", "{" + hold + "}");
    }

    private void post(String method, String body) throws IOException {
        send("POST /v1/lock/" + method + " HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: application/json\r\n"
                + "Idempotency-Key: " + UUID.randomUUID() + "\r\nContent-Length: " + body.length() + "\r\n\r\n" + body);
        String status = readLine();
        int length = 0;
        for (String header = readLine(); !header.isEmpty(); header = readLine()) {
            if (header.toLowerCase(Locale.ROOT).startsWith(LENGTH)) {
                length = Integer.parseInt(header.substring(LENGTH.length()).strip());
            }
        }
        String answer = read(length);
        if (!status.contains(" 200 ")) {
            throw new IOException(status + ": " + answer);
        }
    }
}
