package io.holdfast.server.config;

import io.holdfast.port.ProtocolPort;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The valid configuration of one node.
 *
 * @param file the file that contained it
 * @param members the members of the cluster
 * @param protocolPorts the ports of the node, also those without an address
 * @param values the value of each key in {@link ConfigKeys} by its name, including defaults
 * @param warnings a sentence for each value that probably does not mean what its author intended
 */
public record ServerConfig(
        Path file,
        List<MemberConfig> members,
        List<ProtocolPort> protocolPorts,
        Map<String, Object> values,
        List<String> warnings) {
    /** Copies the collections. */
    public ServerConfig {
        members = List.copyOf(members);
        protocolPorts = List.copyOf(protocolPorts);
        values = Map.copyOf(values);
        warnings = List.copyOf(warnings);
    }

    /**
     * Returns the value of a key.
     *
     * @param <T> its type
     * @param key one of {@link ConfigKeys}
     * @return the value in the file, or the default
     */
    @SuppressWarnings("unchecked") // ConfigFile stores what the key's own parser returns
    public <T> T get(ConfigKey<T> key) {
        return (T) Objects.requireNonNull(values.get(key.name()));
    }

    /** {@return the addresses on which the node listens, by the name of their key} */
    public Map<String, HostPort> listening() {
        Map<String, HostPort> addresses = new LinkedHashMap<>();
        for (ConfigKey<?> key : ConfigKeys.all(protocolPorts)) {
            Object value = values.get(key.name());
            if (key.name().startsWith("bind.")
                    && (value instanceof Optional<?> optional ? optional.orElse(null) : value)
                            instanceof HostPort address) {
                addresses.put(key.name(), address);
            }
        }
        return addresses;
    }

    /** {@return whether all ports of this node and all members have loopback addresses} Looks up host names. */
    public boolean hasOnlyLoopbackAddresses() {
        return Stream.concat(
                        listening().values().stream(),
                        members.stream().flatMap(it -> Stream.of(it.client(), it.raft())))
                .allMatch(HostPort::isLoopback);
    }

    /** {@return the name of the cluster} */
    public String cluster() {
        return get(ConfigKeys.CLUSTER);
    }

    /** {@return the id of this node} */
    public String node() {
        return get(ConfigKeys.NODE);
    }

    /** {@return the folder for the data of this node} */
    public Path data() {
        return get(ConfigKeys.DATA);
    }

    /** {@return this node as a member of the cluster} */
    public MemberConfig self() {
        return members.stream()
                .filter(member -> member.id().equals(node()))
                .findFirst()
                .orElseThrow();
    }
}
