package io.holdfast.zookeeper.server;

import static io.holdfast.support.client.JuteFrames.frame;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.apache.jute.BinaryInputArchive;
import org.apache.jute.Record;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.MultiOperationRecord;
import org.apache.zookeeper.MultiResponse;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.OpResult;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooDefs.OpCode;
import org.apache.zookeeper.data.Stat;
import org.apache.zookeeper.proto.AuthPacket;
import org.apache.zookeeper.proto.ConnectRequest;
import org.apache.zookeeper.proto.ConnectResponse;
import org.apache.zookeeper.proto.CreateRequest;
import org.apache.zookeeper.proto.CreateResponse;
import org.apache.zookeeper.proto.DeleteRequest;
import org.apache.zookeeper.proto.ExistsRequest;
import org.apache.zookeeper.proto.ExistsResponse;
import org.apache.zookeeper.proto.GetChildrenRequest;
import org.apache.zookeeper.proto.GetChildrenResponse;
import org.apache.zookeeper.proto.GetDataRequest;
import org.apache.zookeeper.proto.GetDataResponse;
import org.apache.zookeeper.proto.RequestHeader;
import org.apache.zookeeper.proto.SetDataRequest;
import org.apache.zookeeper.proto.WatcherEvent;
import org.jspecify.annotations.Nullable;

/** A client that shows each frame. It encodes and decodes with ZooKeeper's own records. */
final class WireClient {
    static final int TIMEOUT_MILLIS = 30_000;

    /** The notifications that have arrived, such as {@code NodeDeleted /a}. */
    final List<String> events = new ArrayList<>();

    final ConnectResponse session = new ConnectResponse();
    long lastZxid;

    private final Wire wire;
    private int xid;

    /** A connection. */
    interface Wire {
        void write(byte[] bytes) throws IOException;

        /** {@return the next frame without its length; null if none comes} */
        byte @Nullable [] read() throws IOException;

        boolean isOpen();

        void close() throws IOException;
    }

    record Reply(int xid, long zxid, int error, ByteBuffer body) {
        <R extends Record> R as(R record) {
            assertThat(error).as("the error of the reply").isZero();
            return decode(record, body);
        }
    }

    WireClient(Wire wire) {
        this.wire = wire;
    }

    /** {@return a connection to a node in memory} */
    static Wire wire(MemoryNode node) {
        return wire(node, node.connect());
    }

    static Wire wire(MemoryNode node, EmbeddedChannel channel) {
        ByteBuf received = Unpooled.buffer();
        return new Wire() {
            @Override
            public void write(byte[] bytes) {
                if (channel.isOpen()) {
                    channel.writeInbound(Unpooled.wrappedBuffer(bytes));
                }
                node.settle();
            }

            @Override
            public byte @Nullable [] read() {
                node.settle();
                for (ByteBuf next = channel.readOutbound(); next != null; next = channel.readOutbound()) {
                    received.discardSomeReadBytes().writeBytes(next);
                    next.release();
                }
                if (!received.isReadable()) {
                    return null;
                }
                byte[] frame = new byte[received.readInt()];
                received.readBytes(frame);
                return frame;
            }

            @Override
            public boolean isOpen() {
                node.settle();
                return channel.isOpen();
            }

            @Override
            public void close() {
                var unused = channel.close();
                node.settle();
            }
        };
    }

    /** {@return a client with a new session} */
    static WireClient of(MemoryNode node) {
        return new WireClient(wire(node)).open(node);
    }

    WireClient open(MemoryNode node) {
        sendHandshake(0, new byte[16], 0);
        if (!node.callers.isEmpty()) {
            node.pass(SessionBatches.INTERVAL);
        }
        assertThat(receiveHandshake()).as("has a session").isTrue();
        return this;
    }

    /** {@return another connection that has asked for this session} */
    WireClient resume(MemoryNode node) {
        WireClient next = new WireClient(wire(node));
        next.lastZxid = lastZxid;
        next.sendHandshake(session.getSessionId(), session.getPasswd(), lastZxid);
        if (!node.callers.isEmpty()) {
            node.pass(SessionBatches.INTERVAL);
        }
        var unused = next.receiveHandshake();
        return next;
    }

    void sendHandshake(long id, byte[] password, long seenZxid) {
        write(frame(new ConnectRequest(0, seenZxid, TIMEOUT_MILLIS, id, password, false)));
    }

    /** {@return whether a reply has arrived and names a session} */
    boolean receiveHandshake() {
        session.setTimeOut(-1);
        return read().map(frame -> decode(session, frame).getTimeOut() > 0).orElse(false);
    }

    private static <R extends Record> R decode(R record, ByteBuffer body) {
        byte[] bytes = new byte[body.remaining()];
        body.get(body.position(), bytes);
        ByteArrayInputStream in = new ByteArrayInputStream(bytes);
        try {
            record.deserialize(BinaryInputArchive.getArchive(in), "record");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        assertThat(in.available()).as("bytes after the record").isZero();
        return record;
    }

    void write(byte[] bytes) {
        try {
            wire.write(bytes);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Optional<ByteBuffer> read() {
        try {
            return Optional.ofNullable(wire.read()).map(ByteBuffer::wrap);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    boolean isOpen() {
        return wire.isOpen();
    }

    void disconnect() {
        try {
            wire.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void send(int opCode, Record... body) {
        List<Record> all = new ArrayList<>(List.of(body));
        all.addFirst(new RequestHeader(opCode == OpCode.ping ? -2 : opCode == OpCode.auth ? -4 : ++xid, opCode));
        write(frame(all.toArray(Record[]::new)));
    }

    /** {@return the next reply} Adds the notifications before it to {@link #events}. */
    Optional<Reply> receive() {
        while (true) {
            Optional<Reply> next = read().map(it -> new Reply(it.getInt(), it.getLong(), it.getInt(), it));
            if (next.isEmpty() || next.get().xid != -1) {
                next.filter(it -> it.xid > 0).ifPresent(it -> lastZxid = Math.max(lastZxid, it.zxid));
                return next;
            }
            WatcherEvent event = next.get().as(new WatcherEvent());
            events.add(Watcher.Event.EventType.fromInt(event.getType()) + " " + event.getPath());
        }
    }

    Reply call(int opCode, Record... body) {
        send(opCode, body);
        return receive().orElseThrow(() -> new AssertionError("no reply to opcode " + opCode));
    }

    /** {@return the notifications since the last call} Only for a node in memory. */
    List<String> takeEvents() {
        assertThat(receive()).isEmpty();
        List<String> taken = List.copyOf(events);
        events.clear();
        return taken;
    }

    static CreateRequest creation(String path, CreateMode mode) {
        return new CreateRequest(path, new byte[0], ZooDefs.Ids.OPEN_ACL_UNSAFE, mode.toFlag());
    }

    static Op createOp(String path, CreateMode mode) {
        return Op.create(path, new byte[0], ZooDefs.Ids.OPEN_ACL_UNSAFE, mode);
    }

    String create(String path, CreateMode mode) {
        return call(OpCode.create, creation(path, mode))
                .as(new CreateResponse())
                .getPath();
    }

    /** {@return the path of the node} */
    String create(String path, CreateMode mode, String data) {
        return call(
                        OpCode.create,
                        new CreateRequest(path, data.getBytes(UTF_8), ZooDefs.Ids.OPEN_ACL_UNSAFE, mode.toFlag()))
                .as(new CreateResponse())
                .getPath();
    }

    int tryCreate(String path, CreateMode mode) {
        return call(OpCode.create, creation(path, mode)).error;
    }

    int delete(String path) {
        return call(OpCode.delete, new DeleteRequest(path, -1)).error;
    }

    int setData(String path, byte[] data) {
        return call(OpCode.setData, new SetDataRequest(path, data, -1)).error;
    }

    int auth(String credentials) {
        return call(OpCode.auth, new AuthPacket(0, "digest", credentials.getBytes(UTF_8))).error;
    }

    /** Returns the stat of a node that must exist. */
    Stat stat(String path) {
        return call(OpCode.exists, new ExistsRequest(path, false))
                .as(new ExistsResponse())
                .getStat();
    }

    boolean exists(String path) {
        return call(OpCode.exists, new ExistsRequest(path, false)).error == 0;
    }

    /** Sets a watch, and returns whether the node exists. */
    boolean watch(String path) {
        return call(OpCode.exists, new ExistsRequest(path, true)).error == 0;
    }

    String data(String path) {
        byte[] data = call(OpCode.getData, new GetDataRequest(path, false))
                .as(new GetDataResponse())
                .getData();
        return new String(Objects.requireNonNull(data), UTF_8);
    }

    List<String> children(String path) {
        return call(OpCode.getChildren, new GetChildrenRequest(path, false))
                .as(new GetChildrenResponse())
                .getChildren();
    }

    /** {@return the error of each part; 0 for one that has succeeded} */
    List<Integer> multi(List<Op> parts) {
        return call(OpCode.multi, new MultiOperationRecord(parts)).as(new MultiResponse()).getResultList().stream()
                .map(it -> it instanceof OpResult.ErrorResult error ? error.getErr() : 0)
                .toList();
    }
}
