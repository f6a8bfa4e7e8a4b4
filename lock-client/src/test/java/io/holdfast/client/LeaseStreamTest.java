package io.holdfast.client;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.rpc.Code;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.holdfast.client.internal.connect.Router;
import io.holdfast.client.internal.lease.CallbackExecutor;
import io.holdfast.client.internal.lease.LeaseStream;
import io.holdfast.client.internal.lease.Watchdog;
import io.holdfast.client.spi.Endpoints;
import io.holdfast.v1.ErrorReason;
import io.holdfast.v1.KeepAliveRequest;
import io.holdfast.v1.KeepAliveResponse;
import io.holdfast.v1.RenewLeasesRequest;
import io.holdfast.v1.RenewLeasesResponse;
import io.holdfast.v1.SessionServiceGrpc;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Renews many leases over one stream, in virtual time and in the thread of the test. */
class LeaseStreamTest {
    private static final Duration TTL = Duration.ofSeconds(9);

    private final FakeClock clock = new FakeClock();
    private final FakeRenewalScheduler scheduler = new FakeRenewalScheduler(clock);
    private final Nodes nodes = new Nodes();
    private final Router router =
            new Router(List.of("n1:1", "n2:1"), "", nodes, clock, scheduler, Duration.ofSeconds(2), true);
    private final Watchdog watchdog = scheduler.watchdog(
            Runnable::run,
            LeaseStream.forAll(
                    router, clock, scheduler, ClientObserver.NONE, new CallbackExecutor(Runnable::run, Runnable::run)));
    private final List<String> lost = new ArrayList<>();

    @BeforeEach
    void start() throws IOException {
        nodes.server.start();
    }

    @AfterEach
    void close() {
        nodes.close();
    }

    @Test
    void one_message_renews_many_leases() {
        List<Grant> grants = keep(1_000, TTL);
        scheduler.passMillis(60_000);

        assertThat(nodes.streams).hasSize(1);
        int renewals = nodes.messages.stream()
                .mapToInt(RenewLeasesRequest::getHoldsCount)
                .sum();
        // Each is renewed every 3 s, less a tenth at most; messages go every 100 ms at most.
        assertThat(renewals).isBetween(19_000, 22_300);
        assertThat(nodes.messages).hasSizeLessThan(610);
        assertThat(grants).allMatch(Grant::isHeld);
        assertThat(lost).isEmpty();
    }

    @Test
    void if_a_node_does_not_answer_the_next_one_renews_all_leases_in_time() {
        List<Grant> grants = keep(100, TTL);
        nodes.onMessage = (request, out) -> {
            if (nodes.streams.get(nodes.streams.size() - 1).equals("n1:1")) {
                return; // frozen
            }
            nodes.answer(request, out);
        };
        scheduler.passMillis(60_000);

        assertThat(nodes.streams).startsWith("n1:1", "n2:1");
        assertThat(grants).allMatch(Grant::isHeld);
        assertThat(lost).isEmpty();
    }

    @Test
    @Tag("slow")
    void after_an_outage_the_leases_with_the_least_time_are_renewed_first() {
        List<Grant> grants = keep(20_000, TTL);
        long commitNanos = 250_000_000;
        nodes.onMessage = (request, out) -> {
            long second = clock.nanoTime() / 1_000_000_000 % 60;
            if (second < 3) {
                out.onError(Status.UNAVAILABLE.asRuntimeException()); // each minute a leader dies, for 3 s
            } else {
                var unused = scheduler.after(commitNanos, () -> nodes.answer(request, out));
            }
        };
        scheduler.passMillis(Duration.ofMinutes(2).toMillis());

        assertThat(lost).isEmpty();
        assertThat(grants).allMatch(Grant::isHeld);
    }

    @Test
    void a_program_gets_no_more_locks_than_the_client_can_renew() {
        nodes.onMessage = (request, out) -> {
            var unused = scheduler.after(1_000_000_000, () -> nodes.answer(request, out));
        };
        List<Grant> grants = new ArrayList<>();

        for (int i = 0; i < 120; i++) {
            grants.addAll(keep(router.callLimit() > 0 ? 250 : 0, TTL));
            scheduler.passMillis(250);
        }

        assertThat(lost).isEmpty();
        assertThat(grants).hasSizeBetween(6_000, 18_000).allMatch(Grant::isHeld);
        grants.forEach(Grant::end);
        scheduler.passMillis(20_000);
        assertThat(router.callLimit()).isPositive();
    }

    @Test
    void a_short_lease_does_not_wait_for_the_renewal_of_a_long_one() {
        keep(1, Duration.ofHours(1));
        nodes.onMessage = (request, out) -> {
            if (request.getLeases().getHoldsList().stream().anyMatch(it -> it.getTtlMs() > 1_000)) {
                return; // never answered
            }
            nodes.answer(request, out);
        };
        scheduler.passMillis(Duration.ofMinutes(20).plusSeconds(10).toMillis());
        assertThat(nodes.messages).isNotEmpty();

        List<Grant> brief = keep(1, Duration.ofMillis(600));
        scheduler.passMillis(5_000);

        assertThat(brief).allMatch(Grant::isHeld);
    }

    @Test
    void if_the_cluster_refuses_one_renewal_the_others_succeed() {
        List<Grant> grants = keep(100, TTL);
        nodes.onMessage = (request, out) -> {
            if (request.getLeases().getHoldsList().stream()
                    .anyMatch(it -> it.getName().equals("lock-37"))) {
                out.onError(FakeCluster.error(Code.INVALID_ARGUMENT_VALUE, ErrorReason.INVALID_FIELD, "holds[0].name"));
            } else {
                nodes.answer(request, out);
            }
        };
        scheduler.passMillis(60_000);

        assertThat(lost).containsExactly("lock-37");
        assertThat(grants).filteredOn(Grant::isHeld).hasSize(99);
    }

    @Test
    void a_lease_without_permission_ends_with_its_ttl_and_the_others_are_renewed() {
        List<Grant> grants = keep(100, TTL);
        nodes.onMessage = (request, out) -> {
            if (request.getLeases().getHoldsList().stream()
                    .anyMatch(it -> it.getName().equals("lock-37"))) {
                out.onError(Status.PERMISSION_DENIED.asRuntimeException());
            } else {
                nodes.answer(request, out);
            }
        };
        scheduler.passMillis(TTL.toMillis() / 2);
        assertThat(lost).as("the permission can return").isEmpty();

        scheduler.passMillis(60_000);

        assertThat(lost).containsExactly("lock-37");
        assertThat(grants).filteredOn(Grant::isHeld).hasSize(99);
    }

    @Test
    void only_the_leases_that_have_ended_in_the_cluster_are_lost() {
        List<Grant> grants = keep(10, TTL);
        nodes.onMessage = (request, out) -> {
            RenewLeasesResponse.Builder answer = RenewLeasesResponse.newBuilder();
            for (int i = 0; i < request.getLeases().getHoldsCount(); i++) {
                if (request.getLeases().getHolds(i).getName().equals("lock-3")) {
                    answer.addGoneHolds(i);
                }
            }
            out.onNext(KeepAliveResponse.newBuilder()
                    .setNumber(request.getNumber())
                    .setLeases(answer)
                    .build());
        };
        scheduler.passMillis(30_000);

        assertThat(lost).containsExactly("lock-3");
        assertThat(grants).filteredOn(Grant::isHeld).hasSize(9);
    }

    private List<Grant> keep(int count, Duration ttl) {
        List<Grant> grants = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            Grant grant = FakeCluster.grant(clock, "lock-" + i, 65_536 + i, ttl);
            grants.add(grant);
            var unused = KeepAlive.start(watchdog, grant, RenewalTerms.PLAIN, (it, reason) -> lost.add(it.name()));
        }
        return grants;
    }

    /** Nodes that renew all leases, or do what the test defines. */
    private static final class Nodes extends SessionServiceGrpc.SessionServiceImplBase implements Endpoints {
        final List<String> streams = new ArrayList<>();
        final List<RenewLeasesRequest> messages = new ArrayList<>();
        BiConsumer<KeepAliveRequest, StreamObserver<KeepAliveResponse>> onMessage = this::answer;
        private final TreeMap<String, ManagedChannel> channels = new TreeMap<>();
        private final String name = UUID.randomUUID().toString();
        final Server server = InProcessServerBuilder.forName(name)
                .directExecutor()
                .addService(this)
                .build();
        private Optional<String> asked = Optional.empty();

        @Override
        public Channel to(String endpoint) {
            asked = Optional.of(endpoint);
            return channels.computeIfAbsent(
                    endpoint,
                    it -> InProcessChannelBuilder.forName(name).directExecutor().build());
        }

        void answer(KeepAliveRequest request, StreamObserver<KeepAliveResponse> out) {
            out.onNext(KeepAliveResponse.newBuilder()
                    .setNumber(request.getNumber())
                    .setLeases(RenewLeasesResponse.getDefaultInstance())
                    .build());
        }

        @Override
        public StreamObserver<KeepAliveRequest> keepAlive(StreamObserver<KeepAliveResponse> out) {
            streams.add(asked.orElseThrow());
            ((ServerCallStreamObserver<?>) out).setOnCancelHandler(() -> {}); // a late answer is no error
            return new StreamObserver<>() {
                @Override
                public void onNext(KeepAliveRequest request) {
                    messages.add(request.getLeases());
                    onMessage.accept(request, out);
                }

                @Override
                public void onError(Throwable failure) {}

                @Override
                public void onCompleted() {
                    out.onError(Status.CANCELLED.asRuntimeException());
                }
            };
        }

        @Override
        public void close() {
            channels.values().forEach(ManagedChannel::shutdownNow);
            server.shutdownNow();
        }
    }
}
