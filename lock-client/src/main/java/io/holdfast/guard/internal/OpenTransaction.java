package io.holdfast.guard.internal;

/** A transaction that was open when a guard wrote in it. Thread safe. */
public interface OpenTransaction {
    /** {@return whether it can still be committed, as far as the current thread can tell} */
    boolean isOpen();

    /** {@return whether its end has been noticed}. Needs no network. */
    boolean hasEnded();

    /** Runs an action after the commit or rollback; at once if that is over. */
    void afterEnd(Runnable action);

    /** Adds a check that prevents the commit if it throws an exception. It can run several times. */
    void beforeCommit(Runnable check);
}
