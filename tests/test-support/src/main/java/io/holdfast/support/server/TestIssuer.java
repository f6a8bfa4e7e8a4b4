package io.holdfast.support.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Signature;
import java.security.interfaces.RSAPublicKey;
import java.time.Instant;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;

/** An OpenID provider on loopback. It signs with the JDK alone, so it shares no fault with the library of the nodes. */
public final class TestIssuer implements AutoCloseable {
    /** The audience of {@link #token}. */
    public static final String AUDIENCE = "holdfast";

    /** What the provider does with a request. */
    public enum State {
        WORKS,
        FAILS,
        /** It accepts the request, and never answers. */
        HANGS
    }

    private final HttpServer server;
    private final Map<String, KeyPair> keys = new ConcurrentHashMap<>();
    private final AtomicInteger requests = new AtomicInteger();
    private volatile List<String> published = List.of("first");
    private volatile State state = State.WORKS;

    /** Starts a provider that publishes the key {@code first}. */
    public TestIssuer() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
        server.createContext("/", this::answer);
        server.start();
    }

    public String url() {
        return "http://127.0.0.1:" + server.getAddress().getPort();
    }

    /** {@return the number of requests so far} A fetch with discovery has two. */
    public int requests() {
        return requests.get();
    }

    /** Publishes these keys, and no others. */
    public void publish(String... keyIds) {
        published = List.of(keyIds);
    }

    public void become(State next) {
        state = next;
    }

    /** {@return a token of this provider} The key need not be published. */
    public String token(String keyId, String subject, Instant end) {
        return sign(keyId, "{\"alg\":\"RS256\",\"kid\":\"" + keyId + "\"}", claims(subject, end));
    }

    /** {@return the claims of {@link #token} as JSON} */
    public String claims(String subject, Instant end) {
        return "{\"iss\":\"" + url() + "\",\"aud\":[\"" + AUDIENCE + "\"],\"sub\":\"" + subject + "\",\"exp\":"
                + end.getEpochSecond() + "}";
    }

    /** {@return a token with any header and claims, signed with RS256} */
    public String sign(String keyId, String header, String claims) {
        String signed = encode(header.getBytes(UTF_8)) + "." + encode(claims.getBytes(UTF_8));
        try {
            Signature signature = Signature.getInstance("SHA256withRSA");
            signature.initSign(key(keyId).getPrivate());
            signature.update(signed.getBytes(UTF_8));
            return signed + "." + encode(signature.sign());
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    /** {@return a token with the algorithm {@code none}} */
    public String unsigned(String subject, Instant end) {
        return sign("first", "{\"alg\":\"none\"}", claims(subject, end)).replaceFirst("[^.]*$", "");
    }

    /** {@return a public key as JSON} */
    public String jwk(String keyId) {
        RSAPublicKey key = (RSAPublicKey) key(keyId).getPublic();
        return "{\"kty\":\"RSA\",\"use\":\"sig\",\"kid\":\"" + keyId + "\",\"n\":\"" + encode(key.getModulus())
                + "\",\"e\":\"" + encode(key.getPublicExponent()) + "\"}";
    }

    /** Makes each key at its first use. The key {@code short} has too few bits. */
    private KeyPair key(String keyId) {
        return keys.computeIfAbsent(keyId, _ -> {
            try {
                KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
                generator.initialize(keyId.equals("short") ? 1_024 : 2_048);
                return generator.generateKeyPair();
            } catch (GeneralSecurityException e) {
                throw new IllegalStateException(e);
            }
        });
    }

    private void answer(HttpExchange exchange) throws IOException {
        requests.incrementAndGet();
        State now = state;
        if (now == State.HANGS) {
            return;
        }
        String body = exchange.getRequestURI().getPath().equals("/keys")
                ? published.stream().map(this::jwk).collect(Collectors.joining(",", "{\"keys\":[", "]}"))
                : "{\"issuer\":\"" + url() + "\",\"jwks_uri\":\"" + url() + "/keys\"}";
        try (exchange) {
            exchange.sendResponseHeaders(now == State.WORKS ? 200 : 503, 0);
            exchange.getResponseBody().write(body.getBytes(UTF_8));
        }
    }

    private static String encode(BigInteger number) {
        byte[] bytes = number.toByteArray();
        return encode(Arrays.copyOfRange(bytes, bytes[0] == 0 ? 1 : 0, bytes.length));
    }

    private static String encode(byte[] bytes) {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
