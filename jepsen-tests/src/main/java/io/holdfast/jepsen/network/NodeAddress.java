package io.holdfast.jepsen.network;

import io.holdfast.door.FrontDoor;
import io.holdfast.server.config.Doors;
import java.util.Map;
import java.util.Objects;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;

/**
 * The address of a node.
 *
 * @param id the name of the node
 * @param host its IP address
 * @param clientPort for gRPC
 * @param raftPort for the other nodes
 * @param doorPorts for the clients of each front door, by its name
 */
public record NodeAddress(String id, String host, int clientPort, int raftPort, Map<String, Integer> doorPorts) {
    /** {@return an address with a port for each door of a node} */
    public static NodeAddress of(String id, String host, int clientPort, int raftPort, ToIntFunction<FrontDoor> ports) {
        return new NodeAddress(
                id,
                host,
                clientPort,
                raftPort,
                Doors.ALL.stream().collect(Collectors.toUnmodifiableMap(FrontDoor::name, ports::applyAsInt)));
    }

    /** {@return host:port for clients} */
    public String endpoint() {
        return host + ":" + clientPort;
    }

    /** {@return host:port for the other nodes} */
    public String raftAddress() {
        return host + ":" + raftPort;
    }

    /** {@return host:port for the clients of a front door} */
    public String doorAddress(String door) {
        return host + ":" + Objects.requireNonNull(doorPorts.get(door), door);
    }
}
