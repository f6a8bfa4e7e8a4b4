package io.holdfast.bench.load;

import io.holdfast.bench.system.LockSystem;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import picocli.CommandLine.TypeConversionException;

/** The workloads. */
public enum BenchWorkload {
    /** Each caller has its own names. */
    DISTINCT_NAMES("W1", "distinct names, closed loop", LockSystem.class),
    /** All callers use the same name. */
    ONE_LOCK("W2", "one lock for all callers", LockSystem.class),
    /** Leases that are only renewed. */
    RENEWALS("W3", "renewed leases", LockSystem.Leases.class),
    /** The time without any new lock after the leader was killed. */
    LEADER_KILL("W4", "leader killed under load", LockSystem.Leader.class),
    /** The delay after which a waiting client gets the lock of an expired lease. */
    EXPIRY("W5", "expiry lag", LockSystem.Leases.class),
    /** Requests are sent at fixed times, even if earlier ones have no answer yet. */
    FIXED_RATE("W6", "open loop at a fixed rate", LockSystem.class),
    /** The latency for other clients when many leases expire together. */
    MASS_EXPIRY("W7", "mass expiry under load", LockSystem.Filling.class),
    /** Reads of the holder of a lock. */
    READS("W8", "reads", LockSystem.Reads.class),
    /** The same figures with more and more leases. */
    GROWTH("W9", "growth", LockSystem.Filling.class),
    /** Whether clients keep their leases while many more callers want locks than the service can serve. */
    OVERLOAD("W10", "overload", LockSystem.Leases.class),
    /** The latency beside thousands of idle, slow and large connections to the same port. */
    CROWDED_PORTS("W11", "crowded ports", LockSystem.Crowded.class),
    /** A fixed rate without a warm-up, beside leases that must not be lost. */
    COLD_START("W12", "fixed rate without a warm-up", LockSystem.Leases.class),
    /** A fixed rate beside callers that wait for another lock. */
    WAITERS("W13", "fixed rate beside waiting callers", LockSystem.Filling.class),
    /** Requests are sent at random times, as those of independent programs are. */
    RANDOM_ARRIVALS("W14", "open loop with random arrivals", LockSystem.class),
    /** Random arrivals as the only load since the start, which can be too little for the compilers. */
    QUIET_CLUSTER("W15", "a quiet cluster after 1 and 10 minutes", LockSystem.class),
    /** The time from the failure of the leader to the next renewal of a lease. */
    FAILOVER("W16", "renewal after a killed and after a frozen leader", LockSystem.Leader.class);

    private final String id;
    private final String title;
    private final Class<?> needed;

    BenchWorkload(String id, String title, Class<?> needed) {
        this.id = id;
        this.title = title;
        this.needed = needed;
    }

    /** {@return the workload with this name or id, in upper or lower case} */
    public static BenchWorkload of(String text) {
        return Stream.of(values())
                .filter(it -> text.equalsIgnoreCase(it.toString()) || text.equalsIgnoreCase(it.id))
                .findFirst()
                .orElseThrow(() -> new TypeConversionException(
                        "'" + text + "' is not a workload; use one of " + List.of(values())));
    }

    /** {@return the id in stored results, which the command line also accepts} */
    public String id() {
        return id;
    }

    /** {@return the name on the command line, such as {@code one-lock}} */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** {@return the workload in words} */
    public String title() {
        return title;
    }

    /** {@return whether the workload leaves nothing behind, and its figure is a rate that the compilers change} */
    public boolean hasColdFigure() {
        return this == DISTINCT_NAMES || this == ONE_LOCK;
    }

    /** {@return whether a lock service has the features that this workload needs} */
    public boolean suits(LockSystem system) {
        return needed.isInstance(system) && (this != ONE_LOCK || system.hasLocks());
    }
}
