package io.holdfast.server.proposer;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class AnswerTurnsTest {
    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private final List<String> delivered = new ArrayList<>();
    private long nanos;
    private final AnswerTurns turns = new AnswerTurns(tasks::add, () -> nanos);

    private void deliverLarge(int count) {
        turns.startSlice();
        for (int i = 0; i < count; i++) {
            turns.add(List.class, () -> {
                        nanos += AnswerTurns.SLICE_NANOS;
                        delivered.add("large");
                    })
                    .run();
        }
    }

    private void runTasks() {
        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }
    }

    @Test
    void neither_another_kind_of_answer_nor_another_task_waits_for_all_large_answers() {
        deliverLarge(4);
        turns.add(String.class, () -> delivered.add("small")).run();
        tasks.add(() -> delivered.add("task"));

        runTasks();

        assertThat(delivered).containsExactly("large", "large", "task", "small", "large", "large");
    }

    @Test
    void a_kind_is_full_while_too_many_of_its_answers_wait() {
        deliverLarge(AnswerTurns.MAX_WAITING + 1);

        assertThat(turns.isFull(List.class)).isTrue();
        assertThat(turns.isFull(String.class)).isFalse();
        runTasks();
        assertThat(turns.isFull(List.class)).isFalse();
    }
}
