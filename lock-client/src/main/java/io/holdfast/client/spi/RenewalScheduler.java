package io.holdfast.client.spi;

/** Runs the steps that renew a client's leases, all in one thread. Thread safe. The steps do not block. */
public interface RenewalScheduler extends AutoCloseable {
    /**
     * Runs a step as soon as possible. After {@link #close}, no step runs.
     *
     * @param step does not throw an exception
     */
    default void soon(Runnable step) {
        var unused = after(0, step);
    }

    /**
     * Runs a step later.
     *
     * @param nanos the delay, in ns of the monotonic clock
     * @param step does not throw an exception
     * @return cancels the step if it has not run; any thread can call this, several times
     */
    Runnable after(long nanos, Runnable step);

    @Override
    void close();

    /**
     * Creates a scheduler with a thread of its own.
     *
     * @return its thread ends when it is idle, and does not keep the process alive
     */
    static RenewalScheduler thread() {
        return new RenewalThread();
    }
}
