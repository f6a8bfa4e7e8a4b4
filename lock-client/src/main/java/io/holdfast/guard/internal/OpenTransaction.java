package io.holdfast.guard.internal;

/** A transaction that was open when a guard wrote in it. Thread safe. */
public interface OpenTransaction {
    /** {@return whether it can still be committed, as far as the current thread can tell} */
    boolean isOpen();

    /** {@return whether it has certainly ended, now that the given transaction is open}. Needs no network. */
    boolean hasEndedBefore(OpenTransaction later);

    /** Runs an action after the commit or rollback; at once if that is over. */
    void afterEnd(Runnable action);

    /** Runs a check before the commit, if the library permits that. If it throws an exception, nothing is committed. */
    default void beforeCommit(Runnable check) {}

    /** Ends the transaction after the loss of its lock, if the library permits no check before the commit. */
    default void preventCommit() {}
}
