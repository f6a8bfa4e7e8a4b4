package io.holdfast.server.ports.mixed;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.RequestedLock;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The ZooKeeper path {@code /job} and the lock {@code /job} of another port are never granted together. */
class FirstSlashTest {
    private static final long TTL = TimeUnit.SECONDS.toNanos(SharedTable.TTL);
    private static final LockName TEXT = new LockName("/job");
    private static final LeaseOwner OWNER = new LeaseOwner.OneShot("worker");

    private SharedTable table = new SharedTable();

    @ParameterizedTest
    @ValueSource(strings = {"/job/lock-", "/job"})
    void no_port_grants_the_path_that_a_zookeeper_client_holds(String node) {
        new ZooKeeperClients(table).create(node);
        table.restore(0);

        for (String way : List.of("lock", "set", "etcd queue", "etcd key", "redis")) {
            lock(way);
            assertThat(table.isFree("/job")).as(way).isTrue();
        }
        assertThat(acquire()).isEqualTo(new Outcome.OtherSpelling(TEXT, new LockName("job")));

        table.pass(TTL);
        assertThat(acquire()).isInstanceOf(Outcome.Granted.class);
    }

    @ParameterizedTest
    @CsvSource({"lock, /job/lock-", "set, /job", "etcd queue, /job/lock-", "etcd key, /job", "redis, /job/lock-"})
    void a_zookeeper_client_does_not_get_the_path_that_another_port_holds(String way, String node) {
        lock(way);

        new ZooKeeperClients(table).create(node);

        assertThat(table.holders("/job")).hasSize(1);
        assertThat(table.isFree("job")).isTrue();
    }

    @Test
    void without_zookeeper_clients_the_two_names_are_two_locks() {
        new ZooKeeperClients(table).create("/job/member");
        new RedisClients(table).run("SET", "job", "x");

        assertThat(acquire()).isInstanceOf(Outcome.Granted.class);
    }

    @Test
    void data_of_level_12_with_both_spellings_opens_and_keeps_both_holders() {
        table = new SharedTable(12);
        ZooKeeperClients clients = new ZooKeeperClients(table);
        clients.create("/job/lock-");
        lock("etcd key");

        table.run(new Command.RaiseFeatureLevel(FeatureLevel.NEWEST));
        table.restore(0);

        assertThat(clients.renew().isLive()).isTrue();
        assertThat(new EtcdClients(table).renew(1)).isPositive();
        assertThat(table.table.lockCount()).isEqualTo(2);
        assertThat(acquire()).isInstanceOf(Outcome.OtherSpelling.class);
    }

    private void lock(String way) {
        switch (way) {
            case "lock" -> acquire();
            case "set" ->
                table.run(new Command.AcquireAll(
                        OWNER,
                        List.of(
                                new RequestedLock(TEXT, HoldTerms.PLAIN),
                                new RequestedLock(new LockName("other"), HoldTerms.PLAIN)),
                        table.request(),
                        TTL,
                        0,
                        "",
                        false,
                        ""));
            case "etcd queue" -> new EtcdClients(table).enqueue("/job", 1, "");
            case "etcd key" -> new EtcdClients(table).put("/job", 1);
            default -> new RedisClients(table).run("SET", "/job", "x", "NX");
        }
    }

    private Outcome acquire() {
        return table.run(new Command.Acquire(OWNER, TEXT, table.request(), TTL, 0, "", HoldTerms.PLAIN, false, ""));
    }
}
