package io.holdfast.cli.doctor;

import io.holdfast.client.ClusterStatus;
import io.holdfast.client.ClusterStatus.Node;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.LimitInfo;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Says what changes for a cluster and its data when it reaches the feature level of this version.
 *
 * <p>The nodes can have an older version, so this class computes the first limit itself, by the rules of the leader.
 */
final class UpgradeCheck {
    /** The highest feature level of this version. */
    static final int NEWEST_LEVEL = 12;

    private static final int PRINCIPALS_LEVEL = 4;
    private static final int STORE_LIMIT_LEVEL = 5;
    private static final int ETCD_LEVEL = 7;
    private static final int ZOOKEEPER_LEVEL = 8;
    private static final int SHARES_LEVEL = 9;
    private static final int USUAL_STORE_MIB = 160;

    private UpgradeCheck() {}

    /** {@return the coming changes; empty if the cluster has the newest level, or no leader} */
    static Optional<Finding> check(HoldfastClient client, ClusterStatus status) throws InterruptedException {
        int level = status.nodes().stream().mapToInt(Node::featureLevel).max().orElse(0);
        if (status.leader().isEmpty() || level >= NEWEST_LEVEL) {
            return Optional.empty();
        }
        Optional<LimitInfo> store;
        try {
            store = client.admin().limits().stream()
                    .filter(it -> it.name().equals("store-mib") && it.used().isPresent())
                    .findFirst();
        } catch (HoldfastException e) {
            store = Optional.empty();
        }
        Finding changes = changes(level, store);
        List<String> messages = new ArrayList<>(changes.messages());
        messages.addAll(limitingNodes(status.nodes()));
        return Optional.of(new Finding(changes.check(), changes.state(), messages, changes.next()));
    }

    /** {@return a sentence for each node that keeps the cluster below the newest level} */
    static List<String> limitingNodes(List<Node> nodes) {
        return nodes.stream()
                .filter(node -> node.isReachable() && node.featureLevelKnown() < NEWEST_LEVEL)
                .map(node -> {
                    boolean isConfigured = nodes.stream()
                            .anyMatch(other -> other.version().equals(node.version())
                                    && other.featureLevelKnown() > node.featureLevelKnown());
                    return node.id() + " runs version " + node.version() + " and allows only level "
                            + node.featureLevelKnown()
                            + (isConfigured ? "; look for upgrade.max-feature-level in its file" : "");
                })
                .toList();
    }

    /** {@return the changes after a level, for a store with this limit {@code store-mib}} */
    static Finding changes(int level, Optional<LimitInfo> store) {
        List<String> messages = new ArrayList<>();
        messages.add("feature level " + level + " rises to " + NEWEST_LEVEL + " when all nodes run this version"
                + " and upgrade.max-feature-level allows it; after that, you cannot go back");
        List<String> next = List.of("read the upgrade steps from level " + level + " on in docs/compatibility.md");
        if (level >= SHARES_LEVEL) {
            return new Finding("upgrade", Finding.State.NOTE, messages, next);
        }
        if (level < STORE_LIMIT_LEVEL) {
            messages.add(store.map(UpgradeCheck::firstStoreLimit)
                    .orElse("the limit store-mib then begins above the use of the store, which is not known:"
                            + " repeat this check with the permission read, while a node of this version leads"));
        }
        if (level >= PRINCIPALS_LEVEL) {
            messages.add(
                    "with permissions, a session is then renewed only by a principal that may acquire all its locks");
        }
        if (level >= ETCD_LEVEL) {
            messages.add(
                    "each etcd key with a lease then is a lock, and needs about 500 bytes and its value more; the limits of locks rise by the existing keys");
        }
        if (level >= ZOOKEEPER_LEVEL) {
            messages.add("a ZooKeeper lock node with an unknown name is then refused while another protocol is ahead");
        }
        messages.add("above about 3,800 changes a second without tag.issued_at, further ones are then refused");
        return new Finding("upgrade", Finding.State.NOTE, messages, next);
    }

    private static String firstStoreLimit(LimitInfo store) {
        int usedMib = store.used().orElse(0);
        int limitMib = Math.max(USUAL_STORE_MIB, usedMib + Math.ceilDiv(usedMib, 4));
        return "the store uses " + usedMib + " MiB; the limit store-mib then begins at " + limitMib
                + ", or higher if all heaps carry more";
    }
}
