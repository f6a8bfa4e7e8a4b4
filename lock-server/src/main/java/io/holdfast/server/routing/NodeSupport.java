package io.holdfast.server.routing;

/**
 * What a node, or each of several nodes, can do.
 *
 * @param level the highest feature level that it knows and permits
 * @param heapMib its maximum heap
 */
public record NodeSupport(int level, long heapMib) {
    /** {@return what both can do} */
    public NodeSupport and(NodeSupport other) {
        return new NodeSupport(Math.min(level, other.level), Math.min(heapMib, other.heapMib));
    }
}
