package io.holdfast.server.api;

/**
 * The data that identifies this node in its responses.
 *
 * @param cluster name of the cluster
 * @param nodeId id of the node
 * @param version version of the software
 * @param maxFeatureLevel the highest feature level that the node knows and permits
 */
public record Identity(String cluster, String nodeId, String version, int maxFeatureLevel) {}
