package io.holdfast.jepsen.sim.client;

import io.holdfast.client.internal.connect.RetrySchedule;
import io.holdfast.client.spi.ClientClock;
import io.holdfast.core.LockTable;
import io.holdfast.jepsen.sim.node.ClientRequest;
import io.holdfast.jepsen.sim.node.Reply;
import io.holdfast.jepsen.sim.node.SimulatedNode;
import io.holdfast.jepsen.sim.world.SeededRandom;
import io.holdfast.jepsen.sim.world.SimulatedHost;
import io.holdfast.jepsen.sim.world.SimulatedNetwork;
import io.holdfast.server.overload.Classification;
import io.holdfast.server.proposer.ReplicatedStore;
import io.holdfast.server.proposer.ReplicatedStore.Answer;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/** Sends the requests of a client to the leader. The client library decides when a request is repeated. */
public final class SimulatedRouter {
    private static final long MILLISECOND = 1_000_000;
    private static final long TIMEOUT_NANOS = 5_000 * MILLISECOND;

    /** For so long a lease time can be used for new requests. */
    private static final long FRESH_NANOS = 5_000 * MILLISECOND;

    /** One request in so many arrives a second time, later. */
    private static final int ONE_COPY_IN = 24;

    private static final long MAX_COPY_DELAY_NANOS = 12_000 * MILLISECOND;

    private final SimulatedHost host;
    private final int address;
    private final SimulatedNetwork network;
    private final List<SimulatedNode> nodes;
    private final SeededRandom random;

    /** The node that answered last, or the next one after a failure. */
    private int target;

    private long leaseTime;
    private long leaseTimeSeenAt;

    /** Sends nothing yet. */
    public SimulatedRouter(
            SimulatedHost host, int address, SimulatedNetwork network, List<SimulatedNode> nodes, SeededRandom random) {
        this.host = host;
        this.address = address;
        this.network = network;
        this.nodes = nodes;
        this.random = random;
        forgetCluster();
    }

    /** Forgets the leader and the lease time. */
    void forgetCluster() {
        target = (int) random.between(0, nodes.size() - 1L);
        leaseTimeSeenAt = Long.MIN_VALUE / 2;
    }

    /** How a request ended. */
    sealed interface End<T> {
        /**
         * It was answered.
         *
         * @param sent the clocks just before the answered attempt
         */
        record Answered<T>(T answer, ClientClock.Reading sent) implements End<T> {}

        /** There was no answer in time. */
        record NoAnswer<T>(boolean mayHaveHappened, String why) implements End<T> {}
    }

    /**
     * Sends a request until it is answered.
     *
     * @param blockNanos how long a node may delay its answer on purpose
     */
    <T> void send(ClientRequest<T> request, long blockNanos, Consumer<End<T>> then) {
        repeat(request, new RetrySchedule(host, blockNanos, TIMEOUT_NANOS, Long.MAX_VALUE), then);
    }

    private <T> void repeat(ClientRequest<T> request, RetrySchedule schedule, Consumer<End<T>> then) {
        sendOnce(request, schedule.begin(0), end -> {
            if (!(end instanceof End.NoAnswer<T> failed)) {
                then.accept(end);
                return;
            }
            OptionalLong pause = schedule.failed(failed.mayHaveHappened());
            if (pause.isPresent()) {
                host.after(pause.getAsLong(), () -> repeat(request, schedule, then));
            } else {
                then.accept(new End.NoAnswer<>(schedule.mayHaveArrived(), failed.why()));
            }
        });
    }

    /** Sends a request to one node. */
    <T> void sendOnce(ClientRequest<T> request, long limitNanos, Consumer<End<T>> then) {
        int node = target;
        ClientClock.Reading sent = host.read();
        // If all nodes refuse the request now, the copy may be granted later.
        boolean isCopied = random.oneIn(ONE_COPY_IN);
        AtomicBoolean hasEnded = new AtomicBoolean();
        Consumer<Reply<T>> take = reply -> {
            if (!hasEnded.getAndSet(true)) {
                then.accept(end(reply, node, sent, isCopied));
            }
        };
        Runnable cancelTimeout =
                host.after(limitNanos, () -> take.accept(new Reply.Failed<>(true, -1, "no answer in time")));
        Consumer<Reply<T>> sendBack = reply -> network.send(node, address, () -> {
            cancelTimeout.run();
            take.accept(reply);
        });
        network.send(address, node, () -> nodes.get(node).serve(address, request, sendBack));
        if (isCopied) {
            int other = (int) random.between(0, nodes.size() - 1L);
            long delay = random.between(0, MAX_COPY_DELAY_NANOS);
            network.sendLater(other, delay, () -> nodes.get(other).serve(address, request, ignored -> {}));
        }
    }

    /** Learns from a reply which node to ask next. */
    private <T> End<T> end(Reply<T> reply, int node, ClientClock.Reading sent, boolean isCopied) {
        return switch (reply) {
            case Reply.Answered<T> it -> {
                leaseTime = Math.max(leaseTime, it.answer().leaseTimeNanos());
                leaseTimeSeenAt = host.nanoTime();
                target = node;
                yield new End.Answered<>(it.answer().value(), sent);
            }
            case Reply.Failed<T> it -> {
                target = it.leader() >= 0 && it.leader() != node ? it.leader() : (node + 1) % nodes.size();
                yield new End.NoAnswer<>(it.mayHaveHappened() || isCopied, it.why());
            }
        };
    }

    /** Finds a lease time for a new request; runs {@code orElse} if no node answers. */
    void leaseTime(LongConsumer then, Runnable orElse) {
        if (host.nanoTime() - leaseTimeSeenAt <= FRESH_NANOS) {
            then.accept(leaseTime);
            return;
        }
        send(new ReadLeaseTime(), 0, end -> {
            if (end instanceof End.Answered<Long>) {
                then.accept(leaseTime);
            } else {
                orElse.run();
            }
        });
    }

    private static final class ReadLeaseTime implements ClientRequest<Long> {
        @Override
        public CompletionStage<Answer<Long>> at(ReplicatedStore store, Classification classification) {
            return CompletableFuture.completedFuture(store.readStale(LockTable::clockNanos));
        }

        @Override
        public boolean isForAnyNode() {
            return true;
        }
    }
}
