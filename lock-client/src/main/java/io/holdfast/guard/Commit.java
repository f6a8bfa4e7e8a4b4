package io.holdfast.guard;

/** Who commits the statements of a {@linkplain PostgresFence#runInTransaction fenced transaction}. */
public enum Commit {
    /**
     * The guard commits after the work, and rolls back after an exception. On a connection without auto-commit, both
     * include the earlier statements of its transaction. Refused inside a transaction of Spring, and inside another
     * fenced transaction.
     */
    BY_GUARD,

    /**
     * The application commits. The work runs behind a savepoint of the open transaction, so an exception undoes only
     * its own statements. Refused on a connection in auto-commit mode.
     */
    BY_CALLER
}
