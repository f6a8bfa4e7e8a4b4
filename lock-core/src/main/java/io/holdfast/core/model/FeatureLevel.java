package io.holdfast.core.model;

/** Feature levels. A cluster uses the commands of a level when all its nodes support that level. */
public final class FeatureLevel {
    /** The highest feature level that this version supports. */
    public static final int NEWEST = 14;

    /** The lowest level at which a cluster serves clients: that of the last release. See {@link ReplayLevels}. */
    public static final int OLDEST_SERVED = 13;

    /** From this feature level on, a job can have a schedule, and another name than its lock. */
    public static final int SCHEDULED_JOBS = 14;

    /** From this feature level on, Redis clients have all commands of Redis 7.0 for their five types of values. */
    public static final int ALL_REDIS_COMMANDS = 14;

    /** From this feature level on, the replicated state has the keys of the members, and all access tokens. */
    public static final int ACCESS_ONLY_IN_STATE = 14;

    /** From this feature level on, the token of an OpenID provider can stand for a principal. */
    public static final int PROVIDER_LOGINS = 14;

    private FeatureLevel() {}
}
