package io.holdfast.client.internal.connect;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.holdfast.client.FakeClock;
import io.holdfast.client.FakeMembers;
import io.holdfast.client.FakeRenewalScheduler;
import io.holdfast.client.spi.Endpoints;
import io.holdfast.v1.GetNodeStatusResponse;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A client has a shared name with two addresses, and the members n1 and n2. The time is virtual. */
class RaceTest implements Endpoints, Race.Request {
    private static final long MILLI = 1_000_000;

    private final FakeRenewalScheduler scheduler = new FakeRenewalScheduler(new FakeClock());
    private final AddressList addresses = new AddressList(List.of("shared:1"), this);
    private final Race race = new Race(addresses, this, scheduler, 250 * MILLI, this);
    private final List<Race.Attempt> attempts = new ArrayList<>();
    private final List<String> reconnected = new ArrayList<>();
    private final List<String> cancelled = new ArrayList<>();
    private boolean hasLeader = true;
    private boolean isLost;

    @BeforeEach
    void learnMembers() {
        addresses.learn(
                "shared:1",
                GetNodeStatusResponse.newBuilder()
                        .addMembers(FakeMembers.member("n1"))
                        .addMembers(FakeMembers.member("n2"))
                        .build());
    }

    @Test
    void each_silent_address_costs_one_delay_and_calls_follow_the_winner() {
        race.start();
        scheduler.passMillis(749);
        assertThat(attempts).map(Race.Attempt::address).containsExactly("shared:1", "shared:1#1", "n1:1");
        assertThat(cancelled).isEmpty();

        attempts.get(1).win();
        scheduler.passMillis(10_000);

        assertThat(addresses.first()).isEqualTo("shared:1#1");
        assertThat(cancelled).containsExactly("shared:1", "n1:1");
        assertThat(attempts).hasSize(3).noneMatch(Race.Attempt::isOpen);
        assertThat(isLost).isFalse();
    }

    @Test
    void a_shared_address_is_asked_again_on_a_new_connection_and_a_silent_member_is_not() {
        race.start();
        scheduler.passMillis(1_999);

        assertThat(reconnected).containsExactly("shared:1#1", "n1:1", "n2:1", "shared:1", "shared:1#1");
    }

    @Test
    void without_a_leader_each_step_has_one_request_and_each_member_one_handshake() {
        hasLeader = false;

        race.start();
        scheduler.passMillis(3_000);

        assertThat(isLost).isTrue();
        assertThat(attempts).hasSize(4 + Race.STEPS - 1);
        assertThat(reconnected).containsOnlyOnce("n1:1", "n2:1");
    }

    @Test
    void members_that_fail_at_once_do_not_delay_the_new_connections_to_a_load_balancer() {
        for (String id : List.of("n3", "n4", "n5")) {
            addresses.learn(
                    "shared:1",
                    GetNodeStatusResponse.newBuilder()
                            .addMembers(FakeMembers.member(id))
                            .build());
        }
        race.start();

        for (int step = 1; step <= 8; step++) {
            scheduler.passMillis(250);
            for (int i = 0; i < attempts.size(); i++) {
                if (attempts.get(i).address().startsWith("n")) {
                    attempts.get(i).fail(Status.UNAVAILABLE.asRuntimeException());
                }
            }
        }

        assertThat(reconnected).filteredOn("shared:1"::equals).hasSize(2);
    }

    @ParameterizedTest
    @CsvSource({
        "10000, 1, 250",
        "10000, 300, 600",
        "10000, 5000, 1250",
        "1000, 1, 125",
        "100, 1, 50",
        "3600000, 1, 1500"
    })
    void the_delay_follows_the_responses_and_the_ttl(long ttlMillis, long responseMillis, long delayMillis) {
        assertThat(Race.delayNanos(ttlMillis * MILLI, responseMillis * MILLI)).isEqualTo(delayMillis * MILLI);
    }

    @Override
    public Runnable send(Race.Attempt attempt) {
        attempts.add(attempt);
        if (!hasLeader) {
            scheduler.soon(() -> attempt.fail(Status.UNAVAILABLE.asRuntimeException()));
        }
        return () -> cancelled.add(attempt.address());
    }

    @Override
    public void failed(String address, StatusRuntimeException why) {}

    @Override
    public void lost() {
        isLost = true;
    }

    @Override
    public void reconnect(String endpoint, boolean isShared) {
        reconnected.add(endpoint);
    }

    @Override
    public int addressCount(String endpoint) {
        return endpoint.equals("shared:1") ? 2 : 1;
    }

    @Override
    public Channel to(String endpoint) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void close() {}
}
