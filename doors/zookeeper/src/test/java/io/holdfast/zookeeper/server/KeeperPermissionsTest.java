package io.holdfast.zookeeper.server;

import static io.holdfast.zookeeper.protocol.KeeperError.AUTH_FAILED;
import static io.holdfast.zookeeper.protocol.KeeperError.NO_AUTH;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.apache.zookeeper.CreateMode.CONTAINER;
import static org.apache.zookeeper.CreateMode.EPHEMERAL;
import static org.apache.zookeeper.CreateMode.EPHEMERAL_SEQUENTIAL;
import static org.apache.zookeeper.CreateMode.PERSISTENT;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.door.DoorCaller;
import io.holdfast.zookeeper.tree.SessionStep;
import io.holdfast.zookeeper.tree.TreeCommand;
import io.holdfast.zookeeper.tree.TreeKeyspace;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.apache.zookeeper.ZooDefs.OpCode;
import org.apache.zookeeper.proto.AddWatchRequest;
import org.apache.zookeeper.proto.AuthPacket;
import org.apache.zookeeper.proto.GetChildrenRequest;
import org.apache.zookeeper.proto.SetWatches;
import org.apache.zookeeper.proto.SetWatches2;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A cluster that requires credentials, which a client sends only after its handshake. */
class KeeperPermissionsTest {
    private final MemoryNode node = new MemoryNode();

    @BeforeEach
    void createPrincipals() {
        allow("shop", "orders/");
        allow("mail", "orders/");
        allow("ops", "");
    }

    private void allow(String name, String prefix) {
        node.principals.put(
                name + "-token", new DoorCaller(name, name, prefix.isEmpty(), List.of(prefix), List.of(prefix)));
    }

    private WireClient as(String name) {
        WireClient client = WireClient.of(node);
        assertThat(client.auth(name + ":" + name + "-token")).isZero();
        return client;
    }

    private WireClient holder() {
        WireClient shop = as("shop");
        shop.create("/orders", CONTAINER);
        shop.create("/orders/1", EPHEMERAL);
        return shop;
    }

    @Test
    void a_client_without_valid_credentials_can_do_nothing() {
        WireClient client = WireClient.of(node);

        assertThat(client.tryCreate("/orders", PERSISTENT)).isEqualTo(NO_AUTH);
        assertThat(client.auth("ops:shop-token")).isEqualTo(AUTH_FAILED);
        assertThat(client.isOpen()).isFalse();
        assertThat(node.audit).containsExactly("? Create /orders", "? auth ");
    }

    @Test
    void a_principal_uses_the_paths_of_its_locks_and_creates_their_parents() {
        WireClient shop = holder();

        assertThat(shop.children("/orders")).containsExactly("1");
        assertThat(shop.data("/zookeeper/config")).isEmpty();
        assertThat(List.of(
                        shop.tryCreate("/stock", PERSISTENT),
                        shop.tryCreate("/orders", EPHEMERAL),
                        shop.tryCreate("/orders/lock-", EPHEMERAL_SEQUENTIAL), // the lock is "orders"
                        shop.setData("/orders", new byte[1]),
                        shop.call(OpCode.getChildren, new GetChildrenRequest("/", false))
                                .error(),
                        shop.call(OpCode.addWatch, new AddWatchRequest("/", 1)).error()))
                .containsOnly(NO_AUTH);
        assertThat(node.audit).hasSize(6).startsWith("shop Create /stock");
    }

    @Test
    void restored_watches_show_only_what_the_principal_can_read() {
        WireClient shop = as("shop");
        List<String> paths = List.of("/", "/stock");
        shop.call(OpCode.setWatches2, new SetWatches2(0, List.of("/stock"), List.of("/stock"), paths, paths, paths));

        as("ops").create("/stock", PERSISTENT);

        assertThat(shop.takeEvents()).isEmpty();
    }

    @Test
    void only_an_administrator_deletes_the_lock_of_another_principal() {
        var unused = holder();

        assertThat(as("mail").delete("/orders/1")).isEqualTo(NO_AUTH);
        assertThat(as("ops").delete("/orders/1")).isZero();
    }

    @Test
    void only_an_administrator_changes_the_data_and_the_token_of_another_principal() {
        WireClient shop = holder();

        assertThat(as("mail").setData("/orders/1", new byte[1])).isEqualTo(NO_AUTH);
        assertThat(as("ops").setData("/orders/1", new byte[1])).isZero();
        assertThat(shop.setData("/orders/1", new byte[1])).isZero();
    }

    @Test
    void a_gate_hides_the_id_of_the_other_owner() {
        node.acquire("orders/2", "secret");
        WireClient shop = holder();
        shop.tryCreate("/orders/2", EPHEMERAL);

        assertThat(shop.data("/orders/2")).isEqualTo("holdfast:hidden-2bb80d537b1d");
    }

    @Test
    void a_session_moves_only_for_its_own_principal() {
        WireClient shop = holder();
        node.table = node.copy();

        WireClient mail = shop.resume(node);
        assertThat(mail.auth("mail:mail-token")).isEqualTo(AUTH_FAILED);
        assertThat(mail.isOpen()).isFalse();
        assertThat(shop.watch("/orders/1")).isTrue();

        WireClient moved = shop.resume(node);
        assertThat(moved.auth("shop:shop-token")).isZero();
        shop.send(OpCode.closeSession);
        assertThat(shop.isOpen()).isFalse();
        assertThat(moved.watch("/orders/1")).isTrue();
    }

    @Test
    void a_client_whose_token_was_removed_cannot_keep_its_lock_with_pings_or_handshakes() {
        WireClient shop = holder();
        node.principals.remove("shop-token");
        shop.send(OpCode.ping);
        assertThat(shop.receive()).isEmpty();
        assertThat(shop.isOpen()).isFalse();

        for (int i = 0; i < 6; i++) {
            shop.resume(node).disconnect();
            node.pass(Duration.ofMillis(WireClient.TIMEOUT_MILLIS / 3));
        }

        assertThat(node.holders("orders/1")).isEmpty();
    }

    @Test
    void watches_end_with_their_permission() {
        WireClient shop = holder();
        allow("shop", "stock/");

        shop.send(OpCode.ping);

        assertThat(shop.isOpen()).isFalse();
    }

    @Test
    void watches_from_before_the_first_access_token_do_not_pass_to_a_principal() {
        node.principals.clear();
        WireClient early = WireClient.of(node);
        early.call(OpCode.addWatch, new AddWatchRequest("/", 1));
        createPrincipals();

        early.send(OpCode.auth, new AuthPacket(0, "digest", "shop:shop-token".getBytes(UTF_8)));
        var unused = early.receive();
        as("ops").create("/stock", PERSISTENT);

        assertThat(early.takeEvents()).isEmpty();
        assertThat(early.resume(node).auth("shop:shop-token")).isZero();
    }

    @Test
    void the_credentials_and_watches_of_a_holder_that_reconnects_have_priority_and_later_ones_do_not() {
        WireClient moved = holder().resume(node);
        List<Boolean> hasPriority = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            node.isStopped = true;
            if (i == 0) {
                moved.send(OpCode.auth, new AuthPacket(0, "digest", "shop:shop-token".getBytes(UTF_8)));
            } else {
                moved.send(OpCode.setWatches, new SetWatches(0, List.of(), List.of(), List.of()));
            }
            hasPriority.add(node.keyspace().isFromHolder(node.log.getFirst().command()));
            node.isStopped = false;
            assertThat(moved.receive()).isPresent();
        }

        assertThat(hasPriority).containsExactly(true, true, false);
    }

    @Test
    void handshakes_without_credentials_use_limited_memory_and_keep_nobody_out() {
        var unused = node.submit(new TreeCommand.Steps(LongStream.rangeClosed(1, 5_000)
                        .<SessionStep>mapToObj(id -> new SessionStep.Handshake(id, "", 40_000, 0, false))
                        .toList())
                .encode());
        node.settle();

        assertThat(((TreeKeyspace) node.keyspace()).figures().sessions()).isEqualTo(4_096);
        assertThat(holder().children("/orders")).hasSize(1);
    }
}
