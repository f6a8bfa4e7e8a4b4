package io.holdfast.statemachine.ratis.identity;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Distinguishes a cluster from all others, including clusters with the same name, and the cluster whose backup it was
 * restored from.
 *
 * <p>The last 16 digits of the id are the cluster's <em>identity</em>, which a restore keeps. Because the identity is
 * part of the id, it needs no field of its own: each data folder and each message that has the id also has the
 * identity, whichever version wrote it.
 *
 * @param value 32 hexadecimal digits
 * @param index log index of the entry from which the id was made, or of the restored state
 * @param isRestored whether a restore made the id. If so, the id existed before the cluster's first log entry
 * @param sourceIndex the log index that the restored state had in the earlier cluster. A host with a later index has
 *     changes that this cluster lacks. It is 0 without a restore, and after a restore below feature level 14
 */
public record ClusterId(String value, long index, boolean isRestored, long sourceIndex) {
    private static final int BYTES = 16;
    private static final int IDENTITY_START = 16;
    private static final Pattern TEXT =
            Pattern.compile("([0-9a-f]{32}) (entry|restore) ([0-9]{1,18})(?: from ([1-9][0-9]{0,17}))?");

    /**
     * Makes the id from a log entry, so that Raft decides on it. Each entry contains a random number of the leader.
     *
     * @param index log index of the entry
     * @param entry its bytes
     */
    public static ClusterId ofEntry(long index, byte[] entry) {
        return new ClusterId(hash(index, entry), index, false, 0);
    }

    /**
     * Makes the id of a restored cluster.
     *
     * @param index log index of the restored state
     * @param sourceIndex its log index in the earlier cluster
     * @param seed random bytes
     */
    public static ClusterId ofRestore(long index, long sourceIndex, byte[] seed) {
        return new ClusterId(hash(index, seed), index, true, sourceIndex);
    }

    /** {@return the 16 digits that this cluster shares with the clusters that are restored from its backups} */
    public String identity() {
        return value.substring(IDENTITY_START);
    }

    /**
     * {@return whether another member's id shows that a later restore has replaced this cluster} A later restore is
     * recognized by its higher log index.
     *
     * @param hasSameName whether that member is known to have the same cluster name. If so, the identities need not
     *     match, because each restore of a backup without an identity generates a new one
     */
    public boolean isReplacedBy(ClusterId other, boolean hasSameName) {
        return other.isRestored
                && other.index > index
                && (hasSameName || other.identity().equals(identity()));
    }

    /** {@return this id with the identity of another cluster} */
    public ClusterId withIdentity(String identity) {
        return new ClusterId(value.substring(0, IDENTITY_START) + identity, index, isRestored, sourceIndex);
    }

    private static String hash(long index, byte[] bytes) {
        try {
            MessageDigest sha = MessageDigest.getInstance("SHA-256");
            sha.update(ByteBuffer.allocate(Long.BYTES).putLong(index).array());
            return HexFormat.of().formatHex(sha.digest(bytes), 0, BYTES);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JDK has SHA-256", e);
        }
    }

    /** {@return the id in a result of {@link #text}; empty if the text is something else} */
    public static Optional<ClusterId> parse(String text) {
        Matcher parts = TEXT.matcher(text);
        return parts.matches()
                ? Optional.of(new ClusterId(
                        parts.group(1),
                        Long.parseLong(parts.group(3)),
                        parts.group(2).equals("restore"),
                        parts.group(4) == null ? 0 : Long.parseLong(parts.group(4))))
                : Optional.empty();
    }

    /** {@return the form in the data folder and in messages between nodes} */
    public String text() {
        return value
                + (isRestored ? " restore " : " entry ")
                + index
                + (sourceIndex == 0 ? "" : " from " + sourceIndex);
    }
}
