package io.holdfast.zookeeper.tree;

/** Stops a request with an error of the protocol. Has no stack trace, because it becomes a reply. */
final class KeeperFailure extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final int error;

    KeeperFailure(int error) {
        super(null, null, false, false);
        this.error = error;
    }

    /** Stops the request with an error unless the condition is true. */
    static void require(boolean condition, int error) {
        if (!condition) {
            throw new KeeperFailure(error);
        }
    }

    int error() {
        return error;
    }
}
