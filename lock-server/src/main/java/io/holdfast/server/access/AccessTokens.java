package io.holdfast.server.access;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import io.holdfast.protocol.AccessTokenLines;
import io.holdfast.protocol.InvisibleCharacters;
import io.holdfast.statemachine.ratis.identity.FormerMembers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file {@code access.tokens}. Reads it again when it has changed. Thread safe.
 *
 * <p>A line has a token, or {@code sha256 HASH} for a token that the host cannot use itself. {@code holdfast init} adds
 * {@code withdrawn HASH} for each former token, {@code host ID KEY} for each member, and {@code removed ID KEY} for
 * each former one. A token with a line {@code metrics HASH} can only read {@code /metrics}. See
 * {@link FormerMembers#keyOf}.
 */
public final class AccessTokens {
    /** In a file of {@code holdfast init}, the token below this line is the only one that hosts get written out. */
    public static final String NODES = "# the nodes";

    /** With this line, {@code holdfast init} records that no host has had a token of the operator. */
    public static final String UNEXPOSED =
            "# Keep this line for 'holdfast init'. Hosts have only had hashes of the operator's tokens.";

    private static final Logger LOG = LoggerFactory.getLogger(AccessTokens.class);
    private static final Pattern FORM = Pattern.compile("[!-~]{16,256}");
    private static final Pattern HASH = Pattern.compile("(sha256|withdrawn|metrics) +([0-9a-f]{64})");
    private static final Pattern HOST = Pattern.compile("(host|removed) +([!-~]{1,64}) +([0-9a-f]{64})");
    private static final long CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Path file;
    private final boolean isOfNode;

    // Both are written with this object's lock held.
    private volatile Content accepted;
    private volatile long checkedAtNanos = System.nanoTime();

    /**
     * The content of the file.
     *
     * @param tokens the tokens that are written out
     * @param hashes the hashes of all valid tokens
     * @param withdrawn the hashes of tokens that must never work again
     * @param ofMetrics the hashes of tokens that can only read the metrics
     * @param hosts the ids of members by their keys
     * @param removedHosts the same for former members
     */
    public record Content(
            FileTime changed,
            List<String> tokens,
            Set<String> hashes,
            Set<String> withdrawn,
            Set<String> ofMetrics,
            Map<String, String> hosts,
            Map<String, String> removedHosts) {}

    private AccessTokens(Path file, boolean isOfNode) throws IOException {
        this.file = file;
        this.isOfNode = isOfNode;
        this.accepted = read(file, isOfNode);
    }

    /**
     * Reads a file.
     *
     * @throws IOException if the file cannot be read, contains no token, or contains an invalid one
     */
    public static AccessTokens in(Path file) throws IOException {
        return new AccessTokens(file, false);
    }

    /** Reads a file like {@link #in}, but refuses the one that must stay in the folder of {@code holdfast init}. */
    static AccessTokens ofNode(Path file) throws IOException {
        return new AccessTokens(file, true);
    }

    /** {@return the token below the line {@link #NODES}} */
    public static Optional<String> tokenOfNodes(List<String> lines) {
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

    /** {@return the first token that is written out, which this node sends to the others} */
    Optional<String> own() {
        return content().tokens().stream().findFirst();
    }

    /** {@return an object that is another one after each change of the file} */
    public Content content() {
        readIfChanged();
        return accepted;
    }

    private void readIfChanged() {
        if (System.nanoTime() - checkedAtNanos < CHECK_NANOS) {
            return;
        }
        synchronized (this) {
            checkedAtNanos = System.nanoTime();
            try {
                if (!Files.getLastModifiedTime(file).equals(accepted.changed())) {
                    accepted = read(file, isOfNode);
                    LOG.info(
                            "{} has {} access tokens now",
                            file,
                            accepted.hashes().size());
                }
            } catch (IOException e) {
                LOG.error("Cannot read the changed access tokens; the previous ones stay valid: {}", e.getMessage());
            }
        }
    }

    private static Content read(Path file, boolean isOfNode) throws IOException {
        FileTime changed = Files.getLastModifiedTime(file);
        List<String> tokens = new ArrayList<>();
        Set<String> hashes = new TreeSet<>();
        Set<String> withdrawn = new TreeSet<>();
        Set<String> ofMetrics = new TreeSet<>();
        Map<String, String> hosts = new TreeMap<>();
        Map<String, String> removedHosts = new TreeMap<>();
        List<String> lines = AccessTokenLines.read(file);
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i);
            if (line.isEmpty()) {
                continue;
            }
            Matcher hash = HASH.matcher(line);
            if (hash.matches()) {
                Set<String> kind = switch (hash.group(1)) {
                    case "sha256" -> hashes;
                    case "metrics" -> ofMetrics;
                    default -> withdrawn;
                };
                kind.add(hash.group(2));
                continue;
            }
            Matcher host = HOST.matcher(line);
            if (host.matches()) {
                (host.group(1).equals("host") ? hosts : removedHosts).put(host.group(3), host.group(2));
                continue;
            }
            if (!FORM.matcher(line).matches()) {
                throw new IOException(file + ":" + (i + 1)
                        + ": an access token must have 16 to 256 visible ASCII characters, and a hash the form 'sha256 ' and 64 digits 0-9 and a-f"
                        + InvisibleCharacters.findIn(line)
                                .map(it -> "; this one contains " + it + ". Remove that, or save the file as UTF-8")
                                .orElse(""));
            }
            tokens.add(line);
            hashes.add(hash(line));
        }
        hashes.removeAll(withdrawn);
        ofMetrics.removeAll(withdrawn);
        tokens.removeIf(it -> withdrawn.contains(hash(it)));
        if (hashes.isEmpty()) {
            throw new IOException(file + " contains no access token; write one on each line");
        }
        if (isOfNode) {
            requireNoTokenOfOperator(file, tokens);
        }
        return new Content(changed, List.copyOf(tokens), hashes, withdrawn, ofMetrics, hosts, removedHosts);
    }

    /** {@code holdfast init} would later remove this host without replacing the tokens that it has. */
    private static void requireNoTokenOfOperator(Path file, List<String> tokens) throws IOException {
        List<String> lines = AccessTokenLines.withComments(file);
        if (lines.contains(UNEXPOSED) && !tokenOfNodes(lines).stream().toList().containsAll(tokens)) {
            throw new IOException(file + " is from 'holdfast init' and has a token of the operator in clear text, which"
                    + " would give a removed host all permissions. Install access-tokens.hosts from the folder of init"
                    + " under this name. When the cluster runs, replace the tokens with 'holdfast init --harden'");
        }
    }

    /** {@return the SHA-256 hash of a token, in hexadecimal digits} */
    public static String hash(String token) {
        return HexFormat.of().formatHex(digest(token));
    }

    /** {@return the SHA-256 hash of a token} */
    static byte[] digest(String token) {
        return digest(token.getBytes(UTF_8));
    }

    public static byte[] digest(byte[] bytes) {
        return Hashing.sha256().hashBytes(bytes).asBytes();
    }
}
