package io.holdfast.etcd.keyspace;

import static io.holdfast.etcd.keyspace.EtcdCommands.check;
import static io.holdfast.etcd.keyspace.EtcdCommands.createIfMissing;
import static io.holdfast.etcd.keyspace.EtcdCommands.delete;
import static io.holdfast.etcd.keyspace.EtcdCommands.enqueue;
import static io.holdfast.etcd.keyspace.EtcdCommands.grantCommand;
import static io.holdfast.etcd.keyspace.EtcdCommands.prefix;
import static io.holdfast.etcd.keyspace.EtcdCommands.put;
import static io.holdfast.etcd.keyspace.EtcdCommands.revoke;
import static io.holdfast.etcd.keyspace.EtcdCommands.sender;
import static io.holdfast.etcd.keyspace.KeyRange.bytes;
import static io.holdfast.support.port.KeyspaceTable.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.Limit;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.core.view.HoldView;
import io.holdfast.etcd.v1.Compare;
import io.holdfast.etcd.v1.EtcdCommand;
import io.holdfast.etcd.v1.KeyEvent;
import io.holdfast.etcd.v1.KeyValue;
import io.holdfast.etcd.v1.RequestOp;
import io.holdfast.etcd.v1.Sender;
import io.holdfast.etcd.v1.Turn;
import io.holdfast.etcd.v1.TxnResponse;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each key with a lease is a lock, however it was written. */
class LeasedKeysTest {
    private static final LockName JOB = new LockName("job");

    private final EtcdTable store = new EtcdTable();

    @BeforeEach
    void grantLeases() {
        List.of(10L, 11L, 12L).forEach(id -> store.grant(id, 60));
    }

    // ---- another protocol uses the lock

    @Test
    void a_key_from_a_plain_put_holds_its_lock_until_it_is_deleted() {
        long revision = store.run(put("job", "pg1", 10)).getRevision();
        store.apply(store.acquireCommand("job", "java"));

        assertThat(holder().token().value()).isEqualTo(revision);
        store.run(put("job", "without a lease", 0));
        assertThat(holder().owner()).hasToString("etcd-key:0");
        store.run(delete("job"));
        assertThat(holder().owner()).hasToString("java");
    }

    @Test
    void a_put_that_no_gate_can_stop_is_refused_and_changes_nothing() {
        store.run(put("job/b", "", 0));
        store.apply(store.acquireCommand("job", "java"));
        long digest = store.keyspace().digest();

        assertThat(List.of(put("job", "", 10), put("job/a", "", 10), put("job/b", "", 11)))
                .allSatisfy(it -> assertThat(store.run(it).getError()).contains("another client uses the lock job"));

        assertThat(store.keyspace().digest()).isEqualTo(digest);
    }

    @Test
    void a_put_is_refused_behind_a_waiter_of_another_protocol() {
        store.run(put("job/a", "", 10));
        store.apply(store.acquireCommand("job", "java"));
        store.run(createIfMissing("job/b", 11));

        assertThat(store.run(put("job/c", "", 12)).getError()).contains("another client");
    }

    @Test
    void the_comparisons_of_a_txn_see_its_queue_gate() {
        store.apply(store.acquireCommand("job", "java"));
        EtcdCommand.Builder tryLock = createIfMissing("job/a", 10);
        tryLock.getTxnBuilder()
                .addCompare(Compare.newBuilder().setKey(bytes("job/")).setRangeEnd(bytes("job0")));

        assertThat(store.run(tryLock, TxnResponse.parser()).getSucceeded()).isFalse();
        store.apply(store.releaseCommand("job", "java"));
        assertThat(store.run(tryLock, TxnResponse.parser()).getSucceeded()).isTrue();
    }

    @Test
    void a_put_that_reads_its_queue_in_the_same_txn_waits_behind_a_gate() {
        store.apply(store.acquireCommand("job", "java"));
        EtcdCommand.Builder txn = createIfMissing("job/a", 10);
        txn.getTxnBuilder().clearCompare().addSuccess(RequestOp.newBuilder().setRequestRange(prefix("job/")));

        store.run(txn, TxnResponse.parser());

        assertThat(store.keys("job/")).hasSize(2).endsWith("job/a");
    }

    @ParameterizedTest
    @CsvSource({
        "job/000000000000000a, 10, job",
        "job/A, 10, job",
        "job/0x0A, 10, job",
        "job/010, 10, job",
        "job/-00b, -11, job",
        "job/fffffffffffffff5, -11, job",
        "job/18446744073709551605, -11, job",
        "job/0x10, 10, job/0x10",
        "job/b, 10, job/b",
        "job/, 10, job/",
        "/a, 10, /a"
    })
    void the_last_segment_is_compared_with_the_lease_as_a_number(String key, long lease, String lock) {
        store.grant(-11, 60);

        store.run(put(key, "", lease));

        assertThat(store.holders(lock)).hasSize(1);
    }

    // ---- only etcd clients use the name

    @Test
    void a_program_can_use_a_name_as_a_mutex_and_for_a_key_of_its_own() {
        store.run(put("job", "address", 10));
        long first = store.run(enqueue("job", 11, 1), Turn.parser()).getToken();
        store.run(delete("job/b"));

        assertThat(store.run(enqueue("job", 12, 1), Turn.parser()).getToken()).isGreaterThan(first);
        assertThat(first).isPositive();
        store.run(delete("job"));
        assertThat(store.run(createIfMissing("job", 12), TxnResponse.parser()).getSucceeded())
                .isTrue();
        assertThat(store.keys("job")).containsExactly("job/c", "job");
    }

    @Test
    void a_mutex_and_a_key_of_one_name_are_independent_and_each_excludes_other_protocols() {
        store.run(createIfMissing("job", 10));
        assertThat(store.run(enqueue("job", 11, 1), Turn.parser()).getToken()).isPositive();
        store.run(delete("job"));
        assertThat(store.run(createIfMissing("job", 10), TxnResponse.parser()).getSucceeded())
                .isTrue();
        assertThat(store.keys("job")).containsExactly("job/b", "job");

        store.apply(store.acquireCommand("job", "java"));
        store.run(delete("job/b"));
        assertThat(holder().owner()).hasToString("etcd-key:a");
    }

    @Test
    void a_call_beside_a_single_key_keeps_its_token_when_the_table_grants_its_lock() {
        store.run(createIfMissing("job", 10));
        long told = store.run(enqueue("job", 11, 1), Turn.parser()).getToken();
        store.restart();
        assertThat(store.run(enqueue("job", 11, 2), Turn.parser()).getToken()).isEqualTo(told);

        store.run(delete("job"));

        assertThat(holder().token().value()).isEqualTo(told);
        assertThat(store.run(enqueue("job", 11, 3), Turn.parser()).getToken()).isEqualTo(told);
    }

    @Test
    void a_call_beside_a_single_key_does_not_keep_a_token_below_that_of_a_takeover() {
        store.run(createIfMissing("job", 10));
        store.run(enqueue("job", 11, 1));
        store.run(put("job", "", 12));
        long ofTakeover = holder().token().value();

        store.run(delete("job"));

        assertThat(holder().token().value()).isGreaterThan(ofTakeover);
    }

    @Test
    void at_level_10_a_call_beside_a_single_key_gets_another_token_with_the_grant() {
        EtcdTable store = new EtcdTable(ReplayLevels.INDEPENDENT_ETCD_KEYS);
        List.of(10L, 11L).forEach(id -> store.grant(id, 60));
        store.run(createIfMissing("job", 10));
        long told = store.run(enqueue("job", 11, 1), Turn.parser()).getToken();

        store.run(delete("job"));

        assertThat(store.holders("job").getFirst().token().value()).isGreaterThan(told);
    }

    @Test
    void at_level_9_a_single_key_and_a_queue_key_of_two_lock_clients_exclude_each_other() {
        EtcdTable store = new EtcdTable(ReplayLevels.LEASED_KEYS_ARE_LOCKS);
        List.of(10L, 11L).forEach(id -> store.grant(id, 60));
        store.run(createIfMissing("job", 10));
        Turn waiting = store.run(enqueue("job", 11, 1), Turn.parser());
        assertThat(waiting.getToken()).isZero();
        store.run(delete("job"));

        assertThat(store.run(check("job", waiting), Turn.parser()).getToken()).isPositive();
        assertThat(store.run(createIfMissing("job", 10), TxnResponse.parser()).getSucceeded())
                .isFalse();
    }

    @Test
    void one_txn_can_register_several_keys_under_one_name() {
        EtcdCommand.Builder all = createIfMissing("job/a", 10)
                .mergeFrom(createIfMissing("job/b", 11).build())
                .mergeFrom(createIfMissing("job", 10).build());

        store.run(all, TxnResponse.parser());
        store.restart();

        assertThat(store.keys("job")).containsExactlyInAnyOrder("job", "job/a", "job/b");
        store.run(revoke(10));
        assertThat(holder().owner()).hasToString("etcd:b");
    }

    @Test
    void a_call_that_has_waited_for_a_key_of_another_lock_gets_a_later_token() {
        store.run(put("job/other", "", 10));
        Turn waiting = store.run(enqueue("job", 11, 1), Turn.parser());
        long lastOfOther = store.run(put("job/other", "changed", 10)).getRevision();
        store.run(delete("job/other"));

        assertThat(store.run(check("job", waiting), Turn.parser()).getToken())
                .isGreaterThan(lastOfOther)
                .isEqualTo(holder().token().value());
    }

    // ---- takeovers

    @Test
    void a_put_with_another_lease_passes_the_lock_on_with_its_revision_as_the_token() {
        store.run(createIfMissing("job", 10));
        store.apply(store.acquireCommand("job", "java"));

        long revision = store.run(put("job", "second", 11)).getRevision();
        store.run(revoke(10));

        assertThat(holder().token().value()).isEqualTo(revision);
        assertThat(holder().owner()).hasToString("etcd-key:b");
        assertThat(holder().terms().value()).isEqualTo("second");
        store.run(revoke(11));
        assertThat(holder().owner()).hasToString("java");
    }

    @Test
    void a_single_key_that_gets_the_lease_of_its_name_requests_the_lock_above_it() {
        store.run(put("job/b", "", 10));
        store.apply(store.acquireCommand("job", "java"));
        assertThat(store.run(put("job/b", "", 11)).getError()).contains("another client uses the lock job");
        store.apply(store.releaseCommand("job", "java"));

        store.run(put("job/b", "", 11));
        store.apply(store.acquireCommand("job", "java"));

        assertThat(holder().owner()).hasToString("etcd:b");
    }

    @Test
    void a_hand_off_to_an_etcd_client_is_refused() {
        store.apply(store.acquireCommand("job", "java"));
        store.run(createIfMissing("job/a", 10));

        Command handOff = new Command.HandOff(
                new LeaseOwner.OneShot("java"),
                JOB,
                store.request(),
                Optional.empty(),
                new LeaseOwner.OneShot("etcd:a"),
                SECOND,
                "");

        assertThat(store.apply(handOff).outcomes()).containsExactly(new Outcome.TargetBusy());
    }

    // ---- values

    @Test
    void the_value_of_a_key_is_the_value_of_its_hold() {
        store.run(put("job/a", "host-a", 10));
        store.run(put("job/b", "host-b", 11));
        long token = holder().token().value();
        assertThat(holder().terms().value()).isEqualTo("host-a");

        store.run(put("job/a", "changed", 10));
        assertThat(holder().terms().value()).isEqualTo("changed");
        assertThat(holder().token().value()).isEqualTo(token);
        store.run(delete("job/a"));
        assertThat(holder().terms().value()).isEqualTo("host-b");
        for (String noText : List.of("\u00ff", "x".repeat(4_097))) {
            store.run(put("job/b", "text", 11));
            store.run(put("job/b", noText, 11));
            assertThat(holder().terms().value()).isEmpty();
        }
    }

    @Test
    void gates_follow_the_leader_and_stay_the_oldest_keys() {
        store.apply(elect("first", "host-1"), elect("second", ""));
        store.run(createIfMissing("job", 10));
        store.run(createIfMissing("job/b", 11));
        assertThat(values()).containsExactly("host-1", "host-1", "");

        store.apply(store.releaseCommand("job", "first"));
        assertThat(values()).containsExactly("holdfast:hidden-16367aacb67a", "holdfast:hidden-16367aacb67a", "");
        long before = store.keyspace().revision();
        store.apply(new Command.Proclaim(
                new LeaseOwner.OneShot("second"), JOB, store.request(), Optional.empty(), "host-2"));

        assertThat(values()).containsExactly("host-2", "host-2", "");
        assertThat(store.keyspace()
                        .history(before + 1, 9)
                        .revisions()
                        .getFirst()
                        .getEventsList())
                .map(KeyEvent::getKv)
                .hasSize(2)
                .allMatch(it -> it.getModRevision() > before);
        assertThat(store.read("job/")).map(KeyValue::getModRevision).isSorted();
    }

    @ParameterizedTest
    @CsvSource({"job, true", "job, false", "job/b, true", "job/b, false"})
    void a_gate_never_shows_the_value_of_a_contender(String key, boolean gateExists) {
        store.apply(elect("first", "10.0.0.5"), elect("second", "10.0.0.6"), elect("third", "10.0.0.5"));
        if (gateExists) {
            store.run(createIfMissing(key.replace("/b", "/a"), 10));
            assertThat(values()).startsWith("10.0.0.5");
        }
        EtcdCommand.Builder contend = createIfMissing(key, 11);
        RequestOp.Builder read = RequestOp.newBuilder().setRequestRange(prefix("job"));
        contend.getTxnBuilder()
                .addSuccess(read)
                .addFailure(read)
                .getSuccessBuilder(0)
                .getRequestPutBuilder()
                .setValue(bytes("10.0.0.5"));

        KeyValue seen = store.run(contend, TxnResponse.parser())
                .getResponsesList()
                .getLast()
                .getResponseRange()
                .getKvs(0);

        assertThat(seen.getValue().toStringUtf8()).startsWith("holdfast:");
        store.restart();
        store.apply(store.releaseCommand("job", "first"));
        assertThat(values()).startsWith("10.0.0.6");
        store.apply(store.releaseCommand("job", "second"));
        assertThat(values().getFirst()).startsWith("holdfast:");
    }

    @Test
    void a_gate_also_hides_the_value_of_a_refused_put() {
        store.apply(elect("first", "10.0.0.5"));
        store.run(createIfMissing("job", 10));

        assertThat(store.run(put("job", "10.0.0.5", 11)).getError()).contains("another client");

        assertThat(values().getFirst()).startsWith("holdfast:");
    }

    @Test
    void a_full_store_does_not_grow_by_the_value_of_the_next_leader() {
        String large = "x".repeat(4_096);
        store.apply(elect("first", ""), elect("second", large));
        store.run(createIfMissing("job/a", 10));
        store.run(put("job/a", large, 10));
        IntStream.range(0, 20).forEach(i -> store.run(put("large/" + i, "x".repeat(250_000), 0)));
        store.apply(new Command.SetLimit(Limit.STORE_MIB, 16, store.request()));

        store.apply(store.releaseCommand("job", "first"));
        assertThat(values().getFirst()).startsWith("holdfast:");
        store.apply(store.releaseCommand("job", "second"));
        assertThat(holder().terms().value()).isEmpty();
    }

    // ---- permissions

    @Test
    void a_key_that_ends_with_its_lease_needs_the_permission_for_its_lock() {
        Sender shop = sender("shop", "job/");
        store.run(grantCommand(13, 60).setSender(shop));

        assertThat(store.run(put("job/d", "", 13).setSender(shop)).getError()).contains("permission acquire=job");
        store.run(put("job/a", "", 10));
        store.run(grantCommand(14, 60).setSender(sender("other", "job")));
        store.run(put("job/e", "", 14));
        assertThat(store.run(delete("job/e").setSender(shop)).getError()).isEqualTo(EtcdError.DENIED.text());
    }

    private HoldView holder() {
        return store.holders("job").getFirst();
    }

    private List<String> values() {
        return store.read("job").stream()
                .map(it -> it.getValue().toStringUtf8())
                .toList();
    }

    private Command elect(String owner, String value) {
        return store.acquireCommand("job", owner, new HoldTerms(HoldMode.EXCLUSIVE, value, 0));
    }
}
