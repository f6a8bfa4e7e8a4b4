package io.holdfast.zookeeper.tree;

import io.holdfast.core.model.Bytes;
import io.holdfast.zookeeper.protocol.JuteReader;
import io.holdfast.zookeeper.protocol.JuteWriter;
import java.util.List;

/**
 * Tells all nodes that a session has ended or moved, so that they close the connections that it has left.
 *
 * @param connection the number of the connection that has taken or closed the session; 0 if it has expired
 */
public record SessionChange(long session, long connection, boolean isEnded) {
    /** A message with events starts with their number instead. */
    private static final int TAG = -1;

    /** {@return whether the connection with this number has lost the session} */
    public boolean displaces(long other) {
        return isEnded ? other != connection : other < connection;
    }

    static Bytes encode(List<SessionChange> changes) {
        JuteWriter out = new JuteWriter().addInt(TAG).addInt(changes.size());
        changes.forEach(it -> out.addLong(it.session).addLong(it.connection).addBoolean(it.isEnded));
        return new Bytes(out.toString());
    }

    /** {@return the changes in a message of the keyspace; none in a message with events} */
    public static List<SessionChange> decode(Bytes message) {
        JuteReader in = new JuteReader(message.latin1());
        return in.readInt() == TAG
                ? in.readList(it -> new SessionChange(it.readLong(), it.readLong(), it.readBoolean()))
                : List.of();
    }
}
