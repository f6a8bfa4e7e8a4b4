package io.holdfast.client;

import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Calls a listener in a thread of its own until the watch is closed. */
public final class Watch implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Watch.class);

    private final Thread thread;
    private volatile boolean isClosed;

    /** A stream of items. */
    interface Source<T> extends AutoCloseable {
        /** Waits for the next item. */
        T next() throws InterruptedException;

        @Override
        void close();
    }

    private <T> Watch(String name, Source<T> source, Consumer<T> onItem, Consumer<HoldfastException> onFailure) {
        thread = new Thread(() -> run(source, onItem, onFailure), "holdfast-watch " + name);
        thread.setDaemon(true);
    }

    /**
     * Starts a watch.
     *
     * @param onFailure is told why the watch has ended, unless it was closed
     */
    static <T> Watch start(String name, Source<T> source, Consumer<T> onItem, Consumer<HoldfastException> onFailure) {
        Watch watch = new Watch(name, source, onItem, onFailure);
        watch.thread.start();
        return watch;
    }

    private <T> void run(Source<T> source, Consumer<T> onItem, Consumer<HoldfastException> onFailure) {
        try (source) {
            while (!isClosed) {
                T next = source.next();
                call(() -> onItem.accept(next));
            }
        } catch (InterruptedException e) {
            LOG.debug("A watch was closed", e);
        } catch (HoldfastException e) {
            if (!isClosed) {
                call(() -> onFailure.accept(e));
            }
        }
    }

    /** {@return the answer of a listener; false if it fails} */
    static boolean ask(BooleanSupplier listener) {
        try {
            return listener.getAsBoolean();
        } catch (RuntimeException e) {
            LOG.error("The listener of a watch failed; the watch ends", e);
            return false;
        }
    }

    private static void call(Runnable listener) {
        try {
            listener.run();
        } catch (RuntimeException e) {
            LOG.error("The listener of a watch failed; the watch continues", e);
        }
    }

    /** Ends the watch. A call of the listener that is running now is the last one. */
    @Override
    public void close() {
        isClosed = true;
        thread.interrupt();
    }
}
