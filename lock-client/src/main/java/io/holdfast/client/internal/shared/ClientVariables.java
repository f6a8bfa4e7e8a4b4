package io.holdfast.client.internal.shared;

import io.holdfast.protocol.InvisibleCharacters;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Reads the environment variables that the command and all clients share. Immutable. */
public final class ClientVariables {
    /** Some nodes of the cluster. */
    public static final String ENDPOINTS = "HOLDFAST_ENDPOINTS";

    /** The identity of the only cluster that a client may use. */
    public static final String CLUSTER_IDENTITY = "HOLDFAST_CLUSTER_IDENTITY";

    /** The access token itself. */
    public static final String TOKEN = "HOLDFAST_ACCESS_TOKEN";

    /** A file with the access token, which takes precedence. */
    public static final String TOKEN_FILE = "HOLDFAST_ACCESS_TOKEN_FILE";

    /** Whether the access token may reach other hosts without TLS. */
    public static final String ALLOW_UNENCRYPTED_TOKEN = "HOLDFAST_ALLOW_UNENCRYPTED_TOKEN";

    /** A file with the authorities of the nodes, or {@code system}. */
    public static final String CA = "HOLDFAST_TLS_CA";

    /** A file with the certificate of the client. */
    public static final String CERTIFICATE = "HOLDFAST_TLS_CERTIFICATE";

    /** A file with the key of that certificate. */
    public static final String KEY = "HOLDFAST_TLS_KEY";

    /** The form of an identity, as a regular expression. */
    public static final String IDENTITY_FORM = "[0-9a-f]{16}";

    /** That form in words. */
    public static final String IDENTITY_RULE =
            "it must be the 16 digits from 0-9 and a-f that 'holdfast cluster status' shows as the identity";

    private final Map<String, String> values;
    private final Map<String, String> options;

    /** A variable has a value that cannot be used. */
    public static final class Invalid extends IllegalArgumentException {
        private static final long serialVersionUID = 1L;

        private final String variable;

        private Invalid(String variable, String message) {
            super(message);
            this.variable = variable;
        }

        /** {@return the name of the variable} */
        public String variable() {
            return variable;
        }
    }

    /**
     * The files for TLS.
     *
     * @param authority empty for the authorities of the system
     * @param certificate of the client, if it has one
     * @param key of that certificate; the same file unless another one is named
     */
    public record TlsPaths(Optional<Path> authority, Optional<Path> certificate, Optional<Path> key) {}

    /**
     * Checks no value yet.
     *
     * @param environment as from {@link System#getenv()}
     */
    public ClientVariables(Map<String, String> environment) {
        this(environment, Map.of());
    }

    private ClientVariables(Map<String, String> values, Map<String, String> options) {
        this.values = values;
        this.options = options;
    }

    /**
     * Replaces a variable by an option of a command.
     *
     * @param variable its name
     * @param option what messages name in its place
     * @param value of the option
     * @return the changed variables
     */
    public ClientVariables with(String variable, String option, String value) {
        Map<String, String> newValues = new HashMap<>(values);
        newValues.put(variable, value);
        Map<String, String> newOptions = new HashMap<>(options);
        newOptions.put(variable, option);
        return new ClientVariables(newValues, newOptions);
    }

    /**
     * Reads one variable. A shell keeps the carriage return if a file of variables has the line ends of Windows.
     *
     * @param variable its name
     * @return its value without surrounding spaces; empty if nothing else remains
     */
    public Optional<String> text(String variable) {
        return Optional.ofNullable(values.get(variable))
                .map(it -> InvisibleCharacters.strip(it).strip())
                .filter(it -> !it.isEmpty());
    }

    /**
     * Reads a variable that names a file.
     *
     * @param variable its name
     * @return the file; empty if none is named
     */
    public Optional<Path> file(String variable) {
        try {
            return text(variable).map(Path::of);
        } catch (InvalidPathException e) {
            throw new Invalid(variable, nameOf(variable) + " is invalid: " + e.getMessage());
        }
    }

    /** {@return the nodes to ask first; empty for the cluster on this machine} */
    public Optional<List<String>> endpoints() {
        if (values.containsKey(ENDPOINTS) && text(ENDPOINTS).isEmpty()) {
            // A script has probably failed to set it. The cluster on this machine would be the wrong one.
            throw new Invalid(
                    ENDPOINTS,
                    nameOf(ENDPOINTS) + " is empty: name nodes as HOST:PORT,HOST:PORT, or leave it out to use the"
                            + " cluster that 'holdfast up' started on this machine");
        }
        return text(ENDPOINTS).map(EndpointList::split);
    }

    /** {@return the identity of the only cluster that a client may use; empty for any} */
    public Optional<String> clusterIdentity() {
        Optional<String> identity = text(CLUSTER_IDENTITY);
        if (identity.isPresent() && !identity.get().matches(IDENTITY_FORM)) {
            throw new Invalid(CLUSTER_IDENTITY, CLUSTER_IDENTITY + " is \"" + identity.get() + "\"; " + IDENTITY_RULE);
        }
        return identity;
    }

    /** {@return whether the access token may reach other hosts without TLS; empty if that is not said} */
    public Optional<Boolean> allowsUnencryptedToken() {
        return text(ALLOW_UNENCRYPTED_TOKEN).map(text -> {
            if (!text.matches("(?i)true|false")) {
                throw new Invalid(
                        ALLOW_UNENCRYPTED_TOKEN,
                        ALLOW_UNENCRYPTED_TOKEN + " is \"" + text + "\"; it must be true or false");
            }
            return Boolean.parseBoolean(text);
        });
    }

    /** {@return the files for TLS; empty if neither an authority nor a certificate is named} */
    public Optional<TlsPaths> tls() {
        Optional<Path> certificate = file(CERTIFICATE);
        Optional<Path> key = file(KEY);
        if (key.isPresent() && certificate.isEmpty()) {
            throw new Invalid(
                    CERTIFICATE,
                    options.containsKey(KEY)
                            ? nameOf(KEY) + " is " + key.get() + ", but --tls-certificate (" + CERTIFICATE
                                    + ") is not set"
                            : KEY + " is " + key.get() + ", but " + CERTIFICATE + " is not set; set both");
        }
        Optional<Path> authority = file(CA).filter(it -> !it.toString().equals("system"));
        return text(CA).isPresent() || certificate.isPresent()
                ? Optional.of(new TlsPaths(authority, certificate, key.or(() -> certificate)))
                : Optional.empty();
    }

    private String nameOf(String variable) {
        return options.getOrDefault(variable, variable);
    }
}
