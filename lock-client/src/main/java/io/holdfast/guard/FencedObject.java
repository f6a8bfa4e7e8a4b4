package io.holdfast.guard;

import java.io.IOException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;

/**
 * An object in a store like S3 that refuses writes with stale tokens. The newest token is in the object's metadata. A
 * write reads it, then replaces the object on the condition that its ETag has not changed. Needs a store with
 * conditional writes ({@code If-Match}, {@code If-None-Match}). Thread safe if the store is.
 *
 * <pre>{@code
 * FencedObject video = FencedObject.of(store, "renders/17.mp4");
 * video.write(lock.token(), bytes).orElseThrow();
 * }</pre>
 *
 * <p><b>Each version needs an ETag of its own.</b> Many stores compute the ETag from the content, Amazon S3 too unless
 * the object is encrypted with SSE-KMS or SSE-C. If a content comes back there, its ETag comes back, and the store
 * would accept a late write that waited since then. So {@link #write} fails if the content is that of a version of an
 * earlier grant. Write the token into the content to make it unique.
 *
 * <p>A deleted object loses its token. Replace it by an empty object instead.
 */
public final class FencedObject {
    /** How often the store may refuse to replace a version that is still there. */
    private static final int MOST_REFUSALS = 8;

    private static final int FIRST_PAUSE_MILLIS = 10;

    private final ObjectStore store;
    private final String key;
    private final WritesPerGrant writes;

    /**
     * An object with a policy for repeated tokens.
     *
     * @param store where the object is
     * @param key its name there
     * @param writes whether a token may write once or many times
     */
    public FencedObject(ObjectStore store, String key, WritesPerGrant writes) {
        this.store = store;
        this.key = key;
        this.writes = writes;
    }

    /**
     * An object to which a token may write many times.
     *
     * @param store where the object is
     * @param key its name there
     * @return the object; nothing is sent yet
     */
    public static FencedObject of(ObjectStore store, String key) {
        return new FencedObject(store, key, WritesPerGrant.MANY);
    }

    /** The two operations that a store must have. Implement them with your SDK, or use {@link HttpObjectStore}. */
    public interface ObjectStore {
        /**
         * Reads the metadata of an object.
         *
         * @param key its name
         * @return its version; empty if there is no such object
         * @throws IOException if the store does not answer, or answers with an error
         */
        Optional<Version> look(String key) throws IOException;

        /**
         * Writes an object, with the token in its metadata, if the object has not changed.
         *
         * @param key its name
         * @param before the version to replace, for {@code If-Match}; empty if there was no object, for
         *     {@code If-None-Match: *}
         * @param token for the metadata
         * @param content the whole object
         * @return false if the object has changed (status 409 or 412)
         * @throws IOException if the store does not answer, or answers with an error; the object may have been written
         *     then
         */
        boolean replace(String key, Optional<Version> before, long token, byte[] content) throws IOException;
    }

    /**
     * A version of an object.
     *
     * @param etag as the store sends it
     * @param token the one in the metadata; 0 if there is none
     * @param earlier the versions before this one, as far as the metadata has them
     */
    public record Version(String etag, long token, List<Version> earlier) {
        /** Copies the list. */
        public Version {
            earlier = List.copyOf(earlier);
        }

        /**
         * A version whose metadata does not have the earlier ones.
         *
         * @param etag as the store sends it
         * @param token the one in the metadata; 0 if there is none
         */
        public Version(String etag, long token) {
            this(etag, token, List.of());
        }
    }

    /**
     * Writes the object, unless the token is stale.
     *
     * @param token of the grant under which to write
     * @param content the whole object
     * @return that the write was done
     * @throws StaleTokenException if the token is stale
     * @throws IllegalArgumentException if the token is below 1
     * @throws IOException if the store fails, has only weak ETags, or would give the content the ETag of an earlier
     *     version. If the store did not answer, the object may have been written; then write again: a content that is
     *     there already is accepted under {@link WritesPerGrant#MANY}, and stale under {@link WritesPerGrant#ONE}
     */
    public WriteResult write(long token, byte[] content) throws IOException {
        return write(FencingHold.unchecked(token), content);
    }

    /**
     * Writes the object, unless the lock is known to have ended or its token is stale.
     *
     * @param hold the lock. If it is lost or released, its {@link FencingHold#check} throws an exception
     * @param content the whole object
     * @return that the write was done
     * @throws StaleTokenException if the token is stale
     * @throws IOException as {@link #write(long, byte[])}
     */
    public WriteResult write(FencingHold hold, byte[] content) throws IOException {
        long token = Tokens.of(hold);
        String etag = '"' + md5(content) + '"';
        Optional<Version> refused = Optional.empty();
        int refusals = 0;
        while (true) {
            Optional<Version> present = store.look(key);
            long newest = present.map(Version::token).orElse(0L);
            boolean isThere = newest == token && present.map(Version::etag).equals(Optional.of(etag));
            // After a refusal, an SDK may have sent the write twice: the first one was done, its reply was lost.
            if (isThere && (refusals > 0 || writes.accepts(newest, token))) {
                return WriteResult.ACCEPTED;
            }
            if (!writes.accepts(newest, token)) {
                throw new StaleTokenException(key, token, newest);
            }
            if (present.isPresent()) {
                requireNewEtag(present.get(), token, etag);
            }
            hold.check();
            if (store.replace(key, present, token, content)) {
                return WriteResult.ACCEPTED;
            }
            refusals = refusals > 0 && refused.equals(present) ? refusals + 1 : 1;
            refused = present;
            if (refusals == MOST_REFUSALS) {
                throw new IOException(key + " was not written: the store refused " + refusals
                        + " times to replace a version that had not changed; it must support If-Match and"
                        + " If-None-Match");
            }
            pause(refusals);
        }
    }

    /** A late writer has seen a version with an older token than ours. Its condition must not become true again. */
    private void requireNewEtag(Version present, long token, String etag) throws IOException {
        if (present.etag().startsWith("W/")) {
            throw new IOException(key + " was not written: its ETag " + present.etag()
                    + " is weak, and If-Match needs a strong one; use a store with strong ETags");
        }
        if (Stream.concat(Stream.of(present), present.earlier().stream())
                .anyMatch(it -> it.token() < token && it.etag().equals(etag))) {
            throw new IOException(
                    key + " was not written: an earlier version had the same content and the same ETag, so the store"
                            + " could not refuse a late write of an older token; make the content unique, for example by"
                            + " writing the token into it");
        }
    }

    /** Another writer was faster, or the store is busy. */
    private static void pause(int refusals) throws IOException {
        try {
            Thread.sleep(ThreadLocalRandom.current().nextInt(FIRST_PAUSE_MILLIS << refusals));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted before the object was written", e);
        }
    }

    private static String md5(byte[] content) {
        try {
            return HexFormat.of().formatHex(MessageDigest.getInstance("MD5").digest(content));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("each JDK has MD5", e);
        }
    }
}
