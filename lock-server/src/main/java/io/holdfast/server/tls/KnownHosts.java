package io.holdfast.server.tls;

import io.holdfast.statemachine.ratis.identity.FormerMembers;
import io.holdfast.statemachine.ratis.wire.PeerTls;
import java.util.Set;

/**
 * The present and the former members, as one node knows them.
 *
 * @param hosts the hosts of the present members, as {@link PeerTls#host} writes them
 */
public record KnownHosts(Set<String> hosts, FormerMembers former) {
    /** Before the node has started. */
    public static final KnownHosts NONE = new KnownHosts(Set.of(), FormerMembers.NONE);
}
