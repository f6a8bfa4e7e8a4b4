package io.holdfast.cli.options;

import com.google.common.net.HostAndPort;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.Durations;
import io.holdfast.cli.output.Printer;
import io.holdfast.cli.output.ShellWords;
import io.holdfast.client.ClientBuilder;
import io.holdfast.client.ClientTls;
import io.holdfast.client.ClusterStatus;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.internal.shared.ClientVariables;
import io.holdfast.client.internal.shared.EndpointList;
import io.holdfast.protocol.Pem;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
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
            description =
                    "Encrypt, and trust nodes whose certificate this authority signed (PEM), or 'system' for the authorities of this machine. Default: $HOLDFAST_TLS_CA.")
    private @Nullable String tlsCa;

    @Option(
            names = "--tls-certificate",
            paramLabel = "FILE",
            description =
                    "Certificate of this client, for nodes that require one (PEM). Default: $HOLDFAST_TLS_CERTIFICATE.")
    private @Nullable String tlsCertificate;

    @Option(
            names = "--tls-key",
            paramLabel = "FILE",
            description = "Private key of that certificate (PEM). Default: $HOLDFAST_TLS_KEY.")
    private @Nullable String tlsKey;

    @Option(
            names = "--access-token-file",
            paramLabel = "FILE",
            description =
                    "File with an access token, for nodes that require one. Default: $HOLDFAST_ACCESS_TOKEN_FILE, or the access token itself in $HOLDFAST_ACCESS_TOKEN.")
    private @Nullable String accessTokenFile;

    @Option(
            names = "--allow-unencrypted-token",
            description =
                    "Send the access token to other hosts also without TLS. Default: $HOLDFAST_ALLOW_UNENCRYPTED_TOKEN (true or false).")
    private boolean allowsUnencryptedToken;

    /** {@return the variables of this process, with the options in their place} */
    private ClientVariables variables() {
        ClientVariables all = new ClientVariables(System.getenv());
        for (GivenOption option : options()) {
            all = all.with(option.variable, option.name, option.value);
        }
        return all;
    }

    private record GivenOption(String name, String variable, String value) {}

    private List<GivenOption> options() {
        List<GivenOption> given = new ArrayList<>();
        add(given, "--endpoints", ClientVariables.ENDPOINTS, endpoints);
        add(given, "--tls-ca", ClientVariables.CA, tlsCa);
        add(given, "--tls-certificate", ClientVariables.CERTIFICATE, tlsCertificate);
        add(given, "--tls-key", ClientVariables.KEY, tlsKey);
        add(given, "--access-token-file", ClientVariables.TOKEN_FILE, accessTokenFile);
        return given;
    }

    private static void add(List<GivenOption> given, String name, String variable, @Nullable String value) {
        if (value != null) {
            given.add(new GivenOption(name, variable, value));
        }
    }

    private <T> T read(Function<ClientVariables, T> setting) {
        try {
            return setting.apply(variables());
        } catch (ClientVariables.Invalid e) {
            String option = e.variable()
                    .substring("HOLDFAST_".length())
                    .toLowerCase(Locale.ROOT)
                    .replace('_', '-');
            throw CommandFailure.usage(option, String.valueOf(e.getMessage()));
        }
    }

    public HoldfastClient client() {
        List<String> nodes = nodes();
        boolean isOnThisMachine = EndpointList.areLoopback(nodes);
        if (!isOnThisMachine) {
            options().forEach(ClientOptions::requireValue);
        }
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
        if (usesTls() && authorityFile().isEmpty()) {
            TransportStart.await();
        }
        ClientBuilder client = HoldfastClient.builder().endpoints(nodes).timeout(timeout);
        read(ClientVariables::clusterIdentity).ifPresent(client::clusterIdentity);
        tls().ifPresent(client::tls);
        boolean isAllowed = allowsUnencryptedToken
                || read(ClientVariables::allowsUnencryptedToken).orElse(false);
        if (addAccessToken(client) && tls().isEmpty() && !isOnThisMachine && !isAllowed) {
            throw CommandFailure.usage(
                    "tls-ca",
                    "the access token would reach another host without encryption, at " + String.join(", ", nodes)
                            + ". Add --tls-ca (HOLDFAST_TLS_CA), or accept that with --allow-unencrypted-token"
                            + " (HOLDFAST_ALLOW_UNENCRYPTED_TOKEN=true)");
        }
        return client.allowUnencryptedToken(isAllowed).build();
    }

    /** {@return a client with other settings for TLS, and without an access token} */
    public HoldfastClient clientWith(ClientTls tls) {
        ClientBuilder client = HoldfastClient.builder().endpoints(nodes()).timeout(timeout);
        read(ClientVariables::clusterIdentity).ifPresent(client::clusterIdentity);
        return client.tls(tls).build();
    }

    /**
     * Refuses an empty option if a node is on another machine: a script has probably failed to set a variable, and
     * would use the network without protection.
     */
    private static void requireValue(GivenOption option) {
        if (option.value.isBlank() && !option.value.equals(System.getenv(option.variable))) {
            throw CommandFailure.usage(
                    option.name.substring(2),
                    option.name + " is empty, and a node is on another machine: name a file, or leave the option out");
        }
    }

    /** {@return these options for another command line, after a space; empty if the defaults are enough} */
    public String repeated() {
        StringBuilder words = new StringBuilder();
        for (GivenOption option : options()) {
            boolean isNeeded = option.variable.equals(ClientVariables.ENDPOINTS)
                    || !option.value.equals(System.getenv(option.variable));
            if (isNeeded && !option.value.isBlank()) {
                words.append(' ').append(option.name).append(' ').append(ShellWords.quoted(option.value));
            }
        }
        return words + (allowsUnencryptedToken ? " --allow-unencrypted-token" : "");
    }

    /** {@return whether the command uses the cluster that 'holdfast up' started on this machine} */
    public boolean isLocal() {
        return endpoints == null && variables().text(ClientVariables.ENDPOINTS).isEmpty();
    }

    /** {@return whether this client encrypts its connections} */
    public boolean usesTls() {
        return tls().isPresent();
    }

    /** {@return the file with the authorities that this client trusts, if it has one} */
    public Optional<Path> authorityFile() {
        return read(ClientVariables::tls).flatMap(ClientVariables.TlsPaths::authority);
    }

    /** {@return when the certificate that this client shows expires, if it has one} */
    public Optional<Instant> certificateExpires() {
        Optional<Path> file = read(it -> it.file(ClientVariables.CERTIFICATE));
        if (file.isEmpty()) {
            return Optional.empty();
        }
        try {
            return Optional.of(
                    Pem.certificates(file.get()).getFirst().getNotAfter().toInstant());
        } catch (IOException e) {
            throw CommandFailure.usage("tls-certificate", "cannot read " + file.get() + ": " + e.getMessage());
        }
    }

    private Optional<ClientTls> tls() {
        return read(ClientVariables::tls).map(it -> new ClientTls(it.authority(), it.certificate(), it.key()));
    }

    /** {@return whether there is a token} */
    private boolean addAccessToken(ClientBuilder client) {
        Optional<Path> file = read(it -> it.file(ClientVariables.TOKEN_FILE));
        Optional<String> token = read(it -> it.text(ClientVariables.TOKEN));
        file.ifPresentOrElse(client::accessTokenFile, () -> token.ifPresent(client::accessToken));
        return file.isPresent() || token.isPresent();
    }

    /** {@return the nodes to ask first} */
    private List<String> nodes() {
        return read(ClientVariables::endpoints).orElseGet(() -> EndpointList.split(local()));
    }

    /** {@return whether nothing listens on the ports of a cluster on this machine} */
    static boolean isStopped(List<String> nodes) {
        return nodes.stream().noneMatch(node -> {
            int port = HostAndPort.fromString(node).getPort();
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
