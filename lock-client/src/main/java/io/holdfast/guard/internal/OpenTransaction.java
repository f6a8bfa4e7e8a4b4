package io.holdfast.guard.internal;

/** A transaction that was open when a guard wrote in it. */
public interface OpenTransaction {
    /** {@return whether it is certainly still open} */
    boolean isOpen();

    /** {@return whether it has certainly ended, now that the given transaction is open}. Needs no network. */
    boolean hasEndedBefore(OpenTransaction later);
}
