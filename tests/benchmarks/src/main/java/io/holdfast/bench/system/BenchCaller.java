package io.holdfast.bench.system;

/** One client of a lock service, which acquires and releases one lock at a time. Used by one thread. */
public interface BenchCaller {
    /**
     * Acquires a lock, and waits for it without a limit.
     *
     * @return the hold, which {@link #release} needs
     * @throws Exception if the client library throws one
     */
    Object acquire(String name) throws Exception;

    /**
     * Releases a lock.
     *
     * @param hold the result of {@link #acquire}
     * @throws Exception if the client library throws one
     */
    void release(String name, Object hold) throws Exception;
}
