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
 * Maintains the file that the configurations name in {@code access.tokens}. The file contains the hashes of the tokens
 * of the principals {@code operator} and {@code monitoring}. A new cluster imports the file once. After that, changes
 * to the file have no effect on the cluster.
 */
final class FirstAccess {
    static final String FILE = "first-access";

    /**
     * The name of the {@code access.tokens} file in a folder that version 0.8.0 or the operator has created. Such a
     * file can contain tokens in clear text.
     */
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
     * Creates the first tokens of a new cluster, and updates the {@code access.tokens} file.
     *
     * @param ofMonitoring the file with the token of Prometheus, if the nodes have an HTTP port
     * @return contents by file name, which the hosts get instead of the files of that name in the folder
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

    /**
     * Writes the file with the hashes of the tokens that are in the folder now. The file is rewritten at each update,
     * so that a new cluster that is later created from this folder does not accept a token that has since been
     * replaced.
     */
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

    /**
     * Returns the lines with the token by which the nodes authenticate to each other. They need this token, in clear
     * text, unless {@code tls.raft} is {@code required}. An existing token is kept.
     */
    private String tokenOfNodes() throws IOException {
        Path file = folder.resolve(FILE);
        List<String> written = Files.exists(file) ? tokensIn(file) : List.of();
        return "# The nodes need this token until tls.raft is required. Revoke it then.\n"
                + (written.isEmpty() ? AccessReports.newSecret() : written.getFirst()) + "\n";
    }

    private static Optional<String> hashIn(Path file) throws IOException {
        return Files.exists(file) ? tokensIn(file).stream().findFirst().map(AccessTokens::hash) : Optional.empty();
    }

    /**
     * {@return the content of {@code access-tokens} that the hosts already have} The content must not change, because a
     * node of version 0.8.0 withdraws each token that disappears from its file.
     */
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

    /** {@return the tokens that a file contains in clear text} */
    static List<String> tokensIn(Path file) throws IOException {
        return AccessTokenLines.read(file).stream()
                .filter(it -> !it.isEmpty() && !it.contains(" "))
                .toList();
    }
}
