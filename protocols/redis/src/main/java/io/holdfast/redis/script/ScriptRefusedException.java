package io.holdfast.redis.script;

/** Ends a script that Holdfast cannot run as Redis would. The caller must undo what the script has changed. */
public final class ScriptRefusedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception without a stack trace, because it becomes a reply to the client.
     *
     * @param reason what is not supported, or which limit was reached
     */
    public ScriptRefusedException(String reason) {
        super(reason, null, false, false);
    }
}
