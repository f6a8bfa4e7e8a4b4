package io.holdfast.server.released;

import static io.holdfast.server.released.NodeProbe.ADMIN_TOKEN;
import static io.holdfast.server.released.NodeProbe.SHOP_TOKEN;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.errorprone.annotations.FormatMethod;
import com.google.errorprone.annotations.FormatString;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Fills and lists the etcd keyspace of a node, through the JSON gateway. */
final class EtcdProbe {
    /** Keys with a lease from a plain put. From feature level 9 on, they become locks at a renewal. */
    static final String LEASED_KEYS = "~leased/";

    private final String address;

    EtcdProbe(String address) {
        this.address = address;
    }

    private static int lease(String part) {
        return 1 + NodeProbe.PARTS.indexOf(part);
    }

    /** Stores each kind of record. Another protocol must hold {@code etcd-queue} and {@code etcd-single}. */
    void fill(String part) throws IOException {
        String prefix = "shop/" + part + "/etcd-";
        int lease = lease(part);
        call(SHOP_TOKEN, "lease/grant", "'ID': %d, 'TTL': 86400", lease);
        call(SHOP_TOKEN, "kv/put", "'key': '%s', 'value': '%s'", base64(prefix + "data"), base64("first"));
        call(SHOP_TOKEN, "kv/put", "'key': '%s', 'value': '%s'", base64(prefix + "data"), base64("\0\u00ff"));
        call(ADMIN_TOKEN, "kv/put", "'key': '%s', 'lease': %d", base64(LEASED_KEYS + part), lease);
        call(SHOP_TOKEN, "lock/lock", "'name': '%s', 'lease': %d", base64(prefix + "lock"), lease);
        call(
                SHOP_TOKEN,
                "election/campaign",
                "'name': '%s', 'lease': %d, 'value': 'bWU='",
                base64(prefix + "election"),
                lease);
        assertThat(create(lease, prefix + "account-1", prefix + "account-2"))
                .as("two locks with one token")
                .isTrue();
        assertThat(create(lease, prefix + "queue/" + lease))
                .as("a waiter behind a gate")
                .isTrue();
        assertThat(create(lease, prefix + "single"))
                .as("a gate in place of the key")
                .isFalse();
    }

    /** {@return whether one txn has created all keys, because none of them existed} */
    private boolean create(int lease, String... keys) throws IOException {
        String missing = Stream.of(keys)
                .map(key -> "{'key': '" + base64(key) + "', 'target': 'CREATE', 'create_revision': 0}")
                .collect(Collectors.joining(","));
        String puts = Stream.of(keys)
                .map(key -> "{'request_put': {'key': '" + base64(key) + "', 'lease': " + lease + "}}")
                .collect(Collectors.joining(","));
        return call(SHOP_TOKEN, "kv/txn", "'compare': [%s], 'success': [%s]", missing, puts)
                .path("succeeded")
                .asBoolean();
    }

    void renewLeases() throws IOException {
        for (String part : NodeProbe.PARTS) {
            call(ADMIN_TOKEN, "lease/keepalive", "'ID': %d", lease(part));
        }
    }

    /** {@return the keys, their first values from the history, and the leases} */
    List<String> content() throws IOException {
        List<String> lines = new ArrayList<>();
        JsonNode all = call(ADMIN_TOKEN, "kv/range", "'key': 'AA==', 'range_end': 'AA=='");
        JsonNode keys = all.path("kvs");
        lines.add("etcd has " + keys.size());
        for (JsonNode key : keys) {
            String name = new String(key.path("key").binaryValue(), ISO_8859_1);
            lines.add((key.has("lease") || name.endsWith("data") ? "etcd key " : "gate of etcd ") + name + " = " + key);
            if (name.endsWith("data")) {
                JsonNode first = call(
                        ADMIN_TOKEN,
                        "kv/range",
                        "'key': %s, 'revision': %s",
                        key.get("key"),
                        key.get("create_revision"));
                lines.add("etcd history " + name + " = " + first.at("/kvs/0"));
            }
        }
        for (String part : NodeProbe.PARTS) {
            JsonNode lease = call(ADMIN_TOKEN, "lease/timetolive", "'ID': %d, 'keys': true", lease(part));
            lines.add("etcd lease of " + part + " = " + lease.path("grantedTTL") + " s, "
                    + lease.path("keys").size() + " keys");
        }
        return lines;
    }

    /** Sends the fields of a request, in which single quotes stand for double quotes. It must succeed. */
    @FormatMethod
    private JsonNode call(String token, String path, @FormatString String fields, Object... values) throws IOException {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://" + address + "/v3/" + path))
                .version(HttpClient.Version.HTTP_1_1)
                .timeout(NodeProbe.TIMEOUT)
                .header("Authorization", token)
                .POST(HttpRequest.BodyPublishers.ofString(
                        "{" + String.format(Locale.ROOT, fields, values).replace('\'', '"') + "}"))
                .build();
        try (HttpClient http = HttpClient.newHttpClient()) {
            HttpResponse<String> response = http.sendAsync(request, HttpResponse.BodyHandlers.ofString())
                    .join();
            assertThat(response.statusCode())
                    .as("%s: %s", path, response.body())
                    .isEqualTo(200);
            return new ObjectMapper().readTree(response.body());
        }
    }

    private static String base64(String bytes) {
        return Base64.getEncoder().encodeToString(bytes.getBytes(ISO_8859_1));
    }
}
