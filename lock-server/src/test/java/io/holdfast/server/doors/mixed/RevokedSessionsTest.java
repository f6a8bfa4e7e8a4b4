package io.holdfast.server.doors.mixed;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Command;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.LockName;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A revocation with the session tells the holder at once, and ends all its locks after the grace period. */
class RevokedSessionsTest {
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);
    private static final LockName LEADER = new LockName("leader");

    private final SharedTable table = new SharedTable();

    @ParameterizedTest
    @CsvSource({"etcd, 3, 3", "etcd, 30, 10", "zookeeper, 3, 3", "zookeeper, 30, 10"})
    void renewals_are_refused_and_the_locks_end_with_the_grace_period_or_the_ttl(String door, int grace, int end) {
        BooleanSupplier renewal = holdTwoLocks(door);
        FencingToken token = table.holders("leader").getFirst().token();
        assertThat(table.table.keysOfSession(LEADER, token)).hasSize(2);

        table.run(revocation(new FencingToken(token.value() - 1), grace, true));
        table.run(revocation(token, grace, false));
        assertThat(renewal.getAsBoolean()).isTrue();
        table.run(revocation(token, grace, true));
        table.restore(0);

        table.pass(end * SECOND - 1);
        assertThat(renewal.getAsBoolean()).isFalse();
        assertThat(table.table.lockCount()).isEqualTo(2);
        table.pass(1);
        assertThat(table.table.lockCount()).isZero();
    }

    @Test
    void it_needs_its_feature_level() {
        assertThat(revocation(new FencingToken(1), 0, true).featureLevel()).isEqualTo(10);
    }

    private BooleanSupplier holdTwoLocks(String door) {
        if (door.equals("etcd")) {
            EtcdClients clients = new EtcdClients(table);
            clients.enqueue("leader", 1, "host-a");
            clients.put("other", 1);
            return () -> {
                boolean isRenewed = clients.renew(1);
                if (!isRenewed) {
                    clients.put("other", 2); // a new lease must not save the key
                }
                return isRenewed;
            };
        }
        ZooKeeperClients clients = new ZooKeeperClients(table);
        clients.create("/leader/latch-");
        clients.create("/other");
        return clients::renew;
    }

    private Command revocation(FencingToken token, int graceSeconds, boolean endsSession) {
        return new Command.Revoke(LEADER, token, table.request(), graceSeconds * SECOND, "stuck", "", endsSession);
    }
}
