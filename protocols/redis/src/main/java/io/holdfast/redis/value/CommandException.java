package io.holdfast.redis.value;

/** Ends a command with an error reply. */
public final class CommandException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception without a stack trace, because it is a reply to the client.
     *
     * @param text the error with its code, such as {@code ERR syntax error}
     */
    public CommandException(String text) {
        super(text, null, false, false);
    }

    /** {@return the error as a reply} */
    public RedisReply.ErrorReply reply() {
        return new RedisReply.ErrorReply(String.valueOf(getMessage()));
    }
}
