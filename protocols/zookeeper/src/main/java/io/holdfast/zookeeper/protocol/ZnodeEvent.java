package io.holdfast.zookeeper.protocol;

/**
 * A change of a node, about which watches notify.
 *
 * @param type one of the constants; all except the last are those of the protocol
 * @param path the path of the node
 */
public record ZnodeEvent(int type, String path) {
    public static final int CREATED = 1;
    public static final int DELETED = 2;
    public static final int DATA_CHANGED = 3;
    public static final int CHILDREN_CHANGED = 4;

    /**
     * The store has changed the data of a gate or a holder, which ZooKeeper never does. Clients see
     * {@link #DATA_CHANGED}. Contenders keep their one-time watch and see nothing: many of them ignore everything but a
     * deletion, and do not set the watch again.
     */
    public static final int CHANGED_BY_STORE = 100;
}
