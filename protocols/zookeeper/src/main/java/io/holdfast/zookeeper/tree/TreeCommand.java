package io.holdfast.zookeeper.tree;

import io.holdfast.core.model.Bytes;
import io.holdfast.zookeeper.protocol.JuteReader;
import io.holdfast.zookeeper.protocol.JuteWriter;
import java.util.List;

/** A command in the log. Its first byte is a tag, so a later version can add commands but must read these. */
public sealed interface TreeCommand {
    /** The tag of {@link Steps}. */
    char STEPS = 'S';

    /** The tag of {@link OfSession}. */
    char OF_SESSION = 'R';

    /** Handshakes and pings. The body of the reply has the result of each. */
    record Steps(List<SessionStep> steps) implements TreeCommand {}

    /**
     * A request of a client.
     *
     * @param connection the number that the handshake has given to the connection
     * @param number counts the commands of the connection from 0
     * @param request the opcode and the record, as the client has sent them
     */
    record OfSession(long session, long connection, long number, PathAccess access, String request)
            implements TreeCommand {}

    /** {@return the command as it is stored in the log} */
    default Bytes encode() {
        JuteWriter out = new JuteWriter();
        switch (this) {
            case Steps it -> {
                out.addByte(STEPS).addInt(it.steps.size());
                it.steps.forEach(step -> step.write(out));
            }
            case OfSession it -> {
                it.access.write(out.addByte(OF_SESSION)
                        .addLong(it.session)
                        .addLong(it.connection)
                        .addLong(it.number));
                out.addRaw(it.request);
            }
        }
        return new Bytes(out.toString());
    }

    /** Reads what {@link #encode} has written, or throws {@link IllegalArgumentException}. */
    static TreeCommand decode(Bytes command) {
        JuteReader in = new JuteReader(command.latin1());
        int tag = in.readByte();
        return switch (tag) {
            case STEPS -> new Steps(in.readList(SessionStep::read));
            case OF_SESSION ->
                new OfSession(in.readLong(), in.readLong(), in.readLong(), PathAccess.read(in), in.readRest());
            default -> throw new IllegalArgumentException("a command has the unknown tag " + tag);
        };
    }
}
