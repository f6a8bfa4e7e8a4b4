package io.holdfast.door;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.core.model.LeaseOwner;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/** Names an owner for a client that must not learn its id, because the id can release its locks. */
public final class OwnerPseudonyms {
    private OwnerPseudonyms() {}

    /** {@return the same pseudonym as the other APIs of a node: the beginning of the SHA-256 of the id} */
    public static String of(LeaseOwner owner) {
        return switch (owner) {
            case LeaseOwner.OfSession it -> sha256(HexFormat.of().parseHex(it.toString()), 16);
            case LeaseOwner.OneShot it -> "hidden-" + sha256(it.id().getBytes(UTF_8), 6);
        };
    }

    private static String sha256(byte[] id, int shownBytes) {
        try {
            return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(id), 0, shownBytes);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java runtime has SHA-256", e);
        }
    }
}
