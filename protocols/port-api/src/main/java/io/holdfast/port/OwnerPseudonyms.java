package io.holdfast.port;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.core.model.LeaseOwner;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.HexFormat;

/** Names an owner for a client that must not learn its id, because the id can release its locks. */
public final class OwnerPseudonyms {
    private static final int SESSION_BYTES = 16;
    private static final int OWNER_BYTES = 6;

    private OwnerPseudonyms() {}

    /** {@return the pseudonym that all APIs of a node show: the beginning of the SHA-256 of the id} */
    public static String of(LeaseOwner owner) {
        return switch (owner) {
            case LeaseOwner.OfSession it ->
                HexFormat.of().formatHex(ofSession(HexFormat.of().parseHex(it.toString())));
            case LeaseOwner.OneShot it -> ofOwnerId(it.id());
        };
    }

    /** {@return the pseudonym of a session, which has the length of a session id} */
    public static byte[] ofSession(byte[] id) {
        return sha256(id, SESSION_BYTES);
    }

    /** {@return the pseudonym of an owner without a session} */
    public static String ofOwnerId(String id) {
        return "hidden-" + HexFormat.of().formatHex(sha256(id.getBytes(UTF_8), OWNER_BYTES));
    }

    private static byte[] sha256(byte[] id, int shownBytes) {
        try {
            return Arrays.copyOf(MessageDigest.getInstance("SHA-256").digest(id), shownBytes);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java runtime has SHA-256", e);
        }
    }
}
