package io.holdfast.server.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;

class EventLoopsTest {
    private static final int TASKS = 500;

    /** A scheduled task runs only after the thread has looked at its sockets. */
    @Test
    void a_long_queue_of_tasks_does_not_keep_a_thread_from_its_sockets() throws Exception {
        EventLoopGroup threads = EventLoops.create(1, Thread::new);
        EventLoop thread = threads.next();
        AtomicInteger done = new AtomicInteger();
        CompletableFuture<Integer> doneBeforeSockets = new CompletableFuture<>();
        try {
            thread.execute(() -> {
                var unused = thread.schedule(() -> doneBeforeSockets.complete(done.get()), 0, TimeUnit.SECONDS);
                nextTask(thread, done);
            });

            assertThat(doneBeforeSockets.get(1, TimeUnit.MINUTES)).isLessThan(TASKS);
        } finally {
            done.set(TASKS);
            threads.shutdownGracefully(0, 1, TimeUnit.SECONDS).sync();
        }
    }

    private static void nextTask(EventLoop thread, AtomicInteger done) {
        LockSupport.parkNanos(100_000);
        if (done.incrementAndGet() < TASKS) {
            thread.execute(() -> nextTask(thread, done));
        }
    }
}
