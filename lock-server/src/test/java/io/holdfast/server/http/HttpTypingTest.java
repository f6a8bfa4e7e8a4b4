package io.holdfast.server.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.holdfast.core.command.Command;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.server.access.PortSecurity;
import io.holdfast.server.config.HostPort;
import io.holdfast.server.grpc.TestPort;
import io.holdfast.server.health.Health;
import io.holdfast.server.metrics.NodeMetrics;
import io.holdfast.server.metrics.StatusPages;
import io.holdfast.v1.AcquireAllRequest;
import io.holdfast.v1.AcquireAllResponse;
import io.holdfast.v1.AcquireRequest;
import io.holdfast.v1.AcquireResponse;
import io.holdfast.v1.ErrorReason;
import io.holdfast.v1.Want;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.Charset;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Requests as people type them. In the bodies, an apostrophe stands for a quotation mark. */
class HttpTypingTest {
    private static final String SESSION = "'AQIDBAUGBwgJCgsMDQ4PEA=='";

    private static TestPort grpc;
    private static HttpPort port;

    private record Answer(int status, String body) {
        String at(String pointer) throws IOException {
            JsonNode value = new ObjectMapper().readTree(body).at(pointer);
            assertThat(value.isMissingNode())
                    .as("%s is missing in %s", pointer, body)
                    .isFalse();
            return value.asText();
        }
    }

    @BeforeAll
    static void open() throws IOException {
        grpc = TestPort.leading(PortSecurity.NONE);
        var unused = grpc.store.submit(new Command.RaiseFeatureLevel(FeatureLevel.NEWEST));
        port = HttpPort.start(
                new HttpPort.Options(new HostPort("127.0.0.1", 0), 100, 1 << 16, Duration.ofSeconds(10)),
                grpc.services.local(),
                new StatusPages(
                        new NodeMetrics(), () -> new Health("n1", true, Optional.of("n1"), List.of()), () -> ""),
                PortSecurity.NONE);
    }

    @AfterAll
    static void close() {
        port.close();
        grpc.close();
    }

    @Test
    void one_form_of_the_owner_acquires_renews_and_releases() throws IOException {
        for (String owner : List.of("'x'", "{'id': 'x'}")) {
            String lock = "{'name': 'one', 'owner': " + owner + "}";

            assertThat(post("lock/acquire", lock).at("/granted/ttlMs")).isEqualTo("10000");
            assertThat(post("lock/renew", lock).at("/renewed/owner/id")).isEqualTo("x");
            assertThat(post("lock/release", lock).at("/released/token")).isNotEmpty();
        }
    }

    @Test
    void durations_and_terms_have_short_forms() throws IOException {
        Answer shared = post(
                "lock/acquire",
                "{'name': 's', 'owner': 'x', 'ttl': '1m30s', 'mode': 'shared', 'terms': {'value': 'v'}}");
        assertThat(shared.at("/granted/ttlMs")).isEqualTo("90000");
        assertThat(shared.at("/granted/terms/mode")).isEqualTo("SHARED");
        assertThat(shared.at("/granted/terms/value")).isEqualTo("v");

        Answer set = post(
                "locks/acquire",
                "{'wants': ['a', {'name': 'b', 'mode': 'semaphore', 'permits': 2, 'capacity': 3}], 'owner': 'x',"
                        + " 'wait': 'forever'}");
        assertThat(set.at("/granted/holds/1/terms/permits")).isEqualTo("2");
    }

    @Test
    void a_lock_of_a_session_gets_no_default_ttl() throws IOException {
        String session = "'EAIDBAUGBwgJCgsMDQ4PEA=='";
        assertThat(post("session/open", "{'sessionId': " + session + "}").at("/session/ttlMs"))
                .isEqualTo("10000");
        assertThat(post("lock/acquire", "{'name': 'of-session', 'owner': {'sessionId': " + session + "}}")
                        .at("/granted/name"))
                .isEqualTo("of-session");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "'owner': 'x', 'ttl': '5ms' | ttl | ttl is 5 ms; it must be 100 ms to 400 days",
                "'owner': 'x', 'ttlMs': 0 | ttlMs | ttlMs is 0 ms; it must be 100 ms to 400 days",
                "'owner': 'x', 'ttl_ms': 5 | ttl_ms | ttl_ms is 5 ms",
                "'owner': 'x', 'ttl': 30 | ttl | ttl is 30; it must be a duration with a unit",
                "'owner': 'x', 'ttlMs': '30s' | ttlMs | ttl takes a duration",
                "'owner': 'x', 'ttlMs': 500, 'ttl': '1s' | ttl | ttl is set together with ttlMs",
                "'owner': 'x', 'mode': 'read' | mode | it must be one of exclusive, shared, semaphore",
                "'owner': 'x', 'terms': {'mode': 'read'} | terms.mode | it must be one of exclusive, shared, semaphore",
                "'owner': 'x', 'permits': 2 | permits | permits is 2",
                "'owner': 'x', 'lease': '1s' | lease | it must be one of the fields owner, name, tag, ttl, ttlMs,",
                "'owner': '' | owner | owner is ",
                "'owner': 7 | owner | it must be a text, or an object",
                "'ttl': '1s' | owner | owner is missing; it must be an id or a sessionId",
                "'owner': 'x', 'strict': true | strict | strict",
            })
    void an_error_names_the_field_as_it_was_written(String fields, String field, String detail) throws IOException {
        Answer answer = post("lock/acquire", "{'name': 'invalid', " + fields + "}");

        assertThat(answer.status()).isEqualTo(400);
        assertThat(answer.at("/violations/0/field")).isEqualTo(field);
        assertThat(answer.at("/metadata/field")).isEqualTo(field);
        assertThat(answer.at("/detail")).startsWith(field + " is ").contains(detail);
    }

    @Test
    void a_plus_in_an_id_gets_a_hint() throws IOException {
        assertThat(get("/v1/session?sessionId=AQID+AUGBwgJCgsMDQ4PEA==", UTF_8).at("/detail"))
                .startsWith("sessionId is ")
                .endsWith("write + as %2B");
    }

    @Test
    void each_refusal_has_status_409() throws IOException {
        String mine = "{'name': 'strict', 'owner': 'x', 'ttl': '1h'}";
        String other = "{'name': 'strict', 'owner': 'y'";
        String token = post("lock/acquire", mine).at("/granted/token");

        Answer held = post("lock/acquire", other + "}");
        assertRefused(held, "HELD");
        assertThat(held.at("/answer/notGranted/holder/owner/id")).isEqualTo("x");
        assertRefused(post("lock/acquire", mine), "OWNER_BUSY");
        assertRefused(post("locks/acquire", "{'wants': ['strict', 'z'], 'owner': 'y'}"), "HELD");
        assertRefused(post("lock/renew", other + "}"), "NOT_HELD");
        assertRefused(post("lock/release", other + "}"), "NOT_HELD");
        assertRefused(post("sessions/renew", "{'sessionIds': [" + SESSION + "]}"), "GONE");
        assertRefused(post("leases/renew", "{'holds': [" + other + "}]}"), "GONE");
        assertRefused(get("/v1/lock/check?name=strict&token=1", UTF_8), "STALE");
        assertThat(get("/v1/lock/check?name=strict&token=" + token, UTF_8).status())
                .isEqualTo(200);
        assertThat(post("lock/renew", mine).status()).isEqualTo(200);
        String revocation = "{'name': 'strict', 'ifToken': " + token + ", 'graceMs': 3600000, 'reason': 'test'}";
        assertThat(post("lock/revoke", revocation).status()).isEqualTo(200);
        assertRefused(post("lock/renew", "{'name': 'strict', 'owner': 'x'}"), "REVOKING");
        assertRefused(post("leases/renew", "{'holds': [{'name': 'strict', 'owner': 'x'}]}"), "REVOKING");
    }

    @Test
    void the_renewal_of_a_session_is_a_refusal_until_its_revoked_lock_is_released() throws IOException {
        String id = "'AgIDBAUGBwgJCgsMDQ4PEA=='";
        String hold = "{'name': 'revoked', 'owner': {'sessionId': " + id + "}}";
        String renewal = "{'sessionIds': [" + id + "]}";
        var unused = post("session/open", "{'sessionId': " + id + ", 'ttl': '1h'}");
        String token = post("lock/acquire", hold).at("/granted/token");
        unused =
                post("lock/revoke", "{'name': 'revoked', 'ifToken': " + token + ", 'graceMs': 3600000, 'reason': 'r'}");

        assertRefused(post("sessions/renew", renewal), "REVOKING");

        unused = post("lock/release", hold);
        assertThat(post("sessions/renew", renewal).status()).isEqualTo(200);
    }

    @Test
    void a_parameter_in_the_url_of_a_post_is_refused() throws IOException {
        String plain = "{'name': 'query', 'owner': {'id': 'x'}, 'ttlMs': 3600000}";

        assertThat(post("lock/acquire?ttl=1h", "{'name': 'query', 'owner': {'id': 'x'}}")
                        .at("/detail"))
                .startsWith("ttl is in the URL; it must be a field of the body");
        assertThat(post("lock/acquire?x=100%", plain).status()).isEqualTo(400);
        assertThat(post("lock/acquire", plain).at("/granted/name")).isEqualTo("query");
    }

    @Test
    void a_wait_and_a_result_of_a_newer_version_are_refusals() {
        AcquireResponse waiting = AcquireResponse.newBuilder()
                .setWaiting(AcquireResponse.Waiting.getDefaultInstance())
                .build();

        var refusal = Refusals.of(AcquireRequest.getDefaultInstance());

        assertThat(refusal.apply(waiting).map(ProblemDetails::reason)).contains("WAITING");
        assertThat(refusal.apply(AcquireResponse.getDefaultInstance())).isPresent();
    }

    @Test
    void the_rest_of_a_set_is_a_refusal() throws IOException {
        Want want = Want.getDefaultInstance();
        var refusal = Refusals.of(AcquireAllRequest.newBuilder().addWants(want).addWants(want));
        var answer = AcquireAllResponse.newBuilder();

        answer.getGrantedBuilder().addHoldsBuilder();
        assertThat(refusal.apply(answer.build()).map(ProblemDetails::reason)).contains("PARTLY_ENDED");
        assertThat(get("/errors", UTF_8).body()).contains("id=\"PARTLY_ENDED\"");
        answer.getGrantedBuilder().addHoldsBuilder();
        assertThat(refusal.apply(answer.build())).isEmpty();
    }

    private static void assertRefused(Answer answer, String reason) throws IOException {
        assertThat(answer.status()).as(answer.body()).isEqualTo(409);
        assertThat(answer.at("/reason")).isEqualTo(reason);
        assertThat(get("/errors", UTF_8).body()).contains("id=\"" + reason + "\"");
    }

    @Test
    void a_url_is_utf_8_or_refused() throws IOException {
        // The second byte of à is a space in Latin-1.
        assertThat(post("lock/acquire", "{'name': 'Büro/à', 'owner': 'x', 'ttl': '1h'}")
                        .status())
                .isEqualTo(200);

        for (String name : List.of("Büro/à", "B%C3%BCro/%C3%A0", "B%C3%BCro/à")) {
            assertThat(get("/v1/lock?name=" + name, UTF_8).at("/lock/name")).isEqualTo("Büro/à");
        }
        for (String name : List.of("Büro/à", "B%FCro", "%EF%BF%BD%FC", "%C0%AF")) {
            assertThat(get("/v1/lock?name=" + name, ISO_8859_1).status())
                    .as(name)
                    .isEqualTo(400);
        }
    }

    @Test
    void the_type_of_each_error_leads_to_its_explanation() throws IOException {
        String page = get("/errors", UTF_8).body();

        for (ErrorReason reason : ErrorReason.values()) {
            if (reason != ErrorReason.UNRECOGNIZED && reason != ErrorReason.ERROR_REASON_UNSPECIFIED) {
                assertThat(page).contains("id=\"" + reason + "\"");
            }
        }
    }

    private static Answer get(String target, Charset charset) throws IOException {
        return send(("GET " + target + " HTTP/1.1\r\nConnection: close\r\n\r\n").getBytes(charset));
    }

    private static Answer post(String path, String body) throws IOException {
        return send(("POST /v1/" + path + " HTTP/1.1\r\nConnection: close\r\nContent-Type: application/json\r\n"
                        + "Content-Length: " + body.getBytes(UTF_8).length + "\r\n\r\n" + body.replace('\'', '"'))
                .getBytes(UTF_8));
    }

    private static Answer send(byte[] request) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port.port())) {
            socket.setSoTimeout(30_000);
            socket.getOutputStream().write(request);
            String answer = new String(socket.getInputStream().readAllBytes(), UTF_8);
            return new Answer(Integer.parseInt(answer.substring(9, 12)), answer.substring(answer.indexOf("\r\n\r\n")));
        }
    }
}
