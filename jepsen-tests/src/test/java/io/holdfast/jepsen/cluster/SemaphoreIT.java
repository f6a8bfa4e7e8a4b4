package io.holdfast.jepsen.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.jepsen.junit.OnSharedCluster;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.jepsen.support.Background;
import io.holdfast.jepsen.support.Names;
import io.holdfast.jepsen.support.Occupancy;
import io.holdfast.jepsen.support.Scenarios;
import io.holdfast.jepsen.wire.WireClient;
import io.holdfast.jepsen.wire.WireConnection;
import io.holdfast.jepsen.wire.WireGrant;
import io.holdfast.v1.AcquireRequest;
import io.holdfast.v1.Hold;
import io.holdfast.v1.Lock;
import io.holdfast.v1.Terms;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A semaphore under many clients, some of which die, on real nodes. {@code -Dholdfast.semaphore.seconds=600} makes the
 * test run longer.
 */
@Tag("faults")
@OnSharedCluster
@Tag("extended") // CI has LockTableProperties and LockModelIT
class SemaphoreIT {
    private static final int PERMITS = 3;
    private static final int CLIENTS = 50;
    private static final Duration TTL = Duration.ofSeconds(1);
    private static final Duration SLACK = Duration.ofSeconds(1);
    private static final int SECONDS = Integer.getInteger("holdfast.semaphore.seconds", 8);

    /**
     * The intervals in which clients assume that they hold a permit. No more of them may overlap than there are
     * permits.
     */
    private final Occupancy believed = new Occupancy();

    private final AtomicInteger grants = new AtomicInteger();
    private final AtomicInteger deaths = new AtomicInteger();

    @Test
    void no_permit_is_given_twice_and_none_is_lost_with_a_client_that_dies(RealCluster cluster) throws Exception {
        List<WireConnection> nodes = Scenarios.wires(cluster);
        var client = new WireClient(nodes::getFirst);
        await().until(() -> cluster.leader().wire().status().orElseThrow().getFeatureLevel() >= 2);
        String name = Names.fresh("semaphore");
        long seed = System.nanoTime();
        SplittableRandom random = new SplittableRandom(seed);
        long start = System.nanoTime();
        long end = start + TimeUnit.SECONDS.toNanos(SECONDS);

        List<CompletableFuture<Boolean>> clients = new ArrayList<>();
        for (int i = 0; i < CLIENTS; i++) {
            SplittableRandom own = random.split();
            clients.add(Background.run(() -> live(client, name, own, end)));
        }
        Seen seen = watch(client, name, end);
        for (CompletableFuture<Boolean> one : clients) {
            assertThat(one.get(SECONDS + 60L, TimeUnit.SECONDS)).isTrue();
        }

        System.out.println(grants + " grants of a semaphore of " + PERMITS + " to " + CLIENTS + " clients in " + SECONDS
                + " s, " + deaths + " deaths (seed " + seed + "): clients believed in at most " + believed.most()
                + "; in " + seen.looks() + " looks at most " + seen.most() + " out, none longer than "
                + seen.longest().toMillis() + " ms");
        assertThat(believed.most()).as("permits that clients assume they hold").isLessThanOrEqualTo(PERMITS);
        assertThat(seen.most()).as("permits out").isEqualTo(PERMITS);
        assertThat(seen.longest())
                .as("how long a permit was held without renewals")
                .isLessThan(TTL.plus(SLACK));
        assertThat(deaths.get()).isPositive();
        await().untilAsserted(() ->
                assertThat(client.look(name)).as("nothing is left").isEmpty());
    }

    /**
     * The states that the store reported.
     *
     * @param most the greatest number of permits held at the same time
     * @param longest the longest time for which one hold was seen
     * @param looks the number of queries
     */
    private record Seen(int most, Duration longest, int looks) {}

    /** Queries the semaphore continuously. A permit is lost if it is neither held nor granted to a waiter. */
    private static Seen watch(WireClient client, String name, long end) {
        Map<Long, Long> firstSeen = new HashMap<>();
        int most = 0;
        int looks = 0;
        long longest = 0;
        while (System.nanoTime() - end < 0) {
            long asked = System.nanoTime();
            Optional<Lock> lock = client.look(name);
            long now = System.nanoTime();
            looks++;
            if (lock.isEmpty()) {
                continue;
            }
            int out = lock.get().getHoldersCount();
            if (lock.get().getWaiterCount() > 0) {
                assertThat(out).as("permits held while a client waits for one").isEqualTo(PERMITS);
            }
            most = Math.max(most, out);
            for (Hold hold : lock.get().getHoldersList()) {
                // The hold certainly existed from the first answer that showed it until this query.
                longest = Math.max(longest, asked - firstSeen.computeIfAbsent(hold.getToken(), token -> now));
            }
        }
        return new Seen(most, Duration.ofNanos(longest), looks);
    }

    /** Acquires and releases permits. Sometimes the client dies, and a new client replaces it. */
    private Boolean live(WireClient client, String name, SplittableRandom random, long end) {
        while (System.nanoTime() - end < 0) {
            AcquireRequest request = client.request(name, TTL, Duration.ofMinutes(5)).toBuilder()
                    .setTerms(Terms.newBuilder()
                            .setMode(Lock.Mode.SEMAPHORE)
                            .setPermits(1)
                            .setCapacity(PERMITS))
                    .build();
            if (random.nextInt(100) < 3) {
                dieWaiting(client, request);
                continue;
            }
            Optional<WireGrant> granted = client.acquire(request);
            if (granted.isEmpty()) {
                continue; // this machine stalled for so long that the place in the queue was lost
            }
            WireGrant grant = granted.get();
            grants.incrementAndGet();
            LockSupport.parkNanos(random.nextLong(1_000_000, 20_000_000));
            if (random.nextInt(100) < 5) {
                deaths.incrementAndGet();
                believed.add(grant.answeredNanos(), grant.sentNanos() + TTL.toNanos() * 99 / 100);
                continue;
            }
            long released = System.nanoTime();
            believed.add(grant.answeredNanos(), Math.min(released, grant.sentNanos() + TTL.toNanos() * 99 / 100));
            var unused = client.send(client.releaseOf(grant));
        }
        return true;
    }

    /** Sends one request and then stops, so it may get a permit that nobody uses. */
    private void dieWaiting(WireClient client, AcquireRequest request) {
        deaths.incrementAndGet();
        var unused = client.send(request.toBuilder().setBlockMs(1).build());
    }
}
