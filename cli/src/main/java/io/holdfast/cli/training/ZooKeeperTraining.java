package io.holdfast.cli.training;

import java.io.IOException;
import java.util.UUID;

/** Sends the requests of Curator's mutex: creates a sequential node, lists its siblings, watches and deletes. */
final class ZooKeeperTraining extends TrainingClient {
    private static final int DELETE = 2;
    private static final int GET_DATA = 4;
    private static final int PING = 11;
    private static final int GET_CHILDREN = 12;
    private static final int CREATE = 15;
    private static final int CREATE_CONTAINER = 19;

    private static final int EPHEMERAL_SEQUENTIAL = 3;
    private static final int CONTAINER = 4;
    private static final int NODE_EXISTS = -110;
    private static final int PING_XID = -2;
    private static final int SESSION_MILLIS = 30_000;
    private static final String OPEN_ACL = int32(1) + int32(31) + sized("world") + sized("anyone");

    private int lastXid;

    ZooKeeperTraining(int port) throws IOException {
        super(port);
    }

    @Override
    public void lockAndUnlock(String name) throws IOException {
        if (lastXid == 0) {
            // Version and last zxid, timeout, session id, password.
            send(sized("\0".repeat(12) + int32(SESSION_MILLIS) + "\0".repeat(8) + sized("\0".repeat(16))));
            read(input.readInt());
        }
        String parent = "/" + name;
        call(CREATE_CONTAINER, sized(parent) + sized("") + OPEN_ACL + int32(CONTAINER));
        String prefix = parent + "/_c_" + UUID.randomUUID() + "-lock-";
        String created = call(CREATE, sized(prefix) + sized("host") + OPEN_ACL + int32(EPHEMERAL_SEQUENTIAL));
        String node = created.substring(0, sized(prefix).length() + 10); // the sequence number has ten digits
        call(GET_CHILDREN, sized(parent) + "\0");
        call(GET_DATA, node + "\1");
        call(DELETE, node + int32(-1));
        call(PING, "");
    }

    /** {@return the reply without its header} Skips notifications. */
    private String call(int opcode, String request) throws IOException {
        int xid = opcode == PING ? PING_XID : ++lastXid;
        send(sized(int32(xid) + int32(opcode) + request));
        while (true) {
            int length = input.readInt();
            int answered = input.readInt();
            input.skipNBytes(Long.BYTES); // the zxid
            int error = input.readInt();
            String reply = read(length - 2 * Integer.BYTES - Long.BYTES);
            if (error != 0 && error != NODE_EXISTS) {
                throw new IOException("operation " + opcode + " failed with error " + error);
            }
            if (answered == xid) {
                return reply;
            }
        }
    }

    private static String sized(String bytes) {
        return int32(bytes.length()) + bytes;
    }
}
