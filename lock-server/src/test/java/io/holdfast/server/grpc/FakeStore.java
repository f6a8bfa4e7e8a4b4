package io.holdfast.server.grpc;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.Position;
import io.holdfast.server.overload.Classification;
import io.holdfast.server.ports.NodeKeyspaces;
import io.holdfast.server.proposer.ReplicatedStore;
import io.holdfast.support.port.ServedTable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A store that records its requests. It answers as the test defines, or else from its own lock table. Thread safe. */
public final class FakeStore implements ReplicatedStore {
    final List<Command> commands = new ArrayList<>();
    private final List<Classification> classifications = new ArrayList<>();
    final List<Duration> blocks = new ArrayList<>();
    volatile Runnable beforeStaleRead = () -> {};
    /** Runs before a read gets the failure of {@link #failNext}. */
    public volatile Runnable beforeFailure = () -> {};

    private final LockTable table = ServedTable.with(NodeKeyspaces.ALL);
    private @Nullable Outcome nextOutcome;
    private @Nullable RuntimeException nextFailure;
    private @Nullable CompletableFuture<Answer<Outcome>> nextAnswer;
    private CompletableFuture<?> signal = CompletableFuture.completedFuture(true);
    private long leaseTimeNanos;
    private long wallTimeMillis;
    private OptionalLong ageMillis = OptionalLong.empty();

    public synchronized void answerNext(Outcome outcome) {
        nextOutcome = outcome;
    }

    public synchronized void failNext(RuntimeException failure) {
        nextFailure = failure;
    }

    /** Leaves the next request unanswered. */
    public synchronized CompletableFuture<Answer<Outcome>> answerNextLater() {
        CompletableFuture<Answer<Outcome>> answer = new CompletableFuture<>();
        nextAnswer = answer;
        return answer;
    }

    /** Executes all further commands at once, but answers them only after a signal. */
    public synchronized void answerAfter(CompletableFuture<?> signal) {
        this.signal = signal;
    }

    public synchronized void passTo(long nanos) {
        leaseTimeNanos = nanos;
        apply(List.of());
    }

    /** The wall clock shows this time from now on. */
    synchronized void passToWallTime(long millis) {
        wallTimeMillis = millis;
        apply(List.of());
    }

    synchronized Command last() {
        return commands.get(commands.size() - 1);
    }

    public synchronized int commandCount() {
        return commands.size();
    }

    public synchronized Classification lastClassification() {
        return classifications.getLast();
    }

    synchronized Duration lastBlock() {
        return blocks.get(blocks.size() - 1);
    }

    @Override
    public CompletionStage<Answer<Outcome>> submit(Command command, Classification classification) {
        return ask(command, Duration.ZERO, classification);
    }

    @Override
    public CompletionStage<Answer<Outcome>> acquire(Command acquire, Duration block, Classification classification) {
        return ask(acquire, block, classification);
    }

    private synchronized CompletionStage<Answer<Outcome>> ask(
            Command command, Duration block, Classification classification) {
        classifications.add(classification);
        commands.add(command);
        blocks.add(block);
        if (nextFailure != null) {
            RuntimeException failure = nextFailure;
            nextFailure = null;
            return CompletableFuture.failedFuture(failure);
        }
        if (nextAnswer != null) {
            CompletableFuture<Answer<Outcome>> answer = nextAnswer;
            nextAnswer = null;
            return answer;
        }
        Outcome outcome = nextOutcome;
        nextOutcome = null;
        if (outcome == null) {
            outcome = apply(List.of(command)).get(0);
        }
        Answer<Outcome> answer = new Answer<>(outcome, table.appliedIndex(), table.clockNanos());
        return signal.thenApply(unused -> answer);
    }

    private List<Outcome> apply(List<Command> entry) {
        return table.apply(new Position(table.appliedIndex() + 1, leaseTimeNanos, wallTimeMillis), entry)
                .outcomes();
    }

    @Override
    public synchronized <T> CompletionStage<Answer<T>> read(
            Function<LockTable, T> query, Classification classification) {
        if (nextFailure != null) {
            beforeFailure.run();
            RuntimeException failure = nextFailure;
            nextFailure = null;
            return CompletableFuture.failedFuture(failure);
        }
        return CompletableFuture.completedFuture(readStale(query));
    }

    @Override
    public synchronized <T> Answer<T> readStale(Function<LockTable, T> query) {
        return new Answer<>(query.apply(table), table.appliedIndex(), table.clockNanos());
    }

    public synchronized void wasCurrent(OptionalLong millisAgo) {
        ageMillis = millisAgo;
    }

    @Override
    public OptionalLong staleMillis() {
        beforeStaleRead.run();
        synchronized (this) {
            return ageMillis;
        }
    }
}
