package io.holdfast.server.membership;

import io.holdfast.server.access.AccessControl;
import io.holdfast.server.access.ClusterRecords;
import io.holdfast.server.routing.Cluster;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the Raft configuration consistent with the records of members in the replicated state, while this node is the
 * leader. A dedicated thread adds each invited node as soon as that node runs, and completes interrupted removals.
 */
public final class MemberKeeper implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(MemberKeeper.class);

    private static final long PAUSE_MILLIS = 250;
    private static final Duration CATCH_UP = Duration.ofHours(1);

    /** If a node is still a member this long after it was marked as removed, its removal has failed. */
    private static final long FAILED_MILLIS = Duration.ofMinutes(1).toMillis();

    private final Cluster cluster;
    private final AccessControl access;
    private final MemberChanges changes;
    private final Predicate<Cluster.Member> isWaiting;
    private final CountDownLatch closed = new CountDownLatch(1);
    private final Thread thread =
            Thread.ofPlatform().name("holdfast-members").daemon().unstarted(this::run);

    /**
     * Prepares the thread.
     *
     * @param isWaiting asks a node whether it waits to be added
     */
    public MemberKeeper(
            Cluster cluster, AccessControl access, MemberChanges changes, Predicate<Cluster.Member> isWaiting) {
        this.cluster = cluster;
        this.access = access;
        this.changes = changes;
        this.isWaiting = isWaiting;
    }

    /** Starts the thread. */
    public void start() {
        thread.start();
    }

    private void run() {
        try {
            while (!closed.await(PAUSE_MILLIS, TimeUnit.MILLISECONDS)) {
                try {
                    if (cluster.isLeading()) {
                        keep();
                    }
                } catch (ExecutionException | RuntimeException e) {
                    LOG.debug("The members were not changed; the next attempt follows", e);
                }
            }
        } catch (InterruptedException e) {
            LOG.debug("The node has stopped during a change of the members");
        }
    }

    private void keep() throws InterruptedException, ExecutionException {
        // Read the records first, so that the list of members is at least as new as the records.
        ClusterRecords records = access.stored().cluster();
        Cluster.View view = cluster.view();
        if (!view.isLeaderReady()) {
            return;
        }
        List<Cluster.Member> members = view.members();
        for (Map.Entry<String, Long> removal : records.removedMembers().entrySet()) {
            Optional<Cluster.Member> member = members.stream()
                    .filter(it -> it.id().equals(removal.getKey()))
                    .findFirst();
            if (System.currentTimeMillis() - removal.getValue() > FAILED_MILLIS) {
                var _ = member.map(changes::admit)
                        .orElseGet(() -> changes.complete(removal.getKey(), members))
                        .toCompletableFuture()
                        .get();
            }
        }
        for (Cluster.Member invited : MemberRecords.invited(records, members)) {
            if (isWaiting.test(invited)) {
                var _ = changes.addInvited(invited, CATCH_UP)
                        .toCompletableFuture()
                        .get();
                LOG.info("Added the invited node {} to the cluster", invited.id());
            }
        }
    }

    @Override
    public void close() {
        closed.countDown();
        thread.interrupt();
    }
}
