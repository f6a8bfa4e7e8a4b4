package io.holdfast.server.access;

import io.holdfast.core.keyspace.KeyspaceType;
import io.holdfast.redis.keyspace.ReplicatedKeyspace;
import java.util.List;

/** The keyspaces beside the lock table. They are the same on every node. */
public final class NodeKeyspaces {
    /** Their types. */
    public static final List<KeyspaceType> ALL = List.of(ReplicatedKeyspace.TYPE, AccessKeyspace.TYPE);

    private NodeKeyspaces() {}
}
