package io.holdfast.client.internal.connect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.client.Acquisition;
import io.holdfast.client.FakeClock;
import io.holdfast.client.FakeCluster;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.LockRequest;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class WaitingCallsTest {
    private final FakeCluster cluster = new FakeCluster(UUID.randomUUID().toString());
    private final HoldfastClient client = FakeCluster.client(cluster, new FakeClock(), Duration.ofHours(1));
    private final ExecutorService others = Executors.newCachedThreadPool();
    private final CompletableFuture<Boolean> end = new CompletableFuture<>();

    @AfterEach
    void close() {
        end.complete(true);
        others.shutdownNow();
        client.close();
    }

    @Test
    @Timeout(30)
    void a_waiting_caller_renews_its_place_while_the_limit_of_open_calls_is_reached() throws InterruptedException {
        cluster.onAcquire = request -> {
            if (request.getName().equals("unanswered")) {
                end.join();
            }
            return cluster.acquires.size() == 1 ? cluster.waiting(request) : cluster.granted(request, 65_536);
        };

        Acquisition result =
                client.acquire(LockRequest.of("wanted").withMaxWait(LockRequest.FOREVER), holder -> reachLimit());

        assertThat(result).isInstanceOf(Acquisition.Granted.class);
    }

    private void reachLimit() {
        for (int i = 0; i <= CallLimit.MIN; i++) {
            var unused = others.submit(() -> client.acquire(LockRequest.of("unanswered")));
        }
        await().forever().until(() -> cluster.acquires.size() > CallLimit.MIN + 1);
    }
}
