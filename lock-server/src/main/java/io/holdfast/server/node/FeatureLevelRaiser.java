package io.holdfast.server.node;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Command;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.Limit;
import io.holdfast.server.proposer.ReplicatedStore;
import io.holdfast.server.routing.Cluster;
import io.holdfast.server.routing.NodeSupport;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Raises the feature level of the cluster when all members know and permit a higher one. Runs on the leader, on the
 * timer's thread. Older versions cannot read the log after that, so a member that does not answer prevents the change.
 *
 * <p>If all heaps carry more than the default memory limit, the cluster starts with the limit that fits the smallest
 * one. The first limit also leaves room above what is stored, so a cluster keeps granting locks when an upgrade
 * introduces the limit.
 */
final class FeatureLevelRaiser {
    private static final Logger LOG = LoggerFactory.getLogger(FeatureLevelRaiser.class);

    private static final long PAUSE_NANOS = Duration.ofSeconds(1).toNanos();

    private final String nodeId;
    private final NodeSupport own;
    private final Cluster cluster;
    private final ReplicatedStore store;
    private final Function<Cluster.Member, CompletionStage<NodeSupport>> supportOf;
    private final LongSupplier nanoTime;
    private long nextNanos;

    /**
     * Creates an object that does nothing until {@link #poll} is called.
     *
     * @param own what this node can do
     * @param supportOf asks another member what it can do
     */
    FeatureLevelRaiser(
            String nodeId,
            NodeSupport own,
            Cluster cluster,
            ReplicatedStore store,
            Function<Cluster.Member, CompletionStage<NodeSupport>> supportOf,
            LongSupplier nanoTime) {
        this.nodeId = nodeId;
        this.own = own;
        this.cluster = cluster;
        this.store = store;
        this.supportOf = supportOf;
        this.nanoTime = nanoTime;
        this.nextNanos = nanoTime.getAsLong();
    }

    /** Checks the levels. Asks the other members at most once a second, and only if a higher level is possible. */
    void poll() {
        long now = nanoTime.getAsLong();
        if (now - nextNanos < 0 || !cluster.isLeading()) {
            return;
        }
        nextNanos = now + PAUSE_NANOS;
        int level = store.readStale(LockTable::featureLevel).value();
        if (level < own.level()) {
            ask(level, cluster.view().members());
        }
    }

    private void ask(int level, List<Cluster.Member> members) {
        StoreMemory memory = store.readStale(StoreMemory::of).value();
        CompletableFuture<NodeSupport> lowest = CompletableFuture.completedFuture(own);
        for (Cluster.Member member : members) {
            if (!member.id().equals(nodeId)) {
                lowest = lowest.thenCombine(supportOf.apply(member), NodeSupport::and);
            }
        }
        var unused = lowest.whenComplete((known, failure) -> {
            // A new member has not been asked yet.
            if (failure == null
                    && known.level() > level
                    && cluster.view().members().equals(members)) {
                raise(known, memory);
            }
        });
    }

    private void raise(NodeSupport all, StoreMemory memory) {
        int level = all.level();
        int first = memory.firstLimit(all.heapMib());
        int storeMib = level >= FeatureLevel.STORE_BYTES && first > Limit.STORE_MIB.usual() ? first : 0;
        var unused = store.submit(new Command.RaiseFeatureLevel(level, storeMib))
                .whenComplete((answer, failure) -> {
                    if (failure == null) {
                        LOG.info("The cluster has feature level {} from log index {}", level, answer.appliedIndex());
                    } else {
                        LOG.debug("The feature level was not raised; the next attempt follows", failure);
                    }
                });
    }
}
