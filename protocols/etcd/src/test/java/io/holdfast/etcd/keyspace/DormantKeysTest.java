package io.holdfast.etcd.keyspace;

import static io.holdfast.etcd.keyspace.EtcdCommands.check;
import static io.holdfast.etcd.keyspace.EtcdCommands.createIfMissing;
import static io.holdfast.etcd.keyspace.EtcdCommands.delete;
import static io.holdfast.etcd.keyspace.EtcdCommands.enqueue;
import static io.holdfast.etcd.keyspace.EtcdCommands.grantCommand;
import static io.holdfast.etcd.keyspace.EtcdCommands.keepAlive;
import static io.holdfast.etcd.keyspace.EtcdCommands.put;
import static io.holdfast.etcd.keyspace.EtcdCommands.revoke;
import static io.holdfast.etcd.keyspace.EtcdCommands.sender;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Command;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.Limit;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.etcd.v1.Sender;
import io.holdfast.etcd.v1.Turn;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Keys with a lease that were plain data before the upgrade to feature level 9. */
class DormantKeysTest {
    private final EtcdTable store = new EtcdTable(8);

    @BeforeEach
    void grantLeases() {
        List.of(10L, 11L, 12L).forEach(id -> store.grant(id, 60));
    }

    private void upgrade() {
        store.apply(new Command.RaiseFeatureLevel(ReplayLevels.LEASED_KEYS_ARE_LOCKS));
        store.restart();
    }

    private String holder(String lock) {
        return store.holders(lock).getFirst().owner().toString();
    }

    @Test
    void the_upgrade_raises_a_limit_of_locks_by_the_keys_that_become_locks() {
        store.apply(new Command.SetLimit(Limit.LOCKS_PER_NAMESPACE, 2, store.request()));
        store.apply(new Command.SetLimit(Limit.WAITERS_PER_LOCK, 7, store.request()));
        IntStream.range(0, 3).forEach(i -> store.run(put("shop/carts/" + i, "", 10)));
        List.of(10, 11).forEach(lease -> store.run(put("shop/service/" + lease, "", lease)));

        store.apply(new Command.RaiseFeatureLevel(FeatureLevel.NEWEST));
        store.restart();

        assertThat(store.table.limit(Limit.LOCKS_PER_NAMESPACE).most()).isEqualTo(7);
        assertThat(store.table.limit(Limit.WAITERS_PER_LOCK).most()).isEqualTo(8);
        assertThat(store.table.limit(Limit.LOCKS).most()).isEqualTo(Limit.LOCKS.usual());
    }

    @Test
    void a_key_gets_its_lock_before_another_protocol_does() {
        store.run(put("leader", "pg1", 10));
        store.run(put("job/b", "", 11));
        store.run(put("job/0a", "", 10));
        long bytes = store.table.bytes();
        upgrade();
        assertThat(store.table.bytes()).isEqualTo(bytes);

        store.apply(store.acquireCommand("leader", "java"), store.acquireCommand("job", "java"));

        assertThat(List.of(holder("leader"), holder("job"))).containsExactly("etcd-key:a", "etcd:b");
        store.run(revoke(11));
        assertThat(holder("job")).isEqualTo("etcd:0a");
        assertThat(store.table.conflicts(9)).isEmpty();
        store.run(revoke(10));
        assertThat(List.of(holder("leader"), holder("job"))).containsOnly("java");
    }

    @Test
    void a_queue_key_that_was_taken_for_a_single_key_gets_the_lock_of_its_queue() {
        store.run(createIfMissing("job/000a", 10));
        upgrade();

        store.apply(store.acquireCommand("job", "java"));
        store.restart();

        assertThat(holder("job")).isEqualTo("etcd:000a");
        assertThat(store.table.lockCount()).isOne();
    }

    @Test
    void a_key_that_waits_for_an_etcd_holder_overtakes_the_waiters_of_other_protocols() {
        store.run(createIfMissing("job/a", 10));
        store.run(put("job/b", "", 11));
        store.apply(store.acquireCommand("job", "java"));
        upgrade();

        store.run(revoke(10));
        assertThat(holder("job")).isEqualTo("etcd:b");
        store.run(revoke(11));
        assertThat(holder("job")).isEqualTo("java");
    }

    @Test
    void a_call_that_has_waited_for_a_dormant_key_gets_a_later_token() {
        store.run(createIfMissing("job/a", 10));
        store.run(put("job/b", "", 11));
        Turn waiting = store.run(enqueue("job", 12, 1), Turn.parser());
        upgrade();
        store.run(revoke(10));
        long seenByHolder = store.run(put("job/b", "works", 11)).getRevision();
        store.run(revoke(11));

        assertThat(store.run(check("job", waiting), Turn.parser()).getToken()).isGreaterThan(seenByHolder);
    }

    @Test
    void a_gate_shows_the_value_of_its_leader_after_the_upgrade() {
        store.apply(store.acquireCommand("job", "java", HoldTerms.PLAIN.withValue("host-1")));
        store.run(createIfMissing("job/a", 10));

        upgrade();

        assertThat(store.read("job/").getFirst().getValue().toStringUtf8()).isEqualTo("host-1");
    }

    @Test
    void a_renewal_makes_a_key_a_hold_if_the_store_has_room() {
        store.run(put("leader", "pg1", 10));
        IntStream.range(0, 20).forEach(i -> store.run(put("large/" + i, "x".repeat(250_000), 0)));
        store.apply(new Command.SetLimit(Limit.STORE_MIB, 16, store.request()));
        upgrade();

        store.run(keepAlive(10));
        assertThat(store.table.lockCount()).isZero();
        store.apply(new Command.SetLimit(Limit.STORE_MIB, 64, store.request()));
        store.run(keepAlive(10));

        assertThat(store.holders("leader").getFirst().terms().value()).isEqualTo("pg1");
    }

    @Test
    void a_principal_without_the_permission_for_the_lock_still_renews_and_deletes_its_key() {
        Sender shop = sender("shop", "web/");
        store.run(grantCommand(13, 60).setSender(shop));
        store.run(put("web/d", "", 13).setSender(shop));
        upgrade();

        assertThat(List.of(
                        put("web/d", "new", 13), keepAlive(13), keepAlive(13), put("web/d", "", 13), delete("web/d")))
                .allSatisfy(it ->
                        assertThat(store.run(it.setSender(shop)).getError()).isEmpty());
    }

    @Test
    void a_key_beside_a_holder_is_reported_until_one_of_them_ends() {
        store.apply(store.acquireCommand("leader", "java"));
        store.run(put("leader", "pg1", 10));

        upgrade();

        assertThat(store.table.conflicts(9)).containsExactly(new LockName("leader"));
        assertThat(store.run(put("leader", "pg2", 11)).getError()).contains("another client");
        store.apply(store.acquireCommand("leader", "later"), store.releaseCommand("leader", "java"));
        assertThat(holder("leader")).isEqualTo("etcd-key:a");
        assertThat(store.table.conflicts(9)).isEmpty();
    }

    @Test
    void a_new_queue_key_behind_a_key_in_conflict_gets_a_gate() {
        store.apply(store.acquireCommand("job", "java"));
        store.run(put("job/a", "", 10));
        upgrade();

        Turn waiting = store.run(enqueue("job", 11, 1), Turn.parser());
        store.run(revoke(10));

        assertThat(store.run(check("job", waiting), Turn.parser()).getToken()).isZero();
        assertThat(store.keys("job/")).hasSize(2).endsWith("job/b");
    }

    @Test
    void a_key_beside_a_semaphore_is_reported_and_gets_the_lock_after_it() {
        HoldTerms permit = new HoldTerms(new HoldMode.Permits(1, 2));
        store.apply(store.acquireCommand("pool", "java", permit));
        store.run(put("pool", "", 10));
        upgrade();
        store.run(keepAlive(10));
        assertThat(store.table.conflicts(9)).containsExactly(new LockName("pool"));

        store.apply(store.releaseCommand("pool", "java"), store.acquireCommand("pool", "later", permit));

        assertThat(holder("pool")).isEqualTo("etcd-key:a");
        assertThat(store.table.conflicts(9)).isEmpty();
    }

    @Test
    void the_upgrade_removes_the_ids_of_owners_from_gates() {
        store.apply(store.acquireCommand("job", "password"));
        store.run(createIfMissing("job", 10));
        store.run(createIfMissing("job/b", 11));
        assertThat(store.read("job").toString()).contains("password");

        upgrade();

        assertThat(store.read("job").toString()).doesNotContain("password").contains("holdfast:hidden-");
    }
}
