package io.holdfast.jepsen.network;

import io.holdfast.port.ProtocolPort;
import io.holdfast.server.config.ProtocolPorts;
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
 * @param otherPorts for the clients of each port, by its name
 */
public record NodeAddress(String id, String host, int clientPort, int raftPort, Map<String, Integer> otherPorts) {
    /** {@return an address with a number for each port of a node} */
    public static NodeAddress of(
            String id, String host, int clientPort, int raftPort, ToIntFunction<ProtocolPort> ports) {
        return new NodeAddress(
                id,
                host,
                clientPort,
                raftPort,
                ProtocolPorts.ALL.stream()
                        .collect(Collectors.toUnmodifiableMap(ProtocolPort::name, ports::applyAsInt)));
    }

    /** {@return host:port for clients} */
    public String endpoint() {
        return host + ":" + clientPort;
    }

    /** {@return host:port for the other nodes} */
    public String raftAddress() {
        return host + ":" + raftPort;
    }

    /** {@return host:port for the clients of a port} */
    public String portAddress(String port) {
        return host + ":" + Objects.requireNonNull(otherPorts.get(port), port);
    }
}
