package io.holdfast.client.internal.connect;

import io.holdfast.client.HoldfastException;
import io.holdfast.client.internal.shared.ClientVariables;
import io.holdfast.v1.GetNodeStatusResponse;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The cluster that a client uses. A client never changes to another identity or to a lower epoch, because two clusters
 * would grant the same lock twice.
 *
 * @param id changes with each restore; empty until a node has reported one
 * @param identity the end of the id, which a restore keeps; empty while any identity is permitted
 * @param epoch rises with each restore
 */
public record KnownCluster(String id, String identity, long epoch) {
    private static final int IDENTITY_DIGITS = 16;

    /** {@return the identity in the id of a cluster} */
    public static String identityOf(String id) {
        return id.substring(Math.max(0, id.length() - IDENTITY_DIGITS));
    }

    static KnownCluster of(String id, long epoch) {
        return new KnownCluster(id, identityOf(id), epoch);
    }

    boolean isForeign(String otherId) {
        return !otherId.isEmpty() && !identity.isEmpty() && !identity.equals(identityOf(otherId));
    }

    /** {@return why a node that reports this id must not be used; empty if it may be used} */
    Optional<String> objection(String otherId) {
        if (isForeign(otherId)) {
            return Optional.of("it belongs to the cluster with the identity " + identityOf(otherId) + ", not to "
                    + identity + "; correct the endpoints or " + ClientVariables.CLUSTER_IDENTITY
                    + ", and restart this program");
        }
        return otherId.isEmpty() || id.isEmpty() || id.equals(otherId)
                ? Optional.empty()
                : Optional.of("it belongs to another epoch of the cluster, with the id " + otherId + ", not " + id);
    }

    /** {@return whether a node serves a cluster that was restored from this one} */
    boolean isReplacedBy(GetNodeStatusResponse status) {
        return status.getServing()
                && objection(status.getClusterId()).isPresent()
                && !isForeign(status.getClusterId())
                && status.getEpoch() > epoch;
    }

    /**
     * Chooses the cluster of a new client: the highest epoch that its endpoints report.
     *
     * @param answers the status at each configured address that has answered
     * @param isRequired whether the user has named the identity, so that other clusters are ignored
     * @throws HoldfastException.InvalidArgument if the answers do not name exactly one permitted cluster
     */
    KnownCluster choose(Map<String, GetNodeStatusResponse> answers, boolean isRequired) {
        List<Map.Entry<String, GetNodeStatusResponse>> named = answers.entrySet().stream()
                .filter(it -> !it.getValue().getClusterId().isEmpty())
                .toList();
        if (named.isEmpty()) {
            return this;
        }
        Map.Entry<String, GetNodeStatusResponse> newest = named.stream()
                .filter(it -> !isForeign(it.getValue().getClusterId()))
                .max((a, b) ->
                        Long.compare(a.getValue().getEpoch(), b.getValue().getEpoch()))
                .orElseThrow(() -> refusal(
                        named.getFirst().getKey(), named.getFirst().getValue().getClusterId()));
        KnownCluster chosen =
                of(newest.getValue().getClusterId(), newest.getValue().getEpoch());
        for (Map.Entry<String, GetNodeStatusResponse> other : named) {
            String otherId = other.getValue().getClusterId();
            boolean isRival = chosen.isForeign(otherId)
                    ? !isRequired
                    : !otherId.equals(chosen.id) && other.getValue().getEpoch() == chosen.epoch;
            if (isRival) {
                throw twoClusters(newest.getKey(), chosen.id, other.getKey(), otherId);
            }
        }
        return id.isEmpty() || chosen.epoch > epoch ? chosen : this;
    }

    /** {@return the error for a configured address that leads to a cluster with another identity} */
    HoldfastException refusal(String address, String otherId) {
        return id.isEmpty()
                ? new HoldfastException.InvalidArgument(
                        "endpoints",
                        AddressList.endpointOf(address) + ": "
                                + objection(otherId).orElseThrow())
                : twoClusters("another endpoint", id, address, otherId);
    }

    private static HoldfastException twoClusters(String address, String id, String otherAddress, String otherId) {
        return new HoldfastException.InvalidArgument(
                "endpoints",
                AddressList.endpointOf(address) + " belongs to the cluster " + id + ", and "
                        + AddressList.endpointOf(otherAddress) + " to " + otherId
                        + ": name the nodes of one cluster only");
    }
}
