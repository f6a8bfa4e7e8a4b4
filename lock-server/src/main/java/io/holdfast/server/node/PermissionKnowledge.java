package io.holdfast.server.node;

import io.holdfast.core.model.FeatureLevel;
import io.holdfast.server.access.AccessControl;
import io.holdfast.server.access.AccessKeyspace;
import io.holdfast.server.routing.Cluster;
import io.holdfast.statemachine.ratis.RaftNode;
import java.io.IOException;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether a node that has started knows the permissions of its cluster (invariant I9).
 *
 * <p>It knows them when it has caught up with a leader. A node that finds no leader also knows them if it has data and
 * no file of tokens, and neither its state nor the rest of its log has ever had a principal. Such a cluster keeps its
 * stale reads in an outage.
 *
 * <p>A node that loses contact keeps the permissions that it has, for the same reason. But if it then finds a leader,
 * and needs long for what it has missed, other nodes serve its clients better. It is closed until it has caught up.
 *
 * <p>A node that has caught up is closed below {@link FeatureLevel#OLDEST_SERVED} too, so that its requests wait in the
 * same way.
 */
final class PermissionKnowledge implements BooleanSupplier {
    private static final Logger LOG = LoggerFactory.getLogger(PermissionKnowledge.class);

    /** A leader contacts a restarted node much sooner. Shorter than the default of {@code requests.leader-wait}. */
    private static final long ALONE_NANOS = Duration.ofMillis(1_500).toNanos();

    private static final long NONE = -1;

    private final RaftNode raft;
    private final Cluster cluster;
    private final AccessControl access;
    private final BooleanSupplier isLevelServed;
    private final long startNanos = System.nanoTime();

    // The end of the log at the last search, and at the last one that found no change of permissions.
    private volatile long searchedUpTo = NONE;
    private volatile long freeOfPermissionsUpTo = NONE;

    PermissionKnowledge(RaftNode raft, Cluster cluster, AccessControl access, BooleanSupplier isLevelServed) {
        this.isLevelServed = isLevelServed;
        this.raft = raft;
        this.cluster = cluster;
        this.access = access;
    }

    /** {@return whether the node knows the permissions} Thread safe. */
    @Override
    public boolean getAsBoolean() {
        if (raft.catchUp().isComplete()) {
            return isLevelServed.getAsBoolean() && !(raft.catchUp().lagsAfterOutage() && access.hasHadCredentials());
        }
        return freeOfPermissionsUpTo != NONE && freeOfPermissionsUpTo == lastIndexIfAlone();
    }

    /** {@return the end of the log if the node has no leader and has never had credentials; otherwise NONE} */
    private long lastIndexIfAlone() {
        Cluster.View view = cluster.view();
        return view.leaderId().isEmpty() && view.waiting().isEmpty() && !access.hasHadCredentials()
                ? raft.logSearch().lastIndex().orElse(NONE)
                : NONE;
    }

    /** Starts a search of the log if one is needed. Must be called regularly, by one thread at a time. */
    void poll() {
        if (raft.catchUp().isComplete() || System.nanoTime() - startNanos < ALONE_NANOS) {
            return;
        }
        long last = lastIndexIfAlone();
        if (last != NONE && last != searchedUpTo) {
            searchedUpTo = last;
            Thread.ofPlatform().daemon().name("holdfast-log-search").start(() -> search(last));
        }
    }

    private void search(long last) {
        try {
            if (!raft.logSearch().hasUnapplied(AccessKeyspace::concernsClients)) {
                freeOfPermissionsUpTo = last;
            }
        } catch (IOException | RuntimeException e) {
            LOG.debug("The log cannot be searched, so the node refuses requests until it has a leader", e);
        }
    }
}
