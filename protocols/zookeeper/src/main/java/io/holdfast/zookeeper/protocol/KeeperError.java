package io.holdfast.zookeeper.protocol;

/** The numbers of ZooKeeper's errors. */
public final class KeeperError {
    public static final int OK = 0;

    /**
     * A limit of the store is reached. ZooKeeper has had {@code QuotaExceeded} for this only since 3.7, and older
     * clients, such as kazoo 2.8, stop at a number that they do not know.
     */
    public static final int SYSTEM_ERROR = -1;

    public static final int CONNECTION_LOSS = -4;

    /** A part of a multi that follows the one that has failed. */
    public static final int RUNTIME_INCONSISTENCY = -2;

    public static final int MARSHALLING_ERROR = -5;
    public static final int UNIMPLEMENTED = -6;
    public static final int BAD_ARGUMENTS = -8;
    public static final int NO_NODE = -101;
    public static final int NO_AUTH = -102;
    public static final int BAD_VERSION = -103;
    public static final int NO_CHILDREN_FOR_EPHEMERALS = -108;
    public static final int NODE_EXISTS = -110;
    public static final int NOT_EMPTY = -111;
    public static final int INVALID_ACL = -114;
    public static final int AUTH_FAILED = -115;
    public static final int NO_WATCHER = -121;

    private KeeperError() {}

    /** {@return whether recipes get this code in their normal work} */
    public static boolean isUsual(int code) {
        return switch (code) {
            case OK, NO_NODE, NODE_EXISTS, BAD_VERSION, NOT_EMPTY, NO_WATCHER -> true;
            default -> false;
        };
    }
}
