package io.holdfast.server.proposer;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class AnswerQueueTest {
    private final Queue<Runnable> ofThread = new ArrayDeque<>();
    private final AnswerQueue answers = new AnswerQueue(ofThread::add);
    private final List<Integer> done = new ArrayList<>();

    private void add(int number) {
        answers.execute(() -> done.add(number));
    }

    @Test
    void the_thread_runs_tasks_in_order_and_nobody_can_overtake_it() {
        add(1);
        add(2);

        assertThat(answers.claim()).isFalse();
        assertThat(ofThread).hasSize(1);
        ofThread.remove().run();
        assertThat(done).containsExactly(1, 2);
        assertThat(answers.claim()).isTrue();
    }

    @Test
    void a_claimed_queue_wakes_no_thread_also_for_tasks_that_its_tasks_add() {
        assertThat(answers.claim()).isTrue();
        answers.execute(() -> add(2));
        add(1);
        assertThat(done).isEmpty();

        answers.runClaimed();

        assertThat(done).containsExactly(1, 2);
        assertThat(ofThread).isEmpty();
    }

    @Test
    void a_claimed_queue_with_many_tasks_is_passed_on() {
        assertThat(answers.claim()).isTrue();
        IntStream.range(0, 100).forEach(this::add);

        answers.runClaimed();

        assertThat(done).hasSize(AnswerQueue.MAX_CLAIMED_TASKS);
        ofThread.remove().run();
        assertThat(done).hasSize(100).isSorted();
    }

    @Test
    void a_task_that_fails_stops_neither_the_caller_nor_later_tasks() {
        assertThat(answers.claim()).isTrue();
        answers.execute(() -> {
            throw new IllegalStateException("on purpose");
        });
        add(1);

        answers.runClaimed();

        assertThat(done).containsExactly(1);
    }
}
