package io.holdfast.server.login;

/** The token of an OpenID provider is not accepted. Has no stack trace, because it is no bug. */
public final class LoginRefusedException extends Exception {
    private static final long serialVersionUID = 1L;

    /** What the client can do about it. */
    public enum Kind {
        /** Nothing: the token is not valid, or stands for no principal. */
        INVALID,
        /** Use a newer token: this one has expired, or the issuer does not have its key. */
        OUTDATED,
        /** Try again: this node has not been able to fetch the key of the token. */
        UNDECIDED
    }

    private final Kind kind;

    LoginRefusedException(Kind kind, String message) {
        super(message, null, false, false);
        this.kind = kind;
    }

    /** {@return what the client can do about it} */
    public Kind kind() {
        return kind;
    }
}
