package io.holdfast.core.view;

import io.holdfast.core.model.HoldTerms;

/**
 * How long a lock has been held, for monitoring.
 *
 * @param keyspace the id of the keyspace of the holder; empty for the clients of the lock table itself
 * @param kind whether a great age is a sign of trouble
 * @param heldNanos the time since the grant, in ns of lease time, ≥ 0
 */
public record HoldAge(String keyspace, Kind kind, long heldNanos) {
    /** Tells holds that are meant to last long from those of programs that may hang. */
    public enum Kind {
        /** The hold has a value, as that of a leader has. It lasts for as long as its program is healthy. */
        ELECTION,

        /** The hold is younger than the TTL that its holder has chosen. */
        WITHIN_TTL,

        /** The hold exists only because its holder renews it. */
        RENEWED;

        /**
         * {@return the kind of a hold}
         *
         * @param terms its terms
         * @param heldNanos its age, in ns
         * @param ttlNanos the TTL of its lease, in ns
         */
        public static Kind of(HoldTerms terms, long heldNanos, long ttlNanos) {
            if (!terms.value().isEmpty()) {
                return ELECTION;
            }
            return heldNanos <= ttlNanos ? WITHIN_TTL : RENEWED;
        }
    }
}
