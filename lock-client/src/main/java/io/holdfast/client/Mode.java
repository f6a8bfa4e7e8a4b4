package io.holdfast.client;

/** The mode in which a lock is held: exclusive, shared, or as permits of a semaphore. */
public sealed interface Mode {
    /** Only one holder. The default. */
    Mode EXCLUSIVE = new Exclusive();

    /** Any number of holders that share the lock. */
    Mode SHARED = new Shared();

    /** See {@link #EXCLUSIVE}. */
    record Exclusive() implements Mode {}

    /** See {@link #SHARED}. */
    record Shared() implements Mode {}

    /**
     * Permits of a semaphore. Each request contains the capacity, and is refused if the present holders and waiting
     * clients use another one.
     *
     * @param permits how many permits, 1 to {@code capacity}
     * @param capacity the total number of permits, 1 to 1,000,000
     */
    record Permits(int permits, int capacity) implements Mode {}
}
