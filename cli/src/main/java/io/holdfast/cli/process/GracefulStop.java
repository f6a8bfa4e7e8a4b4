package io.holdfast.cli.process;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/** Lets work clean up when this process is told to stop by Ctrl-C, SIGTERM or SIGHUP. */
public final class GracefulStop {
    private static final int MAX_SECONDS = 30;

    private GracefulStop() {}

    /** Work that can be interrupted. */
    public interface Work<T> {
        /** Does the work, and cleans up even if it is interrupted. */
        T run() throws InterruptedException;
    }

    /**
     * Does work on this thread. If the process is told to stop meanwhile, this thread is interrupted, and the process
     * waits for the work to end, up to 30 s.
     *
     * @throws InterruptedException if the work was interrupted, also if it reported that with another exception
     */
    public static <T> T run(Work<T> work) throws InterruptedException {
        Thread worker = Thread.currentThread();
        AtomicBoolean isStopping = new AtomicBoolean();
        CountDownLatch done = new CountDownLatch(1);
        Thread hook = new Thread(() -> {
            isStopping.set(true);
            worker.interrupt();
            try {
                boolean unused = done.await(MAX_SECONDS, TimeUnit.SECONDS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
        Runtime.getRuntime().addShutdownHook(hook);
        try {
            return work.run();
        } catch (RuntimeException e) {
            if (isStopping.get()) {
                throw (InterruptedException) new InterruptedException("the process is stopping").initCause(e);
            }
            throw e;
        } finally {
            done.countDown();
            remove(hook);
        }
    }

    private static void remove(Thread hook) {
        try {
            boolean unused = Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException e) {
            // The process is stopping, and the hook has done its work.
        }
    }
}
