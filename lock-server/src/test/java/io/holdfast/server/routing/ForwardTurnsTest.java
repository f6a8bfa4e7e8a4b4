package io.holdfast.server.routing;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class ForwardTurnsTest {
    private final Queue<Runnable> backlogThread = new ArrayDeque<>();
    private final ForwardTurns turns = new ForwardTurns(backlogThread::add);
    private final List<String> started = new ArrayList<>();
    private int ended;

    private void add(String client, int calls) {
        for (int i = 0; i < calls; i++) {
            turns.add(client, 0, () -> started.add(client));
        }
    }

    private void answer(int calls, int bytes) {
        for (int i = 0; i < calls; i++) {
            ended++;
            turns.ended(0, bytes);
            while (!backlogThread.isEmpty()) {
                backlogThread.remove().run();
            }
        }
    }

    private int underWay() {
        return started.size() - ended;
    }

    @Test
    void the_calls_under_way_grow_to_their_limit_while_the_answers_are_small() {
        add("noisy", 2_000);
        assertThat(underWay()).isEqualTo(32);

        answer(100, 50);

        assertThat(underWay()).isEqualTo(ForwardTurns.MAX_CALLS);
    }

    @Test
    void few_calls_are_under_way_while_the_answers_are_large() {
        add("noisy", 2_000);

        answer(100, 1 << 20);

        assertThat(underWay()).isEqualTo(4);
    }

    @Test
    void a_request_above_the_limit_is_under_way_alone() {
        turns.add("large", (int) ForwardTurns.MAX_BYTES + 1, () -> started.add("large"));
        add("small", 1);

        assertThat(started).containsExactly("large");
    }

    @Test
    void a_client_without_a_backlog_waits_for_two_answers_at_most() {
        for (int i = 0; i < 100; i++) {
            add("noisy " + i, 100);
        }
        answer(400, 50);

        add("quiet", 1);
        assertThat(started).doesNotContain("quiet");
        answer(2, 50);

        assertThat(started).contains("quiet");
    }

    @Test
    void ever_new_clients_do_not_stop_a_client_with_a_backlog() {
        add("busy", 1_000);
        answer(100, 1 << 20);
        int before = started.size();

        for (int i = 0; i < 100; i++) {
            add("new " + i, 1);
            answer(1, 1 << 20);
        }

        assertThat(started.subList(before, started.size()))
                .filteredOn("busy"::equals)
                .hasSize(50);
    }

    @Test
    void many_calls_that_have_ended_before_their_turn_free_their_places() {
        add("noisy", 32);
        for (int i = 0; i < 100_000; i++) {
            turns.add("gone", 100, () -> false);
        }
        add("gone", 1);

        answer(1, 50);

        assertThat(started).endsWith("gone");
    }
}
