package io.holdfast.zookeeper.tree;

import io.holdfast.core.model.Bytes;
import io.holdfast.zookeeper.protocol.JuteReader;
import io.holdfast.zookeeper.protocol.JuteWriter;
import io.holdfast.zookeeper.protocol.KeeperError;
import java.util.List;

/**
 * The reply to a {@link TreeCommand}.
 *
 * @param zxid for the header of the client's reply
 * @param error for the same header
 * @param isDenied whether the request, or a part of a multi, has failed for lack of a permission
 * @param body the record after the header
 */
public record TreeReply(Status status, long zxid, int error, boolean isDenied, String body) {
    /** The reply to a command that the node or the tree has not executed. */
    public static final TreeReply REFUSED = new TreeReply(Status.REFUSED, 0, KeeperError.OK, false, "");

    static final TreeReply OTHER_CALLER = new TreeReply(Status.OTHER_CALLER, 0, KeeperError.AUTH_FAILED, true, "");

    /** What happened to the command. The connection must be closed unless it was executed. */
    public enum Status {
        EXECUTED('x'),
        /** The session has ended or moved, an earlier command is missing, or the node has refused the command. */
        REFUSED('r'),
        /** The session belongs to another principal. */
        OTHER_CALLER('o');

        private final char tag;

        Status(char tag) {
            this.tag = tag;
        }
    }

    static TreeReply of(long zxid, List<SessionStep.Result> results) {
        JuteWriter out = new JuteWriter().addInt(results.size());
        results.forEach(it -> out.addInt(it.timeoutMillis()).addLong(it.connection()));
        return new TreeReply(Status.EXECUTED, zxid, KeeperError.OK, false, out.toString());
    }

    /** {@return the results of {@link TreeCommand.Steps} that were executed} */
    public List<SessionStep.Result> results() {
        return new JuteReader(body).readList(in -> new SessionStep.Result(in.readInt(), in.readLong()));
    }

    /** {@return the reply as the node passes it on} */
    public Bytes encode() {
        return new Bytes(new JuteWriter()
                .addByte(status.tag)
                .addLong(zxid)
                .addInt(error)
                .addBoolean(isDenied)
                .addRaw(body)
                .toString());
    }

    /** Reads what {@link #encode} has written. */
    public static TreeReply decode(Bytes reply) {
        JuteReader in = new JuteReader(reply.latin1());
        int tag = in.readByte();
        for (Status status : Status.values()) {
            if (status.tag == tag) {
                return new TreeReply(status, in.readLong(), in.readInt(), in.readBoolean(), in.readRest());
            }
        }
        return REFUSED;
    }
}
