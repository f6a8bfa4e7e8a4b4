package io.holdfast.zookeeper.server;

import static io.holdfast.zookeeper.protocol.KeeperError.SYSTEM_ERROR;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Command;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.support.client.JuteFrames;
import io.holdfast.zookeeper.tree.TreeKeyspace;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs.OpCode;
import org.apache.zookeeper.proto.ConnectRequest;
import org.apache.zookeeper.proto.RequestHeader;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Random and damaged input. {@code -Dholdfast.fuzz} sets the number of requests, of which each seed has 100. */
@Tag("slow")
class KeeperFuzzTest {
    private static final int SEEDS = Integer.getInteger("holdfast.fuzz", 2_000) / 100;

    private static byte[] damage(byte[] bytes, int from, Random random) {
        byte[] damaged = bytes.clone();
        for (int i = random.nextInt(3); i >= 0; i--) {
            damaged[random.nextInt(from, bytes.length)] = (byte)
                    (random.nextBoolean()
                            ? random.nextInt()
                            : List.of(0, 1, -1, 127, -128).get(random.nextInt(5)));
        }
        return damaged;
    }

    @Test
    void each_damaged_request_gets_one_reply_and_causes_no_internal_error() {
        for (int seed = 0; seed < SEEDS; seed++) {
            Random random = new Random(seed);
            RandomRequests requests = new RandomRequests(random, "");
            MemoryNode node = new MemoryNode();
            WireClient client = WireClient.of(node);
            for (int xid = 1; xid <= 100; xid++) {
                RandomRequests.Call call = random.nextInt(10) == 0
                        ? new RandomRequests.Call(OpCode.setWatches2, requests.watches(0), null)
                        : requests.next();
                byte[] frame =
                        damage(JuteFrames.frame(new RequestHeader(xid, call.opCode()), call.request()), 12, random);
                int split = random.nextInt(frame.length);
                client.write(Arrays.copyOf(frame, split));
                client.write(Arrays.copyOfRange(frame, split, frame.length));

                WireClient.Reply reply = client.receive().orElseThrow();
                assertThat(reply.xid()).as("seed %d", seed).isEqualTo(xid);
                assertThat(reply.error()).as("seed %d", seed).isNotEqualTo(SYSTEM_ERROR);
                node.reload();
            }
        }
    }

    @Test
    void damaged_handshakes_lengths_and_opcodes_leave_nothing_behind() {
        MemoryNode node = new MemoryNode();
        Random random = new Random(1);
        RandomRequests requests = new RandomRequests(random, "/missing");
        for (int i = 0; i < 10 * SEEDS; i++) {
            WireClient client = new WireClient(WireClient.wire(node));
            byte[] handshake = JuteFrames.frame(new ConnectRequest(0, 0, 1, 0, new byte[16], false));
            client.write(random.nextBoolean() ? handshake : damage(handshake, 0, random));
            RandomRequests.Call call = requests.next();
            client.write(damage(JuteFrames.frame(new RequestHeader(1, call.opCode()), call.request()), 0, random));
            client.disconnect();
            node.reload();
        }
        node.pass(Duration.ofMinutes(1));
        for (int i = 0; i < SEEDS; i++) {
            node.pass(Duration.ZERO);
        }

        assertThat(((TreeKeyspace) node.keyspace()).figures().sessions()).isZero();
        assertThat(node.port.watches.size()).isZero();
        assertThat(node.port.hasSubscribers()).isFalse();
    }

    @Test
    void a_damaged_command_in_the_log_stops_no_node() {
        for (int seed = 0; seed < SEEDS; seed++) {
            Random random = new Random(seed);
            MemoryNode node = new MemoryNode();
            node.isStopped = true;
            WireClient client = new WireClient(WireClient.wire(node));
            client.sendHandshake(0, new byte[16], 0);
            RandomRequests requests = new RandomRequests(random, "");
            for (int i = 0; i < 20 && !node.log.isEmpty(); i++) {
                MemoryNode.Submitted next = node.log.remove();
                node.apply(new Command.OnKeyspace(
                        "zookeeper", Bytes.of(damage(next.command().toArray(), 0, random))));
                node.apply(next);
                RandomRequests.Call call = requests.next();
                client.send(call.opCode(), call.request());
                node.reload();
            }
        }
    }

    @Test
    void the_saved_changes_restore_the_same_table_and_nothing_is_left_when_all_clients_are_gone() {
        for (int seed = 0; seed < SEEDS; seed++) {
            Random random = new Random(seed);
            RandomRequests requests = new RandomRequests(random, "/r");
            MemoryNode node = new MemoryNode();
            assertThat(node.keyspace().digest()).isZero();
            WireClient client = WireClient.of(node);
            client.create("/r", CreateMode.PERSISTENT);
            for (int i = 0; i < 100; i++) {
                String lock = List.of("r", "r/a", "r/a/b").get(random.nextInt(3));
                switch (random.nextInt(10)) {
                    case 0 -> node.acquire(lock, "java", random.nextBoolean() ? HoldTerms.PLAIN : HoldTerms.SHARED);
                    case 1 -> node.release(lock, "java");
                    default -> {
                        RandomRequests.Call call = requests.next();
                        assertThat(client.call(call.opCode(), call.request()).error())
                                .isNotEqualTo(SYSTEM_ERROR);
                    }
                }
                // Several steps between two saves also create and delete one record.
                if (seed % 2 == 0 || random.nextInt(10) == 0) {
                    node.reload();
                }
            }
            node.pass(Duration.ofHours(2));
            node.pass(Duration.ofHours(2));

            assertThat(node.store.table.lockCount()).as("seed %d", seed).isZero();
            assertThat(((TreeKeyspace) node.keyspace()).figures().gates())
                    .as("seed %d", seed)
                    .isZero();
        }
    }
}
