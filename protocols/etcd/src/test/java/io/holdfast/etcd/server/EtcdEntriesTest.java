package io.holdfast.etcd.server;

import static io.holdfast.etcd.keyspace.KeyRange.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import io.holdfast.etcd.keyspace.EtcdError;
import io.holdfast.etcd.keyspace.EtcdTable;
import io.holdfast.etcd.server.EtcdTestClient.Protocol;
import io.holdfast.etcd.server.EtcdTestClient.Responses;
import io.holdfast.etcd.v1.DeleteRangeRequest;
import io.holdfast.etcd.v1.EtcdCommand;
import io.holdfast.etcd.v1.LeaseGrantRequest;
import io.holdfast.etcd.v1.LeaseId;
import io.holdfast.etcd.v1.LockRequest;
import io.holdfast.etcd.v1.PutRequest;
import io.holdfast.etcd.v1.RangeRequest;
import io.holdfast.etcd.v1.RequestOp;
import io.holdfast.etcd.v1.TxnRequest;
import io.holdfast.etcd.v1.UnlockRequest;
import io.holdfast.port.PortCaller;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Which calls need a log entry or a message to the leader, and that a grant without them is safe. */
class EtcdEntriesTest {
    private static final long HOLDER = 1;
    private static final long WAITER = 2;
    private static final long TTL_SECONDS = 2;

    private InMemoryNode node = new InMemoryNode();
    private EtcdTestClient client = new EtcdTestClient(Protocol.GRPC, node.port);

    @AfterEach
    void close() {
        client.close();
        node.close();
    }

    @Test
    void a_hand_off_is_one_entry_and_needs_no_message_to_the_leader() {
        Responses lock = waitingLock();
        node.passSeconds(1);
        long before = node.entries();

        unlock();

        long token = revision(lock.next());
        assertThat(token).isEqualTo(token());
        assertThat(node.entries()).isEqualTo(before + 1);
        assertThat(node.linearizableReads).hasValue(0);
        assertThat(client.call("kv/range", range().setRevision(token).build()).keySet())
                .contains("kvs");
    }

    @Test
    void a_node_that_can_be_behind_confirms_a_grant_without_an_entry() {
        Responses lock = waitingLock();
        fallBehind(51, () -> {});
        long before = node.entries();

        unlock();

        assertThat(revision(lock.next())).isEqualTo(token());
        assertThat(node.entries()).isEqualTo(before + 1);
        assertThat(node.linearizableReads).hasValue(1);
    }

    @Test
    void a_node_that_applies_a_release_late_does_not_report_a_grant_whose_lease_was_revoked() {
        Responses lock = waitingLock();
        fallBehind(
                51,
                () -> apply(
                        EtcdCommand.newBuilder().setRevoke(LeaseId.newBuilder().setID(WAITER))));

        unlock();

        assertError(lock.next(), EtcdError.SESSION_EXPIRED);
    }

    @Test
    void a_node_that_freezes_while_it_reads_a_grant_does_not_report_it_after_the_lease() {
        Responses lock = waitingLock();
        node.beforeCommand = () -> {
            node.beforeCommand = () -> {};
            fallBehind(5_000, () -> node.passSeconds(5));
        };

        apply(delete("job/1"));

        assertError(lock.next(), EtcdError.SESSION_EXPIRED);
    }

    @Test
    void a_node_that_freezes_while_the_leader_grants_a_free_lock_does_not_report_it_after_the_lease() {
        grant(WAITER);
        CompletableFuture<Void> thawed = new CompletableFuture<>();
        node.beforeReply = thawed;
        long before = node.entries();
        Responses lock = client.open("lock/lock", lock(WAITER));
        await().atMost(Duration.ofSeconds(60)).until(() -> node.entries() > before);

        node.passSeconds(5);
        thawed.complete(null);

        assertError(lock.next(), EtcdError.SESSION_EXPIRED);
    }

    /** The last entry is 400 ms older than the read, so the reply seems to leave 50 ms of a lease that has ended. */
    @Test
    void a_node_that_freezes_after_a_read_does_not_take_the_time_of_the_last_entry_for_that_of_the_read() {
        Responses lock = waitingLock();
        node.passMillis(1_000);
        fallBehind(400, () -> {
            node.nanoTime.addAndGet(TimeUnit.MILLISECONDS.toNanos(940));
            node.beforeCommand = () -> node.beforeCommand = () -> node.passSeconds(2);
        });

        apply(delete("job/1"));

        assertError(lock.next(), EtcdError.SESSION_EXPIRED);
    }

    @Test
    void a_txn_counts_by_its_operations_until_it_is_answered() {
        CompletableFuture<Void> answered = new CompletableFuture<>();
        node.beforeReply = answered;
        RequestOp tiny = RequestOp.newBuilder()
                .setRequestRange(RangeRequest.getDefaultInstance())
                .build();

        Responses txn = client.open(
                "kv/txn",
                TxnRequest.newBuilder()
                        .addAllSuccess(Collections.nCopies(5_000, tiny))
                        .build());

        await().atMost(Duration.ofSeconds(60)).until(() -> node.buffers.bytes() > 5_000 * 100);
        answered.complete(null);
        assertError(txn.next(), EtcdError.TOO_MANY_OPERATIONS);
        await().atMost(Duration.ofSeconds(60)).until(() -> node.buffers.bytes() < 5_000);
    }

    /** The state is only 25 ms old and shows 30 ms of the lease, but the clock of the leader can be 1 % faster. */
    @Test
    void a_grant_is_not_reported_if_its_lease_can_be_due_before_the_next_tick() {
        Responses lock = waitingLock();
        node.passMillis(TTL_SECONDS * 1000 - 30);
        fallBehind(25, () -> node.passMillis(30));

        unlock();

        assertError(lock.next(), EtcdError.SESSION_EXPIRED);
    }

    @Test
    void a_grant_is_not_reported_to_a_waiter_that_has_lost_its_permission() {
        node.callers.put("token", new PortCaller("shop", "shop", false, List.of("job"), List.of("job"), false));
        client.metadata.put("token", "token");
        Responses lock = waitingLock();
        node.callers.put("token", new PortCaller("shop", "shop", false, List.of("job"), List.of("other"), false));

        apply(delete("job/1"));

        assertError(lock.next(), EtcdError.DENIED);
    }

    @Test
    void a_waiter_behind_a_key_without_a_lease_gets_a_later_token_than_its_deletion() {
        apply(put("job/plain"));
        grant(WAITER);
        Responses lock = client.open("lock/lock", lock(WAITER));
        awaitWatch();

        long deleted =
                revision(client.call("kv/deleterange", delete("job/plain").getDeleteRange()));

        assertThat(revision(lock.next())).isGreaterThan(deleted).isEqualTo(token());
    }

    @Test
    void reads_are_linearizable_and_only_a_txn_that_can_write_is_an_entry() {
        node.catchUp.set(() -> apply(put("job/2")));
        TxnRequest.Builder txn =
                TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestRange(range()));
        long before = node.entries();

        assertThat(client.call("kv/range", range().build()).keySet()).contains("kvs");
        assertThat(client.call("kv/txn", txn.build()).keySet()).contains("responses");
        assertThat(node.entries()).isEqualTo(before + 1);
        assertThat(node.linearizableReads).hasValue(2);

        TxnRequest.Builder nested =
                TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestPut(put("a").getPut()));
        client.call(
                "kv/txn",
                txn.addFailure(RequestOp.newBuilder().setRequestTxn(nested)).build());
        assertThat(node.entries()).isEqualTo(before + 2);
        assertThat(node.linearizableReads).hasValue(2);
    }

    /** Real time passes, but the node applies the entries of that time only when it asks the leader. */
    private void fallBehind(long millis, Runnable entries) {
        node.nanoTime.addAndGet(TimeUnit.MILLISECONDS.toNanos(millis));
        node.catchUp.set(entries);
    }

    private Responses waitingLock() {
        grant(HOLDER);
        grant(WAITER);
        assertThat(client.call("lock/lock", lock(HOLDER)).keySet()).contains("key");
        Responses lock = client.open("lock/lock", lock(WAITER));
        awaitWatch();
        return lock;
    }

    private void awaitWatch() {
        await().pollInterval(Duration.ofMillis(5))
                .atMost(Duration.ofSeconds(60))
                .until(node.protocolPort()::hasSubscribers);
        node.awaitTasks();
    }

    private void grant(long lease) {
        client.call(
                "lease/grant",
                LeaseGrantRequest.newBuilder().setID(lease).setTTL(TTL_SECONDS).build());
    }

    private JsonObject unlock() {
        return client.call(
                "lock/unlock", UnlockRequest.newBuilder().setKey(bytes("job/1")).build());
    }

    private void apply(EtcdCommand.Builder command) {
        node.apply(EtcdTable.command(command));
    }

    private long token() {
        return node.store.holders("job").getFirst().token().value();
    }

    private static LockRequest lock(long lease) {
        return LockRequest.newBuilder().setName(bytes("job")).setLease(lease).build();
    }

    private static RangeRequest.Builder range() {
        return RangeRequest.newBuilder().setKey(bytes("job/2"));
    }

    private static EtcdCommand.Builder put(String key) {
        return EtcdCommand.newBuilder().setPut(PutRequest.newBuilder().setKey(bytes(key)));
    }

    private static EtcdCommand.Builder delete(String key) {
        return EtcdCommand.newBuilder()
                .setDeleteRange(DeleteRangeRequest.newBuilder().setKey(bytes(key)));
    }

    private static long revision(JsonObject response) {
        return response.getAsJsonObject("header").get("revision").getAsLong();
    }

    private static void assertError(JsonObject response, EtcdError expected) {
        assertThat(response).isEqualTo(EtcdTestClient.error(expected.code().number(), expected.text()));
    }
}
