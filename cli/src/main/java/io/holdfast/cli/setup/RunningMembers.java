package io.holdfast.cli.setup;

import io.holdfast.client.ClientBuilder;
import io.holdfast.client.ClientTls;
import io.holdfast.client.ClusterStatus;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.server.config.ConfigKeys;
import io.holdfast.server.config.MemberConfig;
import io.holdfast.server.config.RaftEncryption;
import io.holdfast.server.config.ServerConfig;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** Asks the members in a configuration. The node's own credentials are enough, so the host's file needs no others. */
final class RunningMembers {
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(5);
    private static final int CONNECT_MILLIS = 2_000;

    /** On a busy machine, the first question of a new process often gets no answer in time. */
    private static final Duration MAX_WAIT = Duration.ofSeconds(20);

    private static final Duration PAUSE = Duration.ofMillis(300);

    private final ServerConfig config;

    RunningMembers(ServerConfig config) {
        this.config = config;
    }

    /** {@return whether another host accepts connections} If none does, a client would try until its timeout. */
    boolean anyListens() {
        return config.members().stream().filter(it -> !it.equals(config.self())).anyMatch(RunningMembers::listens);
    }

    /** {@return whether no member accepts connections, not even this one} */
    boolean areAllStopped() {
        return config.members().stream().noneMatch(RunningMembers::listens);
    }

    private static boolean listens(MemberConfig member) {
        try (Socket socket = new Socket()) {
            socket.connect(
                    new InetSocketAddress(
                            member.client().host(), member.client().port()),
                    CONNECT_MILLIS);
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /** {@return whether a member serves, or at least runs with other credentials} */
    boolean anyServes() throws IOException, InterruptedException {
        if (!anyListens()) {
            return false;
        }
        try (HoldfastClient client = client()) {
            Predicate<ClusterStatus.Node> serves =
                    it -> deniesAccess(it) || (it.isReachable() && it.health().isServing());
            return askUntil(client, nodes -> nodes.stream().anyMatch(serves) || isNoneLate(nodes)).stream()
                    .anyMatch(serves);
        } catch (HoldfastException e) {
            return e instanceof HoldfastException.Denied;
        }
    }

    /** {@return the first answers of the members that are enough, or the last ones within {@link #MAX_WAIT}} */
    private List<ClusterStatus.Node> askUntil(HoldfastClient client, Predicate<List<ClusterStatus.Node>> areEnough)
            throws InterruptedException {
        long end = System.nanoTime() + MAX_WAIT.toNanos();
        while (true) {
            ClusterStatus status = client.clusterStatus(false);
            List<ClusterStatus.Node> nodes = config.members().stream()
                    .flatMap(it -> nodeOf(status, it).stream())
                    .toList();
            if (areEnough.test(nodes) || System.nanoTime() - end >= 0) {
                return nodes;
            }
            Thread.sleep(PAUSE);
        }
    }

    private static boolean isNoneLate(List<ClusterStatus.Node> nodes) {
        return nodes.stream().noneMatch(it -> hasTrouble(it, "NO_ANSWER"));
    }

    /**
     * {@return a new client that authenticates with the certificate of the node} Unless {@code tls.raft} is
     * {@code required}, that certificate does not identify a member, so the client also sends the first clear-text
     * token of {@code access.tokens}.
     */
    HoldfastClient client() throws IOException {
        ClientBuilder client = builder();
        Optional<Path> tokens = config.get(ConfigKeys.ACCESS_TOKENS);
        if (tokens.isPresent() && config.get(ConfigKeys.TLS_RAFT) != RaftEncryption.REQUIRED) {
            FirstAccess.tokensIn(tokens.get()).stream().findFirst().ifPresent(client::accessToken);
        }
        return client.build();
    }

    private ClientBuilder builder() {
        ClientBuilder client = HoldfastClient.builder()
                .endpoints(config.members().stream()
                        .map(it -> it.client().toString())
                        .toList())
                .timeout(CALL_TIMEOUT);
        config.get(ConfigKeys.TLS_CA)
                .ifPresent(authority -> client.tls(new ClientTls(
                        Optional.of(authority),
                        config.get(ConfigKeys.TLS_CERTIFICATE),
                        config.get(ConfigKeys.TLS_KEY))));
        return client;
    }

    static boolean deniesAccess(ClusterStatus.Node node) {
        return hasTrouble(node, "ACCESS_DENIED");
    }

    private static boolean hasTrouble(ClusterStatus.Node node, String kind) {
        return node.health().troubles().stream().anyMatch(it -> it.kind().equals(kind));
    }

    static Optional<ClusterStatus.Node> nodeOf(ClusterStatus status, MemberConfig member) {
        return status.nodes().stream()
                .filter(it -> it.endpoint().equals(member.client().toString()))
                .findFirst();
    }
}
