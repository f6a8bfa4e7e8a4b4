package io.holdfast.server.overload;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.port.NodeMemory;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RequestMemoryTest {
    private static final int LIMIT = 96 << 20;
    private static final int CALL = 2 << 10;

    private final NodeMemory node = new NodeMemory(LIMIT);
    private final RequestMemory memory = new RequestMemory(node);

    private boolean admits(String client, String method, boolean isRenewal) {
        return memory.reserve(client, method, isRenewal, CALL) != null;
    }

    private void flood(int clients, boolean isRenewal) {
        for (int client = 0; client < clients; client++) {
            while (admits("c" + client, "flood", isRenewal)) {}
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_thousand_floods_leave_room_for_a_further_client_and_for_another_method(boolean isRenewal) {
        flood(1_000, isRenewal);

        assertThat(admits("quiet", "flood", isRenewal)).isTrue();
        assertThat(admits("c0", "release", isRenewal)).isTrue();
    }

    @Test
    void no_number_of_clients_exceeds_the_limit_or_takes_the_memory_of_renewals() {
        flood(50_000, false);

        assertThat(node.bytes()).isLessThan(LIMIT);
        assertThat(memory.reserve("c0", "renew", true, 1 << 20)).isNotNull();
    }

    @Test
    void unread_output_keeps_out_large_requests_but_no_sparse_one() {
        node.open(() -> {}).add(LIMIT);

        assertThat(memory.reserve("quiet", "acquire", false, 1 << 20)).isNull();
        assertThat(admits("quiet", "acquire", false)).isTrue();
        assertThat(admits("quiet", "acquire", false)).as("a short pipeline").isTrue();
    }

    @Test
    void waiters_stop_at_their_ceiling_and_leave_room_for_a_long_pipeline() {
        List<Reservation> waiters = new ArrayList<>();
        do {
            waiters.add(Objects.requireNonNull(memory.reserve("busy", "acquire", false, CALL)));
        } while (waiters.getLast().makeLasting().isEmpty());

        assertThat(waiters).hasSize(LIMIT / 3 * 2 / CALL + 1);
        assertThat(waiters.get(1).isSparse()).isFalse();
        assertThat(memory.reserve("other", "list", false, 16 << 20)).isNotNull();
        assertThat(Objects.requireNonNull(memory.reserve("quiet", "acquire", false, CALL))
                        .makeLasting())
                .isEmpty();

        waiters.forEach(Reservation::release);
        assertThat(node.passingBytes()).isEqualTo(16 << 20);
        assertThat(node.bytes()).isEqualTo((16 << 20) + CALL);
    }

    @Test
    void a_request_counts_until_its_last_holder_releases_it_and_only_the_first_is_sparse() {
        Reservation first = Objects.requireNonNull(memory.reserve("a", "acquire", false, CALL));
        Reservation second = Objects.requireNonNull(memory.reserve("a", "acquire", false, CALL));
        assertThat(first.isSparse()).isTrue();
        assertThat(second.isSparse()).isFalse();

        first.retain();
        first.release();
        second.release();
        assertThat(memory.usedBytes()).isEqualTo(CALL);

        first.release();
        assertThat(memory.usedBytes()).isZero();
    }
}
