package io.holdfast.statemachine.ratis.wire;

import java.util.concurrent.atomic.LongAdder;

/** Counts the connections that the Raft port has closed because of a limit. Thread safe. */
public final class RaftPortCounts {
    final LongAdder tooMany = new LongAdder();
    final LongAdder tooLarge = new LongAdder();
    final LongAdder tooSlow = new LongAdder();

    /** {@return how many were closed because the port had too many connections} */
    public long tooMany() {
        return tooMany.sum();
    }

    /** {@return how many announced a message that is too large} */
    public long tooLarge() {
        return tooLarge.sum();
    }

    /** {@return how many did not send their first request in time} */
    public long tooSlow() {
        return tooSlow.sum();
    }
}
