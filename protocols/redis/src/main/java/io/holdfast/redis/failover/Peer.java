package io.holdfast.redis.failover;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.port.PortCluster;
import io.holdfast.port.PortCluster.Member;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * A member of the cluster that has a Redis port.
 *
 * @param id 40 hexadecimal digits, like the id of a Redis server
 */
record Peer(String id, String host, int port, boolean isServing, boolean isThisNode) {
    static List<Peer> all(PortCluster cluster) {
        return cluster.members().stream()
                .flatMap(it -> of(cluster, it).stream())
                .toList();
    }

    /** {@return the node to which clients are sent} Any node would do, but clients expect that all name the same. */
    static Optional<Peer> master(PortCluster cluster) {
        return cluster.steadiest().flatMap(it -> of(cluster, it));
    }

    private static Optional<Peer> of(PortCluster cluster, Member member) {
        return member.address()
                .map(address -> new Peer(
                        id(cluster, member.id()),
                        address.getHostString(),
                        address.getPort(),
                        member.isServing(),
                        member.id().equals(cluster.nodeId())));
    }

    static String id(PortCluster cluster, String node) {
        String digits = UUID.nameUUIDFromBytes((cluster.name() + "/" + node).getBytes(UTF_8))
                .toString()
                .replace("-", "");
        return digits + "00000000";
    }
}
