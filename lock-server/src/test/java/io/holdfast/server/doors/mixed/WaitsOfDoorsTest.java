package io.holdfast.server.doors.mixed;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.model.LockName;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** The longest wait of each protocol counts those who wait for a lock, and not the candidates of an election. */
class WaitsOfDoorsTest {
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

    private final SharedTable table = new SharedTable();

    @Test
    void etcd() {
        EtcdClients clients = new EtcdClients(table);
        clients.enqueue("leader", 1, "host-a");
        clients.enqueue("leader", 2, "host-b");
        table.pass(SECOND);
        clients.enqueue("job", 3, "");
        clients.enqueue("job", 4, "");

        assertOnlyTheLockCounts("etcd");
    }

    @Test
    void zookeeper() {
        ZooKeeperClients clients = new ZooKeeperClients(table);
        clients.enqueue("leader", "latch");
        clients.enqueue("leader", "latch");
        table.pass(SECOND);
        clients.enqueue("job", "lock");
        clients.enqueue("job", "lock");

        assertOnlyTheLockCounts("zookeeper");
    }

    private void assertOnlyTheLockCounts(String keyspace) {
        table.pass(2 * SECOND);

        assertThat(table.table.waiterCount()).isEqualTo(2);
        assertThat(table.table.longestWaitNanos(keyspace)).isEqualTo(2 * SECOND);
        assertThat(table.table.longestWaitNanos("")).isZero();
        assertThat(table.table.candidates(new LockName("leader"), 10)).hasSize(1);
        assertThat(table.table.candidates(new LockName("job"), 10)).isEmpty();
    }
}
