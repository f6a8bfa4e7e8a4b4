package io.holdfast.core.model;

/** Feature levels. A cluster uses the commands of a level when all its nodes support that level. */
public final class FeatureLevel {
    /** The highest feature level that this version supports. */
    public static final int NEWEST = 10;

    /** From this feature level on, log entries and events contain the leader's wall time. */
    public static final int WALL_TIMES = 3;

    /** From this feature level on, the store contains keyspaces for clients of other protocols. */
    public static final int KEYSPACES = 4;

    /** From this feature level on, {@link Limit#STORE_MIB} limits the memory of the store. */
    public static final int STORE_BYTES = 5;

    /** From this feature level on, sessions and locks count for the principal of their client. */
    public static final int PRINCIPALS = 4;

    /** The first level at which a cluster has an id, which its nodes check. */
    public static final int CLUSTER_ID = 5;

    /** From this feature level on, the commands of keyspaces have a budget of work and bytes. */
    public static final int BUDGETS = 5;

    /**
     * From this feature level on, a Redis key that gets another value has a new token, commands on several keys are
     * atomic, channels need permissions, and all keys expire without a command.
     */
    public static final int STRICT_KEYS = 5;

    /** From this feature level on, the command of a keyspace can have a request id, and then has one effect. */
    public static final int KEYSPACE_REQUEST_IDS = 6;

    /** From this feature level on, keyspaces are told about changes of the lock table. */
    public static final int LOCK_CHANGES = 6;

    /**
     * From this feature level on, Redis clients have functions and libraries in Lua, the time of day, sets, databases
     * and waiting.
     */
    public static final int REDIS_LIBRARIES = 6;

    /** From this feature level on, the store contains the keys and leases of etcd clients. */
    public static final int ETCD = 7;

    /** From this feature level on, the store contains the nodes and sessions of ZooKeeper clients. */
    public static final int ZOOKEEPER = 8;

    /**
     * From this feature level on, the stored state decides which etcd keys and ZooKeeper nodes are locks, a request is
     * refused if no gate can make its client wait, and the value of a leader is visible to all protocols. Data and
     * principals can use only a part of the store. Leases have a {@link ClientOrigin} and can last longer than a day,
     * and access tokens can expire.
     */
    public static final int CLOSED_GATES = 9;

    /** The waiters in a backup of this feature level or a higher one leave their queues after a restore. */
    public static final int NO_WAITERS_FROM_BACKUP = 10;

    /**
     * A cluster that reaches this feature level from one below {@link #CLOSED_GATES} starts no share, and raises its
     * limits of locks by the etcd keys that become locks.
     */
    public static final int NO_LIMITS_FROM_UPGRADE = 10;

    /**
     * From this feature level on, the copy of an acquire can have another TTL than its lease, and the usual TTL does
     * not shorten that of a hand-off.
     */
    public static final int LONGER_TTL_STAYS = 10;

    /** From this feature level on, ZooKeeper nodes with five more words in their names can wait behind a gate. */
    public static final int MORE_ZOOKEEPER_WORDS = 10;

    /** From this feature level on, a follower tells the leader which connection has sent the commands of a door. */
    public static final int FORWARDED_CLIENTS = 10;

    /** From this feature level on, an empty container of ZooKeeper stays for 25 s instead of 5 s. */
    public static final int LASTING_CONTAINERS = 10;

    /** From this feature level on, an etcd key gets no gate for another etcd key. */
    public static final int INDEPENDENT_ETCD_KEYS = 10;

    /** From this feature level on, an etcd gate does not show a value that one of its contenders has too. */
    public static final int HIDDEN_CONTENDER_VALUES = 10;

    /** From this feature level on, a Redis script sees at most a second as the TTL of another protocol's lock. */
    public static final int SHORT_TTL_IN_SCRIPTS = 10;

    /** From this feature level on, a revocation can end the ZooKeeper session or the etcd lease of the holder. */
    public static final int REVOKED_SESSIONS = 10;

    /**
     * From this feature level on, a ZooKeeper client learns that its session has expired only when its nodes are gone.
     */
    public static final int EXPIRY_AFTER_NODES = 10;

    private FeatureLevel() {}
}
