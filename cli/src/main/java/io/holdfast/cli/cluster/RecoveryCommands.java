package io.holdfast.cli.cluster;

import io.holdfast.cli.options.AuthorityKey;
import io.holdfast.cli.options.ClientCommand;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.JsonObject;
import io.holdfast.cli.process.TemporaryFolder;
import io.holdfast.client.AccessAdmin;
import io.holdfast.client.HoldfastClient;
import io.holdfast.server.config.ConfigException;
import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.config.Names;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.server.membership.AccessReports;
import io.holdfast.server.membership.RecoveryRequest;
import io.holdfast.server.node.DataFolder;
import io.holdfast.server.node.StartException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The commands {@code holdfast auth recover} and {@code holdfast auth resume}. Both must work even if no access token
 * is valid.
 */
final class RecoveryCommands {
    private RecoveryCommands() {}

    /** A command that uses the key of the authority in place of other credentials, if it finds that key. */
    private abstract static class WithAuthority extends ClientCommand {
        @Option(
                names = "--authority-key",
                paramLabel = "FILE",
                description = "The key of the authority (default: ca.key beside the file of --tls-ca, if it is there).")
        private @Nullable Path authorityKey;

        @Override
        public ExitCode call() throws InterruptedException {
            Optional<Path> trusted = cluster().authorityFile();
            Optional<Path> key = Optional.ofNullable(authorityKey)
                    .or(() -> trusted.map(it -> it.resolveSibling("ca.key")).filter(Files::isReadable));
            if (key.isEmpty()) {
                return super.call();
            }
            Path authorities = trusted.orElseThrow(() ->
                    CommandFailure.usage("tls-ca", "--authority-key needs --tls-ca with the certificate of that key"));
            try (TemporaryFolder work = TemporaryFolder.create("authority");
                    HoldfastClient client =
                            cluster().clientWith(AuthorityKey.tls(authorities, key.get(), work.path()))) {
                return run(client);
            }
        }
    }

    /** {@code holdfast auth recover}. */
    @Command(
            name = "recover",
            description = "Makes an administrator, also if no access token works any more.",
            footer = {
                "",
                "NAME gets all permissions and one new token, which is printed. Its earlier tokens stop working.",
                "You prove your right with the key of the authority. Without that key, run the command with --config on the host of a running node, as root or as the user of the node.",
                "With -o json: name, token.",
                "",
                "Examples:",
                "  holdfast auth recover operator > ops-token",
                "  sudo holdfast auth recover operator --config /etc/holdfast/node.yaml"
            })
    static final class Recover extends WithAuthority {
        @Parameters(index = "0", paramLabel = "NAME", description = "The name of the principal.")
        private String name = "";

        @Option(names = "--config", paramLabel = "FILE", description = "The configuration of a node on this host.")
        private @Nullable Path config;

        @Override
        public ExitCode call() throws InterruptedException {
            return config == null ? super.call() : deliver(OwnNode.recover(config, name));
        }

        @Override
        protected ExitCode run(HoldfastClient client) throws InterruptedException {
            return deliver(client.admin().access().recoverAdministrator(name));
        }

        private ExitCode deliver(String token) {
            explain("'" + name + "' is an administrator, and this is its only token");
            return print(new JsonObject().put("name", name).put("token", token), token);
        }
    }

    /**
     * Asks the node on this host to create an administrator. This code needs classes of the server, so it is kept out
     * of the command class: the JVM loads the command classes even when the server's jars are not on the class path.
     */
    private static final class OwnNode {
        private static final Duration MAX_WAIT = Duration.ofSeconds(30);

        static String recover(Path file, String name) throws InterruptedException {
            if (!Names.isName(name)) {
                throw CommandFailure.usage("name", "NAME is '" + name + "'; it must be " + Names.LIMIT);
            }
            try {
                ServerConfig config = ConfigFile.loadWithoutNode(file);
                String token = AccessReports.newSecret();
                DataFolder.requestAdministrator(config, name, token);
                Path request = RecoveryRequest.fileIn(config.data());
                long start = System.nanoTime();
                while (Files.exists(request)) {
                    if (System.nanoTime() - start > MAX_WAIT.toNanos() && Files.deleteIfExists(request)) {
                        throw new CommandFailure(
                                ExitCode.UNAVAILABLE,
                                "NO_LEADER",
                                "config",
                                "the node has not stored the administrator within 30 s. It needs a leader, and all"
                                        + " nodes must be upgraded; see its log, and repeat this command");
                    }
                    Thread.sleep(50);
                }
                return token;
            } catch (ConfigException | StartException | IOException e) {
                throw CommandFailure.usage("config", String.valueOf(e.getMessage()));
            }
        }
    }

    /** {@code holdfast auth resume}. */
    @Command(
            name = "resume",
            description = "Accepts the access tokens that a restore has suspended.",
            footer = {
                "",
                "If you revoked a token after the time of the restored state, it works again. To prevent that, first get your own token with 'auth recover', and remove the other one with 'auth revoke'.",
                "With -o json: resumed[].",
                "",
                "Examples:",
                "  holdfast auth resume"
            })
    static final class Resume extends WithAuthority {
        @Override
        protected ExitCode run(HoldfastClient client) throws InterruptedException {
            AccessAdmin access = client.admin().access();
            List<String> names = access.suspended();
            if (!names.isEmpty()) {
                access.resume();
            }
            return print(
                    new JsonObject().put("resumed", names),
                    names.isEmpty()
                            ? "unchanged: no principal is suspended"
                            : "resumed " + String.join(", ", names)
                                    + "; 'holdfast auth list' shows their tokens, and 'holdfast auth login list' their logins");
        }
    }
}
