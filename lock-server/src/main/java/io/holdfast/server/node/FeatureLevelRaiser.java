package io.holdfast.server.node;

import static io.holdfast.core.model.FeatureLevel.OLDEST_SERVED;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Command;
import io.holdfast.core.model.Limit;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.server.health.Trouble;
import io.holdfast.server.proposer.ReplicatedStore;
import io.holdfast.server.routing.Cluster;
import io.holdfast.server.routing.HeapRule;
import io.holdfast.server.routing.NodeSupport;
import io.holdfast.statemachine.ratis.wire.PeerCheck;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Raises the feature level of the cluster when all members know and permit a higher one. Older versions cannot read the
 * log after that, so a member that does not answer prevents the change. The timer's thread polls; any thread can ask.
 *
 * <p>A new cluster and old data begin below the oldest level that is served. The leader raises them to that level as
 * soon as a majority knows it, because a member that is down must not stop the service. A member that answers with a
 * lower level prevents that, and each node names it.
 *
 * <p>If all heaps carry more than the default memory limit, the cluster starts with the limit that fits the smallest
 * one. The first limit also leaves room above what is stored, so a cluster keeps granting locks when an upgrade
 * introduces the limit. If a majority later has heaps that cannot hold the limit, the leader lowers it.
 */
final class FeatureLevelRaiser {
    private static final Logger LOG = LoggerFactory.getLogger(FeatureLevelRaiser.class);

    private static final long PAUSE_NANOS = Duration.ofSeconds(1).toNanos();

    /** Members that start together open their client ports within this time, so their levels and heaps count. */
    static final Duration WAIT_FOR_SILENT = Duration.ofSeconds(3);

    static final Duration HEAP_CHECK_PERIOD = Duration.ofSeconds(10);

    /** A heap that holds no store by the rule still gets this limit, so that its cluster can grant locks. */
    private static final int LOWEST_STORE_MIB = 16;

    private final String nodeId;
    private final NodeSupport own;
    private final Cluster cluster;
    private final ReplicatedStore store;
    private final Function<Cluster.Member, CompletionStage<NodeSupport>> supportOf;
    private final LongSupplier nanoTime;

    // Only for the thread that polls.
    private CompletableFuture<?> attempt = CompletableFuture.completedFuture(true);
    private long nextNanos;
    private boolean wasLeading;
    private long leadsSinceNanos;
    private long heapsCheckedNanos;

    /** Why the last attempt has not reached the oldest level that is served. */
    private volatile Optional<String> obstacle = Optional.empty();

    /**
     * Creates an object that does nothing until {@link #poll} is called.
     *
     * @param own what this node can do
     * @param supportOf asks another member what it can do; fails soon if that does not answer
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

    /** {@return whether the state of this node has a level at which it serves clients} */
    boolean isServed() {
        return store.featureLevel().value() >= OLDEST_SERVED;
    }

    /** {@return why this node does not serve, if its level is the cause} */
    Optional<Trouble> trouble() {
        if (isServed()) {
            return Optional.empty();
        }
        return obstacle.map(it -> new Trouble(Trouble.Kind.WAITING, it))
                .or(() -> Optional.of(new Trouble(
                        Trouble.Kind.CATCHING_UP,
                        "the leader has not raised the feature level to " + OLDEST_SERVED + " yet")));
    }

    /**
     * Asks the other members if a higher level is possible: once a second, or at each call while clients wait for it.
     */
    void poll() {
        long now = nanoTime.getAsLong();
        boolean isLeading = cluster.isLeading();
        if (!isLeading || !wasLeading) {
            leadsSinceNanos = now;
            heapsCheckedNanos = now;
        }
        wasLeading = isLeading;
        int level = store.featureLevel().value();
        boolean isDue = now - nextNanos >= 0;
        boolean asks = level >= OLDEST_SERVED
                ? isLeading && isDue && level < own.level()
                : isLeading || (isDue && store.staleMillis().isPresent());
        if (now - heapsCheckedNanos >= HEAP_CHECK_PERIOD.toNanos() && isServed() && attempt.isDone()) {
            heapsCheckedNanos = now;
            int limit = store.readStale(LockTable::storeMib).value();
            if (limit > Math.min(Limit.STORE_MIB.usual(), HeapRule.largestStore(own.heapMib()))) {
                List<Cluster.Member> members = cluster.view().members();
                attempt = ask(members).thenAccept(answers -> fitLimit(answers.values(), members.size()));
            }
        } else if (asks && attempt.isDone()) {
            nextNanos = now + PAUSE_NANOS;
            attempt = attempt(level, isLeading, now - leadsSinceNanos >= WAIT_FOR_SILENT.toNanos());
        }
    }

    /** The result is complete when the members have answered, and the entry is decided if there is one. */
    private CompletableFuture<?> attempt(int level, boolean isLeading, boolean hasWaited) {
        List<Cluster.Member> members = cluster.view().members();
        StoreMemory memory = store.readStale(StoreMemory::of).value();
        return ask(members).thenCompose(answers -> {
            NodeSupport all = answers.values().stream().reduce(own, NodeSupport::and);
            int next = nextLevel(all, members, answers, hasWaited);
            // A new member has not been asked yet.
            return isLeading && next > level && cluster.view().members().equals(members)
                    ? raise(next, memory.firstLimit(all.heapMib()))
                    : CompletableFuture.completedFuture(false);
        });
    }

    /** Lowers a limit at which a majority would run out of memory. A single small node must not restrict the others. */
    private void fitLimit(Collection<NodeSupport> answers, int members) {
        ReplicatedStore.Answer<StoreMemory> memory = store.readStale(StoreMemory::of);
        int before = memory.value().limitMib();
        List<Long> tooSmall = answers.stream()
                .map(NodeSupport::heapMib)
                .filter(it -> it > 0 && HeapRule.largestStore(it) < before)
                .sorted()
                .toList();
        if (members - tooSmall.size() > members / 2) {
            return;
        }
        int limit = Math.max(LOWEST_STORE_MIB, memory.value().firstLimit(tooSmall.getLast()));
        if (limit < before) {
            UUID id = UUID.randomUUID();
            RequestIdentity.Identified request = new RequestIdentity.Identified(
                    id.getMostSignificantBits(), id.getLeastSignificantBits(), memory.leaseTimeNanos());
            LOG.info("Lowering store-mib from {} to {}, because nodes have heaps of {} MiB", before, limit, tooSmall);
            var unused = store.submit(new Command.SetLimit(Limit.STORE_MIB, limit, request));
        }
    }

    /** {@return what the members that answer can do, by their id} */
    private CompletableFuture<Map<String, NodeSupport>> ask(List<Cluster.Member> members) {
        Map<String, NodeSupport> answers = new ConcurrentSkipListMap<>();
        return CompletableFuture.allOf(members.stream()
                        .map(member -> (member.id().equals(nodeId)
                                        ? CompletableFuture.completedFuture(own)
                                        : supportOf.apply(member))
                                .thenAccept(support -> answers.put(member.id(), support))
                                .toCompletableFuture())
                        .toArray(CompletableFuture[]::new))
                .handle((done, silence) -> answers);
    }

    /** {@return the level that the answers allow; 0 for none} Records the obstacle. */
    private int nextLevel(
            NodeSupport all, List<Cluster.Member> members, Map<String, NodeSupport> answers, boolean hasWaited) {
        List<String> silent = members.stream()
                .map(Cluster.Member::id)
                .filter(id -> !answers.containsKey(id))
                .toList();
        Optional<String> found = answers.entrySet().stream()
                .filter(it -> it.getValue().level() < OLDEST_SERVED)
                .findFirst()
                .map(it -> PeerCheck.tooOld(it.getKey()) + " (it allows only feature level "
                        + it.getValue().level() + ", and this node needs " + OLDEST_SERVED + ")");
        if (found.isEmpty() && hasWaited && answers.size() <= members.size() / 2) {
            found = Optional.of("the cluster serves when a majority has named its feature level, and the leader gets no"
                    + " answer at the client port of " + String.join(" and ", silent)
                    + "; check the firewall and the certificates");
        }
        obstacle = found;
        if (found.isPresent()) {
            return 0;
        }
        if (silent.isEmpty()) {
            return all.level();
        }
        return hasWaited ? OLDEST_SERVED : 0;
    }

    /** The table uses the limit only if it has had none. */
    private CompletionStage<Boolean> raise(int level, int firstStoreMib) {
        int storeMib = firstStoreMib > Limit.STORE_MIB.usual() ? firstStoreMib : 0;
        return store.submit(new Command.RaiseFeatureLevel(level, storeMib)).handle((answer, failure) -> {
            if (failure != null) {
                LOG.debug("The feature level was not raised; the next attempt follows", failure);
            }
            return failure == null;
        });
    }
}
