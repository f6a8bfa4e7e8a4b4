package io.holdfast.server.ports.mixed;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Command;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.LockName;
import io.holdfast.redis.value.RedisReply;
import io.holdfast.zookeeper.tree.SessionStep;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A revocation ends the renewals of a holder at once, and other clients wait for the grace period. */
class RevokedSessionsTest {
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);
    private static final LockName LEADER = new LockName("leader");

    private SharedTable table = new SharedTable();

    @ParameterizedTest
    @CsvSource({"12, 3, 3", "12, 30, 10", "13, 3, 3", "13, 30, 30"})
    void a_zookeeper_client_is_disconnected_and_learns_of_the_expiry_only_when_its_nodes_are_gone(
            int level, int grace, int end) {
        table = new SharedTable(level);
        ZooKeeperClients clients = new ZooKeeperClients(table);
        clients.create("/leader/latch-");
        clients.create("/other");
        FencingToken token = table.holders("leader").getFirst().token();
        assertThat(table.table.keysOfSession(LEADER, token)).hasSize(2);

        table.run(revocation(new FencingToken(token.value() - 1), grace, true));
        table.run(revocation(token, grace, false));
        assertThat(clients.renew().isLive()).isTrue();
        table.run(revocation(token, 60, true)); // the earlier end counts
        table.restore(0);

        table.pass(end * SECOND - 1);
        assertThat(clients.renew()).isEqualTo(SessionStep.Result.REFUSED);
        assertThat(table.table.lockCount()).isEqualTo(2);
        table.pass(1);
        assertThat(clients.renew()).isEqualTo(SessionStep.Result.EXPIRED);
        assertThat(table.table.lockCount()).isZero();
    }

    @Test
    void a_session_that_is_due_behind_many_others_is_not_reported_as_expired_yet() {
        ZooKeeperClients clients = new ZooKeeperClients(table);
        clients.create("/leader/latch-");
        clients.openShortSessions(13_000); // more than the next three entries remove
        table.pass(SharedTable.TTL * SECOND);

        assertThat(clients.renew()).isEqualTo(SessionStep.Result.REFUSED);
        assertThat(table.isFree("leader")).isFalse();
        assertThat(clients.renew()).isEqualTo(SessionStep.Result.EXPIRED);
        assertThat(table.isFree("leader")).isTrue();
    }

    @Test
    void it_needs_its_feature_level() {
        assertThat(revocation(new FencingToken(1), 0, true).featureLevel()).isEqualTo(10);
    }

    @Test
    void at_level_12_an_etcd_lease_can_be_renewed_for_as_long_as_its_keys_exist() {
        table = new SharedTable(12);
        EtcdClients clients = new EtcdClients(table);
        clients.enqueue("leader", 1, "host-a");
        clients.put("other", 1);
        FencingToken token = table.holders("leader").getFirst().token();
        assertThat(table.table.keysOfSession(LEADER, token)).containsExactly("leader/1", "other");

        table.run(revocation(token, 15, true));
        table.run(revocation(token, 60, true));
        table.restore(0);

        assertThat(clients.renew(1)).isEqualTo(SharedTable.TTL);
        table.pass(8 * SECOND);
        assertThat(clients.renew(1)).isEqualTo(7);
        table.pass(7 * SECOND - 1);
        assertThat(clients.renew(1)).isEqualTo(1);
        assertThat(table.table.lockCount()).isEqualTo(2);
        table.pass(1);
        assertThat(clients.renew(1)).isZero();
        assertThat(table.table.lockCount()).isZero();
    }

    @ParameterizedTest
    @CsvSource({"3, 3", "30, 10"})
    void an_etcd_holder_cannot_renew_or_move_its_key_and_the_next_one_waits_while_it_relies_on_it(int grace, int end) {
        EtcdClients clients = new EtcdClients(table);
        clients.enqueue("leader", 1, "host-a");
        clients.enqueue("leader", 2, "host-b");
        FencingToken token = table.holders("leader").getFirst().token();

        table.run(revocation(token, grace, true));
        table.run(revocation(token, 60, true));
        table.restore(0);

        assertThat(clients.renew(1)).isZero();
        assertThat(clients.put("leader/1", 3).getError()).contains("an operator has revoked the lease");
        table.pass(SECOND);
        assertThat(clients.renew(2)).isPositive();
        table.pass((end - 1) * SECOND - 1);
        assertThat(table.holders("leader").getFirst().token()).isEqualTo(token);
        table.pass(1);
        assertThat(table.holders("leader").getFirst().owner()).hasToString("etcd:2");
    }

    @ParameterizedTest
    @CsvSource({"3, 3", "30, 10"})
    void a_redis_holder_cannot_renew_and_nobody_gets_its_key_while_it_relies_on_it(int grace, int end) {
        RedisClients clients = new RedisClients(table);
        clients.run("SET", "leader", "x", "NX", "EX", "10");

        table.run(revocation(table.holders("leader").getFirst().token(), grace, false));
        table.restore(0);

        assertThat(clients.claims("leader")).isEmpty();
        assertThat(clients.run("PEXPIRE", "leader", "60000")).isNotEqualTo(new RedisReply.Int(1));
        clients.run("DEL", "leader");
        assertThat(((RedisReply.Int) clients.run("PTTL", "leader")).value() / 1_000)
                .isEqualTo(end);
        table.pass(end * SECOND - 1);
        assertThat(clients.run("SETNX", "leader", "y")).isEqualTo(new RedisReply.Int(0));
        table.pass(SECOND / 100);
        assertThat(clients.run("SETNX", "leader", "y")).isEqualTo(new RedisReply.Int(1));
    }

    @Test
    void at_level_12_a_redis_holder_keeps_its_key_until_the_level_rises() {
        table = new SharedTable(12);
        RedisClients clients = new RedisClients(table);
        clients.run("SET", "leader", "x", "NX", "EX", "10");

        table.run(revocation(table.holders("leader").getFirst().token(), 30, false));

        assertThat(clients.run("PEXPIRE", "leader", "60000")).isEqualTo(new RedisReply.Int(1));

        table.run(new Command.RaiseFeatureLevel(FeatureLevel.NEWEST));
        table.restore(0);

        assertThat(clients.claims("leader"))
                .as("the key after the level has risen")
                .isEmpty();
        assertThat(table.isFree("leader")).isFalse();
    }

    @Test
    void a_revoked_read_write_lock_of_redisson_still_looks_held_to_its_waiters() {
        RedisClients clients = new RedisClients(table);
        clients.run("HSET", "leader", "mode", "write", "client:write", "1");
        RedisReply mode = clients.run("HGET", "leader", "mode");

        table.run(revocation(table.holders("leader").getFirst().token(), 30, false));

        assertThat(clients.run("HGET", "leader", "mode")).isEqualTo(mode);
        assertThat(clients.run("HEXISTS", "leader", "client:write")).isEqualTo(new RedisReply.Int(0));
    }

    private Command revocation(FencingToken token, int graceSeconds, boolean endsSession) {
        return new Command.Revoke(LEADER, token, table.request(), graceSeconds * SECOND, "stuck", "", endsSession);
    }
}
