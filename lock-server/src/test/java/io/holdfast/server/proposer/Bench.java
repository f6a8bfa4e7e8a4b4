package io.holdfast.server.proposer;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.Position;
import io.holdfast.core.model.RequestId;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.model.RequestedLock;
import io.holdfast.server.overload.Classification;
import io.holdfast.server.overload.Reservation;
import io.holdfast.server.ports.NodeKeyspaces;
import io.holdfast.server.proposer.ReplicatedStore.Answer;
import io.holdfast.statemachine.codec.Entry;
import io.holdfast.support.port.ServedTable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * A test bench with the real proposer and lock table, and with a log, a clock and a timer that the test controls. Not
 * thread safe.
 */
final class Bench implements EntryLog, Replica {
    static final ProposerConfig CONFIG = new ProposerConfig(
            Duration.ofSeconds(1), Duration.ofSeconds(2), Duration.ofSeconds(1), Duration.ofMillis(600), 4, 1_000, 6);

    private record Planned(long atNanos, Runnable action) {}

    final LockTable table;
    final List<Entry> log = new ArrayList<>();
    final List<CompletableFuture<Fate>> fates = new ArrayList<>();
    final List<CompletableFuture<Boolean>> rounds = new ArrayList<>();
    final Proposer proposer;
    private final List<Planned> timers = new ArrayList<>();
    Executor answers = Runnable::run;
    long roundTripNanos;
    long wallTimeMillis = 1_797_638_400_000L;
    private long now = 5_000_000_000L;
    private long lastIndex;
    private long lastRequest;

    Bench() {
        this(CONFIG);
    }

    Bench(ProposerConfig config) {
        this(config, ServedTable.with(NodeKeyspaces.ALL));
    }

    Bench(ProposerConfig config, LockTable table) {
        this.table = table;
        proposer = new Proposer(
                config, this, this, () -> now, () -> wallTimeMillis, 100, task -> answers.execute(task), this::plan);
    }

    /** A bench whose proposer is the leader and whose grace period has ended. */
    static Bench leading() {
        Bench bench = new Bench();
        bench.lead();
        bench.pass(CONFIG.failoverGrace());
        return bench;
    }

    void lead() {
        proposer.onLeaderReady(1, table);
    }

    @Override
    public CompletableFuture<Fate> append(Entry entry) {
        log.add(entry);
        fates.add(new CompletableFuture<>());
        return fates.get(fates.size() - 1);
    }

    @Override
    public CompletableFuture<Boolean> confirmLeadership() {
        rounds.add(new CompletableFuture<>());
        return rounds.getLast();
    }

    @Override
    public long roundTripNanos() {
        return roundTripNanos;
    }

    /** A majority answers the last round of heartbeats; the proposer continues. */
    void confirm() {
        rounds.getLast().complete(true);
        settle();
    }

    @Override
    public <T> T read(Function<LockTable, T> query) {
        return query.apply(table);
    }

    @Override
    public OptionalLong ageMillis() {
        return OptionalLong.empty();
    }

    /** Time passes; timers run, the proposer does what is due. */
    void pass(Duration duration) {
        now += duration.toNanos();
        List<Planned> due = timers.stream().filter(it -> it.atNanos <= now).toList();
        timers.removeAll(due);
        due.forEach(it -> it.action.run());
        settle();
    }

    /** Time passes while the caller works. */
    void work(Duration duration) {
        now += duration.toNanos();
    }

    /** The proposer runs until it has nothing to do. */
    long settle() {
        long wait = proposer.step();
        while (wait == 0) {
            wait = proposer.step();
        }
        return wait;
    }

    /** The last entry is committed and applied; the proposer continues. */
    void commit() {
        commit(log.size() - 1);
    }

    /** Does the same for the entry at a place of {@link #log}. */
    void commit(int place) {
        apply(log.get(place));
        fates.get(place).complete(Fate.COMMITTED);
        settle();
    }

    void apply(Entry entry) {
        lastIndex += 3; // indexes have gaps
        Position position = new Position(lastIndex, entry.leaseTimeNanos(), entry.wallTimeMillis());
        proposer.onApplied(entry, table.apply(position, entry.commands()), table);
    }

    Entry lastEntry() {
        return log.get(log.size() - 1);
    }

    private Runnable plan(Duration delay, Runnable action) {
        Planned planned = new Planned(now + delay.toNanos(), action);
        timers.add(planned);
        return () -> timers.remove(planned);
    }

    int timersPlanned() {
        return timers.size();
    }

    Command.Acquire acquire(String name, String owner, Duration ttl, Duration wait) {
        return new Command.Acquire(
                new LeaseOwner.OneShot(owner), new LockName(name), request(), ttl.toNanos(), wait.toNanos(), "");
    }

    Command.AcquireAll acquireAll(String owner, Duration ttl, Duration wait, String... names) {
        List<RequestedLock> wants = Arrays.stream(names)
                .map(name -> new RequestedLock(new LockName(name), HoldTerms.PLAIN))
                .toList();
        return new Command.AcquireAll(
                new LeaseOwner.OneShot(owner), wants, request(), ttl.toNanos(), wait.toNanos(), "", false, "");
    }

    Command.Release release(String name, String owner) {
        return new Command.Release(new LeaseOwner.OneShot(owner), new LockName(name), request(), Optional.empty());
    }

    Command.RenewHold renew(String name, String owner) {
        return new Command.RenewHold(new LeaseOwner.OneShot(owner), new LockName(name), Optional.empty(), 0);
    }

    private RequestIdentity request() {
        return new RequestIdentity.Identified(new RequestId(7, ++lastRequest), table.clockNanos());
    }

    CompletableFuture<Answer<Outcome>> submit(Command command) {
        return proposer.submit(command, from("test", command instanceof Command.RenewHold))
                .toCompletableFuture();
    }

    CompletableFuture<Answer<Outcome>> ask(Command.Once acquire, Duration block) {
        return proposer.acquire(acquire, block, from("test", false)).toCompletableFuture();
    }

    /** Holds the lock, committed. */
    void hold(String name, String owner, Duration ttl) {
        var held = submit(acquire(name, owner, ttl, Duration.ZERO));
        settle();
        commit();
        if (!(held.join().value() instanceof Outcome.Granted)) {
            throw new AssertionError(held.join());
        }
    }

    /** Submits a command without checking its answer. The table shows the result. */
    void send(Command command) {
        var unused = submit(command);
    }

    static Classification from(String client, boolean isRenewal) {
        return new Classification(client, isRenewal, Reservation.NONE);
    }

    static NoAnswerException failureOf(CompletableFuture<?> future) {
        return (NoAnswerException) future.exceptionNow();
    }
}
