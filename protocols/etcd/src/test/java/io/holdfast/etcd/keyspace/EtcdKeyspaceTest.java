package io.holdfast.etcd.keyspace;

import static io.holdfast.etcd.keyspace.EtcdCommands.check;
import static io.holdfast.etcd.keyspace.EtcdCommands.command;
import static io.holdfast.etcd.keyspace.EtcdCommands.createIfMissing;
import static io.holdfast.etcd.keyspace.EtcdCommands.delete;
import static io.holdfast.etcd.keyspace.EtcdCommands.enqueue;
import static io.holdfast.etcd.keyspace.EtcdCommands.grantCommand;
import static io.holdfast.etcd.keyspace.EtcdCommands.keepAlive;
import static io.holdfast.etcd.keyspace.EtcdCommands.leave;
import static io.holdfast.etcd.keyspace.EtcdCommands.prefix;
import static io.holdfast.etcd.keyspace.EtcdCommands.put;
import static io.holdfast.etcd.keyspace.EtcdCommands.revoke;
import static io.holdfast.etcd.keyspace.EtcdCommands.sender;
import static io.holdfast.etcd.keyspace.KeyRange.bytes;
import static io.holdfast.support.port.KeyspaceTable.SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Event;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.Limit;
import io.holdfast.core.model.Limits;
import io.holdfast.core.view.HoldView;
import io.holdfast.etcd.v1.CompactionRequest;
import io.holdfast.etcd.v1.DeleteRangeRequest;
import io.holdfast.etcd.v1.EmptyRequest;
import io.holdfast.etcd.v1.EtcdCommand;
import io.holdfast.etcd.v1.EtcdReply;
import io.holdfast.etcd.v1.KeyValue;
import io.holdfast.etcd.v1.LeaseLeasesResponse;
import io.holdfast.etcd.v1.LeaseResponse;
import io.holdfast.etcd.v1.LeaseTimeToLiveRequest;
import io.holdfast.etcd.v1.RangeResponse;
import io.holdfast.etcd.v1.RequestOp;
import io.holdfast.etcd.v1.Sender;
import io.holdfast.etcd.v1.Turn;
import io.holdfast.etcd.v1.TxnRequest;
import io.holdfast.etcd.v1.TxnResponse;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** What differs from etcd or is hidden from its clients. {@code EtcdComparisonIT} covers what is the same. */
class EtcdKeyspaceTest {
    private static final String DENIED = EtcdError.DENIED.text();

    private final EtcdTable store = new EtcdTable();

    // ---- one name is one lock

    @Test
    void the_revision_of_a_key_that_finds_its_lock_free_is_its_token() {
        store.grant(10, 60);

        long revision = store.run(createIfMissing("job/a", 10)).getRevision();

        HoldView hold = store.holders("job").getFirst();
        assertThat(hold.token().value()).isEqualTo(revision);
        assertThat(hold.owner()).hasToString("etcd:a");
        assertThat(hold.remainingNanos()).isEqualTo(60 * SECOND);
    }

    @Test
    void a_queue_key_sees_a_gate_until_the_other_clients_ahead_are_done() {
        store.grant(10, 60);
        store.apply(store.acquireCommand("job", "java"));
        EtcdCommand.Builder lock = createIfMissing("job/a", 10);
        lock.getTxnBuilder().addSuccess(RequestOp.newBuilder().setRequestRange(prefix("job/")));

        EtcdReply reply = store.run(lock);

        List<KeyValue> seen = EtcdTable.parse(TxnResponse.parser(), reply.getResponse())
                .getResponses(1)
                .getResponseRange()
                .getKvsList();
        assertThat(seen)
                .extracting(it -> it.getValue().toStringUtf8())
                .containsExactly("holdfast:hidden-38a0963a6364", "");
        assertThat(seen.get(0).getCreateRevision()).isLessThan(reply.getRevision());
        assertThat(seen.get(1).getCreateRevision()).isEqualTo(reply.getRevision());
        store.apply(store.acquireCommand("job", "later"), store.releaseCommand("job", "java"));
        assertThat(store.keys("job/")).containsExactly("job/a");
        store.run(delete("job/a"));
        assertThat(store.holders("job").getFirst().owner()).hasToString("later");
    }

    @Test
    void clients_cannot_change_a_gate() {
        store.grant(10, 60);
        store.apply(store.acquireCommand("job", "java"));
        store.run(createIfMissing("job/a", 10));
        String gate = store.keys("job/").getFirst();

        assertThat(store.run(put(gate, "", 0)).getError()).contains("stands for other clients of the lock job");
        store.run(command()
                .setDeleteRange(
                        DeleteRangeRequest.newBuilder().setKey(bytes("job/")).setRangeEnd(bytes("job0"))));

        assertThat(store.keys("job/")).containsExactly(gate);
        store.apply(store.releaseCommand("job", "java"));
        assertThat(store.keys("job/")).isEmpty();
    }

    @Test
    void a_single_key_fails_its_comparison_while_the_lock_is_in_use() {
        store.grant(10, 60);
        store.apply(store.acquireCommand("job", "java"));

        assertThat(store.run(createIfMissing("job", 10), TxnResponse.parser()).getSucceeded())
                .isFalse();
        assertThat(store.keys("job")).containsExactly("job");
        store.apply(store.releaseCommand("job", "java"));
        assertThat(store.run(createIfMissing("job", 10), TxnResponse.parser()).getSucceeded())
                .isTrue();
        assertThat(store.holders("job").getFirst().owner()).hasToString("etcd-key:a");
    }

    @Test
    void a_key_without_a_lease_or_without_a_valid_lock_name_is_no_lock() {
        store.grant(10, 60);

        store.run(put("job/a", "", 0));
        store.run(createIfMissing("jo\nb/a", 10));

        assertThat(store.table.lockCount()).isZero();
        assertThat(store.run(enqueue("job", 10, 1)).getError()).contains("is no lock request");
        assertThat(store.run(enqueue("jo\nb", 10, 1), Turn.parser()).getToken()).isPositive();
    }

    @Test
    void below_feature_level_9_a_txn_cannot_create_two_keys_for_one_lock() {
        EtcdTable old = new EtcdTable(8);
        old.grant(10, 60);
        EtcdCommand.Builder both = createIfMissing("job/a", 10)
                .mergeFrom(createIfMissing("job", 10).build());

        assertThat(old.run(both).getError()).contains("two keys for the lock job");
    }

    @Test
    void a_revocation_deletes_the_key_and_leaves_the_lease() {
        store.grant(10, 60);
        store.run(createIfMissing("job/a", 10));
        store.run(put("job-data", "", 10));
        HoldView hold = store.holders("job").getFirst();

        store.apply(new Command.Revoke(hold.name(), hold.token(), store.request(), 0, "stuck", "ops"));

        assertThat(store.keys("job")).containsExactly("job-data");
    }

    // ---- the Lock service

    @Test
    void a_waiting_call_gets_a_token_above_that_of_the_client_ahead() {
        store.grant(10, 60);
        store.apply(store.acquireCommand("job", "first"), store.acquireCommand("job", "second"));
        Turn waiting = store.run(enqueue("job", 10, 1), Turn.parser());
        store.apply(store.releaseCommand("job", "first"));
        long second = store.holders("job").getFirst().token().value();

        assertThat(store.run(check("job", waiting), Turn.parser()).getToken()).isZero();
        store.apply(store.releaseCommand("job", "second"));

        assertThat(store.run(check("job", waiting), Turn.parser()).getToken())
                .isGreaterThan(second)
                .isEqualTo(store.holders("job").getFirst().token().value());
    }

    @Test
    void a_cancelled_call_keeps_the_key_that_a_repeated_call_uses() {
        store.grant(10, 60);
        store.run(enqueue("job", 10, 1));
        store.run(enqueue("job", 10, 2));

        store.run(leave("job", 10, 2));
        store.run(leave("job", 10, 2));
        assertThat(store.keys("job/")).containsExactly("job/a");
        store.run(leave("job", 10, 1));
        assertThat(store.keys("job/")).isEmpty();

        store.run(createIfMissing("job/a", 10));
        store.run(enqueue("job", 10, 3));
        store.run(leave("job", 10, 3));
        assertThat(store.keys("job/")).as("the key of a txn").containsExactly("job/a");
    }

    // ---- leases

    @Test
    void a_lease_expires_at_its_deadline_and_not_before() {
        store.grant(10, 5);
        store.run(createIfMissing("job/a", 10));
        store.pass(3 * SECOND);
        store.run(keepAlive(10));

        store.pass(5 * SECOND - 1);
        assertThat(store.holders("job")).hasSize(1);
        assertThat(store.table.nextDeadlineNanos()).hasValue(8 * SECOND);
        store.pass(1);

        assertThat(store.table.lockCount()).isZero();
        assertThat(store.keyspace().bytes()).isZero();
    }

    @Test
    void a_lease_from_before_a_restore_cannot_be_renewed_and_keeps_its_lock_until_it_expires() {
        store.grant(10, 60);
        store.run(createIfMissing("job/a", 10));

        store.table = LockTable.restore(
                Limits.DEFAULT,
                store.table.takeChanges().store().restored(),
                store.table.images(),
                List.of(EtcdKeyspace.TYPE));
        store.grant(11, 60);
        store.restart();

        assertThat(store.run(keepAlive(10), LeaseResponse.parser()).getTTL()).isZero();
        assertThat(store.run(keepAlive(11), LeaseResponse.parser()).getTTL()).isEqualTo(60);
        assertThat(store.holders("job")).hasSize(1);
        assertThat(List.of(createIfMissing("other", 10), createIfMissing("job/a", 10), enqueue("job", 10, 1)))
                .allSatisfy(it -> assertThat(store.run(it).getError()).isEqualTo(EtcdError.LEASE_NOT_FOUND.text()));
    }

    @Test
    void the_longest_lease_does_not_overflow_in_an_old_cluster() {
        store.pass(Long.MAX_VALUE / 2);
        store.grant(10, 9_000_000_000L);
        store.pass(SECOND);

        assertThat(store.run(keepAlive(10), LeaseResponse.parser()).getTTL()).isEqualTo(9_000_000_000L);
    }

    @Test
    void a_waiter_that_expires_with_the_holder_is_not_granted() {
        store.grant(10, 5);
        store.grant(11, 5);
        store.run(createIfMissing("job/a", 10));
        store.run(createIfMissing("job/b", 11));
        store.nowNanos += 5 * SECOND;

        assertThat(store.apply().events()).hasSize(2).noneMatch(Event.Acquired.class::isInstance);
    }

    @Test
    void one_entry_expires_a_limited_number_of_keys_and_a_due_lease_counts_as_expired() {
        store.grant(10, 5);
        store.grant(11, 6);
        putMany("many/", KeyTxn.MAX_KEYS_PER_LEASE, 10);
        Turn turn = store.run(enqueue("job", 11, 1), Turn.parser());
        assertThat(store.run(put("one-more", "", 10)).getError()).contains("at most 10000 keys");
        store.nowNanos += 6 * SECOND;

        List<Outcome> outcomes = store.apply(EtcdTable.command(check("job", turn)), EtcdTable.command(keepAlive(11)))
                .outcomes();

        assertThat(store.holders("job")).as("the next entry expires it").hasSize(1);
        assertThat(EtcdTable.reply(outcomes.get(0)).getError()).isEqualTo(EtcdError.SESSION_EXPIRED.text());
        assertThat(EtcdTable.parse(
                                LeaseResponse.parser(),
                                EtcdTable.reply(outcomes.get(1)).getResponse())
                        .getTTL())
                .isZero();
        assertThat(store.keys("")).isEmpty();
    }

    // ---- limits

    @Test
    void a_txn_that_a_limit_stops_changes_nothing() {
        store.grant(10, 60);
        store.apply(store.acquireCommand("job", "java"));
        putMany("many/", 20_000, 0);
        String digest = Long.toHexString(store.keyspace().digest());
        EtcdCommand.Builder txn = createIfMissing("job/a", 10);
        txn.getTxnBuilder()
                .addSuccess(RequestOp.newBuilder()
                        .setRequestDeleteRange(DeleteRangeRequest.newBuilder()
                                .setKey(bytes("many/"))
                                .setRangeEnd(bytes("many0"))));

        assertThat(store.run(txn).getError()).contains("units of work", "nothing was changed");

        assertThat(Long.toHexString(store.keyspace().digest())).isEqualTo(digest);
        assertThat(store.table.waiterCount()).isZero();
    }

    @Test
    void a_full_store_refuses_new_data_but_renews_and_releases() {
        store.grant(10, 60);
        store.run(createIfMissing("job/a", 10));
        IntStream.range(0, 40).forEach(i -> store.run(put("large/" + i, "x".repeat(250_000), 0)));
        store.apply(new Command.SetLimit(Limit.STORE_MIB, 16, store.request()));

        assertThat(store.run(put("new", "", 0)).getError()).isEqualTo(EtcdError.NO_SPACE.text());
        assertThat(store.run(grantCommand(11, 60)).getError()).isEqualTo(EtcdError.NO_SPACE.text());
        assertThat(store.run(createIfMissing("other/a", 10)).getCode()).isEqualTo(EtcdCode.RESOURCE_EXHAUSTED.number());
        assertThat(store.run(keepAlive(10)).getError()).isEmpty();
        assertThat(store.run(delete("job/a")).getError()).isEmpty();
        assertThat(store.table.lockCount()).isZero();
    }

    @Test
    void the_limits_of_locks_apply_to_lock_keys() {
        store.grant(10, 60);
        store.apply(new Command.SetLimit(Limit.LOCKS, 1, store.request()), store.acquireCommand("job", "java"));

        Outcome outcome = store.apply(EtcdTable.command(createIfMissing("other/a", 10)))
                .outcomes()
                .getFirst();

        assertThat(EtcdTable.reply(outcome).getError()).contains("at most 1 ");
        assertThat(((Outcome.KeyspaceReply) outcome).isOverLimit()).isTrue();
        assertThat(store.keys("")).isEmpty();
    }

    @Test
    void the_history_keeps_a_limited_number_of_revisions_and_bytes() {
        long first = store.run(put("key", "", 0)).getRevision();
        IntStream.range(0, EtcdState.MAX_REVISIONS).forEach(i -> store.run(put("key", "", 0)));

        assertThat(store.keyspace().history(0, Integer.MAX_VALUE).dropped()).isEqualTo(first);
        assertThat(store.run(command().setRange(prefix("key").setRevision(first)))
                        .getError())
                .isEqualTo(EtcdError.COMPACTED.text());
        assertThat(store.keyspace().changeCount()).isEqualTo(EtcdState.MAX_REVISIONS + 2);
        IntStream.range(0, 50).forEach(i -> store.run(put("key", "x".repeat(200_000), 0)));
        assertThat(store.keyspace().history(0, Integer.MAX_VALUE).revisions()).hasSizeBetween(10, 21);
    }

    // ---- permissions

    @Test
    void a_range_must_be_inside_one_prefix_in_both_branches() {
        Sender shop = sender("shop", "orders/");
        EtcdCommand.Builder otherBranch = createIfMissing("orders/1", 0).setSender(shop);
        otherBranch.getTxnBuilder().addFailure(RequestOp.newBuilder().setRequestRange(prefix("stock/")));

        assertThat(store.run(command().setSender(shop).setRange(prefix("orders/")))
                        .getError())
                .isEmpty();
        assertThat(List.of(
                        command().setRange(prefix("orders")),
                        command().setRange(prefix("orders/").setRangeEnd(bytes("\0"))),
                        put("stock/1", "", 0),
                        delete("stock/1"),
                        command().setCompact(CompactionRequest.newBuilder().setRevision(1)),
                        otherBranch))
                .allSatisfy(it ->
                        assertThat(store.run(it.setSender(shop)).getError()).isEqualTo(DENIED));
    }

    @Test
    void the_permission_for_a_key_is_not_one_for_the_lock_above_it() {
        Sender shop = sender("shop", "orders/");
        store.run(grantCommand(10, 60).setSender(shop));
        store.grant(11, 60);
        store.run(createIfMissing("orders/b", 11));

        assertThat(List.of(
                        createIfMissing("orders/a", 10),
                        enqueue("orders", 10, 1),
                        delete("orders/b"),
                        put("orders/b", "", 0),
                        revoke(11)))
                .allSatisfy(it ->
                        assertThat(store.run(it.setSender(shop)).getError()).isEqualTo(DENIED));
    }

    @Test
    void the_key_of_a_lock_belongs_to_the_principal_of_its_lease_if_ids_are_bound() {
        Sender shop = sender("shop", "orders/").toBuilder().setAreIdsBound(true).build();
        Sender unbound = sender("other", "orders/");
        Sender other = unbound.toBuilder().setAreIdsBound(true).build();
        store.run(grantCommand(10, 60).setSender(shop));
        store.run(grantCommand(11, 60).setSender(other));
        store.run(enqueue("orders/1", 10, 1).setSender(shop));
        store.run(enqueue("orders/2", 10, 2).setSender(shop));

        assertThat(List.of(delete("orders/1/a"), put("orders/1/a", "", 11), put("orders/1/a", "", 0)))
                .allSatisfy(it ->
                        assertThat(store.run(it.setSender(other)).getError()).isEqualTo(DENIED));
        assertThat(store.holders("orders/1")).hasSize(1);

        store.run(delete("orders/1/a").setSender(shop));
        store.run(delete("orders/2/a").setSender(unbound));
        assertThat(store.holders("orders/1")).isEmpty();
        assertThat(store.holders("orders/2")).isEmpty();
    }

    @Test
    void a_lease_belongs_to_the_principal_that_has_granted_it() {
        Sender shop = sender("shop", "orders/");
        Sender other = sender("other", "orders/");
        store.run(grantCommand(10, 60).setSender(shop));

        assertThat(List.of(revoke(10), keepAlive(10), put("orders/1", "", 10), enqueue("orders/1", 10, 1)))
                .allSatisfy(it ->
                        assertThat(store.run(it.setSender(other)).getError()).isEqualTo(DENIED));
        EtcdCommand.Builder list = command().setListLeases(EmptyRequest.getDefaultInstance());
        assertThat(store.run(list.setSender(other), LeaseLeasesResponse.parser())
                        .getLeasesList())
                .isEmpty();
        assertThat(store.run(list.setSender(shop), LeaseLeasesResponse.parser()).getLeasesList())
                .hasSize(1);
        store.run(put("orders/1", "", 10).setSender(shop));
        assertThat(store.run(command()
                                .setSender(sender("stock", "stock/"))
                                .setTimeToLive(LeaseTimeToLiveRequest.newBuilder()
                                        .setID(10)
                                        .setKeys(true)))
                        .getError())
                .isEqualTo(DENIED);
        assertThat(store.run(grantCommand(11, 60).setSender(Sender.newBuilder().setName("reader")))
                        .getError())
                .isEqualTo(DENIED);
        assertThat(store.run(revoke(10).setSender(shop)).getError()).isEmpty();
    }

    @Test
    void a_gate_for_a_principal_hides_the_id_of_the_other_owner() {
        Sender shop = sender("shop", "orders/");
        store.run(grantCommand(10, 60).setSender(shop));
        store.apply(store.acquireCommand("orders/1", "password"));

        store.run(createIfMissing("orders/1", 10).setSender(shop));

        assertThat(store.run(command().setRange(prefix("orders/")), RangeResponse.parser())
                        .getKvs(0)
                        .getValue()
                        .toStringUtf8())
                .isEqualTo("holdfast:hidden-5e884898da28");
    }

    // ---- stored formats

    @Test
    void the_changes_of_each_snapshot_add_up_to_the_records() {
        SortedMap<String, String> saved = new TreeMap<>();
        store.grant(10, 60);
        store.grant(-11, 60);
        for (EtcdCommand.Builder command : List.of(
                enqueue("job", 10, 1),
                enqueue("job", -11, 2),
                put("a", "1", 0),
                put("b", "", 99),
                revoke(10),
                delete("a"))) {
            store.run(command);
            store.keyspace()
                    .takeChanges()
                    .forEach((id, content) -> saved.compute(id, (unused, old) -> content.orElse(null)));

            assertThat(store.keyspace().records()).containsExactlyElementsOf(saved.entrySet());
            String digest = store.table.digest();
            long bytes = store.keyspace().bytes();
            store.restart();
            assertThat(store.table.digest()).isEqualTo(digest);
            assertThat(store.keyspace().bytes()).isEqualTo(bytes);
        }
        assertThat(store.holders("job").getFirst().owner()).hasToString("etcd:-b");
    }

    @Test
    void locks_that_one_txn_has_taken_share_a_token_and_survive_a_restart() {
        store.grant(10, 60);
        store.run(createIfMissing("account/1", 10)
                .mergeFrom(createIfMissing("account/2", 10).build()));
        String digest = store.table.digest();

        store.restart();

        assertThat(store.table.digest()).isEqualTo(digest);
        assertThat(store.holders("account/1").getFirst().token())
                .isEqualTo(store.holders("account/2").getFirst().token());
    }

    @Test
    void an_unused_keyspace_has_no_records_and_no_digest() {
        store.run(command().setRange(prefix("a")));

        assertThat(store.keyspace().records()).isEmpty();
        assertThat(store.keyspace().digest()).isZero();
    }

    /** Logs and snapshots contain these bytes, so every later version must read and compute them. */
    @Test
    void stored_commands_give_the_same_records_in_every_version() {
        for (String command : List.of("4204083c100a", "72100a036a6f62100a210100000000000000")) {
            store.apply(new Command.OnKeyspace("etcd", Bytes.of(HexFormat.of().parseHex(command))));
        }

        assertThat(store.keyspace().records())
                .extracting(it -> it.getKey() + "=" + HexFormat.of().formatHex(new Bytes(it.getValue()).toArray()))
                .containsExactly(
                        "h0000000000030000=0880800c121512130a056a6f622f611080800c1880800c2001300a",
                        "kjob/a=0a130a056a6f622f611080800c1880800c2001300a10011a06657463643a612080800c2a080100000000000000",
                        "l000000000000000a=080a103c1880b09dc2df01",
                        "r=0880800c");
    }

    @Test
    void damaged_commands_are_refused_and_damaged_records_are_reported() {
        Outcome outcome = store.apply(new Command.OnKeyspace("etcd", new Bytes("\u00ff")))
                .outcomes()
                .getFirst();

        assertThat(EtcdTable.reply(outcome).getCode()).isEqualTo(EtcdCode.INVALID_ARGUMENT.number());
        Map.of("kjob", "\u00ff", "x", "", "kother", "")
                .forEach((id, content) -> assertThatThrownBy(
                                () -> new EtcdState((principal, growth) -> {}).load(id, content))
                        .isInstanceOf(IllegalArgumentException.class)
                        .hasMessageContaining(id));
    }

    private void putMany(String prefix, int count, long lease) {
        for (int first = 0; first < count; first += 100) {
            TxnRequest.Builder txn = TxnRequest.newBuilder();
            IntStream.range(first, first + 100)
                    .forEach(i -> txn.addSuccess(RequestOp.newBuilder()
                            .setRequestPut(put(prefix + i, "", lease).getPut())));
            store.run(command().setTxn(txn), TxnResponse.parser());
        }
    }
}
