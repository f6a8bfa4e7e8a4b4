package io.holdfast.client.internal.connect;

import io.holdfast.v1.GetNodeStatusResponse;
import io.holdfast.v1.Member;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Remembers the id of the cluster that a client uses, and decides whether a cluster with another id has replaced it.
 * Thread safe.
 *
 * <p>Another id at one address can mean a restore, or an address that leads to the wrong node. The client must follow
 * the first and not the second. So it changes only if its cluster no longer answers and the other one has taken its
 * place. An address that the members announce counts only if the client has reached its cluster there: behind a
 * forwarded port, it can lead to any other cluster.
 */
final class ClusterSelection {
    /** If the cluster has been absent for this time, any other one at its addresses replaces it. */
    private static final long ABSENT_NANOS = TimeUnit.MINUTES.toNanos(10);

    private final List<String> configured;

    // Empty until a node has reported an id.
    private volatile String id = "";

    // Guarded by this object's monitor.
    private String name = "";
    private List<String> members = List.of();
    private final Set<String> reached = new HashSet<>();
    private OptionalLong absentSinceNanos = OptionalLong.empty();

    ClusterSelection(List<String> configured) {
        this.configured = configured;
    }

    String id() {
        return id;
    }

    /** {@return whether a node that reports this id belongs to another cluster} */
    boolean isOther(String reported) {
        String own = id;
        return !reported.isEmpty() && !own.isEmpty() && !own.equals(reported);
    }

    /** Takes the first id that is reported, and tells the connections before any other thread can see it. */
    void adoptFirst(String reported, Consumer<String> connections) {
        if (id.isEmpty() && !reported.isEmpty()) {
            synchronized (this) {
                if (id.isEmpty()) {
                    use(reported, connections);
                }
            }
        }
    }

    synchronized void use(String next, Consumer<String> connections) {
        connections.accept(next);
        id = next;
        reached.clear();
    }

    /** Records the status of a node of the client's cluster that knows a leader. */
    synchronized void seen(String endpoint, GetNodeStatusResponse status) {
        reached.add(endpoint);
        name = status.getCluster();
        members = endpointsOf(status);
        absentSinceNanos = OptionalLong.empty();
    }

    /** {@return the configured endpoints and those of the members} */
    synchronized Set<String> addresses() {
        Set<String> all = new LinkedHashSet<>(configured);
        all.addAll(members);
        return all;
    }

    /**
     * Decides whether the cluster was replaced.
     *
     * @param answers the status of each of the {@link #addresses} that has answered
     * @return the endpoint of a node of the cluster that has replaced it
     */
    synchronized Optional<String> successor(Map<String, GetNodeStatusResponse> answers, long nowNanos) {
        boolean hasLeader =
                answers.values().stream().anyMatch(it -> it.getClusterId().equals(id) && hasLeader(it));
        long ownNodes = answers.values().stream()
                .filter(it -> it.getClusterId().equals(id))
                .map(GetNodeStatusResponse::getNodeId)
                .distinct()
                .count();
        if (hasLeader || 2 * ownNodes > members.size()) {
            absentSinceNanos = OptionalLong.empty();
            return Optional.empty();
        }
        absentSinceNanos = OptionalLong.of(absentSinceNanos.orElse(nowNanos));
        boolean isLongAbsent = nowNanos - absentSinceNanos.getAsLong() > ABSENT_NANOS;
        Map<String, GetNodeStatusResponse> counted = new HashMap<>(answers);
        counted.keySet().removeIf(endpoint -> !configured.contains(endpoint) && !reached.contains(endpoint));
        return counted.entrySet().stream()
                .filter(it -> isOther(it.getValue().getClusterId()) && hasLeader(it.getValue()))
                .filter(it -> isLongAbsent || hasTakenItsPlace(it.getValue(), counted))
                .map(Map.Entry::getKey)
                .findFirst();
    }

    private boolean hasTakenItsPlace(GetNodeStatusResponse other, Map<String, GetNodeStatusResponse> answers) {
        // A cluster can be restored to fewer nodes than it had.
        boolean hasOnlyItsAddresses =
                other.getCluster().equals(name) && addresses().containsAll(endpointsOf(other));
        return hasOnlyItsAddresses
                || isMajority(members, answers, other.getClusterId())
                || isMajority(configured, answers, other.getClusterId());
    }

    private static boolean isMajority(
            List<String> endpoints, Map<String, GetNodeStatusResponse> answers, String clusterId) {
        long count = endpoints.stream()
                .map(answers::get)
                .filter(it -> it != null && it.getClusterId().equals(clusterId))
                .count();
        return 2 * count > endpoints.size();
    }

    static boolean hasLeader(GetNodeStatusResponse status) {
        return !status.getLeaderId().isEmpty() && status.getWaiting().isEmpty();
    }

    private static List<String> endpointsOf(GetNodeStatusResponse status) {
        return status.getMembersList().stream().map(Member::getEndpoint).toList();
    }
}
