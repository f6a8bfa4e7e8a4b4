package io.holdfast.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.client.internal.connect.Router;
import io.holdfast.client.internal.lease.CallbackExecutor;
import io.holdfast.client.spi.ClientClock;
import io.holdfast.client.spi.ClientPorts;
import io.holdfast.client.spi.RenewalScheduler;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Code of the application that never returns delays no renewal and no report of a loss. */
class BlockedProgramTest {
    private static final RenewalTerms SHORT = RenewalTerms.PLAIN.withMaxHold(Duration.ofMillis(300));

    private final CompletableFuture<Boolean> end = new CompletableFuture<>();
    private final FakeCluster cluster = new FakeCluster(UUID.randomUUID().toString());
    private final Executor threads = ClientBuilder.daemonThreads("test");

    @AfterEach
    void unblock() {
        end.complete(true);
    }

    private HoldfastClient client(Executor listeners, ClientObserver observer) {
        var unused = new FakeStore(cluster);
        return new HoldfastClient(
                new Router(List.of("n1:1"), cluster, ClientClock.SYSTEM, Duration.ofMinutes(1)),
                new ClientPorts(ClientClock.SYSTEM, RenewalScheduler.thread(), cluster, listeners),
                listeners,
                new CallbackExecutor(threads, listeners),
                0.01,
                observer,
                "");
    }

    /** The second lock is taken after the loss of the first, so that whatever blocks has begun to do so. */
    private static void assertReportsLosses(HoldfastClient client, LeaseListener listener, Runnable atLoss)
            throws Exception {
        try (client) {
            for (String name : List.of("first", "second")) {
                HeldLock lock = client.locks().hold(LockRequest.of(name), SHORT, listener);
                var unused = lock.lostFuture().thenRun(atLoss);

                assertThat(lock.lostFuture().get(1, TimeUnit.MINUTES).reason()).isEqualTo(Loss.MAX_HOLD);
            }
        }
    }

    @Test
    void a_listener_of_the_same_lock() throws Exception {
        assertReportsLosses(client(threads, ClientObserver.NONE), (grant, why) -> end.join(), () -> {});
    }

    @Test
    void an_executor_that_accepts_no_task() throws Exception {
        assertReportsLosses(client(task -> end.join(), ClientObserver.NONE), (grant, why) -> {}, () -> {});
    }

    @Test
    void code_that_depends_on_another_future() throws Exception {
        Thread test = Thread.currentThread();
        Runnable blocks = () -> {
            if (!Thread.currentThread().equals(test)) {
                end.join();
            }
        };

        assertReportsLosses(client(threads, ClientObserver.NONE), (grant, why) -> {}, blocks);
    }

    @Test
    void an_observer() throws Exception {
        ClientObserver observer = new ClientObserver() {
            @Override
            public void lost(String name, Loss reason) {
                end.join();
            }
        };

        assertReportsLosses(client(threads, observer), (grant, why) -> {}, () -> {});
    }
}
