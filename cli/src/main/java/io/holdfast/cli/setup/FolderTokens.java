package io.holdfast.cli.setup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.Printer;
import io.holdfast.cli.process.SecretFiles;
import io.holdfast.protocol.AccessTokenLines;
import io.holdfast.server.access.AccessTokens;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** The access tokens in the operator's folder, and the form in which hosts get them. See {@link AccessTokens}. */
final class FolderTokens {
    private static final int TOKEN_BYTES = 32;

    /** The token below this line is the only one that hosts get written out. */
    private static final String NODES = "# the nodes";

    private static final String OPERATOR = "# the operator";

    private final Path file;
    private final Path own;

    /** Replaces a token of the operator that hosts have had, once they know the new one. */
    private final Path next;

    FolderTokens(Path folder) {
        this.file = folder.resolve(ConfigurationText.TOKENS);
        this.own = folder.resolve("ops-token");
        this.next = folder.resolve("ops-token.next");
    }

    /** {@return the file with the token of the operator} */
    Path ofOperator() {
        return own;
    }

    /** {@return whether one of the files for hosts contains the token of the operator} */
    boolean isExposedBy(List<HostFile> hostFiles) throws IOException {
        List<String> tokens = Files.exists(own) ? tokensIn(own) : List.of();
        return hostFiles.stream()
                .map(it -> new String(it.files().getOrDefault(ConfigurationText.TOKENS, new byte[0]), UTF_8))
                .anyMatch(text -> tokens.stream().anyMatch(text::contains));
    }

    /**
     * Completes the files.
     *
     * @param isNew whether no host has had a file yet
     * @param isExposed whether hosts have had the token of the operator
     * @param nodesNeedToken whether the nodes do not recognize each other by their certificates
     */
    void update(boolean isNew, boolean isExposed, boolean nodesNeedToken) throws IOException {
        if (Files.notExists(file) && !isNew) {
            throw CommandFailure.usage(
                    "dir", file + " is missing. Copy it from /etc/holdfast on a host, and repeat this command");
        }
        List<String> lines = new ArrayList<>();
        if (Files.exists(file)) {
            var unused = content(); // refuses a file that nodes would refuse
            lines.addAll(Files.readAllLines(file));
        }
        Optional<String> ofNodes = ofNodes(lines);
        if (ofNodes.isPresent() && !nodesNeedToken) {
            lines.removeIf(it -> it.equals(NODES) || it.contains(ofNodes.get()));
        } else if (ofNodes.isEmpty() && nodesNeedToken) {
            lines.addAll(0, List.of(NODES, newToken()));
        }
        boolean isReplacing = !isExposed && Files.exists(next);
        if (isReplacing && Files.exists(own)) {
            List<String> replaced = tokensIn(own);
            lines.removeIf(it -> replaced.stream().anyMatch(it::contains));
        } else if (isExposed) {
            if (Files.notExists(next)) {
                SecretFiles.replace(next, newToken() + "\n");
            }
            tokensIn(next).stream().filter(it -> !lines.contains(it)).forEach(lines::add);
            Printer.note("the hosts have had the token in " + own + ". Run 'holdfast setup' on each, which removes it"
                    + " there. The next 'holdfast init' then replaces it with a token that no host has had");
        }
        save(lines);
        if (isReplacing) {
            Files.move(next, own, StandardCopyOption.ATOMIC_MOVE);
            Printer.note(own + " has a new token. The earlier one ends with the next 'holdfast setup'");
        }
        completeOwn(lines);
    }

    private void save(List<String> lines) throws IOException {
        SecretFiles.replace(file, String.join("\n", lines) + (lines.isEmpty() ? "" : "\n"));
    }

    private void completeOwn(List<String> lines) throws IOException {
        if (Files.notExists(own)) {
            List<String> usable = new ArrayList<>(tokensIn(file));
            ofNodes(lines).ifPresent(usable::remove);
            if (usable.isEmpty()) {
                usable.add(newToken());
                lines.addAll(List.of(OPERATOR, usable.getLast()));
                save(lines);
            }
            SecretFiles.replace(own, usable.getLast() + "\n");
        } else if (!content()
                .hashes()
                .containsAll(tokensIn(own).stream().map(AccessTokens::hash).toList())) {
            // It is not replaced, because it can be the only copy of the token of a principal.
            Printer.note("warning: the token in " + own + " is not in " + file + ". Unless it belongs to a principal,"
                    + " delete " + own.getFileName() + " and repeat this command, which then takes the last token");
        }
    }

    private static Optional<String> ofNodes(List<String> lines) {
        int title = lines.indexOf(NODES);
        return title < 0
                ? Optional.empty()
                : lines.stream()
                        .skip(title + 1L)
                        .limit(1)
                        .map(String::strip)
                        .filter(it -> it.matches("[!-~&&[^#]][!-~]+"))
                        .findFirst();
    }

    private AccessTokens.Content content() throws IOException {
        try {
            return AccessTokens.in(file).content();
        } catch (IOException e) {
            throw CommandFailure.usage("dir", String.valueOf(e.getMessage()));
        }
    }

    /** Records for good that a key belongs to a removed host. Does nothing in a folder without tokens. */
    void addRemovedHost(String nodeId, String key) throws IOException {
        if (Files.exists(file) && !content().removedHosts().containsKey(key)) {
            List<String> lines = new ArrayList<>(Files.readAllLines(file));
            lines.add("removed " + nodeId + " " + key);
            save(lines);
        }
    }

    /**
     * {@return the file for the hosts}
     *
     * @param keys the key of each member by its id
     */
    byte[] forHosts(Map<String, String> keys) throws IOException {
        AccessTokens.Content content = content();
        List<String> lines = new ArrayList<>();
        Optional<String> ofNodes = ofNodes(Files.readAllLines(file));
        ofNodes.ifPresent(it -> lines.addAll(List.of(NODES, it)));
        lines.add("# 'holdfast init' has made these hashes. They give no access to those who read them.");
        content.hashes().stream()
                .filter(it -> !ofNodes.map(AccessTokens::hash).equals(Optional.of(it)))
                .forEach(it -> lines.add("sha256 " + it));
        new TreeMap<>(keys).forEach((id, key) -> lines.add("host " + id + " " + key));
        content.removedHosts().forEach((key, id) -> lines.add("removed " + id + " " + key));
        return (String.join("\n", lines) + "\n").getBytes(UTF_8);
    }

    /** {@return the tokens that are written out in a file} */
    static List<String> tokensIn(Path file) throws IOException {
        return AccessTokenLines.read(file).stream()
                .filter(it -> !it.isEmpty() && !it.contains(" "))
                .toList();
    }

    private static String newToken() {
        byte[] bytes = new byte[TOKEN_BYTES];
        new SecureRandom().nextBytes(bytes);
        return HexFormat.of().formatHex(bytes);
    }
}
