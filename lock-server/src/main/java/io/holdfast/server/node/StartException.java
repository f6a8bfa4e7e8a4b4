package io.holdfast.server.node;

/** A node cannot start, for a reason that its operator can repair. The message names file, key and value. */
public final class StartException extends Exception {
    private static final long serialVersionUID = 1L;

    private final boolean isAddressMissing;

    StartException(String message) {
        this(message, false);
    }

    StartException(String message, boolean isAddressMissing) {
        super(message, null, false, false);
        this.isAddressMissing = isAddressMissing;
    }

    /** {@return whether the only reason is a name or address that this machine may still get, as during its boot} */
    boolean isAddressMissing() {
        return isAddressMissing;
    }
}
