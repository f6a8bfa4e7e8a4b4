package io.holdfast.server.doors;

import io.holdfast.core.keyspace.KeyspaceType;
import io.holdfast.door.FrontDoor;
import io.holdfast.server.access.AccessKeyspace;
import io.holdfast.server.config.Doors;
import java.util.List;
import java.util.stream.Stream;

/** The keyspaces in the replicated state of a node. */
public final class NodeKeyspaces {
    /** Those of a node with the usual doors. */
    public static final List<KeyspaceType> ALL = of(Doors.ALL);

    private NodeKeyspaces() {}

    /** {@return the keyspace of each door, and the one with the principals} */
    public static List<KeyspaceType> of(List<FrontDoor> doors) {
        return Stream.concat(doors.stream().map(FrontDoor::keyspace), Stream.of(AccessKeyspace.TYPE))
                .toList();
    }
}
