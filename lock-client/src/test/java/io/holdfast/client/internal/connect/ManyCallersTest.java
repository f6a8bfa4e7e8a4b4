package io.holdfast.client.internal.connect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.holdfast.client.Acquisition;
import io.holdfast.client.FakeClock;
import io.holdfast.client.FakeCluster;
import io.holdfast.client.Grant;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.LockRequest;
import io.holdfast.client.spi.Endpoints;
import io.holdfast.v1.AcquireRequest;
import io.holdfast.v1.ClusterServiceGrpc;
import io.holdfast.v1.GetNodeStatusRequest;
import io.holdfast.v1.RenewLeasesRequest;
import io.holdfast.v1.RenewLeasesResponse;
import io.holdfast.v1.SessionServiceGrpc;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Many threads use one client at the same time. */
@Timeout(60)
class ManyCallersTest {
    private static final Duration HOUR = Duration.ofHours(1);

    private final FakeClock clock = new FakeClock();
    private final FakeCluster cluster = new FakeCluster(UUID.randomUUID().toString());
    private final Network network = new Network();
    private final HoldfastClient client = FakeCluster.client(network, clock, HOUR);
    private final CompletableFuture<Boolean> resumed = new CompletableFuture<>();
    private final List<Thread> callers = new ArrayList<>();

    /** Lets a test delay or fail each request. Requests have no deadline in real time. */
    private final class Network implements Endpoints {
        final List<Duration> statusLimits = new CopyOnWriteArrayList<>();
        volatile BiConsumer<Object, Duration> onRequest = (request, limit) -> {};

        @Override
        public Channel to(String endpoint) {
            return cluster.to(endpoint);
        }

        @Override
        @SuppressWarnings("unchecked") // the type of the request determines that of the response
        public <Q, R> R call(String endpoint, MethodDescriptor<Q, R> method, Q request, Duration limit) {
            if (request instanceof GetNodeStatusRequest) {
                statusLimits.add(limit);
            }
            onRequest.accept(request, limit);
            return request instanceof RenewLeasesRequest
                    ? (R) RenewLeasesResponse.getDefaultInstance()
                    : cluster.call(endpoint, method, request, HOUR);
        }

        @Override
        public void close() {
            cluster.close();
        }
    }

    @AfterEach
    void close() {
        resumed.complete(true);
        client.close();
    }

    /** Starts callers, and returns when all of them wait. */
    private <T> List<Future<T>> start(int count, Callable<T> call) {
        List<Future<T>> results = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            FutureTask<T> result = new FutureTask<>(call);
            Thread caller = new Thread(result);
            results.add(result);
            callers.add(caller);
            caller.start();
        }
        await().forever()
                .pollInterval(Duration.ofMillis(5))
                .until(() ->
                        callers.stream().allMatch(it -> it.getState().name().endsWith("WAITING")));
        return results;
    }

    private Grant acquire() throws InterruptedException {
        return ((Acquisition.Granted) client.acquire(LockRequest.of("a"))).grant();
    }

    @Test
    void all_callers_share_one_status_request() throws Exception {
        network.onRequest = (request, limit) -> resumed.join();
        List<Future<Grant>> grants = start(50, this::acquire);

        resumed.complete(true);

        for (Future<Grant> grant : grants) {
            assertThat(grant.get().isHeld()).isTrue();
        }
        assertThat(network.statusLimits).hasSize(1);
    }

    @Test
    void all_callers_get_the_denial_of_the_one_status_request() {
        network.onRequest = (request, limit) -> {
            resumed.join();
            throw Status.UNAUTHENTICATED.asRuntimeException();
        };
        List<Future<Grant>> grants = start(5, this::acquire);

        resumed.complete(true);

        grants.forEach(it -> assertThatThrownBy(it::get).hasCauseInstanceOf(HoldfastException.Denied.class));
        assertThat(network.statusLimits).hasSize(1);
    }

    @Test
    void another_caller_continues_the_discovery_of_an_interrupted_one() throws Exception {
        network.onRequest = (request, limit) -> {
            if (resumed.join() && Thread.currentThread().isInterrupted()) {
                throw Status.CANCELLED.asRuntimeException();
            }
        };
        Future<Grant> first = start(1, this::acquire).get(0);
        Future<Grant> second = start(1, this::acquire).get(0);

        callers.get(0).interrupt();
        resumed.complete(true);

        assertThatThrownBy(first::get).hasCauseInstanceOf(InterruptedException.class);
        assertThat(second.get().isHeld()).isTrue();
    }

    @Test
    void the_time_limit_of_the_discovery_grows_until_a_slow_node_answers() throws Exception {
        network.onRequest = (request, limit) -> {
            if (request instanceof GetNodeStatusRequest && limit.toSeconds() < 3) {
                clock.pass(limit.toNanos());
                throw Status.DEADLINE_EXCEEDED.asRuntimeException();
            }
        };

        assertThat(acquire().isHeld()).isTrue();

        assertThat(network.statusLimits).map(Duration::toMillis).containsExactly(500L, 1_000L, 2_000L, 4_000L);
    }

    @Test
    void the_time_limit_of_an_attempt_doubles_while_all_nodes_are_late() throws Exception {
        List<Long> seconds = new ArrayList<>();
        network.onRequest = (request, limit) -> {
            if (request instanceof AcquireRequest && seconds.add(limit.toSeconds()) && limit.toSeconds() < 3) {
                clock.pass(limit.toNanos());
                throw Status.DEADLINE_EXCEEDED.asRuntimeException();
            }
        };

        assertThat(acquire().isHeld()).isTrue();

        assertThat(seconds).containsExactly(1L, 2L, 4L);

        network.onRequest = (request, limit) -> {
            if (request instanceof AcquireRequest) {
                seconds.add(limit.toSeconds());
            }
        };
        seconds.clear();
        for (int i = 0; i < 5; i++) {
            assertThat(acquire().isHeld()).isTrue();
        }
        assertThat(seconds).as("the limits of later calls with quick responses").containsExactly(3L, 2L, 1L, 1L, 1L);
    }

    @Test
    void the_lease_of_a_caller_begins_after_its_wait_in_the_queue() throws Exception {
        assertThat(acquire().isHeld()).isTrue();
        AtomicInteger sent = new AtomicInteger();
        network.onRequest = (request, limit) -> {
            sent.incrementAndGet();
            resumed.join();
        };
        var unused = start(CallLimit.MIN + 1, this::acquire);
        await().forever().until(() -> sent.get() == CallLimit.MIN + 1);
        Future<Grant> last = start(1, this::acquire).get(0);

        clock.passMillis(30_000);
        resumed.complete(true);

        assertThat(last.get().remaining()).isEqualTo(Duration.ofMillis(9_900));
    }

    @Test
    void callers_that_may_wait_for_their_lock_are_paced_too() throws Exception {
        assertThat(acquire().isHeld()).isTrue();
        List<Long> blockMillis = new CopyOnWriteArrayList<>();
        network.onRequest = (request, timeout) -> {
            blockMillis.add(((AcquireRequest) request).getBlockMs());
            resumed.join();
        };
        int limit = CallLimit.MIN + 1;
        int open = 2 * limit;
        LockRequest wait = LockRequest.of("a").withMaxWait(LockRequest.FOREVER);

        List<Future<Acquisition>> results = start(open + 10, () -> client.acquire(wait));

        await().forever().until(() -> blockMillis.size() >= open);
        assertThat(blockMillis).hasSize(open).filteredOn(it -> it > 1).hasSize(limit);
        resumed.complete(true);
        for (Future<Acquisition> result : results) {
            assertThat(result.get()).isInstanceOf(Acquisition.Granted.class);
        }
    }

    @Test
    void a_renewal_does_not_wait_for_the_limit_of_open_calls() throws Exception {
        Router router = new Router(List.of("n1:1"), network, clock, HOUR);
        router.search().meet(HOUR);
        AtomicInteger sent = new AtomicInteger();
        network.onRequest = (request, limit) -> {
            if (request instanceof GetNodeStatusRequest) {
                sent.incrementAndGet();
                resumed.join();
            }
        };
        var unused = start(
                CallLimit.MIN,
                () -> router.call(
                        ClusterServiceGrpc.getGetNodeStatusMethod(), GetNodeStatusRequest.getDefaultInstance()));
        await().forever().until(() -> sent.get() == CallLimit.MIN);

        assertThat(router.call(SessionServiceGrpc.getRenewLeasesMethod(), RenewLeasesRequest.getDefaultInstance()))
                .isNotNull();
    }
}
