package io.holdfast.client.internal.protocol;

import com.google.protobuf.ByteString;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.Mode;
import io.holdfast.client.Owner;
import io.holdfast.client.Terms;
import io.holdfast.v1.Lock;
import io.holdfast.v1.RenewRequest;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.OptionalLong;

/** Checks and converts the values that requests contain. */
public final class RequestFields {
    /** Bytes in the id of a request or session. */
    public static final int ID_BYTES = 16;

    private static final SecureRandom RANDOM = new SecureRandom();

    private RequestFields() {}

    /**
     * Returns the text if it can be encoded as UTF-8. Protobuf would replace an unpaired surrogate with a question
     * mark.
     */
    public static String text(String field, String value) {
        for (int i = 0; i < value.length(); i++) {
            char c = value.charAt(i);
            if (Character.isHighSurrogate(c)
                    && i + 1 < value.length()
                    && Character.isLowSurrogate(value.charAt(i + 1))) {
                i++;
            } else if (Character.isSurrogate(c)) {
                throw new HoldfastException.InvalidArgument(
                        field, field + " has an unpaired surrogate at " + i + "; it must be UTF-8");
            }
        }
        return value;
    }

    /** Converts an id from 32 hexadecimal digits. */
    public static ByteString id(String field, String hex) {
        try {
            if (hex.length() == 2 * ID_BYTES) {
                return ByteString.copyFrom(HexFormat.of().parseHex(hex));
            }
        } catch (IllegalArgumentException e) {
            // reported below
        }
        String shown = hex.length() <= 64 ? hex : hex.substring(0, 64) + "…";
        throw new HoldfastException.InvalidArgument(
                field, field + " is \"" + shown + "\"; it must be 32 hexadecimal digits");
    }

    public static ByteString randomId() {
        byte[] id = new byte[ID_BYTES];
        RANDOM.nextBytes(id);
        return ByteString.copyFrom(id);
    }

    public static io.holdfast.v1.Owner owner(Owner owner) {
        io.holdfast.v1.Owner.Builder message = io.holdfast.v1.Owner.newBuilder();
        if (owner instanceof Owner.Session session) {
            message.setSessionId(id("session", session.id()));
        } else if (owner instanceof Owner.OneShot one) {
            message.setId(text("owner", one.id()));
        }
        return message.build();
    }

    public static io.holdfast.v1.Terms terms(Terms terms) {
        io.holdfast.v1.Terms.Builder message = io.holdfast.v1.Terms.newBuilder()
                .setValue(text("value", terms.value()))
                .setLockDelayMs(terms.lockDelay().toMillis());
        if (terms.mode() instanceof Mode.Permits some) {
            message.setMode(Lock.Mode.SEMAPHORE).setPermits(some.permits()).setCapacity(some.capacity());
        } else if (terms.mode() instanceof Mode.Shared) {
            message.setMode(Lock.Mode.SHARED);
        }
        return message.build();
    }

    /**
     * Creates the request that renews the lease of a lock.
     *
     * @param ttlMillis the new TTL; 0 to keep the present one
     */
    public static RenewRequest renewal(String name, String ownerId, OptionalLong token, long ttlMillis) {
        return RenewRequest.newBuilder()
                .setName(text("name", name))
                .setOwnerId(text("owner", ownerId))
                .setToken(token.orElse(0))
                .setTtlMs(ttlMillis)
                .build();
    }
}
