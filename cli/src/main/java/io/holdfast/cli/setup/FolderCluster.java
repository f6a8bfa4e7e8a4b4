package io.holdfast.cli.setup;

import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.Printer;
import io.holdfast.client.ClientBuilder;
import io.holdfast.client.ClientTls;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.MemberInfo;
import io.holdfast.server.config.ConfigKeys;
import io.holdfast.server.config.MemberConfig;
import io.holdfast.server.config.ServerConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Tells the running cluster of an operator's folder which members {@code holdfast init} adds and removes. */
final class FolderCluster {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    private final Path tls;
    private final Path token;
    private final ServerConfig config;

    /** Prepares to ask the members in a configuration. */
    FolderCluster(Path tls, Path token, ServerConfig config) {
        this.tls = tls;
        this.token = token;
        this.config = config;
    }

    /**
     * Removes members from the cluster, and ignores those that it no longer has. Even with an empty list, this method
     * fails unless the cluster has a leader and accepts the operator as an administrator.
     */
    void remove(List<ServerConfig> gone) throws InterruptedException {
        String advice = ". To change only the files, as for a cluster that has never served, add --files-only";
        if (new RunningMembers(config).areAllStopped()) {
            throw CommandFailure.usage(
                    "files-only",
                    "nothing was changed, because no node accepts connections from this machine" + advice);
        }
        try (HoldfastClient client = client()) {
            var _ = client.admin().access().areIdsBound(); // needs a leader and the permission admin
            for (ServerConfig member : gone) {
                remove(client, member.node());
            }
        } catch (HoldfastException.Unavailable e) {
            throw new CommandFailure(
                    ExitCode.UNAVAILABLE, "NO_LEADER", "files-only", "no file was changed: " + e.getMessage() + advice);
        }
    }

    private static void remove(HoldfastClient client, String id) throws InterruptedException {
        try {
            var _ = client.admin().removeMember(id);
            Printer.note("removed " + id + " from the cluster, which refuses its key from now on");
        } catch (HoldfastException.OperationRefused e) {
            if (!e.reason().equals("NO_SUCH_MEMBER")) {
                throw e;
            }
        }
    }

    /** Invites a member, which the cluster then adds as soon as its node runs. Repeating the call changes nothing. */
    void invite(MemberConfig member, String key) throws InterruptedException {
        try (HoldfastClient client = client()) {
            client.admin()
                    .inviteMember(
                            new MemberInfo(
                                    member.id(),
                                    member.client().toString(),
                                    member.raft().toString()),
                            Optional.of(key));
        }
    }

    private HoldfastClient client() {
        ClientTls settings = ClientTls.trusting(tls.resolve("ca.pem"));
        if (config.get(ConfigKeys.TLS_CLIENT_CA).isPresent()) {
            // The nodes accept each other's certificates at the ports for clients.
            String name = MemberCertificates.nameOf(config);
            settings = settings.withCertificate(tls.resolve(name + ".pem"), tls.resolve(name + ".key"));
        }
        ClientBuilder client = builder(config).tls(settings);
        return (Files.exists(token) ? client.accessTokenFile(token) : client).build();
    }

    static ClientBuilder builder(ServerConfig config) {
        return HoldfastClient.builder()
                .endpoints(config.members().stream()
                        .map(it -> it.client().toString())
                        .toList())
                .timeout(TIMEOUT);
    }
}
