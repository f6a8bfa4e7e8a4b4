package io.holdfast.cli.setup;

import static io.holdfast.server.access.AccessTokens.NODES;
import static io.holdfast.server.access.AccessTokens.UNEXPOSED;
import static io.holdfast.server.access.AccessTokens.tokenOfNodes;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.Printer;
import io.holdfast.cli.process.SecretFiles;
import io.holdfast.protocol.AccessTokenLines;
import io.holdfast.protocol.InvisibleCharacters;
import io.holdfast.server.access.AccessTokens;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The access tokens in the operator's folder, and the form in which hosts get them. See {@link AccessTokens}.
 *
 * <p>Hosts can have had each token, unless {@code init} has recorded the opposite. If nothing shows that they
 * understand hashes, they get the file as it is, until the operator hardens the folder.
 */
final class FolderTokens {
    private static final int TOKEN_BYTES = 32;

    private static final String OPERATOR = "# the operator";

    private final Path file;
    private final Path own;

    /** The file that was last made for the hosts. It shows which tokens the operator has removed since then. */
    private final Path ofHosts;

    FolderTokens(Path folder) {
        this.file = folder.resolve(ConfigurationText.TOKENS);
        this.own = folder.resolve("ops-token");
        this.ofHosts = folder.resolve(ConfigurationText.TOKENS + ".hosts");
    }

    /** {@return the file with the token of the operator} */
    Path ofOperator() {
        return own;
    }

    /**
     * {@return whether hosts can have had a token of the operator} Both files record the opposite, because the operator
     * can overwrite one, and a lost folder gets only the other back.
     */
    boolean canBeExposed() throws IOException {
        return !linesOf(file).contains(UNEXPOSED) && !linesOf(ofHosts).contains(UNEXPOSED);
    }

    boolean doHostsGetHashes() throws IOException {
        return !canBeExposed()
                || Files.exists(ofHosts)
                || linesOf(file).stream().anyMatch(it -> it.startsWith("sha256 "));
    }

    /** Refuses other encodings than UTF-8, because the lines are written back. */
    private static List<String> linesOf(Path file) throws IOException {
        return Files.exists(file)
                ? Files.readAllLines(file).stream()
                        .map(InvisibleCharacters::strip)
                        .toList()
                : List.of();
    }

    /** Withdraws all tokens, and makes one that no host has had. */
    void replaceAll() throws IOException {
        AccessTokens.Content content = read(file);
        List<String> lines = new ArrayList<>(List.of(UNEXPOSED, OPERATOR, newToken()));
        Stream.concat(content.withdrawn().stream(), content.hashes().stream())
                .forEach(it -> lines.add("withdrawn " + it));
        content.removedHosts().forEach((key, id) -> lines.add("removed " + id + " " + key));
        // The token of a principal stays.
        if (Files.exists(own) && tokensIn(own).stream().map(AccessTokens::hash).anyMatch(content.hashes()::contains)) {
            Path before = own.resolveSibling(own.getFileName() + ".before");
            Files.move(own, before, StandardCopyOption.ATOMIC_MOVE);
            Printer.note(own + " has a new token, which works after 'holdfast setup'. Until then, use " + before);
        }
        save(lines);
        Printer.note("the next 'holdfast setup' withdraws all earlier tokens of " + file + " for good");
    }

    /**
     * Completes the files.
     *
     * @param isNewCluster whether this run has made the cluster
     * @param hasHostFiles whether an earlier run has made files for hosts
     * @param nodesNeedToken whether the nodes do not recognize each other by their certificates
     */
    void update(boolean isNewCluster, boolean hasHostFiles, boolean nodesNeedToken) throws IOException {
        if (Files.exists(file)) {
            var unused = read(file); // refuses a file that nodes would refuse
        } else if (hasHostFiles) {
            throw CommandFailure.usage(
                    "dir", file + " is missing. Copy it from /etc/holdfast on a host, and repeat this command");
        }
        List<String> lines = new ArrayList<>(linesOf(file));
        if ((isNewCluster || Files.notExists(file) || !canBeExposed()) && !lines.contains(UNEXPOSED)) {
            lines.addFirst(UNEXPOSED);
        }
        if (lines.contains(UNEXPOSED) || doHostsGetHashes()) {
            Optional<String> ofNodes = tokenOfNodes(lines);
            if (ofNodes.isPresent() && !nodesNeedToken) {
                lines.removeIf(it -> it.equals(NODES) || it.contains(ofNodes.get()));
            } else if (ofNodes.isEmpty() && nodesNeedToken) {
                lines.addAll(0, List.of(NODES, newToken()));
            }
        }
        save(lines);
        completeOwn(lines);
    }

    private void save(List<String> lines) throws IOException {
        SecretFiles.replace(file, bytesOf(lines));
    }

    private void completeOwn(List<String> lines) throws IOException {
        if (Files.notExists(own)) {
            List<String> usable = new ArrayList<>(tokensIn(file));
            tokenOfNodes(lines).ifPresent(usable::remove);
            if (usable.isEmpty()) {
                usable.add(newToken());
                lines.addAll(List.of(OPERATOR, usable.getLast()));
                save(lines);
            }
            SecretFiles.replace(own, usable.getLast() + "\n");
        } else if (!read(file)
                .hashes()
                .containsAll(tokensIn(own).stream().map(AccessTokens::hash).toList())) {
            // It is not replaced, because it can be the only copy of the token of a principal.
            Printer.note("warning: the token in " + own + " is not in " + file + ". Unless it belongs to a principal,"
                    + " delete " + own.getFileName() + " and repeat this command, which then takes the last token");
        }
    }

    private static AccessTokens.Content read(Path file) {
        try {
            return AccessTokens.in(file).content();
        } catch (IOException e) {
            throw CommandFailure.usage("dir", String.valueOf(e.getMessage()));
        }
    }

    /** Records for good that a key belongs to a removed host. Does nothing in a folder without tokens. */
    void addRemovedHost(String nodeId, String key) throws IOException {
        if (Files.exists(file) && !read(file).removedHosts().containsKey(key)) {
            List<String> lines = new ArrayList<>(linesOf(file));
            lines.add("removed " + nodeId + " " + key);
            save(lines);
        }
    }

    /**
     * Makes the file for the hosts, and keeps a copy.
     *
     * @param keys the key of each member by its id
     * @param ofMetrics the token of Prometheus, if there is one
     */
    byte[] packForHosts(Map<String, String> keys, Optional<String> ofMetrics) throws IOException {
        if (!doHostsGetHashes()) {
            Printer.note("warning: the hosts get the tokens in " + file
                    + " in clear text. To give them only hashes, run" + " 'holdfast init --harden'");
            return bytesOf(linesOf(file).stream()
                    .filter(it -> !it.startsWith("removed "))
                    .toList());
        }
        AccessTokens.Content content = read(file);
        AccessTokens.Content last = Files.exists(ofHosts) ? read(ofHosts) : content;
        if (!Collections.disjoint(content.hashes(), last.withdrawn())) {
            throw CommandFailure.usage(
                    "dir", file + " has a token that was withdrawn for good; replace it with a new one");
        }
        Set<String> withdrawn = new TreeSet<>(last.hashes());
        withdrawn.removeAll(content.hashes());
        withdrawn.addAll(last.withdrawn());
        withdrawn.addAll(content.withdrawn());
        Map<String, String> removedHosts = new TreeMap<>(last.removedHosts());
        removedHosts.putAll(content.removedHosts());

        List<String> lines = new ArrayList<>();
        Optional<String> ofNodes = tokenOfNodes(linesOf(file));
        ofNodes.ifPresent(it -> lines.addAll(List.of(NODES, it)));
        if (!canBeExposed()) {
            lines.add(UNEXPOSED);
        }
        content.hashes().stream()
                .filter(it -> !ofNodes.map(AccessTokens::hash).equals(Optional.of(it)))
                .forEach(it -> lines.add("sha256 " + it));
        withdrawn.forEach(it -> lines.add("withdrawn " + it));
        ofMetrics.ifPresent(it -> lines.add("metrics " + AccessTokens.hash(it)));
        new TreeMap<>(keys).forEach((id, key) -> lines.add("host " + id + " " + key));
        removedHosts.forEach((key, id) -> lines.add("removed " + id + " " + key));
        SecretFiles.replace(ofHosts, bytesOf(lines));
        return bytesOf(lines);
    }

    private static byte[] bytesOf(List<String> lines) {
        return (String.join("\n", lines) + "\n").getBytes(UTF_8);
    }

    /** {@return the tokens that are written out in a file} */
    static List<String> tokensIn(Path file) throws IOException {
        return AccessTokenLines.read(file).stream()
                .filter(it -> !it.isEmpty() && !it.contains(" "))
                .toList();
    }

    static String newToken() {
        byte[] bytes = new byte[TOKEN_BYTES];
        new SecureRandom().nextBytes(bytes);
        return HexFormat.of().formatHex(bytes);
    }
}
