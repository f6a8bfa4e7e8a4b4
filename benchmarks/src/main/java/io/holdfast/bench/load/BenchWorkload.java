package io.holdfast.bench.load;

import io.holdfast.bench.system.LockSystem;

/** The workloads. */
public enum BenchWorkload {
    /** Each caller has its own names. */
    W1("distinct names, closed loop", LockSystem.class),
    /** All callers use the same name. */
    W2("one hot name", LockSystem.class),
    /** Leases that are only renewed. */
    W3("renewed leases", LockSystem.Leases.class),
    /** The time without any new lock after the leader was killed. */
    W4("leader killed under load", LockSystem.Leader.class),
    /** The delay after which a waiting client gets the lock of an expired lease. */
    W5("expiry lag", LockSystem.Leases.class),
    /** Requests are sent at fixed times, even if earlier ones have no answer yet. */
    W6("open loop at a fixed rate", LockSystem.class),
    /** The latency for other clients when many leases expire together. */
    W7("mass expiry under load", LockSystem.Filling.class),
    /** Reads of the holder of a lock. */
    W8("reads", LockSystem.Reads.class),
    /** The same figures with more and more leases. */
    W9("growth", LockSystem.Filling.class),
    /** Whether clients keep their leases while many more callers want locks than the service can serve. */
    W10("overload", LockSystem.Leases.class),
    /** The latency beside thousands of idle, slow and large connections to the same port. */
    W11("crowded ports", LockSystem.Crowded.class),
    /** The load of W6 without a warm-up, beside leases that must not be lost. */
    W12("fixed rate without a warm-up", LockSystem.Leases.class),
    /** The load of W6 beside callers that wait for another lock. */
    W13("fixed rate beside waiting callers", LockSystem.Filling.class);

    private final String title;
    private final Class<?> needed;

    BenchWorkload(String title, Class<?> needed) {
        this.title = title;
        this.needed = needed;
    }

    /** {@return the workload in words} */
    public String title() {
        return title;
    }

    /** {@return whether a lock service has the features that this workload needs} */
    public boolean suits(LockSystem system) {
        return needed.isInstance(system);
    }
}
