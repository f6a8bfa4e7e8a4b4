package io.holdfast.cli.training;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** Locks as Curator's mutex does: creates a sequential node, waits for the one before it, and deletes its own. */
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
    private static final int NO_NODE = -101;
    private static final int NOTIFICATION_XID = -1;
    private static final int PING_XID = -2;
    private static final int SESSION_MILLIS = 30_000;
    private static final String OPEN_ACL = int32(1) + int32(31) + sized("world") + sized("anyone");
    private static final int SEQUENCE_DIGITS = 10;
    private static final Duration PING_INTERVAL = Duration.ofSeconds(1);

    /** A reply begins with its xid, a zxid and an error. */
    private static final int HEADER_BYTES = 16;

    private int lastXid;
    private boolean isNotified;
    private long pingedNanos = System.nanoTime() - PING_INTERVAL.toNanos();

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
        String create = sized(parent + "/_c_" + UUID.randomUUID() + "-lock-")
                + sized("host")
                + OPEN_ACL
                + int32(EPHEMERAL_SEQUENTIAL);
        String created = call(CREATE, create);
        while (created.isEmpty()) {
            call(CREATE_CONTAINER, sized(parent) + sized("") + OPEN_ACL + int32(CONTAINER));
            created = call(CREATE, create);
        }
        String own = textAt(created, 0);
        for (Optional<String> before = nodeBefore(parent, own); before.isPresent(); before = nodeBefore(parent, own)) {
            isNotified = false;
            boolean exists =
                    !call(GET_DATA, sized(parent + "/" + before.get()) + "\1").isEmpty();
            while (exists && !isNotified) {
                var unused = receive();
            }
        }
        call(DELETE, sized(own) + int32(-1));
        if (System.nanoTime() - pingedNanos > PING_INTERVAL.toNanos()) {
            pingedNanos = System.nanoTime();
            send(sized(int32(PING_XID) + int32(PING))); // its reply waits for a batch of renewals
        }
    }

    private Optional<String> nodeBefore(String parent, String own) throws IOException {
        String children = call(GET_CHILDREN, sized(parent) + "\0");
        List<String> names = new ArrayList<>();
        for (int at = Integer.BYTES;
                names.size() < int32At(children, 0);
                at += sized(names.getLast()).length()) {
            names.add(textAt(children, at));
        }
        return names.stream()
                .filter(it -> sequenceOf(it).compareTo(sequenceOf(own)) < 0)
                .max(Comparator.comparing(ZooKeeperTraining::sequenceOf));
    }

    private static String sequenceOf(String node) {
        return node.substring(node.length() - SEQUENCE_DIGITS);
    }

    /** {@return the reply without its header; empty if the node is missing, or exists already} */
    private String call(int opcode, String request) throws IOException {
        send(sized(int32(++lastXid) + int32(opcode) + request));
        String frame = receive();
        while (int32At(frame, 0) != lastXid) {
            frame = receive();
        }
        int error = int32At(frame, HEADER_BYTES - Integer.BYTES);
        if (error != 0 && error != NODE_EXISTS && error != NO_NODE) {
            throw new IOException("operation " + opcode + " failed with error " + error);
        }
        return frame.substring(HEADER_BYTES);
    }

    private String receive() throws IOException {
        String frame = read(input.readInt());
        isNotified |= int32At(frame, 0) == NOTIFICATION_XID;
        return frame;
    }

    private static int int32At(String bytes, int at) {
        return bytes.charAt(at) << 24 | bytes.charAt(at + 1) << 16 | bytes.charAt(at + 2) << 8 | bytes.charAt(at + 3);
    }

    private static String textAt(String bytes, int at) {
        return bytes.substring(at + Integer.BYTES, at + Integer.BYTES + int32At(bytes, at));
    }

    private static String sized(String bytes) {
        return int32(bytes.length()) + bytes;
    }
}
