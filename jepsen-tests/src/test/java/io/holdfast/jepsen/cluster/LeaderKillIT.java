package io.holdfast.jepsen.cluster;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.client.Acquisition;
import io.holdfast.client.Grant;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.LockRequest;
import io.holdfast.jepsen.junit.OnSharedCluster;
import io.holdfast.jepsen.load.HoldingClient;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.jepsen.support.Background;
import io.holdfast.jepsen.support.Figures;
import io.holdfast.jepsen.support.Names;
import io.holdfast.jepsen.support.Rounds;
import io.holdfast.jepsen.support.Scenarios;
import io.holdfast.jepsen.wire.WireClient;
import io.holdfast.v1.Lock;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The leader dies while locks are held and waited for. */
@OnSharedCluster
@Tag("extended") // CI has FaultRunIT and ClientScenariosIT
class LeaderKillIT {
    /** Long enough for an election on a busy machine, with renewals at a third of it. */
    private static final Duration TTL = Duration.ofSeconds(8);

    /** The time in which a new leader expires no lease ({@code failover.grace}), plus a margin. */
    private static final Duration GRACE = Duration.ofSeconds(2);

    @Test
    void a_lock_survives_the_death_of_the_leader_and_goes_to_the_waiter_after_its_release(RealCluster cluster)
            throws Exception {
        String name = Names.fresh("survives");
        var client = new WireClient(() -> cluster.leader().wire());
        try (HoldfastClient library = Scenarios.library(cluster);
                HoldingClient keeper = HoldingClient.of(library, name, TTL)) {
            LockRequest request = LockRequest.of(name).withTtl(TTL).withMaxWait(Duration.ofSeconds(60));
            CompletableFuture<Grant> waiter = Background.run(() -> granted(library, request));
            await().until(() -> client.look(name).orElseThrow().getWaiterCount() == 1);

            cluster.leader().kill();
            await().until(() -> cluster.presentLeader().isPresent());
            long back = System.nanoTime();
            // After this time, only renewals can have kept the lock, and only retries the place of the waiter.
            await().until(() -> System.nanoTime() - back > TTL.plus(GRACE).toNanos());

            Lock lock = client.look(name).orElseThrow();
            assertThat(lock.getHolders(0).getToken()).isEqualTo(keeper.token());
            assertThat(lock.getWaiterCount()).isEqualTo(1);
            assertThat(waiter).isNotDone();
            assertThat(keeper.loss()).isEmpty();
            keeper.release();
            Grant granted = waiter.get(60, SECONDS);
            assertThat(granted.token()).isGreaterThan(keeper.token());
            library.release(granted);
        }
    }

    @Test
    @Tag("faults")
    @Tag("nightly") // it depends on the speed of the machine
    void service_is_back_soon_after_the_leader_was_killed(RealCluster cluster) {
        Figures gaps = Scenarios.failover(cluster, Rounds.orElse(1));
        System.out.println(gaps);
        // This limit is generous enough for a busy machine. holdfast-bench reports the exact figure.
        assertThat(Duration.ofNanos(gaps.max())).isLessThan(Duration.ofSeconds(30));
    }

    private static Grant granted(HoldfastClient client, LockRequest request) {
        try {
            return ((Acquisition.Granted) client.acquire(request)).grant();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }
}
