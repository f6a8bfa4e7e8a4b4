package io.holdfast.client;

import com.google.common.net.HostAndPort;
import io.grpc.InsecureChannelCredentials;
import io.holdfast.client.internal.acquire.ObserverGroup;
import io.holdfast.client.internal.connect.Channels;
import io.holdfast.client.internal.connect.Namespace;
import io.holdfast.client.internal.connect.Router;
import io.holdfast.client.internal.credentials.TlsFiles;
import io.holdfast.client.internal.credentials.TokenFile;
import io.holdfast.client.internal.lease.CallbackExecutor;
import io.holdfast.client.internal.protocol.RequestFields;
import io.holdfast.client.internal.shared.ClientVariables;
import io.holdfast.client.internal.shared.EndpointList;
import io.holdfast.client.spi.ClientClock;
import io.holdfast.client.spi.ClientPorts;
import io.holdfast.client.spi.Endpoints;
import io.holdfast.client.spi.RenewalScheduler;
import io.holdfast.protocol.InvisibleCharacters;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** The settings of a {@link HoldfastClient}. Created by {@link HoldfastClient#builder}. */
public final class ClientBuilder {
    private static final List<String> LOCAL_CLUSTER = List.of("127.0.0.1:7401", "127.0.0.1:7402", "127.0.0.1:7403");
    private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(10);

    private List<String> endpoints = List.of();
    private Optional<Duration> timeout = Optional.empty();
    private double drift = 0.01;
    private String namespace = "";
    private String clusterIdentity = "";
    private Optional<ClientTls> tls = Optional.empty();
    private Optional<Supplier<String>> accessToken = Optional.empty();
    private boolean allowsUnencryptedToken;
    private final List<ClientObserver> observers = new ArrayList<>();
    private Optional<Executor> executor = Optional.empty();
    private Optional<ClientPorts> ports = Optional.empty();

    ClientBuilder() {}

    /**
     * Takes the endpoints and the credentials from the variables that the command line and the other clients read.
     * Later calls of this builder replace these settings.
     *
     * <ul>
     *   <li>{@code HOLDFAST_ENDPOINTS}; by default, the usual ports of {@code holdfast up}
     *   <li>{@code HOLDFAST_CLUSTER_IDENTITY}
     *   <li>{@code HOLDFAST_ACCESS_TOKEN_FILE}, or else {@code HOLDFAST_ACCESS_TOKEN}
     *   <li>{@code HOLDFAST_ALLOW_UNENCRYPTED_TOKEN} ({@code true} or {@code false})
     *   <li>{@code HOLDFAST_TLS_CA} (a file or {@code system}), {@code HOLDFAST_TLS_CERTIFICATE} and
     *       {@code HOLDFAST_TLS_KEY}
     * </ul>
     *
     * @return this
     * @throws HoldfastException.InvalidArgument if a variable is invalid
     */
    public ClientBuilder fromEnvironment() {
        return fromVariables(System.getenv());
    }

    ClientBuilder fromVariables(Map<String, String> variables) {
        ClientVariables given = new ClientVariables(variables);
        try {
            use(ClientVariables.ENDPOINTS, given.endpoints().or(() -> Optional.of(LOCAL_CLUSTER)), this::endpoints);
            given.clusterIdentity().ifPresent(this::clusterIdentity);
            Optional<Path> tokenFile = given.file(ClientVariables.TOKEN_FILE);
            use(ClientVariables.TOKEN_FILE, tokenFile, this::accessTokenFile);
            if (tokenFile.isEmpty()) {
                use(ClientVariables.TOKEN, given.text(ClientVariables.TOKEN), this::accessToken);
            }
            given.allowsUnencryptedToken().ifPresent(this::allowUnencryptedToken);
            given.tls().ifPresent(it -> tls(new ClientTls(it.authority(), it.certificate(), it.key())));
        } catch (ClientVariables.Invalid e) {
            throw new HoldfastException.InvalidArgument(e.variable(), String.valueOf(e.getMessage()));
        }
        return this;
    }

    private static <T> void use(String variable, Optional<T> value, Consumer<T> setting) {
        try {
            value.ifPresent(setting);
        } catch (HoldfastException.InvalidArgument e) {
            throw new HoldfastException.InvalidArgument(variable, variable + " is invalid: " + e.getMessage());
        }
    }

    /**
     * Sets the nodes to which the client connects first. The client discovers the other nodes by itself. With an access
     * token and without TLS, it uses only the nodes that are set here.
     *
     * @param some host:port, at least one; invisible characters at the start and end are ignored
     * @return this
     */
    public ClientBuilder endpoints(List<String> some) {
        List<String> plain = some.stream().map(InvisibleCharacters::strip).toList();
        // Before any endpoint is shown, because a comma in a password can have divided it.
        if (plain.stream().anyMatch(it -> it.contains("@") || it.contains("?"))) {
            throw new HoldfastException.InvalidArgument(
                    "endpoints",
                    "an endpoint has a user, a password or a query, and is not shown; each must be HOST:PORT."
                            + " The access token is a separate setting");
        }
        plain.forEach(ClientBuilder::requireEndpoint);
        endpoints = plain;
        return this;
    }

    /**
     * Sets the identity of the only cluster that the client may use. Without this setting, the client uses the cluster
     * that its endpoints belong to at its first call. A restore does not change the identity.
     *
     * @param identity as {@code holdfast cluster status} shows it; empty for any cluster
     * @return this
     */
    public ClientBuilder clusterIdentity(String identity) {
        if (!identity.isEmpty() && !identity.matches(ClientVariables.IDENTITY_FORM)) {
            throw new HoldfastException.InvalidArgument(
                    "cluster_identity",
                    "cluster_identity is \"" + InvisibleCharacters.escape(identity) + "\"; "
                            + ClientVariables.IDENTITY_RULE);
        }
        clusterIdentity = identity;
        return this;
    }

    /**
     * Sets how long a call searches for a leader that answers.
     *
     * <p>A client has 32 to 1,024 open calls, depending on the response time. Further calls wait in order, but renewals
     * and releases never wait. By default, a call waits as long as earlier calls are being answered. A timeout that is
     * set here also limits that time, unless the call may wait longer for a lock.
     *
     * @param limit greater than zero; the default is 10 s
     * @return this
     */
    public ClientBuilder timeout(Duration limit) {
        if (limit.isZero() || limit.isNegative()) {
            throw new HoldfastException.InvalidArgument(
                    "timeout", "timeout is " + limit.toMillis() + " ms; it must be greater than 0");
        }
        timeout = Optional.of(limit);
        return this;
    }

    /**
     * Sets how far the rates of two clocks may differ. The client stops relying on a lease earlier by this part of the
     * TTL.
     *
     * @param share 0 to 0.5; the default is 0.01 (1 %)
     * @return this
     */
    public ClientBuilder drift(double share) {
        if (!(share >= 0 && share <= 0.5)) {
            throw new HoldfastException.InvalidArgument("drift", "drift is " + share + "; it must be 0 to 0.5");
        }
        drift = share;
        return this;
    }

    /**
     * Sets the threads for listeners and asynchronous calls. Each asynchronous call that waits for a lock uses one
     * thread. If all of them are busy, a listener waits, but {@link HeldLock#lostFuture} and interrupts do not.
     *
     * @param threads shut it down after the client; by default, the client has its own threads
     * @return this
     */
    public ClientBuilder executor(Executor threads) {
        executor = Optional.of(threads);
        return this;
    }

    /**
     * Sets a namespace, so that applications can share a cluster without sharing locks. With the namespace
     * {@code shop}, this client's lock {@code orders/42} is the lock {@code shop/orders/42} of the cluster, and the
     * client lists and watches only locks of the namespace. This does not protect locks from other clients.
     *
     * @param name the first part of all names, without the slash after it; empty for none
     * @return this
     */
    public ClientBuilder namespace(String name) {
        namespace = RequestFields.text("namespace", name);
        return this;
    }

    /**
     * Encrypts the connections. The certificates of the nodes (tls.certificate) must contain the host names of their
     * endpoints.
     *
     * @param how whom to trust, and the client's own certificate
     * @return this
     */
    public ClientBuilder tls(ClientTls how) {
        tls = Optional.of(how);
        return this;
    }

    /**
     * Sends an access token with each request, for nodes that require one (access.tokens). For a node on another host,
     * it needs {@link #tls} or {@link #allowUnencryptedToken}.
     *
     * @param token 16 to 4096 visible ASCII characters
     * @return this
     */
    public ClientBuilder accessToken(String token) {
        String plain = InvisibleCharacters.strip(token);
        if (!TokenFile.FORM.matcher(plain).matches()) {
            throw new HoldfastException.InvalidArgument(
                    "access_token",
                    "the access token has " + plain.length()
                            + " characters"
                            + InvisibleCharacters.findIn(plain)
                                    .map(it -> ", one of them " + it)
                                    .orElse("")
                            + "; it must have 16 to 4096 visible ASCII characters");
        }
        accessToken = Optional.of(() -> plain);
        return this;
    }

    /**
     * Sends the access token in a file with each request. The client reads the file again when it has changed, so a
     * token can be replaced while the program runs.
     *
     * @param file its first line that is neither empty nor a comment is the token; without such a line, requests carry
     *     none. If the token is removed from the file later, the client continues to use it
     * @return this
     * @throws HoldfastException.InvalidArgument if the file cannot be read, or the token is not valid
     */
    public ClientBuilder accessTokenFile(Path file) {
        try {
            TokenFile token = new TokenFile(file);
            if (!token.get().isEmpty()) {
                accessToken(token.get()); // checks its form
            }
            accessToken = Optional.of(token);
            return this;
        } catch (HoldfastException.InvalidArgument e) {
            throw new HoldfastException.InvalidArgument(
                    "access_token", e.getMessage() + ". Correct it in " + file + ", and save that file as UTF-8");
        } catch (IOException e) {
            // The message of these two exceptions is only the path.
            String cause = e instanceof NoSuchFileException
                    ? "the file does not exist"
                    : e instanceof AccessDeniedException ? "permission denied" : e.getMessage();
            throw new HoldfastException.InvalidArgument(
                    "access_token_file", "cannot read the access token in " + file.toAbsolutePath() + ": " + cause);
        }
    }

    /**
     * Allows sending the access token to other hosts without {@link #tls}, so that others in the network can read it.
     *
     * @param isAllowed the default is false: a client with a token and without TLS uses only loopback addresses
     * @return this
     */
    public ClientBuilder allowUnencryptedToken(boolean isAllowed) {
        allowsUnencryptedToken = isAllowed;
        return this;
    }

    /**
     * Adds an observer that measures or traces the client. Can be called several times.
     *
     * @param observer for example a {@code MicrometerObserver} from the package {@code io.holdfast.client.observe}
     * @return this
     */
    public ClientBuilder observer(ClientObserver observer) {
        observers.add(observer);
        return this;
    }

    /**
     * Replaces the clocks, threads and connections of the client, for test kits. Applications can test with
     * {@code InMemoryHoldfast} from the module {@code lock-testing}.
     *
     * @param replacements what to use instead. Their connections use neither {@link #tls} nor {@link #accessToken}, so
     *     {@link #build} refuses these settings unless the connections stay {@linkplain Endpoints#isInProcess in this
     *     process}
     * @return this
     */
    public ClientBuilder ports(ClientPorts replacements) {
        ports = Optional.of(replacements);
        return this;
    }

    /** {@return a new client, which connects when it is first used} */
    public HoldfastClient build() {
        if (endpoints.isEmpty()) {
            throw new HoldfastException.InvalidArgument("endpoints", "no endpoint is given; at least one is needed");
        }
        if (ports.isPresent()
                && !ports.get().endpoints().isInProcess()
                && (tls.isPresent() || accessToken.isPresent())) {
            String setting = tls.isPresent() ? "tls" : "access_token";
            throw new HoldfastException.InvalidArgument(
                    setting,
                    setting
                            + " has no effect on the connections that were given to ports(); set it there, or leave out ports()");
        }
        if (keepsTokenOnThisHost() && ports.isEmpty() && !EndpointList.areLoopback(endpoints)) {
            throw new HoldfastException.InvalidArgument(
                    "tls",
                    "the access token would reach another host without encryption, at " + String.join(", ", endpoints)
                            + ". Set ClientBuilder.tls (HOLDFAST_TLS_CA), or accept that with"
                            + " allowUnencryptedToken (HOLDFAST_ALLOW_UNENCRYPTED_TOKEN=true)");
        }
        Executor threads = executor.orElseGet(() -> daemonThreads("holdfast-calls"));
        Executor own = ports.map(ClientPorts::listeners).orElseGet(() -> daemonThreads("holdfast-reports"));
        ClientPorts used = ports.orElseGet(
                () -> new ClientPorts(ClientClock.SYSTEM, RenewalScheduler.thread(), channels(), executor.orElse(own)));
        Endpoints connections =
                namespace.isEmpty() ? used.endpoints() : new Namespace(namespace).apply(used.endpoints());
        return new HoldfastClient(
                new Router(
                        endpoints,
                        clusterIdentity,
                        connections,
                        used.clock(),
                        used.scheduler(),
                        timeout.orElse(DEFAULT_TIMEOUT),
                        timeout.isPresent()),
                used,
                threads,
                new CallbackExecutor(own, used.listeners()),
                drift,
                observers.isEmpty() ? ClientObserver.NONE : new ObserverGroup(List.copyOf(observers)),
                namespace);
    }

    private boolean keepsTokenOnThisHost() {
        return accessToken.isPresent() && tls.isEmpty() && !allowsUnencryptedToken;
    }

    private Channels channels() {
        if (tls.isPresent()) {
            return new Channels(new TlsFiles(tls.get()), accessToken);
        }
        return accessToken.isPresent()
                ? Channels.onlyTo(endpoints, accessToken.get())
                : new Channels(InsecureChannelCredentials.create(), accessToken);
    }

    /** The threads start on demand, end when they are idle, and do not keep the process alive. */
    static Executor daemonThreads(String name) {
        return Executors.newCachedThreadPool(task -> {
            Thread thread = new Thread(task, name);
            thread.setDaemon(true);
            return thread;
        });
    }

    private static void requireEndpoint(String endpoint) {
        if (!endpoint.matches("[^:\\s]+:\\d+") && !endpoint.matches("\\[[0-9a-fA-F:]+]:\\d+")) {
            throw new HoldfastException.InvalidArgument(
                    "endpoints",
                    "endpoints has \"" + InvisibleCharacters.escape(endpoint) + "\"; each must be HOST:PORT");
        }
        int port;
        try {
            port = HostAndPort.fromString(endpoint).getPort();
        } catch (IllegalArgumentException e) {
            port = 0;
        }
        if (port == 0) {
            throw new HoldfastException.InvalidArgument(
                    "endpoints", "endpoints has \"" + endpoint + "\"; the port must be 1 to 65535");
        }
    }
}
