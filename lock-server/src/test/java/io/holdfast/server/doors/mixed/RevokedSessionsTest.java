package io.holdfast.server.doors.mixed;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Command;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.LockName;
import io.holdfast.zookeeper.tree.SessionStep;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A revocation with the session ends all locks of the holder, at the latest after the grace period. */
class RevokedSessionsTest {
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);
    private static final LockName LEADER = new LockName("leader");

    private final SharedTable table = new SharedTable();

    @ParameterizedTest
    @CsvSource({"3, 3", "30, 10"})
    void a_zookeeper_client_is_disconnected_and_learns_of_the_expiry_only_when_its_nodes_are_gone(int grace, int end) {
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
    void an_etcd_lease_can_be_renewed_for_as_long_as_its_keys_exist() {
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

    private Command revocation(FencingToken token, int graceSeconds, boolean endsSession) {
        return new Command.Revoke(LEADER, token, table.request(), graceSeconds * SECOND, "stuck", "", endsSession);
    }
}
