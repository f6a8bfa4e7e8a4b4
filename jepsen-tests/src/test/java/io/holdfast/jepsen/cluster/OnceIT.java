package io.holdfast.jepsen.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.jepsen.junit.OnSharedCluster;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.jepsen.support.Names;
import io.holdfast.jepsen.wire.WireClient;
import io.holdfast.jepsen.wire.WireGrant;
import io.holdfast.v1.AcquireRequest;
import io.holdfast.v1.AcquireResponse;
import io.holdfast.v1.Ended.How;
import io.holdfast.v1.Hold;
import io.holdfast.v1.Owner;
import io.holdfast.v1.ReleaseRequest;
import io.holdfast.v1.RenewRequest;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A request that the network delivers again, and late, has no second effect. */
@OnSharedCluster
class OnceIT {
    private static final Duration TTL = Duration.ofSeconds(30);

    private final String name = Names.fresh("once");
    private RealCluster cluster;
    private WireClient client;

    @BeforeEach
    void connect(RealCluster healthy) {
        cluster = healthy;
        client = new WireClient(() -> cluster.leader().wire());
    }

    @Test
    void a_duplicate_acquire_gets_the_same_grant_while_the_lock_is_held() {
        AcquireRequest acquire = client.request(name, TTL, Duration.ZERO);
        WireGrant first = client.mustAcquire(acquire);
        assertThat(client.mustAcquire(acquire).token()).isEqualTo(first.token());
        client.send(client.releaseOf(first));
    }

    @Test
    void a_duplicate_acquire_after_the_release_does_not_get_the_lock() {
        AcquireRequest acquire = client.request(name, TTL, Duration.ZERO);
        WireGrant grant = client.mustAcquire(acquire);
        client.send(client.releaseOf(grant));

        AcquireResponse late = client.send(acquire);

        assertThat(late.getEnded().getHow()).isEqualTo(How.RELEASED);
        assertThat(late.getEnded().getToken()).isEqualTo(grant.token());
        assertThat(client.look(name)).isEmpty();
    }

    @Test
    void a_duplicate_of_a_cancelled_waiting_acquire_does_not_enter_the_queue() {
        WireGrant holder = client.mustAcquire(client.request(name, TTL, Duration.ZERO));
        AcquireRequest waiting = client.request(name, TTL, Duration.ofMillis(100));
        assertThat(client.acquire(waiting)).isEmpty();

        assertThat(client.send(waiting).getEnded().getHow()).isEqualTo(How.TIMED_OUT);
        assertThat(client.look(name).orElseThrow().getWaiterCount()).isZero();
        client.send(client.releaseOf(holder));
        assertThat(client.look(name)).isEmpty();
    }

    @Test
    void old_requests_of_an_owner_never_affect_the_next_holder() {
        nothingOldTouchesTheNextHold(client.request(name, TTL, Duration.ZERO));
    }

    @Test
    void old_requests_of_an_owner_never_affect_its_own_next_hold() {
        AcquireRequest next = client.request(name, TTL, Duration.ZERO);
        nothingOldTouchesTheNextHold(next.toBuilder()
                .setOwner(Owner.newBuilder().setId("one-owner-twice"))
                .build());
    }

    @Test
    void late_duplicates_have_no_effect_on_another_leader_either() {
        AcquireRequest acquire = client.request(name, TTL, Duration.ZERO);
        WireGrant grant = client.mustAcquire(acquire);
        ReleaseRequest release = client.releaseOf(grant);
        client.send(release);
        WireGrant next = client.mustAcquire(client.request(name, TTL, Duration.ZERO));
        NodeProcess old = cluster.leader();
        old.kill();

        assertThat(client.send(acquire).getEnded().getHow()).isEqualTo(How.RELEASED);
        assertThat(client.send(release).getReleased().getToken())
                .as("the same answer as the first time")
                .isEqualTo(grant.token());
        assertThat(cluster.leader()).isNotSameAs(old);
        assertThat(held().getToken()).isEqualTo(next.token());
        client.send(client.releaseOf(next));
    }

    private void nothingOldTouchesTheNextHold(AcquireRequest nextRequest) {
        AcquireRequest acquire = client.request(name, TTL, Duration.ZERO).toBuilder()
                .setOwner(Owner.newBuilder().setId("one-owner-twice"))
                .build();
        WireGrant grant = client.mustAcquire(acquire);
        RenewRequest renewal = WireClient.renewalOf(grant).toBuilder()
                .setTtlMs(TTL.multipliedBy(100).toMillis())
                .build();
        // Even without the token, the tag alone must tell that this release is over.
        ReleaseRequest release = client.releaseOf(grant).toBuilder().setToken(0).build();
        assertThat(client.send(release).hasReleased()).isTrue();
        WireGrant next = client.mustAcquire(nextRequest);

        assertThat(client.send(acquire).getEnded().getHow()).isEqualTo(How.RELEASED);
        assertThat(client.send(release).getReleased().getToken()).isEqualTo(grant.token());
        assertThat(client.send(renewal).hasNotHeld()).isTrue();

        assertThat(held().getToken()).isEqualTo(next.token());
        assertThat(held().getTtlMs()).isEqualTo(TTL.toMillis());
        assertThat(held().getRemainingMs()).isLessThanOrEqualTo(TTL.toMillis());
        client.send(client.releaseOf(next));
    }

    private Hold held() {
        return client.look(name).orElseThrow().getHolders(0);
    }
}
