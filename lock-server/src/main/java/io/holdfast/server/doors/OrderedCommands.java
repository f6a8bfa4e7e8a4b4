package io.holdfast.server.doors;

import io.grpc.Context;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.RequestId;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.door.FrontDoor.Refusal;
import io.holdfast.door.NodeMemory;
import io.holdfast.server.error.StatusMapper;
import io.holdfast.server.overload.Classification;
import io.holdfast.server.overload.RequestMemory;
import io.holdfast.server.routing.LeaderRouter;
import io.holdfast.v1.ErrorReason;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.PriorityQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Submits the commands of one connection in their order and with one effect each, also if the leader changes. Thread
 * safe.
 *
 * <p>If this node leads, it gets each command at once, so that all commands that a client has sent share a log entry.
 * Otherwise they are sent to the leader, over a distance also without waiting for earlier answers. Each names its
 * predecessor, so the lock table refuses one that has passed another. A large backlog waits until all calls have ended,
 * and is sent together.
 *
 * <p>Renewals wait in another queue than other commands, so the two are never under way together. A renewal behind an
 * unanswered command of another kind counts as such a command.
 *
 * <p>A command with an unknown outcome is repeated with its request id. If the store has already executed it, the reply
 * comes from {@link LocalReplies}. If the outcome stays unknown, no further commands are submitted: the connection is
 * about to be closed.
 */
final class OrderedCommands {
    /**
     * How long a command is repeated after its first unknown outcome, while no command of its connection is applied.
     * Longer than an election takes.
     */
    static final Duration RETRY_TIME = Duration.ofSeconds(5);

    static final Duration RETRY_PAUSE = Duration.ofMillis(25);

    /** Maximum size of the commands that are sent together, unless one alone is larger. */
    private static final int MAX_BATCH_BYTES = 128 << 10;

    /** Further commands wait while this many calls are under way. */
    static final int MAX_CALLS = 16;

    /** Calls of this size share a stream to the leader, which keeps their order. */
    private static final int MAX_PIPELINED_BYTES = RequestMemory.SMALL_BYTES / 2;

    /** What a forwarded command needs besides its bytes. */
    private static final int COMMAND_OVERHEAD = 80;

    private static final SecureRandom RANDOM = new SecureRandom();

    private final CommandPath path;
    private final NodeMemory.Account buffers;

    // Guards the fields below, and those of each Pending.
    private final ReentrantLock lock = new ReentrantLock();

    // The commands that wait until they can be sent to the leader, in their order.
    private final PriorityQueue<Pending> waiting = new PriorityQueue<>(Comparator.comparingLong(it -> it.number));

    // A request id has 128 random bits, plus the number of its command.
    private final RequestId firstId = new RequestId(RANDOM.nextLong(), RANDOM.nextLong());

    private final ForwardDelay delay;

    /** The commands without a reply that do not travel as renewals. */
    private final AtomicInteger unansweredOthers = new AtomicInteger();

    /** When this node last applied one of the commands. Many expensive ones can outlast a call to the leader. */
    private volatile long appliedNanos;

    private long lastNumber;
    private long lastExecutedHere;
    private int underWayHere;
    private boolean areRenewalsHere;

    /** The calls to the leader that have not ended. */
    private int calls;

    /** The last command of the newest call, if further calls can follow it before it has ended. */
    private @Nullable Pending lastOfPipeline;

    /** Whether a thread starts a call. Only one does, so that calls leave in their order. */
    private boolean isSending;

    /** Whether a command must be repeated. Nothing is sent until all calls have ended, and a pause after that. */
    private boolean isPaused;

    private boolean isBroken;

    private static final class Pending {
        final long number;
        final Bytes command;
        final String origin;
        final Classification classification;
        final Context context;
        final boolean isInLogOrder;
        final CompletableFuture<Bytes> reply;

        /** Both are set if the command has a request id. */
        RequestIdentity.@Nullable Identified request;

        LocalReplies.@Nullable Expected localReply;

        /** Cancels the wait for the reply of this node. */
        volatile Runnable cancelWait = () -> {};

        boolean mayHaveHadEffect;
        OptionalLong repeatedSinceNanos = OptionalLong.empty();

        Pending(
                long number,
                Bytes command,
                String origin,
                Classification classification,
                Context context,
                boolean isInLogOrder,
                CompletableFuture<Bytes> reply) {
            this.reply = reply;
            this.number = number;
            this.command = command;
            this.origin = origin;
            this.classification = classification;
            this.context = context;
            this.isInLogOrder = isInLogOrder;
        }

        int bytes() {
            return command.length() + origin.length() + COMMAND_OVERHEAD;
        }
    }

    /**
     * Creates it for a new connection.
     *
     * @param buffers counts the replies that wait for the connection
     */
    OrderedCommands(CommandPath path, NodeMemory.Account buffers) {
        this.buffers = buffers;
        this.path = path;
        this.appliedNanos = path.nanoTime();
        this.delay = new ForwardDelay(path, this::sendNext);
    }

    /**
     * Submits a command, see {@link io.holdfast.door.DoorClient#submit}.
     *
     * @param origin see {@link Command.OnKeyspace}
     * @param classification what the port has decided
     * @param context the context in which it is sent to the leader
     * @param isInLogOrder see {@link io.holdfast.door.DoorClient#replyInLogOrder}
     */
    void submit(
            Bytes encoded,
            String origin,
            Classification classification,
            Context context,
            boolean isInLogOrder,
            CompletableFuture<Bytes> reply) {
        Pending pending;
        CompletionStage<Outcome> answer = null;
        lock.lock();
        try {
            boolean isRenewal = classification.isRenewal() && unansweredOthers.get() == 0;
            unansweredOthers.addAndGet(isRenewal ? 0 : 1);
            Classification inOrder = new Classification(classification.client(), isRenewal, classification.memory());
            pending = new Pending(++lastNumber, encoded, origin, inOrder, context, isInLogOrder, reply);
            delay.submitted();
            // Register this listener first. Otherwise this thread could run the door's listener, out of log order.
            var unused = reply.whenComplete((any, failure) -> {
                unansweredOthers.addAndGet(isRenewal ? 0 : -1);
                delay.replied();
                if (isInLogOrder && failure == null) {
                    appliedNanos = path.nanoTime();
                }
                pending.cancelWait.run();
            });
            if (isBroken
                    || calls > 0
                    || isPaused
                    || !waiting.isEmpty()
                    || (underWayHere > 0 && areRenewalsHere != isRenewal)) {
                waiting.add(pending);
            } else {
                areRenewalsHere = isRenewal;
                // With the lock, so that commands stay in their order.
                answer = path.executeHere(attempt(pending, underWayHere++ > 0), inOrder);
            }
        } finally {
            lock.unlock();
        }
        if (answer == null) {
            sendNext();
        } else {
            var unused = answer.whenComplete((outcome, failure) -> endedHere(pending, outcome, failure));
        }
    }

    /** Called with the lock held. The issue time stays the same once the command may have had an effect. */
    private Command.OnKeyspace attempt(Pending pending, boolean followsPrevious) {
        OptionalLong now = pending.mayHaveHadEffect ? OptionalLong.empty() : path.issueTimeNanos();
        if (now.isPresent()) {
            RequestId id = new RequestId(firstId.high(), firstId.low() + pending.number);
            if (pending.request == null) {
                pending.localReply = path.localReplies().expect(id, pending.isInLogOrder, buffers, pending.reply);
                var unused = pending.localReply.kept().thenRun(() -> appliedNanos = path.nanoTime());
            }
            pending.request = new RequestIdentity.Identified(id, now.getAsLong());
        }
        return new Command.OnKeyspace(
                path.door().keyspace().id(),
                pending.command,
                Optional.ofNullable(pending.request),
                followsPrevious && pending.request != null,
                pending.origin);
    }

    /** Replies to a command that this node got. If it does not lead, the command is sent to the leader instead. */
    private void endedHere(Pending pending, @Nullable Outcome outcome, @Nullable Throwable failure) {
        Runnable then = () -> {};
        lock.lock();
        try {
            underWayHere--;
            if (outcome instanceof Outcome.KeyspaceReply) {
                lastExecutedHere = Math.max(lastExecutedHere, pending.number);
            }
            if (failure != null && hadNoEffect(failure) && reason(failure) != ErrorReason.OVERLOADED) {
                waiting.add(pending);
            } else {
                then = settle(pending, outcome, failure);
            }
        } finally {
            lock.unlock();
        }
        then.run();
        sendNext();
    }

    /**
     * Decides what follows an attempt. Called with the lock held.
     *
     * @return replies to the client, if the command is not repeated. It must run without the lock
     */
    private Runnable settle(Pending pending, @Nullable Outcome outcome, @Nullable Throwable failure) {
        boolean needsLocalApply = pending.isInLogOrder || pending.context == LeaderRouter.OWN_REQUEST;
        if (outcome instanceof Outcome.KeyspaceReply it && !(needsLocalApply && pending.request != null)) {
            return () -> pending.reply.complete(it.reply());
        }
        if (outcome instanceof Outcome.KeyspaceReply || outcome instanceof Outcome.AlreadyAnswered) {
            return () -> awaitLocalReply(pending);
        }
        if (outcome instanceof Outcome.FeatureLevelTooLow && !pending.mayHaveHadEffect) {
            return () -> pending.reply.complete(DoorEndpoint.beingUpgraded(path.door()));
        }
        pending.mayHaveHadEffect |= failure != null && !hadNoEffect(failure);
        boolean isWorthRetry = pending.request != null
                && (failure == null || (pending.mayHaveHadEffect && reason(failure) != ErrorReason.ACCESS_DENIED));
        if (isWorthRetry && hasTime(pending)) {
            waiting.add(pending);
            return () -> {};
        }
        return giveUp(pending, failure);
    }

    private boolean hasTime(Pending pending) {
        long now = path.nanoTime();
        pending.repeatedSinceNanos = OptionalLong.of(pending.repeatedSinceNanos.orElse(now));
        return Math.min(now - pending.repeatedSinceNanos.getAsLong(), now - appliedNanos) < RETRY_TIME.toNanos();
    }

    /** Called with the lock held. */
    private Runnable giveUp(Pending pending, @Nullable Throwable cause) {
        if (!pending.mayHaveHadEffect) {
            return () -> pending.reply.complete(path.door()
                    .refuse(Refusal.UNAVAILABLE, "the cluster cannot execute commands now; try again later"));
        }
        isBroken |= !pending.reply.isDone();
        return () -> pending.reply.completeExceptionally(
                new IllegalStateException("the outcome of the command is unknown", cause));
    }

    /** Waits until this node has applied a command that the leader has executed. A snapshot can skip it. */
    private void awaitLocalReply(Pending pending) {
        Objects.requireNonNull(pending.localReply).answerWithKept();
        if (pending.reply.isDone()) {
            return;
        }
        pending.cancelWait = path.after(RETRY_TIME, () -> {
            Runnable fail;
            lock.lock();
            try {
                pending.mayHaveHadEffect = true;
                fail = giveUp(pending, null);
            } finally {
                lock.unlock();
            }
            fail.run();
        });
        if (pending.reply.isDone()) {
            pending.cancelWait.run();
        }
    }

    /** Sends the waiting commands to the leader, as far as the calls under way allow it. */
    private void sendNext() {
        while (sendBatch()) {
            lock.lock();
            try {
                isSending = false;
            } finally {
                lock.unlock();
            }
        }
    }

    /** {@return whether this thread has set {@link #isSending}} */
    private boolean sendBatch() {
        List<Pending> batch = new ArrayList<>();
        List<Command.OnKeyspace> commands = new ArrayList<>();
        List<Runnable> refusals = new ArrayList<>();
        lock.lock();
        try {
            if (isSending || isPaused || underWayHere > 0 || waiting.isEmpty() || (calls > 0 && !canFollow())) {
                return false;
            }
            if (calls == 0 && !delay.startsBatch(waiting.size())) {
                return false;
            }
            isSending = true;
            takeBatch(batch, refusals);
            batch.forEach(pending -> commands.add(attempt(pending, calls > 0 || !commands.isEmpty())));
            if (!batch.isEmpty()) {
                calls++;
                lastOfPipeline = path.overlapsCalls() && isSmall(batch) ? batch.getLast() : null;
            }
        } finally {
            lock.unlock();
        }
        refusals.forEach(Runnable::run);
        if (!batch.isEmpty()) {
            batch.getFirst().context.run(() -> {
                var unused = path.execute(commands, batch.getLast().classification)
                        .whenComplete((outcomes, failure) -> ended(batch, outcomes, failure));
            });
        }
        return true;
    }

    /** {@return whether the waiting commands can be sent behind the calls under way} */
    private boolean canFollow() {
        Pending next = waiting.element();
        return lastOfPipeline != null
                && calls < MAX_CALLS
                && next.number == lastOfPipeline.number + 1
                && next.classification.isRenewal() == lastOfPipeline.classification.isRenewal()
                && isSmall(waiting);
    }

    private static boolean isSmall(Iterable<Pending> commands) {
        int bytes = 0;
        for (Pending command : commands) {
            bytes += command.bytes();
            if (bytes > MAX_PIPELINED_BYTES) {
                return false;
            }
        }
        return true;
    }

    private void takeBatch(List<Pending> batch, List<Runnable> refusals) {
        int bytes = 0;
        while (!waiting.isEmpty()) {
            Pending next = waiting.element();
            bytes += next.bytes();
            if (!batch.isEmpty()
                    && (bytes > MAX_BATCH_BYTES
                            || next.context != batch.getLast().context
                            || next.classification.isRenewal()
                                    != batch.getLast().classification.isRenewal()
                            || next.number != batch.getLast().number + 1)) {
                return;
            }
            waiting.remove();
            next.mayHaveHadEffect |= isBroken;
            // Leadership was lost and won again between two commands, and only the later one was executed.
            boolean isOvertaken = next.number < lastExecutedHere && !next.mayHaveHadEffect;
            if (isBroken || isOvertaken) {
                refusals.add(giveUp(next, null));
            } else if (!next.reply.isDone()) {
                batch.add(next);
            }
        }
    }

    private void ended(List<Pending> batch, @Nullable List<Outcome> outcomes, @Nullable Throwable failure) {
        List<Runnable> replies = new ArrayList<>();
        boolean startsPause;
        lock.lock();
        try {
            int before = waiting.size();
            for (int i = 0; i < batch.size(); i++) {
                replies.add(settle(batch.get(i), outcomes == null ? null : outcomes.get(i), failure));
            }
            isPaused |= waiting.size() > before;
            calls--;
            if (calls == 0) {
                delay.batchEnded();
            }
            startsPause = isPaused && calls == 0;
        } finally {
            lock.unlock();
        }
        replies.forEach(Runnable::run);
        if (startsPause) {
            var unused = path.after(RETRY_PAUSE, this::endPause);
        } else {
            sendNext();
        }
    }

    private void endPause() {
        lock.lock();
        try {
            isPaused = false;
        } finally {
            lock.unlock();
        }
        sendNext();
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
