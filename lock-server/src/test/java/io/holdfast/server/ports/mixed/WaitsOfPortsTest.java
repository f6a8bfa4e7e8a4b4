package io.holdfast.server.ports.mixed;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.view.WaitForEdge;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Only those who wait for a lock count as blocked, and not standbys, members or the nodes of unknown recipes. */
class WaitsOfPortsTest {
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

    private final SharedTable table = new SharedTable();

    @Test
    void etcd() {
        EtcdClients clients = new EtcdClients(table);
        clients.enqueue("leader", 1, "host-a");
        clients.enqueue("leader", 2, "host-b");
        clients.put("registry/5", 5);
        clients.put("registry/6", 6);
        clients.put("same-name", 7);
        clients.enqueue("same-name", 8, "");
        table.pass(SECOND);
        clients.enqueue("job", 3, "");
        clients.enqueue("job", 4, "");

        assertOnlyTheLockCounts("etcd");
    }

    @Test
    void zookeeper() {
        ZooKeeperClients clients = new ZooKeeperClients(table);
        for (String word : List.of("latch", "member", "LOCK-SHARED")) {
            clients.enqueue(word, word);
            clients.enqueue(word, word);
        }
        table.pass(SECOND);
        clients.enqueue("job", "lock");
        clients.enqueue("job", "lock");

        assertOnlyTheLockCounts("zookeeper");
    }

    @Test
    void a_value_or_a_second_holder_of_a_semaphore_makes_a_wait_uncertain() {
        for (String owner : List.of("a", "b", "c")) {
            table.run(table.acquireCommand("job", owner));
            table.run(table.acquireCommand("leader", owner, new HoldTerms(HoldMode.EXCLUSIVE, owner, 0)));
            table.run(table.acquireCommand("pool", owner, new HoldTerms(new HoldMode.Permits(1, 2), "", 0)));
        }

        assertThat(table.table.waitForGraph(10).edges().stream().map(it -> it.name() + " " + it.blocking()))
                .containsOnly("job CERTAIN", "leader PROBABLE", "pool PROBABLE");
    }

    private void assertOnlyTheLockCounts(String keyspace) {
        table.pass(2 * SECOND);

        assertThat(table.table.waiterCount()).isEqualTo(4);
        assertThat(table.table.longestWaitNanos(keyspace)).isEqualTo(2 * SECOND);
        assertThat(table.table.longestWaitNanos("")).isZero();
        assertThat(table.table.waitForGraph(10).edges())
                .hasSize(4)
                .allSatisfy(it -> assertThat(it.blocking())
                        .isEqualTo(
                                it.name().value().equals("job")
                                        ? WaitForEdge.Blocking.PROBABLE
                                        : WaitForEdge.Blocking.NONE));
    }
}
