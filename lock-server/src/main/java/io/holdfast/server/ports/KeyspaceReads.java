package io.holdfast.server.ports;

import io.holdfast.core.LockTable;
import io.holdfast.core.keyspace.Budget;
import io.holdfast.core.keyspace.EntryBudget;
import io.holdfast.core.model.Bytes;
import io.holdfast.port.NodeMemory;
import io.holdfast.port.NodeMemory.Counted;
import io.holdfast.port.ProtocolPort.Refusal;
import io.holdfast.server.access.RequestProperties;
import io.holdfast.server.error.ApiException;
import io.holdfast.server.overload.FairExecutor;
import io.holdfast.server.routing.Retries;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers the reads of one port's clients from the state of this node, without log entries. Thread safe.
 *
 * <p>A linearizable read first asks the leader for a log index, and waits until this node has applied that. One thread
 * executes the reads, in the order of a fair queue, so that expensive reads delay others little (invariant I8). No
 * entry is applied during a read, so the thread pauses after a long one.
 */
final class KeyspaceReads {
    private static final Logger LOG = LoggerFactory.getLogger(KeyspaceReads.class);

    /** Between shorter reads, this node applies entries quickly enough. */
    private static final long LONG_READ_NANOS = Duration.ofMillis(1).toNanos();

    /** Long reads take at most a third of the time, so those of two ports still leave some for the log. */
    private static final int PAUSE_FACTOR = 2;

    private final PortEndpoint endpoint;
    private final PortNotifier notifier;
    private final FairExecutor thread;
    private final AtomicInteger unanswered = new AtomicInteger();

    // This object's lock guards the two. No other lock is taken while it is held.
    private final NavigableMap<Long, List<Waiter>> byIndex = new TreeMap<>();
    private long appliedIndex;

    /** How long the last read has stopped the log. Only the thread for reads uses it. */
    private long readNanos;

    /** Tells whether this node has applied a log index in time. */
    private record Waiter(CompletableFuture<Boolean> isApplied) {}

    /** The port has counted the command. It is dropped here as soon as its connection is closed. */
    private record Read(
            Counted<Bytes> command,
            RequestProperties properties,
            boolean isLinearizable,
            CompletableFuture<Bytes> reply) {}

    KeyspaceReads(PortEndpoint endpoint, PortNotifier notifier, FairExecutor thread) {
        this.endpoint = endpoint;
        this.notifier = notifier;
        this.thread = thread;
    }

    /** {@return whether a client waits for a linearizable read} */
    boolean isAwaited() {
        return unanswered.get() > 0;
    }

    /** Must be called once, when {@link #onApplied} is called for all further entries. */
    void start() {
        onApplied(endpoint.readTable(LockTable::appliedIndex));
    }

    /** Continues the reads that wait for this log index, or an earlier one. */
    void onApplied(long index) {
        List<Waiter> due = new ArrayList<>();
        synchronized (this) {
            appliedIndex = Math.max(appliedIndex, index);
            if (byIndex.isEmpty()) {
                return;
            }
            SortedMap<Long, List<Waiter>> reached = byIndex.headMap(index, true);
            reached.values().forEach(due::addAll);
            reached.clear();
        }
        due.forEach(it -> it.isApplied.complete(true));
    }

    /** {@return true when this node has applied a log index; false if that takes too long} */
    private CompletableFuture<Boolean> applied(long index) {
        Waiter waiter = new Waiter(new CompletableFuture<>());
        synchronized (this) {
            if (index <= appliedIndex) {
                return CompletableFuture.completedFuture(true);
            }
            byIndex.computeIfAbsent(index, it -> new ArrayList<>()).add(waiter);
        }
        Runnable cancel = endpoint.after(Retries.PERSISTENCE, () -> {
            synchronized (this) {
                byIndex.computeIfPresent(index, (key, all) -> all.remove(waiter) && all.isEmpty() ? null : all);
            }
            waiter.isApplied.complete(false);
        });
        return waiter.isApplied.whenComplete((any, failure) -> cancel.run());
    }

    private void pauseAfterLongRead() {
        if (readNanos >= LONG_READ_NANOS) {
            try {
                Thread.sleep(Duration.ofNanos(PAUSE_FACTOR * readNanos));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt(); // the port is being closed
            }
        }
        readNanos = 0;
    }

    /** Reads that share one request to the leader. */
    private static final class ReadGroup {
        final Deque<Read> reads;
        boolean isReady;
        boolean isUpToDate;

        ReadGroup(Deque<Read> reads) {
            this.reads = reads;
        }
    }

    /** The reads of one connection, which are answered in their order. */
    final class OfConnection {
        private final String client;
        private final NodeMemory.Account buffers;

        // This object's lock guards the three, and the fields of each group.
        private final Deque<Read> waiting = new ArrayDeque<>(0);
        private final Deque<ReadGroup> groups = new ArrayDeque<>(0);
        private boolean isAnswering;

        /**
         * The memory of the connection when it last had no reads. What it holds beyond that is mostly unsent replies.
         */
        private volatile long idleBytes;

        private volatile boolean wasLastReplyLarge;

        OfConnection(String client, NodeMemory.Account buffers) {
            this.client = client;
            this.buffers = buffers;
        }

        /** Adds a read, see {@link io.holdfast.port.PortClient#read}. */
        void add(Bytes command, RequestProperties properties, boolean isLinearizable, CompletableFuture<Bytes> reply) {
            unanswered.addAndGet(isLinearizable ? 1 : 0);
            Read read = new Read(buffers.hold(command, 0), properties, isLinearizable, reply);
            synchronized (this) {
                if (groups.isEmpty()) {
                    idleBytes = buffers.held();
                }
                waiting.add(read);
            }
            startGroup();
        }

        /** Asks the leader for the waiting reads. Over a distance, they do not wait for earlier ones. */
        private void startGroup() {
            int maxGroups = endpoint.overlapsCalls() ? OrderedCommands.MAX_CALLS : 1;
            ReadGroup group;
            synchronized (this) {
                if (waiting.isEmpty() || groups.size() >= maxGroups) {
                    return;
                }
                group = new ReadGroup(new ArrayDeque<>(waiting));
                groups.add(group);
                waiting.clear();
            }
            if (group.reads.stream().noneMatch(Read::isLinearizable)) {
                setReady(group, true);
                return;
            }
            var unused = endpoint.readIndex(group.reads.getLast().properties)
                    .thenCompose(KeyspaceReads.this::applied)
                    .whenComplete((isApplied, failure) -> setReady(group, failure == null && isApplied));
        }

        private void setReady(ReadGroup group, boolean isUpToDate) {
            synchronized (this) {
                group.isReady = true;
                group.isUpToDate = isUpToDate;
            }
            answerOldestGroup();
        }

        private void answerOldestGroup() {
            ReadGroup oldest;
            synchronized (this) {
                oldest = groups.peek();
                if (isAnswering || oldest == null || !oldest.isReady) {
                    return;
                }
                isAnswering = true;
            }
            answerWhenSent(oldest.reads, oldest.isUpToDate, endpoint.nanoTime());
        }

        private void endOldestGroup() {
            synchronized (this) {
                groups.remove();
                isAnswering = false;
            }
            startGroup();
            answerOldestGroup();
        }

        /** Waits while many large replies are unsent, because further ones would be refused for lack of memory. */
        private void answerWhenSent(Deque<Read> reads, boolean isUpToDate, long sinceNanos) {
            // The wait has a limit, because the memory can also have grown for new watches.
            if (wasLastReplyLarge && buffers.held() - idleBytes > EntryBudget.MAX_OUTPUT) {
                if (endpoint.nanoTime() - sinceNanos < Retries.PERSISTENCE.toNanos()) {
                    var unused = endpoint.after(Retries.PAUSE, () -> answerWhenSent(reads, isUpToDate, sinceNanos));
                    return;
                }
                idleBytes = buffers.held();
            }
            answerAll(reads, isUpToDate);
        }

        private void answerAll(Deque<Read> reads, boolean isUpToDate) {
            // Commands with the same length usually are the same query.
            int kind = reads.element().command.get().map(Bytes::length).orElse(0);
            thread.execute(client, kind, () -> {
                do {
                    answer(reads.remove(), isUpToDate);
                } while (buffers.isClosed() && !reads.isEmpty());
                if (reads.isEmpty()) {
                    endOldestGroup();
                } else {
                    answerWhenSent(reads, isUpToDate, endpoint.nanoTime());
                }
                pauseAfterLongRead();
            });
        }

        private void answer(Read read, boolean isUpToDate) {
            unanswered.addAndGet(read.isLinearizable ? -1 : 0);
            Bytes command = read.command.take().orElse(null);
            try {
                if (isUpToDate && command != null && endpoint.readTable(table -> execute(read, command, table))) {
                    return;
                }
            } catch (RuntimeException e) {
                LOG.error(
                        "Cannot answer a read of a {} client",
                        endpoint.protocolPort().protocol(),
                        e);
            }
            read.reply.complete(endpoint.protocolPort()
                    .refuse(Refusal.UNAVAILABLE, "the node cannot answer reads now; try again later"));
        }

        /**
         * No entry is applied meanwhile, so the reply is in log order with the messages.
         *
         * @return false if the permissions of the client have changed
         */
        private boolean execute(Read read, Bytes command, LockTable table) {
            try {
                var unused =
                        Objects.requireNonNull(read.properties.authorization()).confirm();
            } catch (ApiException e) {
                return false;
            }
            long start = endpoint.nanoTime();
            Bytes reply = table.keyspace(endpoint.protocolPort().keyspace())
                    .query(table.clockNanos(), command, Budget.strict());
            readNanos = endpoint.nanoTime() - start;
            wasLastReplyLarge = reply.length() > NodeMemory.LARGE_BYTES;
            notifier.replyInLogOrder(buffers.hold(reply, reply.length()), read.reply);
            return true;
        }
    }
}
