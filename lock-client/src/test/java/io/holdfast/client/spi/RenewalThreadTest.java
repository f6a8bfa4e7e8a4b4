package io.holdfast.client.spi;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RenewalThreadTest {
    @Test
    void steps_run_in_the_order_of_their_times_unless_they_are_cancelled() throws InterruptedException {
        List<String> ran = new CopyOnWriteArrayList<>();
        CountDownLatch done = new CountDownLatch(1);
        try (RenewalScheduler scheduler = RenewalScheduler.thread()) {
            // From a step, so that none of them can run before all are planned.
            scheduler.soon(() -> {
                var unusedNever = scheduler.after(Long.MAX_VALUE, () -> ran.add("never"));
                Runnable cancel = scheduler.after(20_000_000, () -> ran.add("cancelled"));
                scheduler.soon(() -> ran.add("first"));
                scheduler.soon(cancel);
                scheduler.soon(() -> {
                    throw new IllegalStateException("a bug in a step");
                });
                var unused = scheduler.after(40_000_000, () -> {
                    ran.add("last");
                    done.countDown();
                });
                scheduler.after(0, () -> ran.add("cancelled at once")).run();
                cancel.run();
            });

            assertThat(done.await(1, TimeUnit.MINUTES)).isTrue();
        }

        assertThat(ran).containsExactly("first", "last");
    }

    @Test
    void no_step_of_concurrent_threads_is_lost() throws InterruptedException {
        CountDownLatch left = new CountDownLatch(50_000);
        try (RenewalScheduler scheduler = RenewalScheduler.thread()) {
            IntStream.range(0, 50_000).parallel().forEach(i -> scheduler.soon(left::countDown));

            assertThat(left.await(1, TimeUnit.MINUTES)).isTrue();
        }
    }
}
