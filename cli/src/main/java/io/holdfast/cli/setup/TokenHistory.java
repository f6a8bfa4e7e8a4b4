package io.holdfast.cli.setup;

import io.holdfast.cli.process.SecretFiles;
import io.holdfast.server.access.AccessTokens;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Remembers the hashes of the access tokens that {@code setup} has installed on a host. A running node follows its file
 * of tokens, so an outdated file would withdraw the newer tokens in the whole cluster.
 */
final class TokenHistory {
    private final Path tokens;
    private final Path history;

    /** Names the installed file of the key {@code access.tokens}, which need not exist yet. */
    TokenHistory(Path tokens) {
        this.tokens = tokens;
        this.history = tokens.resolveSibling(tokens.getFileName() + ".history");
    }

    /** {@return whether this host has never had tokens} */
    boolean isEmpty() {
        return lacksTokens() && Files.notExists(history);
    }

    /** {@return whether this host has no file of tokens, so that only the other hosts know the valid ones} */
    boolean lacksTokens() {
        return Files.notExists(tokens);
    }

    /** {@return which change on this host another file of tokens would undo; empty if it can be installed} */
    Optional<String> conflictWith(Path offeredFile) throws IOException {
        if (lacksTokens() || Files.notExists(history)) {
            return Optional.empty();
        }
        Set<String> known = known();
        Set<String> present = hashes(tokens);
        Set<String> offered = hashes(offeredFile);
        if (offered.stream().anyMatch(it -> known.contains(it) && !present.contains(it))) {
            return Optional.of("has an access token that was removed from " + tokens);
        }
        if (present.stream().anyMatch(it -> !known.contains(it) && !offered.contains(it))) {
            return Optional.of("lacks an access token that was added to " + tokens);
        }
        return Optional.empty();
    }

    /** Adds the tokens that are installed now. */
    void record() throws IOException {
        if (Files.exists(tokens)) {
            Set<String> all = known();
            all.addAll(hashes(tokens));
            SecretFiles.replace(history, String.join("\n", all) + "\n");
        }
    }

    /** {@return how the operator can continue after a conflict} */
    String remedy() {
        return "Give access-tokens in the folder of 'holdfast init' the same tokens, run that command, and use its new file."
                + " To install these tokens anyway, delete " + history;
    }

    private Set<String> known() throws IOException {
        return Files.exists(history) ? new TreeSet<>(Files.readAllLines(history)) : new TreeSet<>();
    }

    private static Set<String> hashes(Path file) throws IOException {
        return AccessTokens.in(file).content().hashes();
    }
}
