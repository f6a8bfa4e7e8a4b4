package io.holdfast.server.ports;

import io.holdfast.core.keyspace.KeyspaceType;
import io.holdfast.port.ProtocolPort;
import io.holdfast.server.access.AccessKeyspace;
import io.holdfast.server.config.ProtocolPorts;
import java.util.List;
import java.util.stream.Stream;

/** The keyspaces in the replicated state of a node. */
public final class NodeKeyspaces {
    /** Those of a node with the usual ports. */
    public static final List<KeyspaceType> ALL = of(ProtocolPorts.ALL);

    private NodeKeyspaces() {}

    /** {@return the keyspace of each port, and the one with the principals} */
    public static List<KeyspaceType> of(List<ProtocolPort> ports) {
        return Stream.concat(ports.stream().map(ProtocolPort::keyspace), Stream.of(AccessKeyspace.TYPE))
                .toList();
    }
}
