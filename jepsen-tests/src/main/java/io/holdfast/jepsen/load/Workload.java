package io.holdfast.jepsen.load;

import io.holdfast.jepsen.history.RecordedMode;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.IntStream;

/** What the clients of a run do. */
public enum Workload {
    /** Exclusive locks. */
    LOCK(
            "exclusive locks: acquired with and without waiting, renewed or not, released or not; read at each node",
            3,
            RecordedMode.EXCLUSIVE),
    /** Readers and writers. */
    READ_WRITE(
            "read-write locks: held exclusively or shared",
            2,
            RecordedMode.EXCLUSIVE,
            RecordedMode.SHARED,
            RecordedMode.SHARED),
    /** Semaphores. */
    SEMAPHORE(
            "semaphores with three permits, of which clients acquire one or two",
            2,
            RecordedMode.permits(1, 3),
            RecordedMode.permits(2, 3)),
    /** Leaders. */
    ELECTION(
            "an election: candidates publish their names, and others read who is the leader",
            1,
            RecordedMode.EXCLUSIVE),
    /** Numbers in memory. */
    FENCED(
            "numbers in the memory of a service, changed under locks by clients that sometimes pause",
            2,
            RecordedMode.EXCLUSIVE),
    /** Numbers in a database. */
    FENCED_POSTGRES("the same in a table of a real PostgreSQL", 2, RecordedMode.EXCLUSIVE),
    /** Clients of two protocols. */
    REDIS_MIXED(
            "exclusive locks for which Redis clients (SET NX PX and scripts) and clients of Holdfast compete",
            2,
            RecordedMode.EXCLUSIVE),
    /** Clients of all protocols. */
    ALL_PROTOCOLS(
            "exclusive locks for which etcd clients (the Lock service, the recipe of Go, single keys), ZooKeeper"
                    + " clients, Redis clients and clients of Holdfast compete",
            2,
            RecordedMode.EXCLUSIVE),
    /** Pauses that are longer than a lease. */
    LONG_PAUSE("numbers in memory, leases of 10 s, and clients that pause for 10 to 20 s", 4, RecordedMode.EXCLUSIVE),

    /** Holders that rely on the client library. */
    HOLDERS(
            "locks, sets and sessions that the Java client renews, and that are revoked and handed off",
            4,
            RecordedMode.EXCLUSIVE);

    /** Short, so that leases expire during the run, but long enough for a renewal during an election. */
    private static final Duration TTL = Duration.ofSeconds(2);

    private static final Duration LONG_TTL = Duration.ofSeconds(10);

    /** The start of the names of all locks whose calls are recorded, so that their events can be compared with them. */
    public static final String LOCKS = "faults/";

    private static final Duration ERA = Duration.ofSeconds(15);
    private static final int CLIENTS_PER_LOCK = 4;

    private final String description;
    private final int locks;

    @SuppressWarnings("ImmutableEnumChecker") // List.of makes one that cannot change
    private final List<RecordedMode> modes;

    Workload(String description, int locks, RecordedMode... modes) {
        this.description = description;
        this.locks = locks;
        this.modes = List.of(modes);
    }

    /** {@return the TTL of its leases} */
    public Duration ttl() {
        return this == LONG_PAUSE ? LONG_TTL : TTL;
    }

    /** {@return its name in the command line} */
    public String title() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** {@return what the clients do} */
    public String description() {
        return description;
    }

    /** {@return whether the locks protect something} */
    public boolean isFenced() {
        return this == FENCED || this == FENCED_POSTGRES || this == LONG_PAUSE;
    }

    /** {@return the workload with a title} */
    public static Optional<Workload> of(String title) {
        return Arrays.stream(values()).filter(it -> it.title().equals(title)).findFirst();
    }

    /** {@return the start of the names of all its locks} */
    public String prefix() {
        return (this == HOLDERS ? "" : LOCKS) + title() + "/";
    }

    /**
     * {@return the plan for some of the clients}
     *
     * @param seed of these clients
     * @param clients the number of these clients
     * @param all the number of all clients, which decides the number of locks
     */
    LoadPlan plan(long seed, int clients, int all) {
        int names = Math.max(locks, all / CLIENTS_PER_LOCK);
        return new LoadPlan(
                seed,
                clients,
                IntStream.rangeClosed(1, names).mapToObj(i -> prefix() + i).toList(),
                modes,
                ttl(),
                this == ELECTION,
                this == LONG_PAUSE ? ERA.multipliedBy(10) : ERA,
                Duration.ZERO);
    }
}
