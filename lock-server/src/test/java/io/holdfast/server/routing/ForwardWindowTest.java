package io.holdfast.server.routing;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class ForwardWindowTest {
    private final Queue<Runnable> thread = new ArrayDeque<>();
    private final ForwardWindow window = new ForwardWindow(thread::add);
    private final List<String> started = new ArrayList<>();
    private final Queue<Runnable> underWay = new ArrayDeque<>();

    private void add(String client, int calls, long bytes) {
        for (int i = 0; i < calls; i++) {
            window.add(client, bytes, onEnd -> {
                started.add(client);
                underWay.add(onEnd);
            });
        }
    }

    private void answer(int calls) {
        for (int i = 0; i < calls; i++) {
            underWay.remove().run();
            while (!thread.isEmpty()) {
                thread.remove().run();
            }
        }
    }

    @Test
    void the_calls_under_way_are_limited_by_their_number_and_their_bytes() {
        add("noisy", ForwardWindow.MAX_CALLS + 1, 100);
        add("noisy", 100, ForwardWindow.MAX_BYTES / 4);
        assertThat(underWay).hasSize(ForwardWindow.MAX_CALLS);

        answer(ForwardWindow.MAX_CALLS + 10);
        assertThat(underWay).hasSize(4);
    }

    @Test
    void a_client_without_a_backlog_waits_for_few_answers() {
        for (int i = 0; i < 100; i++) {
            add("noisy " + i, 100, 1 << 20);
        }
        answer(150);

        add("quiet", 1, 10_000);
        answer(3);

        assertThat(started).contains("quiet");
    }

    @Test
    void many_calls_that_have_ended_while_they_waited_free_their_places() {
        add("noisy", ForwardWindow.MAX_CALLS, 100);
        for (int i = 0; i < 100_000; i++) {
            window.add("gone", 100, Runnable::run);
        }
        add("gone", 1, 100);

        answer(1);

        assertThat(started).endsWith("gone");
    }
}
