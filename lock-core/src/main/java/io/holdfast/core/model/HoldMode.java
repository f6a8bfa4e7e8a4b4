package io.holdfast.core.model;

/** The mode of a hold: exclusive, shared, or some permits of a semaphore. */
public sealed interface HoldMode {
    /** Nobody else can hold the lock. The default mode. */
    HoldMode EXCLUSIVE = new Exclusive();

    /** Any number of owners can share the lock. */
    HoldMode SHARED = new Shared();

    /** See {@link #EXCLUSIVE}. */
    record Exclusive() implements HoldMode {
        @Override
        public int capacity() {
            return 0;
        }
    }

    /** See {@link #SHARED}. */
    record Shared() implements HoldMode {
        @Override
        public int capacity() {
            return 0;
        }
    }

    /**
     * Some permits of a semaphore. Each request names the capacity, and is refused if the semaphore is in use with
     * another one.
     *
     * @param permits the number of permits, 1 to {@code capacity}
     * @param capacity the number of all permits of the semaphore, 1 to {@link Bounds#MAX_CAPACITY}
     */
    record Permits(int permits, int capacity) implements HoldMode {
        /** Refuses values that {@link Bounds#permits} does not allow. */
        public Permits {
            Bounds.permits(permits, capacity).ifPresent(violation -> {
                throw new IllegalArgumentException(violation.message());
            });
        }
    }

    /** {@return the number of all permits of the semaphore; 0 for a lock} */
    int capacity();
}
