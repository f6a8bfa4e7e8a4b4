package io.holdfast.cli.setup;

import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.Printer;
import io.holdfast.cli.output.ShellWords;
import io.holdfast.cli.process.SecretFiles;
import io.holdfast.protocol.AccessTokenLines;
import io.holdfast.server.access.AccessTokens;
import io.holdfast.server.config.ConfigKeys;
import io.holdfast.server.config.RaftEncryption;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.server.membership.AccessReports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The file that the configurations name in {@code access.tokens}. A new cluster imports it once, as the principals
 * {@code operator} and {@code monitoring}, whose hashes it has. It changes nothing in a cluster that has begun.
 */
final class FirstAccess {
    static final String FILE = "first-access";

    /** The name of that file in a folder of 0.8.0 or from an installation by hand, where it can have tokens. */
    private static final String OWN_FILE = "access-tokens";

    private final Path folder;

    FirstAccess(Path folder) {
        this.folder = folder;
    }

    /** {@return the file with the token of the operator, which need not exist} */
    Path ofOperator() {
        return folder.resolve("ops-token");
    }

    /**
     * Completes the files.
     *
     * @param ofMonitoring the file with the token of Prometheus, if the nodes have an HTTP port
     * @return what hosts get in place of the files with these names
     */
    Map<String, byte[]> update(List<ServerConfig> configs, Optional<Path> ofMonitoring, boolean isNewCluster)
            throws IOException {
        ServerConfig config = configs.getFirst();
        List<String> named = HostFile.namedBy(config);
        Map<String, byte[]> forHosts = Map.of();
        if (named.contains(FILE)) {
            write(
                    ofMonitoring,
                    isNewCluster,
                    configs.stream().anyMatch(it -> it.get(ConfigKeys.TLS_RAFT) != RaftEncryption.REQUIRED));
        } else if (named.contains(OWN_FILE)) {
            forHosts = Map.of(OWN_FILE, ownFileForHosts());
        }
        if (config.get(ConfigKeys.ACCESS_TOKENS).isPresent()) {
            noteIfMissing(ofOperator(), "auth recover operator");
            ofMonitoring.ifPresent(it -> noteIfMissing(it, "auth create prometheus --allow read"));
        }
        return forHosts;
    }

    private static void noteIfMissing(Path token, String command) {
        if (Files.notExists(token)) {
            Printer.note("warning: " + token + " is missing. When the cluster runs, make it with '"
                    + ShellWords.program() + " " + command + " > " + token + "'");
        }
    }

    /** Follows the tokens in the folder, so that another new cluster from these files accepts no revoked one. */
    private void write(Optional<Path> ofMonitoring, boolean isNewCluster, boolean nodesNeedToken) throws IOException {
        if (isNewCluster) {
            for (Path file : Stream.concat(Stream.of(ofOperator()), ofMonitoring.stream())
                    .toList()) {
                if (Files.notExists(file)) {
                    SecretFiles.replace(file, AccessReports.newSecret() + "\n");
                }
            }
        }
        Optional<String> operator = hashIn(ofOperator());
        if (operator.isPresent()) {
            Optional<String> monitoring = ofMonitoring.isPresent() ? hashIn(ofMonitoring.get()) : Optional.empty();
            SecretFiles.replace(
                    folder.resolve(FILE),
                    "# A new cluster imports this file once. Afterwards, only 'holdfast auth' changes access.\n"
                            + "principal operator admin " + operator.get() + "\n"
                            + monitoring
                                    .map(it -> "principal monitoring none " + it + "\n")
                                    .orElse("")
                            + (nodesNeedToken ? tokenOfNodes() : ""));
        }
    }

    /** While certificates do not identify the members, they show each other a token that is written out. */
    private String tokenOfNodes() throws IOException {
        Path file = folder.resolve(FILE);
        List<String> written = Files.exists(file) ? tokensIn(file) : List.of();
        return "# The nodes need this token until tls.raft is required. Revoke it then.\n"
                + (written.isEmpty() ? AccessReports.newSecret() : written.getFirst()) + "\n";
    }

    private static Optional<String> hashIn(Path file) throws IOException {
        return Files.exists(file) ? tokensIn(file).stream().findFirst().map(AccessTokens::hash) : Optional.empty();
    }

    /** {@return the file that the hosts have had} Nodes of 0.8.0 would withdraw each token that it loses. */
    private byte[] ownFileForHosts() throws IOException {
        Path own = folder.resolve(OWN_FILE);
        Path ofHosts = folder.resolve(OWN_FILE + ".hosts");
        if (Files.exists(own) && Files.notExists(ofOperator()) && !tokensIn(own).isEmpty()) {
            SecretFiles.replace(ofOperator(), tokensIn(own).getLast() + "\n");
        }
        if (Files.exists(own) && Files.exists(ofHosts) && !administratorsIn(own).equals(administratorsIn(ofHosts))) {
            throw CommandFailure.usage(
                    "dir",
                    own + " was edited, but a file no longer adds or revokes tokens. Use 'holdfast auth token' and"
                            + " 'holdfast auth revoke'. Then delete " + own + ", or undo the edit");
        }
        return Files.readAllBytes(Files.exists(ofHosts) ? ofHosts : own);
    }

    private static Set<String> administratorsIn(Path file) throws IOException {
        return AccessTokens.in(file).content().administrators();
    }

    /** {@return the tokens that are written out in a file} */
    static List<String> tokensIn(Path file) throws IOException {
        return AccessTokenLines.read(file).stream()
                .filter(it -> !it.isEmpty() && !it.contains(" "))
                .toList();
    }
}
