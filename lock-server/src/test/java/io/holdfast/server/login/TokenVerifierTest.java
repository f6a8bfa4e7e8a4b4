package io.holdfast.server.login;

import static io.holdfast.support.server.TestIssuer.AUDIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.server.login.Bindings.Binding;
import io.holdfast.support.server.TestIssuer;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Which tokens stand for a principal, and when a node asks their issuer. */
class TokenVerifierTest {
    private static final Instant NOW = Instant.parse("2030-01-01T00:00:00Z");
    private static final Instant END = NOW.plusSeconds(600);
    private static final String HEADER = "{\"alg\":\"RS256\",\"kid\":\"first\"}";

    private final TestIssuer issuer = new TestIssuer();
    private final AtomicLong nanos = new AtomicLong();
    private final TokenVerifier verifier = new TokenVerifier(nanos::get);
    private final String valid = issuer.token("first", "web", END);
    private Bindings bindings = new Bindings(List.of(binding(AUDIENCE, "shop"), binding("reports", "auditor")));

    TokenVerifierTest() throws IOException {}

    @AfterEach
    void stop() {
        issuer.close();
    }

    private Binding binding(String audience, String principal) {
        return new Binding(new Issuer(issuer.url(), "", ""), audience, "web", principal);
    }

    private String answer(String token) {
        return answer(token, NOW);
    }

    private String answer(String token, Instant now) {
        try {
            return verifier.principalOf(token, bindings, now);
        } catch (LoginRefusedException e) {
            return e.kind() + " " + e.getMessage();
        }
    }

    /** Lets time pass for the verifier until it gives an answer. */
    private void awaitAnswer(String token, String part, Duration step) {
        await().atMost(Duration.ofMinutes(1))
                .pollInterval(Duration.ofMillis(10))
                .untilAsserted(() -> {
                    nanos.addAndGet(step.toNanos());
                    verifier.refresh(bindings);
                    assertThat(answer(token)).contains(part);
                });
    }

    private String withClaims(String before, String after) {
        return issuer.sign("first", HEADER, issuer.claims("web", END).replace(before, after));
    }

    @Test
    void a_token_needs_the_claims_of_a_binding_and_a_time_within_its_life() {
        awaitAnswer(valid, "shop", Duration.ZERO);

        assertThat(answer(valid, END.minusMillis(1))).isEqualTo("shop");
        assertThat(answer(valid, END)).startsWith("OUTDATED").contains("expired on " + END);
        assertThat(answer(withClaims("\"exp\"", "\"other\"")))
                .startsWith("INVALID")
                .contains("no expiry");
        assertThat(answer(withClaims("}", ",\"nbf\":" + (NOW.getEpochSecond() + 60) + "}")))
                .isEqualTo("shop");
        assertThat(answer(withClaims("}", ",\"nbf\":" + (NOW.getEpochSecond() + 61) + "}")))
                .contains("not valid before");
        assertThat(answer(withClaims("[\"holdfast\"]", "\"reports\""))).isEqualTo("auditor");
        assertThat(answer(withClaims("\"holdfast\"", "\"vault\",\"holdfast\""))).isEqualTo("shop");
        assertThat(answer(withClaims("\"holdfast\"", "\"reports\",\"holdfast\"")))
                .contains("different principals");
        assertThat(answer(withClaims("holdfast", "vault"))).contains("no principal", "its audience 'vault'");
        assertThat(answer(withClaims("web", "we\\nb"))).contains("no principal", "its subject 'we?b'");
        assertThat(answer(withClaims("http:", "https:"))).contains("no principal");

        bindings = new Bindings(List.of(binding("reports", "auditor")));
        assertThat(answer(valid)).startsWith("INVALID").contains("no principal");
    }

    @Test
    void a_token_needs_the_signature_of_a_strong_key_that_its_issuer_publishes() throws IOException {
        issuer.publish("first", "short");
        awaitAnswer(valid, "shop", Duration.ZERO);
        String claims = issuer.claims("web", END);

        assertThat(answer(issuer.unsigned("web", END))).startsWith("INVALID").contains("not a signed");
        assertThat(answer("eyJ.a.b")).startsWith("INVALID").contains("not a signed");
        assertThat(answer(valid + "A".repeat(4_000))).contains("the limit is 4096");
        assertThat(answer(issuer.sign("first", HEADER.replace("RS", "HS"), claims)))
                .contains("the algorithm 'HS256'");
        awaitAnswer(issuer.sign("first", HEADER.replace("RS", "ES"), claims), "wrong signature", IssuerKeys.MIN_PAUSE);
        awaitAnswer(
                issuer.sign("first", HEADER.replace("}", ",\"crit\":[\"x\"],\"x\":1}"), claims),
                "INVALID",
                IssuerKeys.MIN_PAUSE);
        assertThat(TokenVerifier.isJwt(issuer.sign("first", HEADER.replace("{", "{ "), claims)))
                .isTrue();
        assertThat(answer(issuer.sign("first", "{\"alg\":\"RS256\"}", claims))).isEqualTo("shop");
        awaitAnswer(issuer.token("short", "web", END), "does not have", IssuerKeys.MIN_PAUSE);
        try (TestIssuer other = new TestIssuer()) {
            String foreign = other.sign("first", HEADER, claims);
            assertThat(answer(foreign))
                    .as("the issuer can have a new key with this id")
                    .startsWith("UNDECIDED");
            awaitAnswer(foreign, "wrong signature", IssuerKeys.MIN_PAUSE);
            String withOwnKey =
                    "{\"alg\":\"RS256\",\"jku\":\"" + other.url() + "/keys\",\"jwk\":" + other.jwk("first") + "}";
            awaitAnswer(other.sign("first", withOwnKey, claims), "does not have", IssuerKeys.MIN_PAUSE);
            assertThat(answer(other.token("first", "web", END))).contains("no principal");
            assertThat(other.requests()).isZero();
        }
    }

    @Test
    void unknown_keys_cause_one_fetch_for_each_pause() {
        awaitAnswer(valid, "shop", Duration.ZERO);
        String claims = issuer.claims("web", END);
        List<String> tokens = Stream.of("a", "b", "c")
                .map(id -> issuer.sign("first", HEADER.replace("first", id), claims))
                .toList();

        tokens.forEach(token -> assertThat(answer(token)).startsWith("UNDECIDED"));
        // From here on, the first fetch is known to have ended, so the pause below begins after it.
        await().atMost(Duration.ofMinutes(1))
                .until(() -> Thread.getAllStackTraces().keySet().stream()
                        .noneMatch(it -> it.getName().equals("holdfast-keys " + issuer.url())));
        assertThat(issuer.requests()).isEqualTo(2);
        nanos.addAndGet(IssuerKeys.MIN_PAUSE.toNanos());
        tokens.forEach(token -> awaitAnswer(token, "does not have", Duration.ZERO));

        assertThat(issuer.requests()).isEqualTo(4);
    }

    @Test
    void known_keys_work_through_an_outage_and_a_withdrawn_key_ends_with_the_next_fetch() {
        awaitAnswer(valid, "shop", Duration.ZERO);
        String next = issuer.token("second", "web", END);

        issuer.become(TestIssuer.State.FAILS);
        awaitAnswer(next, "answers with status 503", IssuerKeys.REFRESH);
        assertThat(answer(next)).startsWith("UNDECIDED");
        assertThat(verifier.unreachableIssuers()).isOne();
        assertThat(answer(issuer.token("first", "web", END.plusSeconds(1)))).isEqualTo("shop");

        issuer.publish("first", "second");
        issuer.become(TestIssuer.State.WORKS);
        awaitAnswer(next, "shop", IssuerKeys.MIN_PAUSE);
        assertThat(answer(valid)).isEqualTo("shop");

        issuer.publish("second");
        awaitAnswer(valid, "does not have", IssuerKeys.REFRESH);
        assertThat(verifier.unreachableIssuers()).isZero();
    }

    @Test
    void a_discovery_document_must_name_its_issuer_and_a_url_needs_tls_outside_of_loopback() {
        bindings = new Bindings(List.of(new Binding(new Issuer(issuer.url() + "/a", "", ""), AUDIENCE, "web", "shop")));

        awaitAnswer(withClaims(issuer.url(), issuer.url() + "/a"), "names another issuer", Duration.ZERO);
        assertThat(List.of("https://id.example", "http://127.0.0.1:1", "http://[::1]/a"))
                .allMatch(Issuer::isSafeUrl);
        assertThat(List.of(
                        "http://id.example", "http://192.0.2.1", "https://a@id.example", "file:/a", "id.example", ""))
                .noneMatch(Issuer::isSafeUrl);
    }
}
