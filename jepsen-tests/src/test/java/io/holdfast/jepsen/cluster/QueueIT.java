package io.holdfast.jepsen.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.jepsen.junit.OnSharedCluster;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.jepsen.support.Figures;
import io.holdfast.jepsen.support.Rounds;
import io.holdfast.jepsen.support.Scenarios;
import io.holdfast.jepsen.wire.WireGrant;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the leases of waiters on real nodes. */
@OnSharedCluster
@Tag("extended") // CI has the rules fair-queue and no-early-expiry in FaultRunIT, and StoriesTest
class QueueIT {
    @Test
    void a_client_that_waited_longer_than_its_ttl_has_half_of_it_left_when_it_gets_the_lock(RealCluster cluster)
            throws Exception {
        WireGrant grant = Scenarios.longWait(cluster, Duration.ofSeconds(9), Duration.ofSeconds(11));
        assertThat(Duration.ofNanos(grant.leftNanos())).isGreaterThanOrEqualTo(Duration.ofMillis(4_500));
    }

    @Test
    void the_lock_of_a_dead_holder_goes_to_the_waiter_when_its_ttl_expires_and_not_before(RealCluster cluster)
            throws Exception {
        Figures lag = Scenarios.expiryLag(cluster, Duration.ofSeconds(2), Rounds.orElse(2));
        System.out.println(lag);
        assertThat(lag.min()).as("never early").isNotNegative();
        assertThat(lag.max()).isLessThan(Duration.ofSeconds(5).toNanos());
    }
}
