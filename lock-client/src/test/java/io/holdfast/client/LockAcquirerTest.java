package io.holdfast.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Status;
import io.holdfast.v1.AcquireRequest;
import io.holdfast.v1.ErrorReason;
import io.holdfast.v1.GiveUpResponse;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class LockAcquirerTest {
    private static final int UNAVAILABLE = Status.Code.UNAVAILABLE.value();
    private static final int FAILED_PRECONDITION = Status.Code.FAILED_PRECONDITION.value();
    private static final int INVALID_ARGUMENT = Status.Code.INVALID_ARGUMENT.value();
    private static final LockRequest TRY =
            LockRequest.of("orders/42").withOwner(new Owner.OneShot("me")).withTtl(Duration.ofSeconds(9));
    private static final LockRequest WAIT = TRY.withMaxWait(Duration.ofSeconds(30));

    private final FakeClock clock = new FakeClock();
    private final FakeCluster cluster = new FakeCluster(UUID.randomUUID().toString());
    private final HoldfastClient client = FakeCluster.client(cluster, clock);

    @AfterEach
    void close() {
        client.close();
    }

    @Test
    void the_deadline_counts_from_the_request_minus_the_drift() throws InterruptedException {
        long before = clock.nanoTime();
        cluster.onAcquire = request -> {
            clock.passMillis(400); // the response was slow
            return cluster.granted(request, 65_536);
        };

        Grant grant = granted(client.acquire(TRY));

        assertThat(grant.token()).isEqualTo(65_536);
        assertThat(grant.deadlineNanos()).isEqualTo(before + 8_910_000_000L);
        assertThat(grant.remaining()).isEqualTo(Duration.ofMillis(8_510));
    }

    @Test
    void a_grant_that_arrives_late_is_renewed_with_the_same_request() throws InterruptedException {
        cluster.onAcquire = request -> {
            clock.passMillis(cluster.acquires.size() == 1 ? 9_000 : 0);
            return cluster.granted(request, 65_536);
        };

        Grant grant = granted(client.acquire(TRY));

        assertThat(grant.remaining()).isEqualTo(Duration.ofMillis(8_910));
        assertThat(cluster.acquires).hasSize(2);
        assertThat(cluster.acquires.get(1).getTag())
                .isEqualTo(cluster.acquires.get(0).getTag());
    }

    @Test
    void a_request_whose_response_was_lost_is_repeated_with_the_same_tag() throws InterruptedException {
        AtomicInteger asked = new AtomicInteger();
        cluster.onAcquire = request -> {
            if (asked.incrementAndGet() == 1) {
                throw FakeCluster.error(UNAVAILABLE, ErrorReason.OUTCOME_UNKNOWN, "");
            }
            return cluster.granted(request, 65_536);
        };

        granted(client.acquire(TRY));

        assertThat(cluster.acquires).hasSize(2);
        assertThat(cluster.acquires.get(1).getTag())
                .isEqualTo(cluster.acquires.get(0).getTag());
        assertThat(cluster.acquires.get(0).getTag().getIssuedAt()).isEqualTo(cluster.leaseTime);
    }

    @Test
    void a_waiting_client_repeats_its_request_and_the_deadline_counts_from_the_last_one() throws InterruptedException {
        cluster.onAcquire = request -> {
            clock.passMillis(2_900);
            return cluster.acquires.size() < 9 ? cluster.waiting(request) : cluster.granted(request, 131_072);
        };

        Grant grant = granted(client.acquire(WAIT));

        assertThat(cluster.acquires.stream().map(AcquireRequest::getTag).distinct())
                .hasSize(1);
        assertThat(cluster.acquires)
                .allSatisfy(it -> assertThat(it.getBlockMs()).isLessThanOrEqualTo(3_000));
        // The client waited for 26 s with a TTL of 9 s, and still has two thirds of the lease.
        assertThat(grant.remaining()).isGreaterThan(Duration.ofSeconds(6));
    }

    @Test
    void a_waiting_client_gives_up_its_place_after_its_wait_time() throws InterruptedException {
        cluster.onAcquire = request -> {
            clock.passMillis(request.getBlockMs());
            return cluster.waiting(request);
        };

        Acquisition end = client.acquire(WAIT);

        assertThat(end)
                .isInstanceOfSatisfying(
                        Acquisition.NotGranted.class,
                        no -> assertThat(no.reason()).isEqualTo(Acquisition.Reason.TIMED_OUT));
        assertThat(cluster.giveUps)
                .singleElement()
                .satisfies(it -> assertThat(it.getTag())
                        .isEqualTo(cluster.acquires.get(0).getTag()));
    }

    @Test
    void a_lock_that_was_granted_while_giving_up_is_held_since_the_last_request() throws InterruptedException {
        cluster.onAcquire = request -> {
            clock.passMillis(request.getBlockMs());
            return cluster.waiting(request);
        };
        cluster.onGiveUp = request -> GiveUpResponse.newBuilder()
                .setGranted(FakeCluster.hold(request.getName(), request.getOwner(), 65_536, 9_000))
                .build();

        Grant grant = granted(client.acquire(WAIT));

        assertThat(grant.remaining()).isLessThanOrEqualTo(Duration.ofMillis(8_910 - 3_000));
    }

    @Test
    void an_interrupted_client_gives_up_its_place_or_its_lock() {
        cluster.onAcquire = request -> {
            clock.passMillis(request.getBlockMs());
            return cluster.waiting(request);
        };
        cluster.onGiveUp = request -> GiveUpResponse.newBuilder()
                .setGranted(FakeCluster.hold(request.getName(), request.getOwner(), 65_536, 9_000))
                .build();

        assertThatThrownBy(() ->
                        client.acquire(WAIT, holder -> Thread.currentThread().interrupt()))
                .isInstanceOf(InterruptedException.class);

        assertThat(cluster.giveUps).hasSize(1);
        assertThat(cluster.setReleases)
                .as("a cluster at feature level 1 refuses these")
                .isEmpty();
        assertThat(cluster.releases)
                .singleElement()
                .satisfies(it -> assertThat(it.getToken()).isEqualTo(65_536));
    }

    @Test
    void a_request_that_is_too_old_at_the_first_attempt_is_repeated_with_a_new_tag() throws InterruptedException {
        cluster.onAcquire = request -> {
            if (cluster.acquires.size() == 1) {
                cluster.leaseTime = 99_000;
                throw FakeCluster.error(FAILED_PRECONDITION, ErrorReason.TOO_LATE, "");
            }
            return cluster.granted(request, 65_536);
        };

        granted(client.acquire(TRY));

        assertThat(cluster.acquires.get(1).getTag().getId())
                .isNotEqualTo(cluster.acquires.get(0).getTag().getId());
        assertThat(cluster.acquires.get(1).getTag().getIssuedAt()).isEqualTo(99_000);
    }

    @Test
    void a_request_that_is_too_old_after_an_unknown_outcome_fails() {
        cluster.onAcquire = request -> {
            throw cluster.acquires.size() == 1
                    ? FakeCluster.error(UNAVAILABLE, ErrorReason.OUTCOME_UNKNOWN, "")
                    : FakeCluster.error(FAILED_PRECONDITION, ErrorReason.TOO_LATE, "");
        };

        assertThatThrownBy(() -> client.acquire(TRY))
                .isInstanceOfSatisfying(
                        HoldfastException.TooLate.class,
                        e -> assertThat(e.mayHaveTakenEffect()).isTrue());
        assertThat(cluster.acquires).hasSize(2);
    }

    @Test
    void an_invalid_value_is_reported_with_its_field_and_not_repeated() {
        cluster.onAcquire = request -> {
            throw FakeCluster.error(INVALID_ARGUMENT, ErrorReason.INVALID_FIELD, "ttl");
        };

        assertThatThrownBy(() -> client.acquire(TRY))
                .isInstanceOfSatisfying(
                        HoldfastException.InvalidArgument.class,
                        e -> assertThat(e.field()).isEqualTo("ttl"));
        assertThat(cluster.acquires).hasSize(1);
    }

    @Test
    void without_a_leader_a_call_fails_after_the_timeout_and_had_no_effect() {
        cluster.onAcquire = request -> {
            throw FakeCluster.error(UNAVAILABLE, ErrorReason.NO_LEADER, "");
        };

        assertThatThrownBy(() -> client.acquire(TRY))
                .isInstanceOfSatisfying(
                        HoldfastException.Unavailable.class,
                        e -> assertThat(e.mayHaveTakenEffect()).isFalse());
        assertThat(cluster.acquires).hasSizeGreaterThan(5);
    }

    @Test
    void a_request_without_an_answer_may_have_taken_effect_unless_it_is_a_read() {
        RuntimeException lost = FakeCluster.error(UNAVAILABLE, ErrorReason.OUTCOME_UNKNOWN, "");
        cluster.onAcquire = request -> {
            throw lost;
        };
        cluster.onGetLock = request -> {
            throw lost;
        };

        assertThatThrownBy(() -> client.acquire(TRY))
                .isInstanceOfSatisfying(
                        HoldfastException.Unavailable.class,
                        e -> assertThat(e.mayHaveTakenEffect()).isTrue());
        assertThatThrownBy(() -> client.get("orders/42", false))
                .isInstanceOfSatisfying(
                        HoldfastException.Unavailable.class,
                        e -> assertThat(e.mayHaveTakenEffect()).isFalse());
    }

    @Test
    void a_client_with_a_place_in_the_queue_may_still_get_the_lock_when_no_leader_answers() {
        cluster.onAcquire = request -> {
            if (cluster.acquires.size() == 1) {
                return cluster.waiting(request);
            }
            throw FakeCluster.error(UNAVAILABLE, ErrorReason.NO_LEADER, "");
        };

        assertThatThrownBy(() -> client.acquire(WAIT))
                .isInstanceOfSatisfying(
                        HoldfastException.Unavailable.class,
                        e -> assertThat(e.mayHaveTakenEffect()).isTrue());
    }

    @Test
    void text_that_is_not_utf8_is_refused_by_the_client() {
        assertThatThrownBy(() -> client.acquire(LockRequest.of("a\uD800b")))
                .isInstanceOfSatisfying(
                        HoldfastException.InvalidArgument.class,
                        e -> assertThat(e.field()).isEqualTo("name"));
        assertThat(cluster.acquires).isEmpty();
    }

    private static Grant granted(Acquisition acquisition) {
        return ((Acquisition.Granted) acquisition).grant();
    }
}
