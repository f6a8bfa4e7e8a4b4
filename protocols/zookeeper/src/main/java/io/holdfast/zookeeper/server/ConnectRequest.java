package io.holdfast.zookeeper.server;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.holdfast.zookeeper.protocol.JuteReader;
import io.holdfast.zookeeper.protocol.JuteWriter;
import io.holdfast.zookeeper.tree.SessionStep;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;

/**
 * The first frame of a connection. A new session already has its random id and password.
 *
 * @param timeoutMillis the timeout of a new session; 0 to resume one
 * @param hasReadOnlyFlag whether the frame ends with the byte that old clients neither send nor expect
 */
record ConnectRequest(long seenZxid, int timeoutMillis, long session, String password, boolean hasReadOnlyFlag) {
    private static final int PASSWORD_BYTES = 16;
    private static final SecureRandom RANDOM = new SecureRandom();

    /** Throws {@link IllegalArgumentException} if the frame is too short. */
    static ConnectRequest read(String frame, KeeperSettings settings) {
        JuteReader in = new JuteReader(frame);
        var unusedVersion = in.readInt();
        long seenZxid = in.readLong();
        int timeoutMillis = settings.timeoutMillisFor(in.readInt());
        long session = in.readLong();
        String password = in.readString();
        if (session != 0) {
            return new ConnectRequest(seenZxid, 0, session, password, in.hasMore());
        }
        byte[] random = new byte[PASSWORD_BYTES];
        RANDOM.nextBytes(random);
        // With 16 hex digits, a gate recognizes the id in the name of a node.
        long id = RANDOM.nextLong(1L << 60, Long.MAX_VALUE);
        return new ConnectRequest(seenZxid, timeoutMillis, id, new String(random, ISO_8859_1), in.hasMore());
    }

    boolean isNewSession() {
        return timeoutMillis > 0;
    }

    /** Only the hash of the password enters the log and the backups. */
    SessionStep toStep(boolean isAdmitted, boolean isSeenAfterRestore) {
        try {
            byte[] hash = MessageDigest.getInstance("SHA-256").digest(password.getBytes(ISO_8859_1));
            return new SessionStep.Handshake(
                    session, new String(hash, ISO_8859_1), timeoutMillis, seenZxid, isAdmitted, isSeenAfterRestore);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java runtime has SHA-256", e);
        }
    }

    /** {@return the reply for a session that is live or has expired} */
    JuteWriter reply(SessionStep.Result result) {
        JuteWriter out = new JuteWriter()
                .addInt(0)
                .addInt(result.timeoutMillis())
                .addLong(result.isLive() ? session : 0)
                .addString(result.isLive() ? password : "\0".repeat(PASSWORD_BYTES));
        return hasReadOnlyFlag ? out.addBoolean(false) : out;
    }
}
