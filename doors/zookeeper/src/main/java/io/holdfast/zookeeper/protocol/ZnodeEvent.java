package io.holdfast.zookeeper.protocol;

/**
 * A change of a node, about which watches notify.
 *
 * @param type one of the constants, which are those of the protocol
 * @param path the path of the node
 */
public record ZnodeEvent(int type, String path) {
    public static final int CREATED = 1;
    public static final int DELETED = 2;
    public static final int DATA_CHANGED = 3;
    public static final int CHILDREN_CHANGED = 4;
}
