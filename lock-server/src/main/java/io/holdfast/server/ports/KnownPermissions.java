package io.holdfast.server.ports;

import java.util.function.BooleanSupplier;

/**
 * Closes one connection if the node has served it, and then no longer knows the permissions (invariant I9). Thread
 * safe.
 *
 * <p>The port would otherwise tell a client that waits that its credentials are invalid. Libraries do not retry after
 * that error, but they do after a lost connection.
 */
final class KnownPermissions {
    private final BooleanSupplier node;
    private final Runnable close;
    private volatile boolean wereKnown;

    /**
     * Begins with a connection that was not served yet.
     *
     * @param node tells whether the node knows the permissions
     * @param close closes the connection before anything else is written to it
     */
    KnownPermissions(BooleanSupplier node, Runnable close) {
        this.node = node;
        this.close = close;
    }

    /** {@return whether the node knows the permissions} */
    boolean check() {
        boolean areKnown = node.getAsBoolean();
        if (areKnown) {
            wereKnown = true;
        } else if (wereKnown) {
            close.run();
        }
        return areKnown;
    }
}
