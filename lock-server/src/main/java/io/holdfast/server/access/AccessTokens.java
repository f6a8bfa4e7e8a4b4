package io.holdfast.server.access;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.protocol.AccessTokenLines;
import io.holdfast.protocol.InvisibleCharacters;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The access tokens in a file, one on each line. Reads the file again when it has changed. Thread safe. */
public final class AccessTokens {
    private static final Logger LOG = LoggerFactory.getLogger(AccessTokens.class);
    private static final Pattern FORM = Pattern.compile("[!-~]{16,256}");
    private static final long CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Path file;

    // Both are written with this object's lock held.
    private volatile Accepted accepted;
    private volatile long checkedAtNanos = System.nanoTime();

    /** The content of the file. */
    private record Accepted(FileTime changed, String first, List<byte[]> digests) {}

    private AccessTokens(Path file, Accepted accepted) {
        this.file = file;
        this.accepted = accepted;
    }

    /**
     * Reads a file.
     *
     * @throws IOException if the file cannot be read, contains no token, or contains an invalid one
     */
    public static AccessTokens in(Path file) throws IOException {
        return new AccessTokens(file, read(file));
    }

    /** Takes the same time for each token, so that the time reveals nothing. */
    boolean accepts(String token) {
        readIfChanged();
        byte[] digest = digest(token);
        boolean isKnown = false;
        for (byte[] known : accepted.digests()) {
            isKnown |= MessageDigest.isEqual(known, digest);
        }
        return isKnown;
    }

    /** {@return the first token, which this node sends to the others} */
    String own() {
        readIfChanged();
        return accepted.first();
    }

    /** {@return an object that is another one after each change of the file} */
    Object content() {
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
                    LOG.info(
                            "{} access tokens are valid now, according to {}",
                            accepted.digests().size(),
                            file);
                }
            } catch (IOException e) {
                LOG.error("Cannot read the changed access tokens; the previous ones stay valid: {}", e.getMessage());
            }
        }
    }

    private static Accepted read(Path file) throws IOException {
        FileTime changed = Files.getLastModifiedTime(file);
        List<String> tokens = new ArrayList<>();
        List<String> lines = AccessTokenLines.read(file);
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i);
            if (line.isEmpty()) {
                continue;
            }
            if (!FORM.matcher(line).matches()) {
                throw new IOException(file + ":" + (i + 1)
                        + ": an access token must have 16 to 256 visible ASCII characters"
                        + InvisibleCharacters.findIn(line)
                                .map(it -> "; this one contains " + it)
                                .orElse(""));
            }
            tokens.add(line);
        }
        if (tokens.isEmpty()) {
            throw new IOException(file + " contains no access token; write one on each line");
        }
        return new Accepted(
                changed,
                tokens.get(0),
                tokens.stream().map(AccessTokens::digest).toList());
    }

    /** {@return the SHA-256 hash of a token} */
    static byte[] digest(String token) {
        return digest(token.getBytes(UTF_8));
    }

    public static byte[] digest(byte[] bytes) {
        try {
            return MessageDigest.getInstance("SHA-256").digest(bytes);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JVM has SHA-256", e);
        }
    }
}
