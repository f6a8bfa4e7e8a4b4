package io.holdfast.redis.failover;

import io.holdfast.port.PortCluster;
import io.holdfast.port.PortCluster.Member;
import io.holdfast.redis.value.RedisReply;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** Tells one connection about the nodes of the cluster. Only the thread of the connection may call it. */
public final class NodeReplication implements Replication {
    private static final long PAUSE_MILLIS = 20;
    private static final long MAX_PAUSE_MILLIS = 1_000;

    private final PortCluster cluster;
    private final ScheduledExecutorService timer;

    /** Empty if clients must not be sent to other nodes. */
    private final Optional<Sentinel> sentinel;

    private CompletionStage<?> lastCommand = CompletableFuture.completedFuture(null);
    private boolean hasAskedSentinel;

    public NodeReplication(PortCluster cluster, ScheduledExecutorService timer, Optional<Sentinel> sentinel) {
        this.cluster = cluster;
        this.timer = timer;
        this.sentinel = sentinel;
    }

    /** Reports a command of the connection, for which {@link #awaitCopies} must wait. */
    public void submitted(CompletionStage<?> reply) {
        lastCommand = reply.handle((any, failure) -> true); // without the reply, which can be large
    }

    /** {@return whether a channel is that of a Sentinel, to which every client may subscribe} */
    public boolean offers(String channel) {
        Optional<Sentinel> publisher = sentinel.filter(it -> Sentinel.isOwnChannel(channel));
        publisher.ifPresent(Sentinel::use);
        return publisher.isPresent();
    }

    @Override
    public boolean isServing() {
        return cluster.isServing();
    }

    @Override
    public Optional<RedisReply> sentinel(List<String> words) {
        hasAskedSentinel = true;
        return sentinel.map(it -> it.run(subcommand(words), words));
    }

    /**
     * A client that asks for both is finding out the kind of server, as StackExchange.Redis does. It must see a single
     * server, because it would refuse scripts with several keys for a Redis Cluster.
     */
    @Override
    public Optional<RedisReply> cluster(List<String> words) {
        return sentinel.filter(it -> !hasAskedSentinel).map(it -> OneShard.run(cluster, subcommand(words), words));
    }

    private static String subcommand(List<String> words) {
        return words.get(1).toLowerCase(Locale.ROOT);
    }

    @Override
    public int certainCopies() {
        return cluster.size() / 2;
    }

    @Override
    public CompletionStage<Integer> awaitCopies(long wanted, long timeoutMillis, BooleanSupplier isWanted) {
        Count count = new Count(wanted, isWanted);
        if (count.known >= wanted) {
            return CompletableFuture.completedFuture(count.known);
        }
        if (timeoutMillis > 0) {
            Future<?> timeout = timer.schedule(count::end, timeoutMillis, TimeUnit.MILLISECONDS);
            var unused = count.result.thenRun(() -> timeout.cancel(false));
        }
        // The first round of questions can have begun before the command was applied.
        var unused = lastCommand.thenCompose(any -> cluster.askMembers()).thenRun(count::ask);
        return count.result;
    }

    /** Asks the members until enough of them have applied what any of them had applied after the command. */
    private final class Count {
        final CompletableFuture<Integer> result = new CompletableFuture<>();
        private final long wanted;
        private final BooleanSupplier isWanted;
        private volatile int known = certainCopies();
        private long index = Long.MAX_VALUE;
        private long pauseMillis = PAUSE_MILLIS;

        Count(long wanted, BooleanSupplier isWanted) {
            this.wanted = wanted;
            this.isWanted = isWanted;
        }

        void ask() {
            var unused = cluster.askMembers().thenAccept(this::count);
        }

        private void count(List<Member> members) {
            Optional<String> leader = cluster.leaderId();
            if (members.stream().anyMatch(it -> it.isServing() && leader.equals(Optional.of(it.id())))) {
                // Not the index of the leader alone: a new leader can be behind, and its last answer can be old.
                long highest =
                        members.stream().mapToLong(Member::appliedIndex).max().orElseThrow();
                index = Math.min(index, highest);
            }
            long nodes =
                    members.stream().filter(it -> it.appliedIndex() >= index).count();
            known = Math.max(certainCopies(), (int) nodes - 1);
            if (known >= wanted || result.isDone() || !isWanted.getAsBoolean()) {
                end();
            } else {
                pauseMillis = Math.min(2 * pauseMillis, MAX_PAUSE_MILLIS);
                var unused = timer.schedule(this::ask, pauseMillis / 2, TimeUnit.MILLISECONDS);
            }
        }

        void end() {
            result.complete(known);
        }
    }
}
