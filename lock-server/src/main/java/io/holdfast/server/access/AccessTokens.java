package io.holdfast.server.access;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.holdfast.internal.v1.AccessReport;
import io.holdfast.protocol.AccessTokenLines;
import io.holdfast.protocol.InvisibleCharacters;
import io.holdfast.server.config.Names;
import io.holdfast.v1.AccessRule;
import io.holdfast.v1.Principal;
import io.holdfast.v1.PrincipalToken;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file {@code access.tokens}, from which a cluster imports its first principals, once. Until that import, this node
 * accepts the tokens in the file directly. The file is read again when it has changed. Thread safe.
 *
 * <p>A line contains the token of an administrator in clear text, or {@code sha256 HASH} with only its hash, so that
 * the host cannot use the token itself. The line {@code principal NAME PERMISSION HASH} also gives the name of the
 * principal and its permission, which is {@code admin} or {@code none}. Files of version 0.8.0 can also contain the
 * lines {@code metrics HASH}, {@code withdrawn HASH}, {@code host ID KEY} and {@code removed ID KEY}.
 */
public final class AccessTokens {
    private static final Logger LOG = LoggerFactory.getLogger(AccessTokens.class);
    private static final Pattern FORM = Pattern.compile("[!-~]{16,256}");
    private static final Pattern HASH = Pattern.compile("(sha256|withdrawn|metrics) +([0-9a-f]{64})");
    private static final Pattern HOST = Pattern.compile("(?:host|removed) +([!-~]{1,64}) +([0-9a-f]{64})");
    private static final Pattern PRINCIPAL = Pattern.compile("principal +(\\S+) +(admin|none) +([0-9a-f]{64})");
    private static final int MAX_TOKENS = 1_000;
    private static final int ID_DIGITS = 12;
    private static final long CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Path file;

    // Both are written with this object's lock held.
    private volatile Content accepted;
    private volatile long checkedAtNanos = System.nanoTime();

    /**
     * The content of the file.
     *
     * @param tokens the tokens that the file contains in clear text
     * @param principals a principal for each valid token, by the hash of that token
     * @param withdrawn the hashes of tokens that must never work again
     * @param hostKeys the ids of present and former members by their keys
     */
    public record Content(
            FileTime changed,
            List<String> tokens,
            Map<String, Principal> principals,
            Set<String> withdrawn,
            Map<String, String> hostKeys) {
        /** {@return the hashes of the tokens that have permissions} */
        public Set<String> administrators() {
            return principals.entrySet().stream()
                    .filter(it -> it.getValue().getPermissionsCount() > 0)
                    .map(Map.Entry::getKey)
                    .collect(Collectors.toSet());
        }

        /**
         * {@return the report that imports this content} The report also withdraws the key of each listed host that is
         * no longer a member. A cluster below feature level 14 stores no keys, so it could not withdraw them when it
         * removed those members.
         *
         * @param isMember tells by its id whether a node is still a member, whose key must then stay valid
         */
        public AccessReport toImport(Predicate<String> isMember) {
            AccessReport.Builder report = AccessReport.newBuilder().addAllWithdrawn(withdrawn);
            principals.values().forEach(it -> report.addImportedPrincipals(it.toByteString()));
            tokens.forEach(it -> report.addExposedTokens(hash(it)));
            hostKeys.forEach((key, id) -> {
                if (!isMember.test(id)) {
                    report.addWithdrawn(key);
                }
            });
            return report.build();
        }
    }

    private AccessTokens(Path file) throws IOException {
        this.file = file;
        this.accepted = read(file);
    }

    /**
     * Reads a file.
     *
     * @throws IOException if the file cannot be read, contains no token, or contains an invalid one
     */
    public static AccessTokens in(Path file) throws IOException {
        return new AccessTokens(file);
    }

    /** {@return the first token in clear text, which this node sends to other nodes until the file is imported} */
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
                    accepted = read(file);
                }
            } catch (IOException e) {
                LOG.error("Cannot read the changed access tokens; the previous ones are used: {}", e.getMessage());
            }
        }
    }

    private static Content read(Path file) throws IOException {
        FileTime changed = Files.getLastModifiedTime(file);
        List<String> tokens = new ArrayList<>();
        Map<String, Principal> principals = new TreeMap<>();
        Set<String> withdrawn = new TreeSet<>();
        Map<String, String> hostKeys = new TreeMap<>();
        List<String> lines = AccessTokenLines.read(file);
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i);
            if (line.isEmpty()) {
                continue;
            }
            Matcher named = PRINCIPAL.matcher(line);
            if (named.matches() && Names.isName(named.group(1))) {
                principals.put(named.group(3), principal(named.group(1), named.group(2), named.group(3)));
                continue;
            }
            Matcher hash = HASH.matcher(line);
            if (hash.matches()) {
                switch (hash.group(1)) {
                    case "sha256" -> principals.put(hash.group(2), unnamed("admin", "admin", hash.group(2)));
                    case "metrics" -> principals.putIfAbsent(hash.group(2), unnamed("metrics", "none", hash.group(2)));
                    default -> withdrawn.add(hash.group(2));
                }
                continue;
            }
            Matcher host = HOST.matcher(line);
            if (host.matches()) {
                hostKeys.put(host.group(2), host.group(1));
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
            principals.put(hash(line), unnamed("admin", "admin", hash(line)));
        }
        principals.keySet().removeAll(withdrawn);
        tokens.removeIf(it -> withdrawn.contains(hash(it)));
        if (principals.isEmpty()) {
            throw new IOException(file + " contains no access token; write one on each line");
        }
        if (principals.size() > MAX_TOKENS) {
            throw new IOException(
                    file + " contains " + principals.size() + " access tokens; the limit is " + MAX_TOKENS);
        }
        return new Content(changed, List.copyOf(tokens), principals, withdrawn, hostKeys);
    }

    /**
     * Creates the principal for a token that has no name in the file. The name ends with the start of the token's hash.
     * A plain name such as {@code admin} would be unsafe, because a client certificate with that common name would get
     * the principal's permissions.
     */
    private static Principal unnamed(String kind, String permission, String hash) {
        return principal(kind + "-" + hash.substring(0, ID_DIGITS), permission, hash);
    }

    private static Principal principal(String name, String permission, String hash) {
        Principal.Builder principal = Principal.newBuilder()
                .setName(name)
                .addTokens(PrincipalToken.newBuilder().setSha256(ByteString.fromHex(hash)));
        if (!permission.equals("none")) {
            principal
                    .addPermissionsBuilder()
                    .setPermission(AccessRule.Permission.valueOf(permission.toUpperCase(Locale.ROOT)));
        }
        return principal.build();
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
