package io.holdfast.zookeeper.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class OutputTurnsTest {
    private final Queue<Runnable> thread = new ArrayDeque<>();
    private final OutputTurns turns = new OutputTurns(thread::add);
    private final List<String> order = new ArrayList<>();

    private void send(String connection, int chunks) {
        turns.add(() -> {
            order.add(connection);
            if (chunks > 1) {
                send(connection, chunks - 1);
            }
        });
    }

    @Test
    void another_task_waits_for_one_turn_only() {
        send("a", 3);
        send("b", 1);
        send("c", 2);
        thread.add(() -> order.add("ping"));

        while (!thread.isEmpty()) {
            thread.remove().run();
        }

        assertThat(order).containsExactly("a", "ping", "b", "c", "a", "c", "a");
    }
}
