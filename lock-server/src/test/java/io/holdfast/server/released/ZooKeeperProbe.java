package io.holdfast.server.released;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.server.config.HostPort;
import io.holdfast.zookeeper.protocol.JuteReader;
import io.holdfast.zookeeper.protocol.JuteWriter;
import io.holdfast.zookeeper.protocol.KeeperError;
import io.holdfast.zookeeper.protocol.OpCode;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/** Fills and lists the tree of a node. Each part has a session, which is renewed whenever its nodes are listed. */
final class ZooKeeperProbe {
    private static final String SESSION = "zookeeper session ";
    private static final int LONGEST_TIMEOUT_MILLIS = 40_000;
    private static final int PERSISTENT = 0;
    private static final int EPHEMERAL = 1;
    private static final int EPHEMERAL_SEQUENTIAL = 3;
    private static final int CONTAINER = 4;

    private final HostPort address;

    /** For each part, a line with its name, and the id and password of its session. */
    private final List<String> sessions = new ArrayList<>();

    ZooKeeperProbe(String address) {
        this.address = HostPort.parse(address).orElseThrow();
    }

    /** Takes over the sessions in the content that another probe has listed. */
    void useSessionsOf(List<String> content) {
        content.stream().filter(line -> line.startsWith(SESSION)).forEach(sessions::add);
    }

    /** Stores each kind of record. Another protocol must hold {@code zk-queue} and {@code zk-plain}. */
    void fill(String part) throws IOException {
        try (Connection session = new Connection(0, "\0".repeat(16))) {
            sessions.add(SESSION + part + " " + session.id + " " + hex(session.password));
            String parent = "/shop/" + part;
            if (sessions.size() == 1) {
                session.create("/shop", PERSISTENT, KeeperError.OK);
            }
            session.create(parent, PERSISTENT, KeeperError.OK);
            session.create(parent + "/zk-data", PERSISTENT, KeeperError.OK);
            session.call(
                    OpCode.SET_DATA,
                    new JuteWriter()
                            .addString(parent + "/zk-data")
                            .addString("\0\u00ff")
                            .addInt(0),
                    KeeperError.OK);
            session.create(parent + "/zk-ephemeral", EPHEMERAL, KeeperError.OK);
            session.create(parent + "/zk-shared", CONTAINER, KeeperError.OK);
            session.create(parent + "/zk-shared/a-__READ__", EPHEMERAL_SEQUENTIAL, KeeperError.OK);
            session.create(parent + "/zk-shared/b-__WRIT__", EPHEMERAL_SEQUENTIAL, KeeperError.OK);
            session.create(parent + "/zk-queue", CONTAINER, KeeperError.OK);
            session.create(parent + "/zk-queue/lock-", EPHEMERAL_SEQUENTIAL, KeeperError.OK);
            session.create(parent + "/zk-plain", EPHEMERAL, KeeperError.NODE_EXISTS);
        }
    }

    /** {@return the sessions, and each node with its data and its stat} Fails if a session has ended. */
    List<String> content() throws IOException {
        List<String> lines = new ArrayList<>(sessions);
        for (String line : sessions) {
            String[] words = line.substring(SESSION.length()).split(" ", -1);
            String password = new String(HexFormat.of().parseHex(words[2]), ISO_8859_1);
            try (Connection session = new Connection(Long.parseLong(words[1]), password)) {
                list(session, "/shop/" + words[0], lines);
            }
        }
        return lines;
    }

    private static void list(Connection session, String path, List<String> lines) throws IOException {
        JuteReader node = session.read(OpCode.GET_DATA, path);
        String data = node.readString();
        lines.add((data.startsWith("holdfast:") ? "gate of zookeeper " : "zookeeper node ") + path + " = " + hex(data)
                + " " + hex(node.readRest()));
        for (String child : session.read(OpCode.GET_CHILDREN, path).readList(JuteReader::readString)) {
            list(session, path + "/" + child, lines);
        }
    }

    private static String hex(String bytes) {
        return HexFormat.of().formatHex(bytes.getBytes(ISO_8859_1));
    }

    /** Opens or resumes a session of the principal {@code shop}. Closing it keeps the session. */
    private final class Connection implements AutoCloseable {
        private static final int AUTH_XID = -4;

        private final Socket socket = new Socket(address.host(), address.port());
        final long id;
        final String password;
        private int lastXid;

        Connection(long wantedId, String knownPassword) throws IOException {
            socket.setSoTimeout((int) NodeProbe.TIMEOUT.toMillis());
            JuteReader reply = exchange(new JuteWriter()
                    .addInt(0)
                    .addLong(0)
                    .addInt(LONGEST_TIMEOUT_MILLIS)
                    .addLong(wantedId)
                    .addString(knownPassword)
                    .addBoolean(false));
            assertThat(List.of(reply.readInt(), reply.readInt()))
                    .as("version and timeout of session %d", wantedId)
                    .containsExactly(0, LONGEST_TIMEOUT_MILLIS);
            id = reply.readLong();
            password = reply.readString();
            call(
                    OpCode.AUTH,
                    new JuteWriter().addInt(0).addString("digest").addString("shop:" + NodeProbe.SHOP_TOKEN),
                    KeeperError.OK);
        }

        void create(String path, int flags, int expectedError) throws IOException {
            JuteWriter node = new JuteWriter()
                    .addString(path)
                    .addString(path.equals("/shop") ? "" : "data")
                    .addInt(1);
            call(
                    OpCode.CREATE,
                    node.addInt(31).addString("world").addString("anyone").addInt(flags),
                    expectedError);
        }

        JuteReader read(int opCode, String path) throws IOException {
            return call(opCode, new JuteWriter().addString(path).addBoolean(false), KeeperError.OK);
        }

        JuteReader call(int opCode, JuteWriter record, int expectedError) throws IOException {
            int xid = opCode == OpCode.AUTH ? AUTH_XID : ++lastXid;
            JuteReader reply =
                    exchange(new JuteWriter().addInt(xid).addInt(opCode).addRaw(record.toString()));
            assertThat(reply.readInt()).isEqualTo(xid);
            long unusedZxid = reply.readLong();
            assertThat(reply.readInt()).as("error of request %d", xid).isEqualTo(expectedError);
            return reply;
        }

        private JuteReader exchange(JuteWriter frame) throws IOException {
            socket.getOutputStream()
                    .write(new JuteWriter()
                            .addString(frame.toString())
                            .toString()
                            .getBytes(ISO_8859_1));
            DataInputStream input = new DataInputStream(socket.getInputStream());
            return new JuteReader(new String(input.readNBytes(input.readInt()), ISO_8859_1));
        }

        @Override
        public void close() throws IOException {
            socket.close();
        }
    }
}
