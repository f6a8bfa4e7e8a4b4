package io.holdfast.core.keyspace;

/** Stops a command that would exceed its {@link Budget}. Has no stack trace, because it becomes a reply. */
public final class OverBudgetException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    OverBudgetException(String reason) {
        super(reason, null, false, false);
    }
}
