package io.holdfast.zookeeper.tree;

import io.holdfast.zookeeper.protocol.JuteReader;
import io.holdfast.zookeeper.protocol.JuteWriter;

/** The session of a ZooKeeper client. {@link TreeSessions} has its rules, and is the only class that changes it. */
final class TreeSession {
    private static final int FORMAT = 1;

    final long id;

    /** The hash of its password; empty if an operator has revoked the session. */
    String secret;

    final int timeoutMillis;

    /** The name of the only caller that can use it; empty until a caller with credentials has used it. */
    String caller = "";

    /** Whether a client that may use the store has opened or used it. */
    boolean isAdmitted;

    /** The lease time of its start, or of its last renewal by a client that may use it. */
    long renewedNanos;

    long deadlineNanos;

    /** The number of its handshakes. Each gives its number to its connection. */
    long handshakes = 1;

    /** The number of the only connection whose commands are executed. */
    long connection = 1;

    /** The number of the next command of that connection. */
    long nextCommand;

    /** The zxid of its last reply. */
    long zxid;

    /** The number of requests that it has made in the lock table. */
    long claims;

    TreeSession(long id, String secret, int timeoutMillis) {
        this.id = id;
        this.secret = secret;
        this.timeoutMillis = timeoutMillis;
    }

    long timeoutNanos() {
        return timeoutMillis * 1_000_000L;
    }

    /** {@return the content of its snapshot record} */
    String encode() {
        return new JuteWriter()
                .addByte(FORMAT)
                .addString(secret)
                .addInt(timeoutMillis)
                .addString(caller)
                .addBoolean(isAdmitted)
                .addLong(renewedNanos)
                .addLong(deadlineNanos)
                .addLong(handshakes)
                .addLong(connection)
                .addLong(nextCommand)
                .addLong(zxid)
                .addLong(claims)
                .toString();
    }

    static TreeSession decode(long id, String record) {
        JuteReader in = new JuteReader(record);
        int format = in.readByte();
        if (format != FORMAT) {
            throw new IllegalArgumentException("a session has format " + format + "; this version knows " + FORMAT);
        }
        TreeSession session = new TreeSession(id, in.readString(), in.readInt());
        session.caller = in.readString();
        session.isAdmitted = in.readBoolean();
        session.renewedNanos = in.readLong();
        session.deadlineNanos = in.readLong();
        session.handshakes = in.readLong();
        session.connection = in.readLong();
        session.nextCommand = in.readLong();
        session.zxid = in.readLong();
        session.claims = in.readLong();
        return session;
    }
}
