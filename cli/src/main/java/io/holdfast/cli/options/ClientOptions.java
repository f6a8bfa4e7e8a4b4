package io.holdfast.cli.options;

import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.Durations;
import io.holdfast.cli.output.Printer;
import io.holdfast.cli.output.ShellWords;
import io.holdfast.client.ClientBuilder;
import io.holdfast.client.ClientTls;
import io.holdfast.client.ClusterStatus;
import io.holdfast.client.HoldfastClient;
import io.holdfast.protocol.EndpointList;
import io.holdfast.protocol.Loopback;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;

/** The connection options of every command that talks to a cluster. */
public final class ClientOptions {
    /** The name of the cluster that 'holdfast up' starts. */
    public static final String LOCAL_CLUSTER = "local";

    @Option(
            names = "--endpoints",
            paramLabel = "HOST:PORT,…",
            description =
                    "Some nodes of the cluster; they name the others. Default: $HOLDFAST_ENDPOINTS, or the cluster that 'holdfast up' started on this machine.")
    private @Nullable String endpoints;

    @Option(
            names = "--timeout",
            paramLabel = "DURATION",
            defaultValue = "10s",
            converter = Durations.Converter.class,
            description = "How long to look for a leader (default: 10s).")
    private Duration timeout = Duration.ofSeconds(10);

    @Option(
            names = "--tls-ca",
            paramLabel = "FILE",
            defaultValue = "${env:HOLDFAST_TLS_CA}",
            converter = Name.class,
            description =
                    "Encrypt, and trust nodes whose certificate this authority signed (PEM), or 'system' for the authorities of this machine. Default: $HOLDFAST_TLS_CA.")
    private @Nullable String tlsCa;

    @Option(
            names = "--tls-certificate",
            paramLabel = "FILE",
            defaultValue = "${env:HOLDFAST_TLS_CERTIFICATE}",
            converter = File.class,
            description =
                    "Certificate of this client, for nodes that require one (PEM). Default: $HOLDFAST_TLS_CERTIFICATE.")
    private @Nullable Path tlsCertificate;

    @Option(
            names = "--tls-key",
            paramLabel = "FILE",
            defaultValue = "${env:HOLDFAST_TLS_KEY}",
            converter = File.class,
            description = "Private key of that certificate (PEM). Default: $HOLDFAST_TLS_KEY.")
    private @Nullable Path tlsKey;

    @Option(
            names = "--access-token-file",
            paramLabel = "FILE",
            defaultValue = "${env:HOLDFAST_ACCESS_TOKEN_FILE}",
            converter = File.class,
            description =
                    "File with an access token, for nodes that require one. Default: $HOLDFAST_ACCESS_TOKEN_FILE, or the access token itself in $HOLDFAST_ACCESS_TOKEN.")
    private @Nullable Path accessTokenFile;

    @Option(
            names = "--allow-unencrypted-token",
            description =
                    "Send the access token to other hosts also without TLS. Default: $HOLDFAST_ALLOW_UNENCRYPTED_TOKEN (true or false).")
    private boolean allowsUnencryptedToken;

    /** A shell keeps the carriage return if a file of variables has the line ends of Windows. */
    static final class Name implements ITypeConverter<String> {
        @Override
        public String convert(String value) {
            return value.endsWith("\r") ? value.substring(0, value.length() - 1) : value;
        }
    }

    static final class File implements ITypeConverter<Path> {
        @Override
        public Path convert(String value) {
            return Path.of(new Name().convert(value));
        }
    }

    public HoldfastClient client() {
        TransportStart.await();
        List<String> nodes = endpoints(endpoints, System.getenv("HOLDFAST_ENDPOINTS"));
        boolean isOnThisMachine = Loopback.isAll(nodes);
        requireValue("tls-ca", tlsCa, "HOLDFAST_TLS_CA", isOnThisMachine);
        requireValue("tls-certificate", tlsCertificate, "HOLDFAST_TLS_CERTIFICATE", isOnThisMachine);
        requireValue("tls-key", tlsKey, "HOLDFAST_TLS_KEY", isOnThisMachine);
        requireValue("access-token-file", accessTokenFile, "HOLDFAST_ACCESS_TOKEN_FILE", isOnThisMachine);
        if (isLocal() && isStopped(nodes)) {
            Printer.note("the cluster on this machine does not run; start it with '" + ShellWords.program() + " up'");
        }
        Path variables = localEndpoints().resolveSibling("app.env");
        if (isLocal() && tls().isEmpty() && Files.exists(variables)) {
            throw CommandFailure.usage(
                    "tls-ca",
                    "the cluster on this machine needs credentials: load them with '. " + variables
                            + "', or from admin.env in the same folder");
        }
        ClientBuilder client = HoldfastClient.builder().endpoints(nodes).timeout(timeout);
        tls().ifPresent(client::tls);
        boolean isAllowed = allowsUnencryptedToken || isTrue("HOLDFAST_ALLOW_UNENCRYPTED_TOKEN");
        if (addAccessToken(client) && tls().isEmpty() && !isOnThisMachine && !isAllowed) {
            throw CommandFailure.usage(
                    "tls-ca",
                    "the access token would reach another host without encryption, at " + String.join(", ", nodes)
                            + ". Add --tls-ca (HOLDFAST_TLS_CA), or accept that with --allow-unencrypted-token"
                            + " (HOLDFAST_ALLOW_UNENCRYPTED_TOKEN=true)");
        }
        return client.allowUnencryptedToken(isAllowed).build();
    }

    private static boolean isTrue(String variable) {
        String text = Objects.requireNonNullElse(System.getenv(variable), "").strip();
        if (!text.matches("(?i)true|false|")) {
            throw CommandFailure.usage(variable, variable + " is \"" + text + "\"; it must be true or false");
        }
        return Boolean.parseBoolean(text);
    }

    /**
     * Refuses an empty option if a node is on another machine: a script has probably failed to set a variable, and
     * would use the network without protection.
     */
    static void requireValue(String option, @Nullable Object value, String variable, boolean isOnThisMachine) {
        if (!isOnThisMachine
                && value != null
                && value.toString().isBlank()
                && !value.toString().equals(System.getenv(variable))) {
            throw CommandFailure.usage(
                    option,
                    "--" + option
                            + " is empty, and a node is on another machine: name a file, or leave the option out");
        }
    }

    /** {@return these options for another command line, after a space; empty if the defaults are enough} */
    public String repeated() {
        StringBuilder words = new StringBuilder();
        repeat(words, "--endpoints", endpoints, null);
        repeat(words, "--tls-ca", tlsCa, "HOLDFAST_TLS_CA");
        repeat(words, "--tls-certificate", tlsCertificate, "HOLDFAST_TLS_CERTIFICATE");
        repeat(words, "--tls-key", tlsKey, "HOLDFAST_TLS_KEY");
        repeat(words, "--access-token-file", accessTokenFile, "HOLDFAST_ACCESS_TOKEN_FILE");
        return words + (allowsUnencryptedToken ? " --allow-unencrypted-token" : "");
    }

    /** {@return whether the command uses the cluster that 'holdfast up' started on this machine} */
    public boolean isLocal() {
        String variable = System.getenv("HOLDFAST_ENDPOINTS");
        return endpoints == null && (variable == null || variable.isBlank());
    }

    /** {@return whether this client encrypts its connections} */
    public boolean usesTls() {
        return tls().isPresent();
    }

    /** {@return the file with the authorities that this client trusts, if it has one} */
    public Optional<Path> authorityFile() {
        return tlsCa == null || tlsCa.isBlank() || tlsCa.equals("system")
                ? Optional.empty()
                : Optional.of(Path.of(tlsCa));
    }

    /** {@return when the certificate that this client shows expires, if it has one} */
    public Optional<Instant> certificateExpires() {
        Optional<Path> file = named(tlsCertificate);
        if (file.isEmpty()) {
            return Optional.empty();
        }
        try (InputStream in = Files.newInputStream(file.get())) {
            X509Certificate own =
                    (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(in);
            return Optional.of(own.getNotAfter().toInstant());
        } catch (IOException | CertificateException e) {
            throw CommandFailure.usage("tls-certificate", "cannot read " + file.get() + ": " + e.getMessage());
        }
    }

    private static void repeat(StringBuilder words, String option, @Nullable Object value, @Nullable String variable) {
        String text = value == null ? "" : value.toString();
        boolean isFromVariable = variable != null && text.equals(System.getenv(variable));
        if (!text.isBlank() && !isFromVariable) {
            words.append(' ').append(option).append(' ').append(ShellWords.quoted(text));
        }
    }

    private Optional<ClientTls> tls() {
        Optional<Path> certificate = named(tlsCertificate);
        Optional<Path> key = named(tlsKey);
        if (key.isPresent() && certificate.isEmpty()) {
            throw CommandFailure.usage(
                    "tls-certificate",
                    "--tls-key is " + key.get() + ", but --tls-certificate (HOLDFAST_TLS_CERTIFICATE) is not set");
        }
        return (tlsCa != null && !tlsCa.isBlank()) || certificate.isPresent()
                ? Optional.of(new ClientTls(authorityFile(), certificate, key.or(() -> certificate)))
                : Optional.empty();
    }

    /** {@return the file, if its name is not empty; it is empty if the variable is set to nothing} */
    private static Optional<Path> named(@Nullable Path file) {
        return Optional.ofNullable(file).filter(path -> !path.toString().isBlank());
    }

    /** {@return whether there is a token} */
    private boolean addAccessToken(ClientBuilder client) {
        Optional<Path> file = named(accessTokenFile);
        Optional<String> token =
                Optional.ofNullable(System.getenv("HOLDFAST_ACCESS_TOKEN")).filter(text -> !text.isBlank());
        file.ifPresentOrElse(client::accessTokenFile, () -> token.ifPresent(client::accessToken));
        return file.isPresent() || token.isPresent();
    }

    /**
     * {@return the nodes to ask first}
     *
     * @param option the option of the command line
     * @param variable the environment variable
     */
    static List<String> endpoints(@Nullable String option, @Nullable String variable) {
        String given = Objects.requireNonNullElse(option, Objects.requireNonNullElse(variable, ""));
        if (given.isBlank() && (option != null || variable != null)) {
            // A script has probably failed to set a variable. The cluster on this machine would be the wrong one.
            throw CommandFailure.usage(
                    "endpoints",
                    (option == null ? "HOLDFAST_ENDPOINTS" : "--endpoints")
                            + " is empty: name nodes as HOST:PORT,…, or leave it out to use the cluster that 'holdfast"
                            + " up' started on this machine");
        }
        return EndpointList.split(given.isEmpty() ? local() : given);
    }

    /** {@return whether nothing listens on the ports of a cluster on this machine} */
    static boolean isStopped(List<String> nodes) {
        return nodes.stream().noneMatch(node -> {
            int port = Integer.parseInt(node.substring(node.lastIndexOf(':') + 1));
            try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
                return socket.isConnected();
            } catch (IOException e) {
                return false;
            }
        });
    }

    /** {@return the file in which 'holdfast up' writes the endpoints of its cluster} */
    public static Path localEndpoints() {
        return Path.of(System.getProperty("user.home"), ".holdfast", "local", "endpoints");
    }

    /** {@return whether these are the nodes that 'holdfast up' has started, however they were named} */
    public boolean isStartedByUp(ClusterStatus status) {
        // Another cluster can use the same ports. The name is empty if no node answers.
        if (!status.cluster().isEmpty() && !status.cluster().equals(LOCAL_CLUSTER)) {
            return false;
        }
        if (isLocal()) {
            return true;
        }
        if (!Files.isReadable(localEndpoints())) {
            return false;
        }
        List<String> started = List.of(local().split(",", -1));
        return status.nodes().stream().allMatch(node -> started.contains(node.endpoint()));
    }

    private static String local() {
        Path file = localEndpoints();
        try {
            if (Files.exists(file)) {
                return Files.readString(file).strip();
            }
        } catch (IOException e) {
            throw CommandFailure.usage("endpoints", "cannot read " + file + ": " + e.getMessage());
        }
        throw CommandFailure.usage(
                "endpoints",
                "no cluster is given: use --endpoints HOST:PORT or $HOLDFAST_ENDPOINTS, or start a cluster on this"
                        + " machine with 'holdfast up'");
    }
}
