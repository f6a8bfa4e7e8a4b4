package io.holdfast.server.ports;

import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.RequestId;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.port.NodeMemory;
import io.holdfast.port.ProtocolPort.Refusal;
import io.holdfast.server.access.Caller;
import io.holdfast.server.access.RequestProperties;
import io.holdfast.server.overload.Classification;
import io.holdfast.server.overload.RequestMemory;
import io.holdfast.server.routing.Destination;
import io.holdfast.server.routing.Retries;
import io.holdfast.server.routing.Retries.Repetition;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Submits the commands of one connection in their order and with one effect each, also if the leader changes. Thread
 * safe.
 *
 * <p>If this node leads, it gets each command without waiting for earlier answers, so that all commands that a client
 * has sent share a log entry. Otherwise the commands that have arrived together are sent to the leader in one call, and
 * over a distance also without waiting for earlier answers. Each names its predecessor, so the lock table refuses one
 * that has passed another. A large backlog waits until all calls have ended, and is sent together.
 *
 * <p>Renewals wait in another queue than other commands, so the two are never under way together. A renewal behind an
 * unanswered command of another kind counts as such a command.
 *
 * <p>{@link Retries} decides whether a failed command returns to the waiting ones. After an unknown outcome, it is
 * repeated with its request id. If the store has already executed it, the reply comes from {@link LocalReplies}. If the
 * outcome stays unknown, no further commands are submitted: the connection is about to be closed.
 */
final class OrderedCommands {
    /** Maximum size of the commands that are sent together, unless one alone is larger. */
    private static final int MAX_BATCH_BYTES = 128 << 10;

    /** Further commands wait while this many forwarded calls are under way. */
    static final int MAX_CALLS = 16;

    /** Calls of this size share a stream to the leader, which keeps their order. */
    private static final int MAX_PIPELINED_BYTES = RequestMemory.SMALL_REQUEST_BYTES / 2;

    /** What a forwarded command needs besides its bytes. */
    private static final int COMMAND_OVERHEAD = 80;

    private static final SecureRandom RANDOM = new SecureRandom();

    private final CommandPath path;
    private final NodeMemory.Account buffers;
    private final Executor afterRead;

    // Guards the fields below, and those of each Pending.
    private final ReentrantLock lock = new ReentrantLock();

    // The commands that wait until they can be sent to the leader, in their order.
    private final PriorityQueue<Pending> waiting = new PriorityQueue<>(Comparator.comparingLong(it -> it.number));

    // A request id has 128 random bits, plus the number of its command.
    private final RequestId firstId = new RequestId(RANDOM.nextLong(), RANDOM.nextLong());

    /** The commands without a reply that do not travel as renewals. */
    private final AtomicInteger unansweredOthers = new AtomicInteger();

    /** When this node last applied one of the commands. Many expensive ones can outlast a call to the leader. */
    private volatile long appliedNanos;

    private long lastNumber;
    private long lastExecuted;

    /** The calls that have not ended, and their common destination. */
    private int calls;

    private Destination destination = Destination.FORWARD;

    /** Whether {@link #afterRead} will send the waiting commands. */
    private boolean isSendPlanned;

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
        final RequestProperties properties;
        final boolean isInLogOrder;
        final CompletableFuture<Bytes> reply;

        /** Both are set at the first attempt. */
        RequestIdentity.@Nullable Identified request;

        LocalReplies.@Nullable Expected localReply;

        /** Cancels the wait for the reply of this node. */
        volatile Runnable cancelWait = () -> {};

        /** Is set at the first attempt. */
        Retries.@Nullable Attempts attempts;

        boolean mayHaveHadEffect;

        Pending(
                long number,
                Bytes command,
                String origin,
                RequestProperties properties,
                boolean isInLogOrder,
                CompletableFuture<Bytes> reply) {
            this.reply = reply;
            this.number = number;
            this.command = command;
            this.origin = origin;
            this.properties = properties;
            this.isInLogOrder = isInLogOrder;
        }

        boolean isRenewal() {
            return properties.classification().isRenewal();
        }

        int bytes() {
            return command.length() + origin.length() + COMMAND_OVERHEAD;
        }
    }

    /**
     * Creates it for a new connection.
     *
     * @param buffers counts the replies that wait for the connection
     * @param afterRead runs a task as soon as the commands that have arrived together are submitted
     */
    OrderedCommands(CommandPath path, NodeMemory.Account buffers, Executor afterRead) {
        this.buffers = buffers;
        this.path = path;
        this.afterRead = afterRead;
        this.appliedNanos = path.nanoTime();
    }

    /**
     * Submits a command, see {@link io.holdfast.port.PortClient#submit}.
     *
     * @param origin see {@link Command.OnKeyspace}
     * @param isInLogOrder see {@link io.holdfast.port.PortClient#replyInLogOrder}
     */
    void submit(
            Bytes encoded,
            String origin,
            RequestProperties properties,
            boolean isInLogOrder,
            CompletableFuture<Bytes> reply) {
        Classification wanted = properties.classification();
        boolean isRenewal;
        boolean plansSend;
        lock.lock();
        try {
            isRenewal = wanted.isRenewal() && unansweredOthers.get() == 0;
            unansweredOthers.addAndGet(isRenewal ? 0 : 1);
            RequestProperties inOrder = isRenewal == wanted.isRenewal()
                    ? properties
                    : properties.with(new Classification(wanted.client(), false, wanted.memory()));
            Pending pending = new Pending(++lastNumber, encoded, origin, inOrder, isInLogOrder, reply);
            // Register this listener first. Otherwise this thread could run the port's listener, out of log order.
            var unused = reply.whenComplete((any, failure) -> {
                unansweredOthers.addAndGet(pending.isRenewal() ? 0 : -1);
                if (isInLogOrder && failure == null) {
                    appliedNanos = path.nanoTime();
                }
                pending.cancelWait.run();
            });
            waiting.add(pending);
            plansSend = !isRenewal && !isSendPlanned;
            isSendPlanned |= plansSend;
        } finally {
            lock.unlock();
        }
        if (isRenewal) {
            sendNext(); // invariant I11
        } else if (plansSend) {
            afterRead.execute(this::sendPlanned);
        }
    }

    private void sendPlanned() {
        lock.lock();
        try {
            isSendPlanned = false;
        } finally {
            lock.unlock();
        }
        sendNext();
    }

    /** Called with the lock held. The issue time stays the same once the command may have had an effect. */
    private Command.OnKeyspace attempt(Pending pending, boolean followsPrevious) {
        RequestId id = new RequestId(firstId.high(), firstId.low() + pending.number);
        if (pending.attempts == null) {
            pending.attempts = path.retries().begin(Repetition.PERSISTENT);
            pending.localReply = path.localReplies().expect(id, pending.isInLogOrder, buffers, pending.reply);
            var unused = pending.localReply.kept().thenRun(() -> appliedNanos = path.nanoTime());
        }
        if (pending.request == null || !pending.mayHaveHadEffect) {
            pending.request = new RequestIdentity.Identified(id, path.issueTimeNanos());
        }
        return new Command.OnKeyspace(
                path.protocolPort().keyspace().id(),
                pending.command,
                Optional.of(pending.request),
                followsPrevious,
                pending.origin);
    }

    /**
     * Decides what follows an attempt. Called with the lock held.
     *
     * @return replies to the client, if the command is not repeated. It must run without the lock
     */
    private Runnable settle(Pending pending, @Nullable Outcome outcome, @Nullable Throwable failure) {
        boolean needsLocalApply =
                pending.isInLogOrder || pending.properties.caller().equals(Caller.NODE);
        if (outcome instanceof Outcome.KeyspaceReply) {
            lastExecuted = Math.max(lastExecuted, pending.number);
        }
        if (outcome instanceof Outcome.KeyspaceReply it && !needsLocalApply) {
            return () -> pending.reply.complete(it.reply());
        }
        if (outcome instanceof Outcome.KeyspaceReply || outcome instanceof Outcome.AlreadyAnswered) {
            return () -> awaitLocalReply(pending);
        }
        if (outcome instanceof Outcome.FeatureLevelTooLow && !pending.mayHaveHadEffect) {
            return () -> pending.reply.complete(PortEndpoint.beingUpgraded(path.protocolPort()));
        }
        Retries.Attempts attempts = Objects.requireNonNull(pending.attempts);
        attempts.sawProgress(appliedNanos);
        boolean isRepeated = failure == null ? attempts.continueAfterWrongOrder() : attempts.continueAfter(failure);
        pending.mayHaveHadEffect |= attempts.mayHaveHadEffect();
        if (isRepeated) {
            waiting.add(pending);
            return () -> {};
        }
        return giveUp(pending, failure);
    }

    /** Called with the lock held. */
    private Runnable giveUp(Pending pending, @Nullable Throwable cause) {
        if (!pending.mayHaveHadEffect) {
            return () -> pending.reply.complete(path.protocolPort()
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
        pending.cancelWait = path.after(Retries.PERSISTENCE, () -> {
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
        Destination to;
        lock.lock();
        try {
            if (isSending || isPaused || waiting.isEmpty()) {
                return false;
            }
            to = path.destination();
            if (calls > 0 && !canFollow(to)) {
                return false;
            }
            isSending = true;
            destination = to;
            takeBatch(batch, refusals);
            batch.forEach(pending -> commands.add(attempt(pending, calls > 0 || !commands.isEmpty())));
            if (!batch.isEmpty()) {
                calls++;
                boolean canOverlap = to == Destination.HERE || (path.overlapsCalls() && isSmall(batch));
                lastOfPipeline = canOverlap ? batch.getLast() : null;
            }
        } finally {
            lock.unlock();
        }
        refusals.forEach(Runnable::run);
        if (!batch.isEmpty()) {
            var unused = path.attempt(to, commands, batch.getLast().properties)
                    .whenComplete((outcomes, failure) -> ended(batch, outcomes, failure));
        }
        return true;
    }

    /** {@return whether the waiting commands can be sent behind the calls under way} */
    private boolean canFollow(Destination to) {
        Pending next = waiting.element();
        return lastOfPipeline != null
                && to == destination
                && next.number == lastOfPipeline.number + 1
                && next.isRenewal() == lastOfPipeline.isRenewal()
                && (to == Destination.HERE || (calls < MAX_CALLS && isSmall(waiting)));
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

    /** At the leader, each command is a call of its own, so that its reply waits for no other. */
    private void takeBatch(List<Pending> batch, List<Runnable> refusals) {
        int bytes = 0;
        while (!waiting.isEmpty()) {
            Pending next = waiting.element();
            bytes += next.bytes();
            if (!batch.isEmpty()
                    && (destination == Destination.HERE
                            || bytes > MAX_BATCH_BYTES
                            || next.properties.authorization()
                                    != batch.getLast().properties.authorization()
                            || next.isRenewal() != batch.getLast().isRenewal()
                            || next.number != batch.getLast().number + 1)) {
                return;
            }
            waiting.remove();
            next.mayHaveHadEffect |= isBroken;
            // Leadership was lost and won again between two commands, and only the later one was executed.
            boolean isOvertaken = next.number < lastExecuted && !next.mayHaveHadEffect;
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
            startsPause = isPaused && calls == 0;
        } finally {
            lock.unlock();
        }
        replies.forEach(Runnable::run);
        if (startsPause) {
            path.retries().later(this::endPause);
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
}
