package io.holdfast.client;

import java.time.Duration;

/**
 * The mode, the published value and the lock-delay with which a lock is requested and held.
 *
 * @param mode exclusive, shared, or permits of a semaphore
 * @param value what the holder publishes, up to 4,096 bytes of UTF-8; in an election, the address of the leader
 * @param lockDelay how long the lock is not granted to others after this hold has expired, 0 to 1 h; for resources that
 *     cannot check tokens. There is no delay after a release
 */
public record Terms(Mode mode, String value, Duration lockDelay) {
    /** An exclusive lock without a value and a lock delay. */
    public static final Terms PLAIN = new Terms(Mode.EXCLUSIVE, "", Duration.ZERO);

    /**
     * {@return a copy with another mode}
     *
     * @param other the mode
     */
    public Terms withMode(Mode other) {
        return new Terms(other, value, lockDelay);
    }

    /**
     * {@return a copy with another value}
     *
     * @param other the value
     */
    public Terms withValue(String other) {
        return new Terms(mode, other, lockDelay);
    }

    /**
     * {@return a copy with another lock delay}
     *
     * @param other 0 to 1 h
     */
    public Terms withLockDelay(Duration other) {
        return new Terms(mode, value, other);
    }
}
