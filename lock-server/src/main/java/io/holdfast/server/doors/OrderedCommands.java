package io.holdfast.server.doors;

import io.grpc.Context;
import io.holdfast.core.model.Bytes;
import io.holdfast.server.error.StatusMapper;
import io.holdfast.v1.ErrorReason;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Submits the commands of one connection in their order, also if the leader changes. Thread safe.
 *
 * <p>If this node leads, it gets each command at once, so that all commands that a client has sent share a log entry.
 * Otherwise they are sent to the leader, and later ones wait until it has answered. They are then sent together.
 *
 * <p>If the outcome of a command is unknown, no further commands are submitted: the connection is about to be closed.
 */
final class OrderedCommands {
    /** Maximum size of the commands that are sent together, unless one alone is larger. */
    private static final int MAX_BATCH_BYTES = 128 << 10;

    private final Function<Bytes, CompletionStage<Bytes>> thisNode;
    private final Function<List<Bytes>, CompletionStage<List<Bytes>>> leader;
    private final Bytes notReady;

    // Guards the fields below.
    private final ReentrantLock lock = new ReentrantLock();

    // The commands that wait until they can be sent to the leader, in their order.
    private final PriorityQueue<Pending> waiting = new PriorityQueue<>(Comparator.comparingLong(Pending::number));
    private long lastNumber;
    private long lastExecutedHere;
    private int underWayHere;
    private boolean isSending;
    private boolean isBroken;

    private record Pending(long number, Bytes command, Context context, CompletableFuture<Bytes> reply) {}

    /**
     * Creates it for a new connection.
     *
     * @param thisNode executes an encoded command if this node leads, and returns its encoded reply
     * @param leader executes encoded commands on the leader, and returns their encoded replies
     * @param notReady the reply to a command that had no effect
     */
    OrderedCommands(
            Function<Bytes, CompletionStage<Bytes>> thisNode,
            Function<List<Bytes>, CompletionStage<List<Bytes>>> leader,
            Bytes notReady) {
        this.thisNode = thisNode;
        this.leader = leader;
        this.notReady = notReady;
    }

    /**
     * Submits a command, see {@link io.holdfast.door.DoorClient#submit}.
     *
     * @param context the context in which it is sent to the leader
     */
    CompletionStage<Bytes> submit(Bytes encoded, Context context) {
        Pending pending;
        CompletionStage<Bytes> answer = null;
        lock.lock();
        try {
            pending = new Pending(++lastNumber, encoded, context, new CompletableFuture<>());
            if (isBroken || isSending || !waiting.isEmpty()) {
                waiting.add(pending);
            } else {
                underWayHere++;
                answer = thisNode.apply(encoded); // with the lock, so that commands stay in their order
            }
        } finally {
            lock.unlock();
        }
        if (answer == null) {
            sendNext();
        } else {
            var unused = answer.whenComplete((reply, failure) -> endedHere(pending, reply, failure));
        }
        return pending.reply;
    }

    /** Replies to a command that this node got. If it does not lead, the command is sent to the leader instead. */
    private void endedHere(Pending pending, @Nullable Bytes reply, @Nullable Throwable failure) {
        boolean isForLeader = failure != null && hadNoEffect(failure) && !isOverloaded(failure);
        lock.lock();
        try {
            underWayHere--;
            if (failure == null) {
                lastExecutedHere = Math.max(lastExecutedHere, pending.number);
            } else if (isForLeader) {
                waiting.add(pending);
            } else if (!hadNoEffect(failure)) {
                isBroken = true;
            }
        } finally {
            lock.unlock();
        }
        if (reply != null) {
            pending.reply.complete(reply);
        } else if (!isForLeader) {
            fail(pending, Objects.requireNonNull(failure));
        }
        sendNext();
    }

    private void fail(Pending pending, Throwable failure) {
        if (hadNoEffect(failure)) {
            pending.reply.complete(notReady);
        } else {
            pending.reply.completeExceptionally(failure);
        }
    }

    /** Sends the waiting commands to the leader, unless earlier ones have no answer yet. */
    private void sendNext() {
        List<Pending> batch = takeBatch();
        if (batch.isEmpty()) {
            return;
        }
        var unused = send(batch).whenComplete((replies, failure) -> {
            lock.lock();
            try {
                isSending = false;
                isBroken |= failure != null && !hadNoEffect(failure);
            } finally {
                lock.unlock();
            }
            for (int i = 0; i < batch.size(); i++) {
                if (failure == null) {
                    batch.get(i).reply.complete(replies.get(i));
                } else {
                    fail(batch.get(i), failure);
                }
            }
            sendNext();
        });
    }

    private CompletionStage<List<Bytes>> send(List<Pending> batch) {
        Context context = batch.getFirst().context;
        Context before = context.attach();
        try {
            return leader.apply(batch.stream().map(Pending::command).toList());
        } finally {
            context.detach(before);
        }
    }

    private List<Pending> takeBatch() {
        List<Pending> batch = new ArrayList<>();
        List<Pending> tooLate = new ArrayList<>();
        List<Pending> refused = List.of();
        lock.lock();
        try {
            if (isSending || underWayHere > 0) {
                return List.of();
            }
            if (isBroken) {
                refused = List.copyOf(waiting);
                waiting.clear();
            }
            int bytes = 0;
            while (!waiting.isEmpty()
                    && (batch.isEmpty()
                            || (bytes + waiting.element().command.length() <= MAX_BATCH_BYTES
                                    && waiting.element().context == batch.getFirst().context))) {
                Pending next = waiting.remove();
                if (next.number < lastExecutedHere) {
                    tooLate.add(next);
                } else {
                    bytes += next.command.length();
                    batch.add(next);
                }
            }
            isSending = !batch.isEmpty();
        } finally {
            lock.unlock();
        }
        // Leadership was lost and won again between two commands, and only the later one was executed.
        tooLate.forEach(it -> it.reply.complete(notReady));
        refused.forEach(it -> it.reply.completeExceptionally(
                new IllegalStateException("the outcome of an earlier command is unknown")));
        return batch;
    }

    private static boolean isOverloaded(Throwable failure) {
        return reason(failure) == ErrorReason.OVERLOADED;
    }

    private static ErrorReason reason(Throwable failure) {
        return StatusMapper.reason(failure).orElse(ErrorReason.ERROR_REASON_UNSPECIFIED);
    }

    private static boolean hadNoEffect(Throwable failure) {
        return switch (reason(failure)) {
            case NO_LEADER, SHUTTING_DOWN, OVERLOADED, ACCESS_DENIED -> true;
            default -> false;
        };
    }
}
