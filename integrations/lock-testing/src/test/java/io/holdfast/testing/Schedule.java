package io.holdfast.testing;

import io.holdfast.client.HeldLock;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.LockRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/**
 * Three clients compete for one lock while clocks drift, messages are slow or lost, and processes are frozen or
 * suspended. One seed determines everything.
 */
final class Schedule {
    private static final int CLIENTS = 3;
    private static final int STEPS = 25;
    private static final long MILLI = 1_000_000;

    /** The maximum difference between the rates of two clocks, which a client allows for. */
    private static final double DRIFT = 0.01;

    private final long seed;
    private final Random random;
    private final Map<HoldfastClient, List<HeldLock>> held = new HashMap<>();
    private final Map<HoldfastClient, Boolean> isAsleep = new HashMap<>();
    private final InMemoryHoldfast holdfast;
    private long grants;
    private long losses;

    /** Uses a store that other schedules may have used. Only its time remains from them. */
    Schedule(InMemoryHoldfast holdfast, long seed) {
        this.holdfast = holdfast;
        this.seed = seed;
        this.random = new Random(seed);
    }

    long grants() {
        return grants;
    }

    long losses() {
        return losses;
    }

    void run() {
        List<HoldfastClient> clients = new ArrayList<>();
        for (int i = 0; i < CLIENTS; i++) {
            HoldfastClient client = holdfast.newClient();
            // The clock of the store is exact, so the clock of a client may have the full drift.
            holdfast.of(client).spoil(1 + DRIFT * (2 * random.nextDouble() - 1) * 0.99, this::latency);
            clients.add(client);
            held.put(client, new ArrayList<>());
            isAsleep.put(client, false);
        }
        holdfast.clock().watch(this::look);
        for (int step = 0; step < STEPS; step++) {
            step(clients.get(random.nextInt(CLIENTS)));
            look();
        }
        holdfast.clock().watch(() -> {});
        clients.forEach(HoldfastClient::close);
    }

    /** Mostly quick, at times slower than a lease. */
    private long latency() {
        return switch (random.nextInt(10)) {
            case 0 -> random.nextInt(3_000) * MILLI;
            case 1, 2, 3 -> random.nextInt(200) * MILLI;
            default -> 0;
        };
    }

    private void step(HoldfastClient client) {
        switch (random.nextInt(10)) {
            case 0, 1, 2 -> acquire(client);
            case 3 -> release(client);
            case 4 -> holdfast.cutOff(client);
            case 5 -> holdfast.reconnect(client);
            case 6 -> sleep(client, false);
            case 7 -> sleep(client, true);
            default -> pass(random.nextInt(4_000));
        }
    }

    private void acquire(HoldfastClient client) {
        LockRequest request = LockRequest.of("schedule/" + seed)
                .withTtl(Duration.ofMillis(500 + random.nextInt(5_000)))
                .withMaxWait(Duration.ofMillis(random.nextInt(6_000)));
        try {
            HeldLock lock = client.locks().hold(request);
            held(client).add(lock);
            grants++;
        } catch (HoldfastException e) {
            // Not now, or cut off.
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    private void release(HoldfastClient client) {
        List<HeldLock> mine = held(client);
        if (!mine.isEmpty()) {
            try {
                mine.remove(random.nextInt(mine.size())).close();
            } catch (HoldfastException.LeaseLost e) {
                losses++;
            }
        }
    }

    /** The process stops for a while, and its monotonic clock with it if the whole machine does. */
    private void sleep(HoldfastClient client, boolean isSuspended) {
        holdfast.freeze(client);
        isAsleep.put(client, true);
        long millis = 1_200L + random.nextInt(8_000);
        pass(millis);
        if (isSuspended) {
            holdfast.of(client).suspended(millis * MILLI);
        }
        isAsleep.put(client, false);
        look(); // what the process sees before it has run any task that is due
        holdfast.thaw(client);
    }

    private void pass(long millis) {
        holdfast.clock().advance(Duration.ofMillis(millis));
    }

    private List<HeldLock> held(HoldfastClient client) {
        return held.getOrDefault(client, new ArrayList<>());
    }

    /** Checks that no two running clients assume that they hold the lock. */
    private void look() {
        long believers = held.entrySet().stream()
                .filter(it -> !isAsleep.getOrDefault(it.getKey(), false))
                .flatMap(it -> it.getValue().stream())
                .filter(HeldLock::isHeld)
                .count();
        if (believers > 1) {
            throw new AssertionError(believers + " clients believe in the lock, by the schedule of seed " + seed);
        }
    }
}
