package io.holdfast.client.internal.credentials;

import io.holdfast.protocol.AccessTokenLines;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The first access token in a file. Reads the file again when it has changed. Thread safe. */
public final class TokenFile implements Supplier<String> {
    /** Matches every valid access token. */
    public static final Pattern FORM = Pattern.compile("[!-~]{16,4096}");

    private static final Logger LOG = LoggerFactory.getLogger(TokenFile.class);
    private static final long CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** How long after its last change a file can be incomplete. */
    private static final long MAX_WRITE_MILLIS = 10_000;

    private final Path file;

    // One thread at a time reads the file and writes the fields below. The others, such as that of renewals, do not
    // wait.
    private final AtomicBoolean isReading = new AtomicBoolean();
    private volatile String token;
    private volatile long checkedNanos = System.nanoTime();
    private FileTime changed;

    /**
     * Reads the file. It has the same format as that of the nodes: it can contain comments.
     *
     * @throws IOException if it cannot be read
     */
    public TokenFile(Path file) throws IOException {
        this.file = file;
        this.changed = Files.getLastModifiedTime(file);
        this.token = read(file).orElse("");
    }

    /** {@return the token; empty if the file contains none} */
    @Override
    public String get() {
        if (System.nanoTime() - checkedNanos > CHECK_NANOS && isReading.compareAndSet(false, true)) {
            try {
                readIfChanged();
            } finally {
                isReading.set(false);
            }
        }
        return token;
    }

    private void readIfChanged() {
        checkedNanos = System.nanoTime();
        try {
            FileTime now = Files.getLastModifiedTime(file);
            if (!now.equals(changed)) {
                // A file that is being written can be incomplete for a moment. The next check reads it again.
                Optional<String> read = read(file).filter(it -> FORM.matcher(it).matches());
                if (read.isPresent() && !canBeCut(read.get(), now)) {
                    token = read.get();
                    changed = now;
                }
            }
        } catch (IOException e) {
            LOG.warn("Cannot read {} again; the previous access token is used: {}", file, e.toString());
        }
    }

    /** {@return whether a file that has just changed ends with a token that is shorter than the previous one} */
    private boolean canBeCut(String read, FileTime changedAt) throws IOException {
        return read.length() < token.length()
                && Math.abs(System.currentTimeMillis() - changedAt.toMillis()) < MAX_WRITE_MILLIS
                && new String(Files.readAllBytes(file), StandardCharsets.ISO_8859_1).endsWith(read);
    }

    private static Optional<String> read(Path file) throws IOException {
        return AccessTokenLines.read(file).stream()
                .filter(line -> !line.isEmpty())
                .findFirst();
    }
}
