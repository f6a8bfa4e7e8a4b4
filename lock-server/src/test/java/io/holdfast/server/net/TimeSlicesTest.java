package io.holdfast.server.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.door.TimeSlices;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.nio.NioEventLoopGroup;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class TimeSlicesTest {
    private static final int WATCHERS = 1_000;

    private final EventLoopGroup threads = new NioEventLoopGroup(1);
    private final EventLoop thread = threads.next();
    private final TimeSlices turns = new TimeSlices(4);
    private final List<String> order = new ArrayList<>();
    private final CountDownLatch done = new CountDownLatch(WATCHERS);

    @AfterEach
    void stop() {
        threads.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }

    /** Each watcher needs three turns. The task runs within the turn with this number. */
    private void sendToAll(int number, Runnable task) throws InterruptedException {
        thread.execute(() -> {
            for (int i = 0; i < WATCHERS; i++) {
                int[] left = {3};
                turns.add(thread, () -> {
                    order.add("chunk");
                    if (order.size() == number) {
                        task.run();
                    }
                    if (--left[0] == 0) {
                        done.countDown();
                    }
                    return left[0] > 0;
                });
            }
        });
        assertThat(done.await(1, TimeUnit.MINUTES)).isTrue();
    }

    @Test
    void another_task_waits_for_a_few_turns_only() throws InterruptedException {
        sendToAll(1, () -> thread.execute(() -> order.add("renewal")));

        assertThat(order).hasSize(3 * WATCHERS + 1);
        assertThat(order.indexOf("renewal")).isBetween(1, 8);
    }

    @Test
    void a_single_event_does_not_wait_for_the_backlogs_of_other_connections() throws InterruptedException {
        sendToAll(2 * WATCHERS, () -> turns.add(thread, () -> !order.add("event")));

        assertThat(order.indexOf("event")).isBetween(2 * WATCHERS, 2 * WATCHERS + 16);
    }
}
