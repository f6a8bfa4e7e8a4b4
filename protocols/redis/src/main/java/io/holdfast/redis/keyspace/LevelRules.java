package io.holdfast.redis.keyspace;

import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.redis.keyspace.library.LibrarySleeps;
import io.holdfast.redis.script.LuaDialect;

/**
 * The rules that differ between feature levels. A node that replays an old log, or runs beside nodes of an older
 * version, must compute what that version computes (invariant I5).
 */
record LevelRules(int featureLevel) {
    /** {@return whether a request is undone if it exceeds the limit of a value or of the store} */
    boolean hasBudgets() {
        return featureLevel >= ReplayLevels.BUDGETS;
    }

    /**
     * {@return whether a new value gets a new token, a command changes all its keys or none, and channels need a
     * permission}
     */
    boolean hasStrictKeys() {
        return featureLevel >= ReplayLevels.STRICT_KEYS;
    }

    /** {@return whether there are databases, {@link RequestOptions} and the libraries of Lua} */
    boolean hasLibraries() {
        return featureLevel >= ReplayLevels.REDIS_LIBRARIES;
    }

    /**
     * {@return whether keys expire only at the start of a log entry} Expiry has no budget, so an entry with many
     * commands must not repeat it for each (invariant I8).
     */
    boolean expiresOncePerEntry() {
        return featureLevel >= ReplayLevels.REDIS_EXPIRY_PER_ENTRY;
    }

    /**
     * {@return the longest TTL that a script sees for the lock of another protocol} See
     * {@link LibrarySleeps#longestTtlMillis}.
     *
     * @param hasFoundLock whether an earlier command of the script has found the lock. If not, the script only reads
     *     the TTL, and has not tried to acquire
     */
    long longestTtlInScript(String source, boolean hasFoundLock, boolean expectsHash) {
        if (limitsSleeps()) {
            return hasFoundLock ? LibrarySleeps.longestTtlMillis(source, expectsHash) : Long.MAX_VALUE;
        }
        return featureLevel == ReplayLevels.SHORT_TTL_IN_SCRIPTS ? LibrarySleeps.POLL_MILLIS : Long.MAX_VALUE;
    }

    /** {@return whether {@link LibrarySleeps} applies} */
    boolean limitsSleeps() {
        return featureLevel >= ReplayLevels.LIMITED_REDIS_SLEEPS;
    }

    /** {@return whether waiting clients get a message when another protocol frees their lock} */
    boolean hasReleaseMessages() {
        return featureLevel >= ReplayLevels.REDIS_RELEASE_MESSAGES;
    }

    /** {@return whether {@code SET} can compare the value of its key} */
    boolean hasValueConditions() {
        return featureLevel >= ReplayLevels.REDIS_VALUE_CONDITIONS;
    }

    /** {@return whether {@code ZRANGE} has the option {@code BYLEX}} */
    boolean hasNameRanges() {
        return featureLevel >= FeatureLevel.ALL_REDIS_COMMANDS;
    }

    LuaDialect dialect() {
        return hasLibraries() ? LuaDialect.FULL : LuaDialect.SUBSET;
    }
}
