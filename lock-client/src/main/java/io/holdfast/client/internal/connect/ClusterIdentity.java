package io.holdfast.client.internal.connect;

import io.holdfast.v1.GetNodeStatusResponse;
import io.holdfast.v1.Member;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Tells whether nodes belong to the same cluster. A client must use only one cluster, because two clusters would grant
 * the same lock twice. Thread safe.
 *
 * <p>Clusters are different if their names are different or they have no member in common. Nodes of all versions report
 * both. {@link ClusterSelection} compares the ids of clusters.
 */
final class ClusterIdentity {
    /**
     * If no node of the known cluster has answered for this time, it may have been moved or restored at other
     * addresses.
     */
    private static final long REMEMBERED_NANOS = TimeUnit.MINUTES.toNanos(10);

    private final Set<String> verified = ConcurrentHashMap.newKeySet();

    // Guarded by this object's monitor.
    private @Nullable Known known;

    /**
     * The cluster that the client uses.
     *
     * @param endpoint the node that described it last
     * @param addresses those of its members
     */
    private record Known(String endpoint, String name, Set<String> addresses, long seenNanos) {
        boolean isSame(Known other) {
            return name.equals(other.name) && other.addresses.stream().anyMatch(addresses::contains);
        }

        String description(boolean withMembers) {
            return "cluster " + name + (withMembers ? " with the members " + String.join(", ", addresses) : "");
        }
    }

    /** The node belongs to another cluster than the one that the client uses. */
    static final class ForeignNode extends Exception {
        private static final long serialVersionUID = 1L;

        ForeignNode(String message) {
            super(message);
        }
    }

    /** {@return whether the node at this endpoint is known to belong to the cluster} */
    boolean isVerified(String endpoint) {
        return verified.contains(endpoint);
    }

    /** Forgets the cluster, because another one has replaced it. */
    synchronized void reset() {
        known = null;
        verified.clear();
    }

    /**
     * Rejects a node whose cluster has another id.
     *
     * @return the error for a client that was given the nodes of both clusters
     */
    synchronized ForeignNode reject(String endpoint, GetNodeStatusResponse status) {
        verified.remove(endpoint);
        Known before = known;
        Known reported = described(endpoint, status, 0);
        return before == null || before.isSame(reported)
                ? new ForeignNode(endpoint + " belongs to another cluster named " + reported.name + ", with the id "
                        + status.getClusterId() + ": name the nodes of one cluster only")
                : mismatch(before, reported);
    }

    private static Known described(String endpoint, GetNodeStatusResponse status, long nowNanos) {
        Set<String> addresses =
                status.getMembersList().stream().map(Member::getEndpoint).collect(Collectors.toUnmodifiableSet());
        return new Known(endpoint, status.getCluster(), addresses, nowNanos);
    }

    private static ForeignNode mismatch(Known before, Known reported) {
        boolean isSameName = before.name.equals(reported.name);
        return new ForeignNode(reported.endpoint + " belongs to " + reported.description(isSameName) + ", "
                + before.endpoint + " to " + before.description(isSameName) + ": name the nodes of one cluster only");
    }

    /**
     * Compares the cluster of a node with the one that the client uses. The first node decides which one that is.
     *
     * @throws ForeignNode if the node belongs to another cluster
     */
    synchronized void check(String endpoint, GetNodeStatusResponse status, long nowNanos) throws ForeignNode {
        if (status.getCluster().isEmpty()) {
            verified.add(endpoint); // an in-memory store for tests
            return;
        }
        Known reported = described(endpoint, status, nowNanos);
        Known before = known;
        boolean isSameName = before == null || before.name.equals(reported.name);
        if (isSameName
                && (status.getLeaderId().isEmpty() || !status.getWaiting().isEmpty())) {
            return; // a node that has not joined the cluster yet may know only itself
        }
        if (before != null && !before.isSame(reported)) {
            boolean isReplaced = before.endpoint.equals(endpoint) || nowNanos - before.seenNanos > REMEMBERED_NANOS;
            if (!isReplaced) {
                verified.remove(endpoint);
                throw mismatch(before, reported);
            }
            verified.clear();
        }
        known = reported;
        verified.add(endpoint);
        verified.addAll(reported.addresses);
    }
}
