package io.holdfast.server.error;

/** A node refuses an operation on the cluster, which had no effect. Has no stack trace, because it is no bug. */
public final class OperationRefusedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** Reasons for a refusal. */
    public enum Why {
        /** No member has this id. */
        NO_SUCH_MEMBER,
        /** A member has this id or address. */
        ALREADY_MEMBER,
        /** Another change of members or leader is under way. */
        CHANGE_UNDER_WAY,
        /** The member does not answer, has not caught up, or did not become leader. */
        NOT_READY,
        /** The member could not serve as the leader, so no transfer was started. */
        CANNOT_LEAD,
        /** It is the only member. */
        LAST_MEMBER,
        /** The disk is full, read-only, or fails. */
        DISK_UNUSABLE
    }

    private final Why why;

    /**
     * Creates it.
     *
     * @param why the reason
     * @param message a sentence that names the member or file and says what to do
     */
    public OperationRefusedException(Why why, String message) {
        super(message, null, false, false);
        this.why = why;
    }

    /** {@return the reason} */
    public Why why() {
        return why;
    }
}
