package io.holdfast.server.login;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.net.InetAddresses;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.KeyType;
import com.nimbusds.jose.util.JSONObjectUtils;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.text.ParseException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/**
 * An OpenID provider as an operator has configured it. Keys are fetched only through these configured URLs, never from
 * a URL that a token names.
 *
 * @param url the claim {@code iss} of its tokens
 * @param keysUrl the URL of its keys; empty to use the URL in its discovery document
 * @param authorities the certificate authorities to trust for these URLs, in PEM format; empty to use those that Java
 *     trusts
 */
public record Issuer(String url, String keysUrl, String authorities) {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final int MAX_DOCUMENT_BYTES = 256 << 10;
    private static final int MIN_RSA_BITS = 2_048;

    /**
     * {@return whether keys may be fetched from a URL} The URL must use HTTPS, or HTTP with a loopback address, so that
     * nobody on the network can change the response. It must not contain a user or a fragment.
     */
    public static boolean isSafeUrl(String text) {
        try {
            URI uri = new URI(text);
            String host = uri.getHost();
            return host != null
                    && uri.getUserInfo() == null
                    && uri.getFragment() == null
                    && ("https".equals(uri.getScheme())
                            || ("http".equals(uri.getScheme())
                                    && InetAddresses.isUriInetAddress(host)
                                    && InetAddresses.forUriString(host).isLoopbackAddress()));
        } catch (URISyntaxException e) {
            return false;
        }
    }

    /** {@return the certificates in a PEM text; empty if it is not valid} */
    public static List<Certificate> certificatesIn(String pem) {
        try {
            return List.copyOf(CertificateFactory.getInstance("X.509")
                    .generateCertificates(new ByteArrayInputStream(pem.getBytes(UTF_8))));
        } catch (CertificateException e) {
            return List.of();
        }
    }

    /** Fetches the public keys, with at most two requests. It blocks, and follows no redirect. */
    JWKSet fetchKeys() throws IOException, InterruptedException {
        HttpClient http = HttpClient.newBuilder().sslContext(trust()).build();
        try {
            JWKSet all = JWKSet.parse(get(http, keysUrl.isEmpty() ? discoverKeysUrl(http) : keysUrl));
            return new JWKSet(all.toPublicJWKSet().getKeys().stream()
                    .filter(key -> !key.getKeyType().equals(KeyType.RSA) || key.size() >= MIN_RSA_BITS)
                    .toList());
        } catch (ParseException e) {
            throw new IOException("its answer is not valid JSON for OpenID", e);
        } finally {
            http.shutdownNow();
        }
    }

    private String discoverKeysUrl(HttpClient http) throws IOException, InterruptedException, ParseException {
        Map<String, Object> document = get(http, url.replaceFirst("/$", "") + "/.well-known/openid-configuration");
        if (!url.equals(document.get("issuer"))) {
            throw new IOException("its discovery document names another issuer");
        }
        if (document.get("jwks_uri") instanceof String found
                && isSafeUrl(found)
                && (found.startsWith("https:") || url.startsWith("http:"))) {
            return found;
        }
        throw new IOException("its discovery document has no jwks_uri with https");
    }

    private static Map<String, Object> get(HttpClient http, String address)
            throws IOException, InterruptedException, ParseException {
        try {
            // The timeout is set on the future, because the timeout of an HttpRequest does not cover reading the body.
            HttpResponse<String> response = http.sendAsync(
                            HttpRequest.newBuilder(URI.create(address)).build(),
                            BodyHandlers.limiting(BodyHandlers.ofString(UTF_8), MAX_DOCUMENT_BYTES))
                    .get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
            if (response.statusCode() != 200) {
                throw new IOException(address + " answers with status " + response.statusCode());
            }
            return JSONObjectUtils.parse(response.body());
        } catch (TimeoutException e) {
            throw new IOException(address + " did not answer within " + TIMEOUT.toSeconds() + " s", e);
        } catch (ExecutionException e) {
            throw new IOException("the request for " + address + " failed with " + e.getCause(), e);
        }
    }

    private SSLContext trust() throws IOException {
        try {
            if (authorities.isEmpty()) {
                return SSLContext.getDefault();
            }
            KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
            store.load(null, null);
            for (Certificate certificate : certificatesIn(authorities)) {
                store.setCertificateEntry("authority-" + store.size(), certificate);
            }
            TrustManagerFactory trusted = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            trusted.init(store);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, trusted.getTrustManagers(), null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new IOException("its authorities cannot be used: " + e, e);
        }
    }
}
