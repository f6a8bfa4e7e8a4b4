package io.holdfast.cli.setup;

import io.holdfast.client.ClientBuilder;
import io.holdfast.client.ClientTls;
import io.holdfast.client.ClusterStatus;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.server.config.ConfigKeys;
import io.holdfast.server.config.MemberConfig;
import io.holdfast.server.config.ServerConfig;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;

/** Asks the members in a configuration. The node's own credentials are enough, so the host's file needs no others. */
final class RunningMembers {
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(5);
    private static final int CONNECT_MILLIS = 2_000;

    private final ServerConfig config;

    RunningMembers(ServerConfig config) {
        this.config = config;
    }

    /** {@return whether another host accepts connections} If none does, a client would try until its timeout. */
    boolean anyListens() {
        return config.members().stream().filter(it -> !it.equals(config.self())).anyMatch(RunningMembers::listens);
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
            return members(client)
                    .anyMatch(it ->
                            deniesAccess(it) || (it.isReachable() && it.health().isServing()));
        } catch (HoldfastException e) {
            return e instanceof HoldfastException.Denied;
        }
    }

    /** {@return the address of a member that does not accept an access token; empty if none says so} */
    Optional<String> thatDenies(String token) throws InterruptedException {
        try (HoldfastClient client = builder().accessToken(token).build()) {
            return members(client)
                    .filter(RunningMembers::deniesAccess)
                    .map(ClusterStatus.Node::endpoint)
                    .findFirst();
        } catch (HoldfastException.Denied e) {
            return Optional.of("another host");
        } catch (HoldfastException e) {
            return Optional.empty();
        }
    }

    /** {@return a running member below a feature level; empty if none says so} */
    Optional<ClusterStatus.Node> below(int featureLevel) throws IOException, InterruptedException {
        if (config.members().stream().noneMatch(RunningMembers::listens)) {
            return Optional.empty();
        }
        try (HoldfastClient client = client()) {
            return members(client)
                    .filter(it -> it.isReachable() && it.featureLevelKnown() < featureLevel)
                    .findFirst();
        } catch (HoldfastException e) {
            return Optional.empty();
        }
    }

    private Stream<ClusterStatus.Node> members(HoldfastClient client) throws InterruptedException {
        ClusterStatus status = client.clusterStatus(false);
        return config.members().stream().flatMap(it -> nodeOf(status, it).stream());
    }

    /** {@return a new client with the certificate of the node, and its first access token if it has one} */
    HoldfastClient client() throws IOException {
        ClientBuilder client = builder();
        Optional<Path> tokens = config.get(ConfigKeys.ACCESS_TOKENS);
        if (tokens.isPresent()) {
            FolderTokens.tokensIn(tokens.get()).stream().findFirst().ifPresent(client::accessToken);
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
        return node.health().troubles().stream().anyMatch(it -> it.kind().equals("ACCESS_DENIED"));
    }

    static Optional<ClusterStatus.Node> nodeOf(ClusterStatus status, MemberConfig member) {
        return status.nodes().stream()
                .filter(it -> it.endpoint().equals(member.client().toString()))
                .findFirst();
    }
}
