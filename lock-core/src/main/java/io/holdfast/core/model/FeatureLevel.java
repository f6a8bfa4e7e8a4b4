package io.holdfast.core.model;

/** Feature levels. A cluster uses the commands of a level when all its nodes support that level. */
public final class FeatureLevel {
    /** The highest feature level that this version supports. */
    public static final int NEWEST = 13;

    /** The lowest level at which a cluster serves clients: that of the last release. See {@link ReplayLevels}. */
    public static final int OLDEST_SERVED = 12;

    /** From this feature level on, nodes report withdrawn access and the use of tokens to the cluster. */
    public static final int ACCESS_REPORTS = 13;

    /** From this feature level on, a principal can have the permission for backups. */
    public static final int BACKUP_PERMISSION = 13;

    /**
     * From this feature level on, a revocation ends the renewals of a Redis key, an etcd lease or a ZooKeeper session
     * at once, and other clients wait for the grace period.
     */
    public static final int REFUSED_RENEWALS = 13;

    /** From this feature level on, the ZooKeeper path {@code /a} and the lock {@code /a} are never in use together. */
    public static final int PATHS_EXCLUDE_NAMES = 13;

    /** From this feature level on, the store records the runs of jobs. */
    public static final int JOBS = 13;

    private FeatureLevel() {}
}
