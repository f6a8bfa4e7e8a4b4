package io.holdfast.core.model;

/**
 * The feature levels at which the rules for a log entry have changed, up to {@link FeatureLevel#OLDEST_SERVED}. Only
 * code that replays or decodes stored data may use them, because a cluster that serves clients has all these rules.
 */
public final class ReplayLevels {
    /** The level at which a cluster starts: exclusive locks, sessions and queues. */
    public static final int FIRST = 1;

    /** From this feature level on, a hold has {@link HoldTerms}: a mode, a value and a lock-delay. */
    public static final int HOLD_TERMS = 2;

    /** From this feature level on, a hold can be converted, handed off and revoked. */
    public static final int HOLD_CHANGES = 2;

    /** From this feature level on, one request can acquire several locks. */
    public static final int LOCK_SETS = 2;

    /** From this feature level on, the store refuses a wait that would cause a deadlock. */
    public static final int DEADLOCK_CHECK = 2;

    /** From this feature level on, the locks of one transaction belong together in the search for deadlocks. */
    public static final int TRANSACTIONS = 12;

    /** From this feature level on, a session can have metadata and a namespace. */
    public static final int SESSION_METADATA = 2;

    /** From this feature level on, the store keeps a history of events. */
    public static final int EVENTS = 2;

    /** From this feature level on, the numbers of locks and sessions have limits, and operators can set limits. */
    public static final int LIMITS = 2;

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

    /** From this feature level on, a lease can last longer than a day. */
    public static final int LONG_LEASES = 9;

    /** From this feature level on, the acquire that receives a hand-off sets the TTL of its lease. */
    public static final int TTL_AFTER_HAND_OFF = 9;

    /** From this feature level on, a hand-off to a client of another protocol is refused. */
    public static final int NO_HAND_OFF_TO_KEYSPACES = 9;

    /** From this feature level on, leases have a {@link ClientOrigin}. */
    public static final int CLIENT_ORIGINS = 9;

    /** From this feature level on, the value of a leader is visible to all protocols. */
    public static final int LEADER_VALUES = 9;

    /** From this feature level on, a request is refused if one with another content has used its id. */
    public static final int REQUEST_CONTENTS = 9;

    /** From this feature level on, the answers to requests without an issue time have their own memory. */
    public static final int UNDATED_REQUESTS = 9;

    /** From this feature level on, the answers to commands of keyspaces have their own memory. */
    public static final int KEYSPACE_ANSWER_MEMORY = 9;

    /** From this feature level on, data and principals can use only a part of the store. */
    public static final int STORE_SHARES = 9;

    /** From this feature level on, the store counts its restores, and knows which leases are from a backup. */
    public static final int COUNTED_RESTORES = 9;

    /** From this feature level on, the store checks whose leases a principal uses, and can bind ids to it. */
    public static final int LEASE_OWNERSHIP = 9;

    /** From this feature level on, access tokens can expire. */
    public static final int EXPIRING_ACCESS_TOKENS = 9;

    /** From this feature level on, a gate does not show the id of an owner. */
    public static final int HIDDEN_OWNERS = 9;

    /** From this feature level on, Redis keys expire only at the start of a log entry. */
    public static final int REDIS_EXPIRY_PER_ENTRY = 9;

    /** From this feature level on, each etcd key with a lease is a lock, even one from before the upgrade. */
    public static final int LEASED_KEYS_ARE_LOCKS = 9;

    /** From this feature level on, an etcd key gets a new token after a takeover or an early grant. */
    public static final int RENEWABLE_ETCD_TOKENS = 9;

    /** From this feature level on, a waiting etcd call receives the deadline of its lease. */
    public static final int ETCD_LEASE_DEADLINES = 9;

    /** From this feature level on, a ZooKeeper request is refused if no gate can make its client wait. */
    public static final int STRICT_ZOOKEEPER_GATES = 9;

    /** From this feature level on, a failed ZooKeeper multi leaves the gate that has blocked it. */
    public static final int GATES_AFTER_MULTI = 9;

    /** From this feature level on, the zxids of ZooKeeper lock nodes and gates follow the order of their queue. */
    public static final int ORDERED_ZXIDS = 9;

    /** From this feature level on, a change by the store does not use up a ZooKeeper contender's watch. */
    public static final int ZOOKEEPER_CHANGES_BY_STORE = 9;

    /** From this feature level on, a ZooKeeper client can read and check the folder of its permission. */
    public static final int ZOOKEEPER_FOLDER_ACCESS = 9;

    /** From this feature level on, a ZooKeeper node can have an ACL that permits only its creator. */
    public static final int ZOOKEEPER_CALLER_ACLS = 9;

    /** From this feature level on, nodes are told when a ZooKeeper session moves or ends. */
    public static final int ZOOKEEPER_SESSION_CHANGES = 9;

    /** The waiters in a backup of this feature level or a higher one leave their queues after a restore. */
    public static final int NO_WAITERS_FROM_BACKUP = 10;

    /**
     * A cluster that reaches this feature level from one below {@link #STORE_SHARES} starts no share, and raises its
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

    /** From this feature level on, an empty container of ZooKeeper stays for 25 s instead of 5 s. */
    public static final int LASTING_CONTAINERS = 10;

    /** From this feature level on, an etcd key gets no gate for another etcd key. */
    public static final int INDEPENDENT_ETCD_KEYS = 10;

    /** From this feature level on, an etcd gate does not show a value that one of its contenders has too. */
    public static final int HIDDEN_CONTENDER_VALUES = 10;

    /** At this feature level, each Redis script sees at most a second as the TTL of another protocol's lock. */
    public static final int SHORT_TTL_IN_SCRIPTS = 10;

    /** From this feature level on, a revocation can end the ZooKeeper session or the etcd lease of the holder. */
    public static final int REVOKED_SESSIONS = 10;

    /**
     * From this feature level on, a ZooKeeper client learns that its session has expired only when its nodes are gone.
     */
    public static final int EXPIRY_AFTER_NODES = 10;

    /** From this feature level on, waiting Redis clients get a message when another protocol frees their lock. */
    public static final int REDIS_RELEASE_MESSAGES = 11;

    /** From this feature level on, Redis clients can set and delete a key depending on its value. */
    public static final int REDIS_VALUE_CONDITIONS = 11;

    /** From this feature level on, an etcd key keeps a token that its client has received before the grant. */
    public static final int EARLY_ETCD_TOKENS = 11;

    /** From this feature level on, a Redis script sees a TTL that makes its library try again without a message. */
    public static final int LIMITED_REDIS_SLEEPS = 12;

    /** From this feature level on, nodes report withdrawn access and the use of tokens to the cluster. */
    public static final int ACCESS_REPORTS = 13;

    /**
     * From this feature level on, a revocation ends the renewals of a Redis key, an etcd lease or a ZooKeeper session
     * at once, and other clients wait for the grace period.
     */
    public static final int REFUSED_RENEWALS = 13;

    /** From this feature level on, the ZooKeeper path {@code /a} and the lock {@code /a} are never in use together. */
    public static final int PATHS_EXCLUDE_NAMES = 13;

    /** From this feature level on, the store records the runs of jobs. */
    public static final int JOBS = 13;

    private ReplayLevels() {}
}
