package io.holdfast.zookeeper.server;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.support.client.JuteFrames;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import org.apache.jute.Record;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.MultiResponse;
import org.apache.zookeeper.OpResult;
import org.apache.zookeeper.ZooDefs.OpCode;
import org.apache.zookeeper.data.Stat;
import org.apache.zookeeper.proto.Create2Response;
import org.apache.zookeeper.proto.ExistsRequest;
import org.apache.zookeeper.proto.ExistsResponse;
import org.apache.zookeeper.proto.GetACLResponse;
import org.apache.zookeeper.proto.GetChildren2Response;
import org.apache.zookeeper.proto.GetChildrenResponse;
import org.apache.zookeeper.proto.GetDataResponse;
import org.apache.zookeeper.proto.GetEphemeralsResponse;
import org.apache.zookeeper.proto.SetDataResponse;
import org.apache.zookeeper.server.ServerCnxnFactory;
import org.apache.zookeeper.server.ZooKeeperServer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Sends the same random requests of two sessions to the port and to a real ZooKeeper, and compares results, errors,
 * stats and notifications. A zxid is compared by the step that has caused it, and a session by its number.
 *
 * <p>{@code -Dholdfast.sequences} sets the number of sequences, and {@code -Dholdfast.seed} the seed of the first.
 */
class ZooKeeperComparisonIT {
    private static final int SEQUENCES =
            Integer.getInteger("holdfast.sequences", Boolean.getBoolean("holdfast.nightly") ? 2_000 : 100);
    private static final int FIRST_SEED = Integer.getInteger("holdfast.seed", 0);
    private static final int STEPS = 25;

    /** A new server after this many sequences, because ZooKeeper reads its whole tree to count descendants. */
    private static final int SEQUENCES_PER_SERVER = 500;

    @Test
    void random_requests_have_the_same_results_as_in_zookeeper(@TempDir Path folder) throws Exception {
        System.setProperty("zookeeper.forceSync", "no");
        System.setProperty("zookeeper.preAllocSize", "1024");
        Set<String> seen = new TreeSet<>();
        for (int done = 0; done < SEQUENCES; done += SEQUENCES_PER_SERVER) {
            var data = folder.resolve("server" + done).toFile();
            ServerCnxnFactory server =
                    ServerCnxnFactory.createFactory(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
            try {
                server.startup(new ZooKeeperServer(data, data, 2_000));
                MemoryNode node = new MemoryNode();
                for (int i = done; i < Math.min(SEQUENCES, done + SEQUENCES_PER_SERVER); i++) {
                    List<String> expected = new Sequence(FIRST_SEED + i, () -> wire(server.getLocalPort())).run();
                    List<String> actual = new Sequence(FIRST_SEED + i, () -> WireClient.wire(node)).run();
                    assertThat(actual).as("seed %d", FIRST_SEED + i).isEqualTo(expected);
                    expected.forEach(line -> seen.addAll(List.of(line.split("[ \\[\\]]"))));
                }
            } finally {
                server.shutdown();
            }
        }
        assertThat(seen)
                .contains("NodeCreated", "NodeDeleted", "NodeDataChanged", "NodeChildrenChanged")
                .contains("error=0", "error=-8", "error=-101", "error=-103", "error=-108", "error=-110", "error=-111");
    }

    private static WireClient.Wire wire(int port) throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.setTcpNoDelay(true);
        socket.setSoLinger(true, 0); // thousands of closed connections must not use up the ports
        socket.setSoTimeout(60_000);
        DataInputStream in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
        return new WireClient.Wire() {
            @Override
            public void write(byte[] bytes) throws IOException {
                socket.getOutputStream().write(bytes);
            }

            @Override
            public byte[] read() throws IOException {
                return in.readNBytes(in.readInt());
            }

            @Override
            public boolean isOpen() {
                return !socket.isClosed();
            }

            @Override
            public void close() throws IOException {
                socket.close();
            }
        };
    }

    /** One sequence on one server. */
    private static final class Sequence {
        private final Random random;
        private final RandomRequests requests;
        private final Callable<WireClient.Wire> server;
        private final List<WireClient> clients = new ArrayList<>();
        private final List<String> lines = new ArrayList<>();
        private final Map<Long, Integer> sessions = new HashMap<>(Map.of(0L, 0));

        /** The first step whose reply had a zxid. */
        private final NavigableMap<Long, Integer> steps = new TreeMap<>();

        private final List<Long> zxids = new ArrayList<>();

        Sequence(int seed, Callable<WireClient.Wire> server) {
            this.random = new Random(seed);
            this.requests = new RandomRequests(random, "/s" + seed);
            this.server = server;
        }

        /** Unlike ZooKeeper, the port refuses the read node of a writer that does not hold its lock. */
        private RandomRequests.Call nextComparable() {
            RandomRequests.Call call = requests.next();
            return new String(JuteFrames.frame(call.request()), ISO_8859_1).contains("__READ__0")
                    ? nextComparable()
                    : call;
        }

        List<String> run() throws Exception {
            clients.add(open());
            clients.add(open());
            note(clients.getFirst().call(OpCode.create, WireClient.creation(requests.root(), CreateMode.PERSISTENT)));
            for (int step = 0; step < STEPS; step++) {
                int index = random.nextInt(2);
                WireClient client = clients.get(index);
                switch (random.nextInt(40)) {
                    case 0 -> {
                        close(index);
                        clients.set(index, open());
                    }
                    case 1 -> {
                        long seen = zxids.get(random.nextInt(zxids.size()));
                        note(client.call(OpCode.setWatches2, requests.watches(seen)));
                        lines.add(index + " setWatches " + takeEvents(client));
                    }
                    default -> {
                        RandomRequests.Call call = nextComparable();
                        WireClient.Reply reply = note(client.call(call.opCode(), call.request()));
                        String body = reply.error() != 0 || call.response() == null
                                ? reply.body().remaining() + " bytes"
                                : shown(reply.as(call.response().get()));
                        lines.add(index + " " + takeEvents(client) + " opcode " + call.opCode() + " error="
                                + reply.error() + " " + body);
                    }
                }
            }
            addMzxids(clients.getFirst());
            close(0);
            clients.get(1).call(OpCode.closeSession);
            clients.get(1).disconnect();
            return lines;
        }

        /** Compares the mzxid of plain nodes exactly, and that of a queue by its order while nodes leave it. */
        private void addMzxids(WireClient client) {
            for (String name : List.of("/a", "/a/b", "/größe")) {
                String path = requests.root() + name;
                lines.add(name + " mzxid="
                        + (client.exists(path) ? step(client.stat(path).getMzxid()) : "none"));
            }
            String parent = client.create(requests.root() + "/queue", CreateMode.PERSISTENT);
            List<String> queue = new ArrayList<>();
            while (queue.size() < 4) {
                queue.add(client.create(parent + "/lock-", CreateMode.EPHEMERAL_SEQUENTIAL));
            }
            while (queue.size() > 1) {
                List<Long> mzxids =
                        queue.stream().map(it -> client.stat(it).getMzxid()).toList();
                int leaving = random.nextInt(queue.size() - 1);
                client.delete(queue.remove(leaving));
                lines.add("sorted=" + mzxids.equals(mzxids.stream().sorted().toList()) + " successor="
                        + Long.compare(client.stat(queue.get(leaving)).getMzxid(), mzxids.get(leaving)));
            }
        }

        private WireClient open() throws Exception {
            WireClient client = new WireClient(server.call());
            client.sendHandshake(0, new byte[16], 0);
            assertThat(client.receiveHandshake()).isTrue();
            sessions.put(client.session.getSessionId(), sessions.size());
            return client;
        }

        /** ZooKeeper deletes the nodes of a session in the order of a hash set, so these events are sorted. */
        private void close(int index) {
            WireClient other = clients.get(1 - index);
            ExistsRequest root = new ExistsRequest(requests.root(), false);
            other.call(OpCode.exists, root);
            clients.get(index).call(OpCode.exists, root);
            lines.add("before the end " + takeEvents(other) + " " + takeEvents(clients.get(index)));
            clients.get(index).call(OpCode.closeSession);
            clients.get(index).disconnect();
            Record stat = note(other.call(OpCode.exists, root)).as(new ExistsResponse());
            lines.add("after the end " + takeEvents(other).stream().sorted().toList() + " " + shown(stat));
        }

        private WireClient.Reply note(WireClient.Reply reply) {
            steps.putIfAbsent(reply.zxid(), zxids.size());
            zxids.add(reply.zxid());
            return reply;
        }

        private static List<String> takeEvents(WireClient client) {
            List<String> events = List.copyOf(client.events);
            client.events.clear();
            return events;
        }

        private String shown(Record response) {
            return switch (response) {
                case Create2Response it -> it.getPath() + shown(it.getStat());
                case SetDataResponse it -> shown(it.getStat());
                case ExistsResponse it -> shown(it.getStat());
                case GetDataResponse it -> Arrays.toString(it.getData()) + shown(it.getStat());
                case GetACLResponse it -> it.getAcl() + shown(it.getStat());
                case GetChildrenResponse it -> new TreeSet<>(it.getChildren()).toString();
                case GetChildren2Response it -> new TreeSet<>(it.getChildren()) + shown(it.getStat());
                case GetEphemeralsResponse it -> new TreeSet<>(it.getEphemerals()).toString();
                case MultiResponse it ->
                    it.getResultList().stream().map(this::shown).toList().toString();
                default -> Arrays.toString(JuteFrames.frame(response));
            };
        }

        private String shown(OpResult result) {
            return result.getType() + ":"
                    + switch (result) {
                        case OpResult.CreateResult it -> it.getPath() + shown(it.getStat());
                        case OpResult.SetDataResult it -> shown(it.getStat());
                        case OpResult.ErrorResult it -> it.getErr();
                        default -> "";
                    };
        }

        /** Leaves out the mzxid of an ephemeral node, which can be a token. {@link #addMzxids} compares those. */
        private String shown(@Nullable Stat stat) {
            return stat == null
                    ? ""
                    : " czxid=" + step(stat.getCzxid())
                            + " mzxid=" + (stat.getEphemeralOwner() == 0 ? step(stat.getMzxid()) : "?")
                            + " pzxid=" + step(stat.getPzxid())
                            + " version=" + stat.getVersion()
                            + " cversion=" + stat.getCversion()
                            + " aversion=" + stat.getAversion()
                            + " owner=" + Objects.requireNonNull(sessions.get(stat.getEphemeralOwner()))
                            + " length=" + stat.getDataLength()
                            + " children=" + stat.getNumChildren();
        }

        private int step(long zxid) {
            return steps.ceilingEntry(zxid).getValue();
        }
    }
}
