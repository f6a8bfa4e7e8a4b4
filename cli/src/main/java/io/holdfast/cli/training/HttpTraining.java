package io.holdfast.cli.training;

import java.io.IOException;
import java.util.Base64;
import java.util.Locale;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;

/** Uses the HTTP API, mostly as the libraries for Python, Node.js and Go do, and sometimes as a script does. */
final class HttpTraining extends TrainingClient {
    private static final String LENGTH = "content-length:";
    private static final int LOCKS_PER_SCRIPT = 8;

    private int locks;
    private String lastAnswer = "";

    HttpTraining(int port) throws IOException {
        super(port);
    }

    @Override
    public void lockAndUnlock(String name) throws IOException {
        String hold = "\"name\": \"" + name + "\", \"owner\": \"" + UUID.randomUUID() + "\"";
        if (locks++ % LOCKS_PER_SCRIPT == 0) {
            String key = "Idempotency-Key: " + UUID.randomUUID();
            post("acquire", key, "{" + hold + ", \"ttl\": \"10s\", \"wait\": \"1s\"}");
            post("renew", key, "{" + hold + "}");
            post("release", key, "{" + hold + "}");
            return;
        }
        String cluster = "Holdfast-Cluster-Id: " + field("clusterId");
        post(
                "acquire",
                cluster,
                "{" + hold + ", \"terms\": {\"mode\": \"EXCLUSIVE\", \"value\": \"\"}, \"ownerLabel\": \"training\","
                        + " \"ttlMs\": 10000, \"waitMs\": -1, \"blockMs\": 1000, " + tag() + "}");
        post("release", cluster, "{" + hold + ", \"token\": \"" + field("token") + "\", " + tag() + "}");
    }

    private String tag() throws IOException {
        byte[] id = new byte[16];
        ThreadLocalRandom.current().nextBytes(id);
        return "\"tag\": {\"id\": \"" + Base64.getEncoder().encodeToString(id) + "\", \"issuedAt\": \""
                + field("leaseTime") + "\"}";
    }

    private String field(String name) throws IOException {
        String before = "\"" + name + "\":\"";
        int start = lastAnswer.indexOf(before) + before.length();
        if (start < before.length()) {
            throw new IOException("the answer has no " + name + ": " + lastAnswer);
        }
        return lastAnswer.substring(start, lastAnswer.indexOf('"', start));
    }

    private void post(String method, String ownHeader, String body) throws IOException {
        send("POST /v1/lock/" + method + " HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: application/json\r\n"
                + ownHeader + "\r\nContent-Length: " + body.length() + "\r\n\r\n" + body);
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
        lastAnswer = answer;
    }
}
