package io.holdfast.statemachine.ratis.wire;

import java.io.IOException;

/** Another node has refused a request. */
public final class RefusedException extends IOException {
    /**
     * With this text a node says that it still works on its start or on an earlier request. Other versions compare it,
     * so it must not change.
     */
    static final String BUSY = "busy: an earlier request is still being written to the disk";

    private static final long serialVersionUID = 1L;

    RefusedException(String message) {
        super(message);
    }

    /** {@return whether the node is busy, so that the same request can succeed later} */
    boolean isBusy() {
        return BUSY.equals(getMessage());
    }
}
