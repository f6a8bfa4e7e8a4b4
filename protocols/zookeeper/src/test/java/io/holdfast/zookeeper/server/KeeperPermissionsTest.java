package io.holdfast.zookeeper.server;

import static io.holdfast.zookeeper.protocol.KeeperError.AUTH_FAILED;
import static io.holdfast.zookeeper.protocol.KeeperError.INVALID_ACL;
import static io.holdfast.zookeeper.protocol.KeeperError.NO_AUTH;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.apache.zookeeper.CreateMode.CONTAINER;
import static org.apache.zookeeper.CreateMode.EPHEMERAL;
import static org.apache.zookeeper.CreateMode.EPHEMERAL_SEQUENTIAL;
import static org.apache.zookeeper.CreateMode.PERSISTENT;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.port.PortCaller;
import io.holdfast.zookeeper.tree.SessionStep;
import io.holdfast.zookeeper.tree.TreeCommand;
import io.holdfast.zookeeper.tree.TreeKeyspace;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooDefs.OpCode;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.data.Id;
import org.apache.zookeeper.proto.AddWatchRequest;
import org.apache.zookeeper.proto.AuthPacket;
import org.apache.zookeeper.proto.CreateRequest;
import org.apache.zookeeper.proto.GetACLRequest;
import org.apache.zookeeper.proto.GetACLResponse;
import org.apache.zookeeper.proto.GetChildrenRequest;
import org.apache.zookeeper.proto.GetDataRequest;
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
        node.callers.put(
                name + "-token", new PortCaller(name, name, prefix.isEmpty(), List.of(prefix), List.of(prefix), false));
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

    /** The Java client stops at {@code AuthFailed}, and never learns that its session has expired. */
    private static void assertClosedWithoutReply(WireClient client, String credentials) {
        client.send(OpCode.auth, new AuthPacket(0, "digest", credentials.getBytes(UTF_8)));
        assertThat(client.receive()).isEmpty();
        assertThat(client.isOpen()).isFalse();
    }

    @Test
    void a_multi_can_check_the_folder_of_the_permission() {
        WireClient shop = holder();

        shop.multi(List.of(Op.check("/orders", -1), Op.delete("/orders/1", -1)));

        assertThat(node.store.holders("orders/1")).isEmpty();
    }

    private static int create(WireClient client, String path, CreateMode mode, List<ACL> acl) {
        return client.call(OpCode.create, new CreateRequest(path, new byte[] {'x'}, acl, mode.toFlag()))
                .error();
    }

    private static int getData(WireClient client, String path) {
        return client.call(OpCode.getData, new GetDataRequest(path, false)).error();
    }

    @Test
    void a_holder_whose_token_was_removed_is_disconnected_until_it_learns_of_the_expiry() {
        WireClient shop = holder();
        node.callers.remove("shop-token");

        assertClosedWithoutReply(shop.resume(node), "shop:shop-token");
        node.pass(Duration.ofMillis(WireClient.TIMEOUT_MILLIS));

        assertThat(shop.resume(node).session.getTimeOut()).as("expired").isZero();
    }

    @Test
    void a_holder_with_credentials_for_zookeeper_continues_after_the_first_principal_is_created() {
        node.callers.clear();
        WireClient early = as("old");
        early.create("/job", EPHEMERAL);
        createPrincipals();
        node.admitsAnybody = true;

        WireClient moved = early.resume(node);

        assertThat(moved.auth("old:old-token")).isZero();
        assertThat(moved.delete("/job")).isZero();
        assertThat(WireClient.of(node).auth("old:old-token")).isEqualTo(AUTH_FAILED);
    }

    private void useCertificateOf(String name) {
        node.certificate = Optional.ofNullable(node.callers.get(name + "-token"));
    }

    @Test
    void a_holder_with_a_certificate_keeps_its_lock_if_it_only_pings_after_a_reconnect() {
        useCertificateOf("shop");
        WireClient first = WireClient.of(node);
        first.create("/orders", CONTAINER);
        first.create("/orders/1", EPHEMERAL);

        WireClient moved = first.resume(node);
        for (int i = 0; i < 12; i++) {
            assertThat(moved.call(OpCode.ping).xid()).isEqualTo(-2);
            node.pass(Duration.ofMillis(WireClient.TIMEOUT_MILLIS / 4));
        }

        assertThat(node.store.holders("orders/1")).hasSize(1);
    }

    @Test
    void a_ping_with_the_certificate_of_another_principal_does_not_take_a_session() {
        WireClient shop = holder();
        useCertificateOf("mail");

        WireClient thief = shop.resume(node);
        thief.send(OpCode.ping);

        assertThat(thief.receive()).isEmpty();
        assertThat(shop.delete("/orders/1")).isZero();
    }

    @Test
    void a_holder_with_a_certificate_and_other_credentials_resumes_its_session() {
        useCertificateOf("mail");

        WireClient moved = holder().resume(node);

        assertThat(moved.auth("shop:shop-token")).isZero();
        assertThat(moved.delete("/orders/1")).isZero();
    }

    @Test
    void the_scheme_ip_is_accepted_and_gives_no_permission() {
        WireClient client = WireClient.of(node);

        assertThat(client.call(OpCode.auth, new AuthPacket(0, "ip", new byte[0]))
                        .error())
                .isZero();

        assertThat(client.tryCreate("/orders", PERSISTENT)).isEqualTo(NO_AUTH);
        assertThat(client.auth("shop:shop-token")).isZero();
    }

    @Test
    void the_acl_of_the_creator_keeps_other_principals_out() {
        WireClient shop = holder();
        List<ACL> byName = List.of(new ACL(ZooDefs.Perms.ALL, new Id("digest", "shop:hash")));
        assertThat(List.of(
                        create(shop, "/orders/own", PERSISTENT, ZooDefs.Ids.CREATOR_ALL_ACL),
                        create(shop, "/orders/own/open", PERSISTENT, ZooDefs.Ids.OPEN_ACL_UNSAFE),
                        create(shop, "/orders/leader", EPHEMERAL, byName),
                        create(shop, "/orders/leaf", PERSISTENT, byName)))
                .containsOnly(0);
        node.reload();
        WireClient mail = as("mail");

        assertThat(List.of(
                        getData(mail, "/orders/own"),
                        mail.call(OpCode.getChildren, new GetChildrenRequest("/orders/own", false))
                                .error(),
                        mail.setData("/orders/own", new byte[0]),
                        mail.tryCreate("/orders/own/new", PERSISTENT),
                        mail.delete("/orders/own/open"),
                        mail.delete("/orders/leaf")))
                .containsOnly(NO_AUTH);
        assertThat(node.store.holders("orders/leader").getFirst().terms().value())
                .isEmpty();
        assertThat(List.of(shop.data("/orders/own"), as("ops").data("/orders/own")))
                .containsOnly("x");
        assertThat(shop.call(OpCode.getACL, new GetACLRequest("/orders/own"))
                        .as(new GetACLResponse())
                        .getAcl())
                .containsExactly(new ACL(ZooDefs.Perms.ALL, new Id("digest", "shop:x")));
        assertThat(create(mail, "/orders/other", PERSISTENT, byName)).isEqualTo(INVALID_ACL);
    }

    @Test
    void a_parent_outside_the_permission_keeps_nobody_out() {
        allow("shop", "apps/shop/");
        allow("mail", "apps/mail/");
        var parent = new CreateRequest("/apps", new byte[0], ZooDefs.Ids.CREATOR_ALL_ACL, PERSISTENT.toFlag());

        assertThat(as("shop").call(OpCode.create, parent).error()).isZero();

        assertThat(as("mail").tryCreate("/apps/mail", PERSISTENT)).isZero();
    }

    @Test
    void the_acl_of_a_creator_without_a_name_is_refused() {
        node.callers.clear();

        assertThat(create(as("old"), "/a", PERSISTENT, ZooDefs.Ids.CREATOR_ALL_ACL))
                .isEqualTo(INVALID_ACL);
    }

    @Test
    void a_principal_reads_the_folder_that_it_can_list_but_not_a_lock_with_that_name() {
        WireClient ops = as("ops");
        WireClient shop = as("shop");
        ops.create("/orders", EPHEMERAL, "leader");
        assertThat(getData(shop, "/orders")).isEqualTo(NO_AUTH);

        ops.delete("/orders");
        ops.create("/orders", PERSISTENT, "folder");

        assertThat(shop.data("/orders")).isEqualTo("folder");
        assertThat(getData(shop, "/")).isEqualTo(NO_AUTH);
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
        node.store.table = node.store.copy();

        WireClient mail = shop.resume(node);
        assertClosedWithoutReply(mail, "mail:mail-token");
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
        node.callers.remove("shop-token");
        shop.send(OpCode.ping);
        assertThat(shop.receive()).isEmpty();
        assertThat(shop.isOpen()).isFalse();

        for (int i = 0; i < 6; i++) {
            shop.resume(node).disconnect();
            node.pass(Duration.ofMillis(WireClient.TIMEOUT_MILLIS / 3));
        }

        assertThat(node.store.holders("orders/1")).isEmpty();
    }

    @Test
    void watches_end_with_their_permission() {
        WireClient shop = holder();
        allow("shop", "stock/");

        shop.send(OpCode.ping);

        assertThat(shop.isOpen()).isFalse();
    }

    @Test
    void a_client_that_sends_nothing_gets_no_notification_after_its_permission_has_ended() {
        WireClient removed = holder();
        WireClient narrowed = as("mail");
        removed.call(OpCode.addWatch, new AddWatchRequest("/orders", 1));
        narrowed.watch("/orders/2");
        node.callers.remove("shop-token");
        allow("mail", "stock/");

        as("ops").create("/orders/2", PERSISTENT);

        for (WireClient client : List.of(removed, narrowed)) {
            assertThat(client.takeEvents()).isEmpty();
            assertThat(client.isOpen()).isFalse();
        }
    }

    @Test
    void watches_from_before_the_first_access_token_do_not_pass_to_a_principal() {
        node.callers.clear();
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
                        .<SessionStep>mapToObj(id -> new SessionStep.Handshake(id, "", 40_000, 0, false, false))
                        .toList())
                .encode());
        node.settle();

        assertThat(((TreeKeyspace) node.keyspace()).figures().sessions()).isEqualTo(4_096);
        assertThat(holder().children("/orders")).hasSize(1);
    }
}
