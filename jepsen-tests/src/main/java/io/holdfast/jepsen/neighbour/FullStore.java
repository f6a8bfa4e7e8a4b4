package io.holdfast.jepsen.neighbour;

import io.holdfast.jepsen.load.StoreFiller;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.jepsen.wire.WireConnection;
import io.holdfast.v1.ClusterServiceGrpc;
import io.holdfast.v1.ClusterServiceGrpc.ClusterServiceBlockingStub;
import io.holdfast.v1.Limit;
import io.holdfast.v1.ListLimitsRequest;
import io.holdfast.v1.SetLimitRequest;
import java.util.concurrent.TimeUnit;

/**
 * Keeps a store as full as it can be while quiet clients still get locks. Locks of the harness fill most of it, and the
 * neighbour can use its principal's share of the rest. Used by one thread.
 */
public final class FullStore {
    /** The percentage of {@code store-mib} that is in use when a round starts. */
    public static final int FILLED_PERCENT = 87;

    /** The percentage of {@code store-mib} that the neighbour can add. */
    public static final int NEIGHBOUR_PERCENT = 10;

    private static final int NO_SHARE = 100;
    private static final int CALL_TIMEOUT_SECONDS = 30;

    private final RealCluster cluster;
    private final StoreFiller filler;

    /** Stores nothing yet. The cluster needs principals. */
    public FullStore(RealCluster cluster) {
        this.cluster = cluster;
        filler = new StoreFiller(cluster, StoreFiller.Content.LARGEST_VALUES);
    }

    /** Adds or releases locks before a round, because the locks of earlier neighbours stay until they expire. */
    public void adjust() {
        set(Limit.Name.STORE_PERCENT_FOR_DATA, NO_SHARE);
        set(Limit.Name.STORE_PERCENT_PER_PRINCIPAL, NO_SHARE);
        int goalMib = storeLimit().getMost() * FILLED_PERCENT / 100;
        if (!filler.resize(goalMib, () -> storeLimit().getUsed())) {
            throw new IllegalStateException(
                    "cannot fill the store to " + goalMib + " MiB: it refuses locks or does not answer");
        }
        set(Limit.Name.STORE_PERCENT_PER_PRINCIPAL, NEIGHBOUR_PERCENT);
    }

    private Limit storeLimit() {
        return stub(cluster.leader()).listLimits(ListLimitsRequest.getDefaultInstance()).getLimitsList().stream()
                .filter(limit -> limit.getName() == Limit.Name.STORE_MIB)
                .findFirst()
                .orElseThrow();
    }

    private void set(Limit.Name name, int value) {
        var unused = stub(cluster.leader())
                .setLimit(SetLimitRequest.newBuilder()
                        .setName(name)
                        .setMost(value)
                        .setTag(WireConnection.newTag(0))
                        .build());
    }

    private static ClusterServiceBlockingStub stub(NodeProcess node) {
        return ClusterServiceGrpc.newBlockingStub(node.wire().channel())
                .withDeadlineAfter(CALL_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }
}
