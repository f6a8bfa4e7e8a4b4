package io.holdfast.server.overload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class FairExecutorTest {
    private final Queue<Runnable> thread = new ArrayDeque<>();
    private final List<String> done = new ArrayList<>();
    private long nanos;
    private final FairExecutor executor = new FairExecutor(thread::add, () -> nanos);

    private void add(String client, long tookNanos) {
        executor.execute(client, client, () -> {
            nanos += tookNanos;
            done.add(client);
        });
    }

    private void runAll() {
        while (!thread.isEmpty()) {
            thread.remove().run();
        }
    }

    @Test
    void another_task_of_the_thread_waits_for_one_slice_and_a_quick_client_for_few_slow_tasks() {
        for (int i = 0; i < 100; i++) {
            add("slow", FairExecutor.TIME_SLICE.toNanos());
        }
        for (int i = 0; i < 20; i++) {
            add("quick", 1_000);
        }
        thread.add(() -> done.add("renewal"));

        runAll();

        assertThat(done).hasSize(121).startsWith("slow", "renewal");
        assertThat(done.lastIndexOf("quick")).isLessThan(25);
    }

    @Test
    void a_task_that_throws_stops_no_other() {
        executor.execute("a", 0, () -> {
            throw new IllegalStateException("test");
        });
        add("a", 0);

        assertThatThrownBy(this::runAll).hasMessage("test");
        runAll();

        assertThat(done).containsExactly("a");
    }
}
