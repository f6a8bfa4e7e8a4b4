package io.holdfast.zookeeper.tree;

import io.holdfast.zookeeper.protocol.JuteReader;
import io.holdfast.zookeeper.protocol.JuteWriter;

/** A handshake or a ping. It needs no permissions, so the steps of many connections can share a command. */
public sealed interface SessionStep {
    /** The most bytes of an encoded step. */
    int MAX_BYTES = 64;

    /**
     * Opens or resumes a session.
     *
     * @param session its id, > 0; random for a new one
     * @param secret the hash of its password, 32 bytes
     * @param timeoutMillis the timeout of a new session; 0 to resume one
     * @param seenZxid the greatest zxid that the client has seen
     * @param isAdmitted whether the client may use the store already. Otherwise its credentials follow the handshake
     * @param isSeenAfterRestore whether no restore has happened since the client saw that zxid. Only from feature level
     *     9 on, where reads outside the log show later zxids than the session has recorded
     */
    record Handshake(
            long session,
            String secret,
            int timeoutMillis,
            long seenZxid,
            boolean isAdmitted,
            boolean isSeenAfterRestore)
            implements SessionStep {}

    /**
     * Renews a session.
     *
     * @param connection the number that the handshake has given to the connection
     * @param ageMillis how long the ping has waited for its command, which does not extend the session
     */
    record Renewal(long session, long connection, int ageMillis) implements SessionStep {}

    /**
     * The result of a step.
     *
     * @param timeoutMillis the timeout of the session; 0 if it has expired; −1 if the step is refused
     * @param connection the number of the connection
     */
    record Result(int timeoutMillis, long connection) {
        /** The session does not exist, or has another password. */
        public static final Result EXPIRED = new Result(0, 0);

        /** The connection must be closed. The session can still exist. */
        public static final Result REFUSED = new Result(-1, 0);

        /** {@return whether the session exists and was renewed} */
        public boolean isLive() {
            return timeoutMillis > 0;
        }
    }

    /** Writes the step as it is stored in the log. */
    default void write(JuteWriter out) {
        switch (this) {
            case Handshake it ->
                out.addByte(it.isSeenAfterRestore ? 'H' : 'h')
                        .addLong(it.session)
                        .addString(it.secret)
                        .addInt(it.timeoutMillis)
                        .addLong(it.seenZxid)
                        .addBoolean(it.isAdmitted);
            case Renewal it ->
                out.addByte('r').addLong(it.session).addLong(it.connection).addInt(it.ageMillis);
        }
    }

    /** Reads what {@link #write} has written. */
    static SessionStep read(JuteReader in) {
        int tag = in.readByte();
        return switch (tag) {
            case 'h', 'H' ->
                new Handshake(
                        in.readLong(), in.readString(), in.readInt(), in.readLong(), in.readBoolean(), tag == 'H');
            case 'r' -> new Renewal(in.readLong(), in.readLong(), in.readInt());
            default -> throw new IllegalArgumentException("a step of a session has the unknown tag " + tag);
        };
    }
}
