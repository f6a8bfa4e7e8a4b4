package io.holdfast.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.client.Acquisition;
import io.holdfast.client.Grant;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.LockRequest;
import io.holdfast.client.Owner;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** A client whose acquire is aborted at any moment leaves no holder and no waiter on a real node. */
@Tag("faults")
@ExtendWith(RealHoldfastExtension.class)
class GhostIT {
    private static final int TIMES = Integer.getInteger("holdfast.times", 300);

    /** More threads overload the node, so that nearly all acquires are aborted before it has seen them. */
    private static final int THREADS = 4;

    private static final int CLOSED_AFTER = 25;

    /** Long, so that a leaked hold or waiter stays visible. */
    private static final Duration TTL = Duration.ofMinutes(10);

    /**
     * A client has 2 s to give up. On an overloaded machine that can be too short, and the lease then has to expire.
     */
    private static final Duration SLOW_CLEANUP = Duration.ofSeconds(1);

    private final Set<Owner> slowOwners = ConcurrentHashMap.newKeySet();
    private final AtomicInteger grants = new AtomicInteger();
    private final AtomicInteger interrupts = new AtomicInteger();
    private final AtomicInteger refusals = new AtomicInteger();
    private final AtomicInteger closings = new AtomicInteger();

    @Test
    @Timeout(600)
    void nothing_remains_of_acquires_that_were_interrupted_timed_out_or_closed(RealHoldfast holdfast)
            throws InterruptedException {
        List<Thread> threads = new ArrayList<>();
        for (int i = 0; i < THREADS; i++) {
            SplittableRandom random = new SplittableRandom(i);
            threads.add(Thread.ofPlatform().start(() -> {
                for (int done = 0; done < acquiresOfEachThread(); done += CLOSED_AFTER) {
                    // Each round uses another lock, because a slow cleanup can leave a lock taken until it expires.
                    livesAndCloses(holdfast, "ghost/" + done, random);
                }
            }));
        }
        for (Thread thread : threads) {
            thread.join();
        }

        System.out.println(grants + " granted, " + interrupts + " interrupted, " + refusals + " out of patience, "
                + closings + " cut off by the closing of their client");
        assertThat(interrupts).hasPositiveValue();
        assertThat(closings).hasPositiveValue();
        assertThat(grants.get() + interrupts.get() + refusals.get() + closings.get())
                .isGreaterThanOrEqualTo(TIMES / THREADS * THREADS);
        // A request that was open when its thread ended is cleaned up promptly, not after its TTL.
        await().atMost(Duration.ofSeconds(20))
                .untilAsserted(() -> assertThat(holdfast.client().list("ghost/", false))
                        .allSatisfy(lock -> {
                            assertThat(lock.waiters()).isEmpty();
                            assertThat(lock.holders())
                                    .allMatch(it -> slowOwners.contains(new Owner.OneShot(it.owner())));
                        }));
        assertThat(slowOwners).as("acquires that this test cannot judge").hasSizeLessThan(TIMES / 2);
        assertThat(grants).as("acquires that were granted before their abort").hasPositiveValue();
    }

    /** On a busy machine, it takes more acquires until one is granted before its abort. */
    private int acquiresOfEachThread() {
        return (grants.get() == 0 ? 10 : 1) * TIMES / THREADS;
    }

    /** One client, closed while it acquires. */
    private void livesAndCloses(RealHoldfast holdfast, String name, SplittableRandom random) {
        HoldfastClient client = connected(holdfast);
        for (int i = 0; i < CLOSED_AFTER - 1; i++) {
            cutOff(client, holdfast.client(), name, random, Thread::interrupt);
        }
        cutOff(client, holdfast.client(), name, random, thread -> client.close());
        client.close();
    }

    /** Returns a client that has a connection. Without one, the test aborts most acquires before they are sent. */
    private static HoldfastClient connected(RealHoldfast holdfast) {
        HoldfastClient client = HoldfastClient.builder()
                .endpoints(List.of(holdfast.endpoint()))
                .timeout(Duration.ofMinutes(1))
                .build();
        try {
            var unused = client.get("ghost/0", false);
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
        return client;
    }

    /** How an acquire is aborted. */
    private interface Cut {
        void of(Thread thread);
    }

    private void cutOff(HoldfastClient client, HoldfastClient keeper, String name, SplittableRandom random, Cut cut) {
        LockRequest request = LockRequest.of(name).withTtl(TTL).withMaxWait(Duration.ofMillis(random.nextInt(12)));
        AtomicReference<RuntimeException> failure = new AtomicReference<>();
        Thread thread = Thread.ofPlatform().start(() -> {
            try {
                acquire(client, keeper, request);
            } catch (RuntimeException e) {
                failure.set(e);
            }
        });
        // From 0 to 67 ms; short and long delays are equally likely.
        LockSupport.parkNanos(random.nextInt(1 << (1 + random.nextInt(26))));
        long cutNanos = System.nanoTime();
        cut.of(thread);
        if (random.nextBoolean()) {
            thread.interrupt(); // once more, while it cleans up
        }
        joined(thread);
        if (System.nanoTime() - cutNanos > SLOW_CLEANUP.toNanos()) {
            slowOwners.add(request.owner());
        }
        if (failure.get() != null) {
            throw failure.get();
        }
    }

    private void acquire(HoldfastClient client, HoldfastClient keeper, LockRequest request) {
        try {
            if (client.acquire(request) instanceof Acquisition.Granted granted) {
                grants.incrementAndGet();
                giveBack(keeper, granted.grant());
            } else {
                refusals.incrementAndGet();
            }
        } catch (InterruptedException e) {
            interrupts.incrementAndGet();
        } catch (HoldfastException.ClientClosed e) {
            closings.incrementAndGet();
        }
    }

    /** Uses a client that is never closed, because closing a client does not release its locks. */
    private static void giveBack(HoldfastClient keeper, Grant grant) {
        boolean isReleased = false;
        while (!isReleased) {
            try {
                var unused = keeper.release(grant.name(), grant.owner(), OptionalLong.of(grant.token()));
                isReleased = true;
            } catch (InterruptedException e) {
                // The second interrupt came late, so retry.
            }
        }
    }

    private static void joined(Thread thread) {
        try {
            thread.join();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }
}
