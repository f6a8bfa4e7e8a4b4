package io.holdfast.core.model;

/**
 * The terms of a hold, as its owner requested them.
 *
 * @param mode the mode of the hold
 * @param value a text that the holder publishes, 0 to 4,096 bytes of UTF-8, such as the address of an elected leader
 * @param lockDelayNanos how long nobody gets the lock after this hold has expired or was revoked, 0 to 1 h, in ns of
 *     lease time. Protects resources that do not check fencing tokens
 */
public record HoldTerms(HoldMode mode, String value, long lockDelayNanos) {
    /** Exclusive mode, without a value and a lock-delay. The only terms at feature level 1. */
    public static final HoldTerms PLAIN = new HoldTerms(HoldMode.EXCLUSIVE);

    /** Shared mode, without a value and a lock-delay. */
    public static final HoldTerms SHARED = new HoldTerms(HoldMode.SHARED);

    /** Refuses values that {@link Bounds} does not allow. */
    public HoldTerms {
        RecordChecks.value(value);
        RecordChecks.lockDelay(lockDelayNanos);
    }

    /** Creates terms without a value and a lock-delay. */
    public HoldTerms(HoldMode mode) {
        this(mode, "", 0);
    }

    /**
     * Returns a copy with another mode.
     *
     * @param other the new mode
     * @return the copy
     */
    public HoldTerms withMode(HoldMode other) {
        return new HoldTerms(other, value, lockDelayNanos);
    }

    /**
     * Returns a copy with another value.
     *
     * @param other the new value
     * @return the copy
     */
    public HoldTerms withValue(String other) {
        return new HoldTerms(mode, other, lockDelayNanos);
    }
}
