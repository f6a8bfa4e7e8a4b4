package io.holdfast.client.internal.credentials;

import io.holdfast.client.ClientBuilder;
import io.holdfast.client.ClientTls;
import io.holdfast.client.HoldfastException;
import io.holdfast.protocol.EndpointList;
import io.holdfast.protocol.InvisibleCharacters;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/** Sets up a client from the environment variables that all clients share. */
public final class Variables {
    private static final String LOCAL_CLUSTER = "127.0.0.1:7401,127.0.0.1:7402,127.0.0.1:7403";
    private static final String ENDPOINTS = "HOLDFAST_ENDPOINTS";
    private static final String TOKEN_FILE = "HOLDFAST_ACCESS_TOKEN_FILE";
    private static final String CA = "HOLDFAST_TLS_CA";
    private static final String CERTIFICATE = "HOLDFAST_TLS_CERTIFICATE";
    private static final String KEY = "HOLDFAST_TLS_KEY";

    private final Map<String, String> environment;

    public Variables(Map<String, String> environment) {
        this.environment = environment;
    }

    /**
     * Gives a builder the settings of the variables.
     *
     * @throws HoldfastException.InvalidArgument if a variable is invalid; the message names it
     */
    public void applyTo(ClientBuilder builder) {
        if (environment.containsKey(ENDPOINTS) && value(ENDPOINTS).isEmpty()) {
            // A script has probably failed to set it. The cluster on this machine would be the wrong one.
            throw new HoldfastException.InvalidArgument(
                    ENDPOINTS, ENDPOINTS + " is empty; name the nodes as HOST:PORT,HOST:PORT, or unset it");
        }
        builder.endpoints(EndpointList.split(LOCAL_CLUSTER));
        use(ENDPOINTS, it -> builder.endpoints(EndpointList.split(it)));
        if (value(TOKEN_FILE).isPresent()) {
            use(TOKEN_FILE, it -> builder.accessTokenFile(Path.of(it)));
        } else {
            use("HOLDFAST_ACCESS_TOKEN", builder::accessToken);
        }
        use("HOLDFAST_ALLOW_UNENCRYPTED_TOKEN", it -> builder.allowUnencryptedToken(isTrue(it)));
        Optional<Path> certificate = value(CERTIFICATE).map(Path::of);
        Optional<Path> key = value(KEY).map(Path::of);
        if (key.isPresent() && certificate.isEmpty()) {
            throw new HoldfastException.InvalidArgument(
                    CERTIFICATE, KEY + " is " + key.get() + ", but " + CERTIFICATE + " is not set; set both");
        }
        if (value(CA).isPresent() || certificate.isPresent()) {
            Optional<Path> ca = value(CA).filter(it -> !it.equals("system")).map(Path::of);
            builder.tls(new ClientTls(ca, certificate, key.or(() -> certificate)));
        }
    }

    private static boolean isTrue(String text) {
        if (!text.matches("(?i)true|false")) {
            throw new HoldfastException.InvalidArgument("value", "it is \"" + text + "\"; it must be true or false");
        }
        return Boolean.parseBoolean(text);
    }

    private Optional<String> value(String name) {
        return Optional.ofNullable(environment.get(name))
                .map(it -> InvisibleCharacters.strip(it).strip())
                .filter(it -> !it.isEmpty());
    }

    private void use(String name, Consumer<String> setting) {
        try {
            value(name).ifPresent(setting);
        } catch (HoldfastException.InvalidArgument | InvalidPathException e) {
            throw new HoldfastException.InvalidArgument(name, name + " is invalid: " + e.getMessage());
        }
    }
}
