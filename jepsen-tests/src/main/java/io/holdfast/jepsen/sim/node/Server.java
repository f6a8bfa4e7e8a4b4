package io.holdfast.jepsen.sim.node;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Applied;
import io.holdfast.core.command.Command;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.Position;
import io.holdfast.jepsen.sim.check.RenewalCheck;
import io.holdfast.jepsen.sim.check.ReplicaCheck;
import io.holdfast.jepsen.sim.raft.LogEntry;
import io.holdfast.jepsen.sim.raft.Machine;
import io.holdfast.jepsen.sim.raft.RaftPeer;
import io.holdfast.jepsen.sim.raft.Snapshot;
import io.holdfast.jepsen.sim.world.SeededRandom;
import io.holdfast.jepsen.sim.world.SimulatedHost;
import io.holdfast.server.overload.Classification;
import io.holdfast.server.overload.Reservation;
import io.holdfast.server.proposer.EntryLog;
import io.holdfast.server.proposer.Proposer;
import io.holdfast.server.proposer.Replica;
import io.holdfast.server.proposer.ReplicatedStore.Answer;
import io.holdfast.statemachine.codec.Entry;
import io.holdfast.statemachine.codec.EntryCodec;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The server process of a node: the real proposer and lock table. This class connects them to the simulated log in the
 * same order as the product connects them to Ratis.
 */
final class Server implements Machine, EntryLog, Replica {
    /** The time in which a thread notices a change by another thread. */
    private static final long THREAD_NANOS = 20_000;

    private static final long NANOS_PER_MILLI = 1_000_000;

    private static final long RAISE_INTERVAL_NANOS = 250_000_000;

    private final int id;
    private final NodeSettings settings;
    private final SimulatedHost host;
    private final SeededRandom random;
    private final ReplicaCheck checks;
    private final RenewalCheck renewals;
    private final Proposer proposer;

    /** The entries that are not committed yet, by index. */
    private final Map<Long, CompletableFuture<Fate>> undecided = new HashMap<>();

    private @Nullable RaftPeer raft;
    private TableSnapshot saved;
    private LockTable table;
    private long appliedIndex;
    private boolean isApplying;

    /** When the last entry was applied, in true time. */
    private long freeSince;

    /** Since when the oldest undecided entry has been the oldest, by the clock of the host. */
    private long oldestSince;

    private Runnable cancelNextStep = () -> {};

    Server(
            int id,
            NodeSettings settings,
            SimulatedHost host,
            SeededRandom random,
            ReplicaCheck checks,
            TableSnapshot saved) {
        this.id = id;
        this.settings = settings;
        this.host = host;
        this.random = random;
        this.checks = checks;
        this.renewals = checks.newRenewalCheck(settings.proposer().maxEntryCommands());
        this.saved = saved;
        this.table = restored(saved);
        this.appliedIndex = saved.index();
        this.proposer = new Proposer(
                settings.proposer(),
                this,
                this,
                host::nanoTime,
                () -> host.nanoTime() / NANOS_PER_MILLI,
                random.any(),
                Runnable::run,
                this::runLater);
        proposer.start(this::wake);
    }

    private LockTable restored(TableSnapshot from) {
        if (from.index() == 0) {
            return new LockTable(settings.limits());
        }
        LockTable restored = from.restore(settings.limits());
        checks.restored(id, from.digest(), restored);
        return restored;
    }

    void setRaft(RaftPeer peer) {
        raft = peer;
    }

    private RaftPeer raft() {
        return Objects.requireNonNull(raft);
    }

    Proposer proposer() {
        return proposer;
    }

    /** Classifies a request, as a port does, and passes it to the proposer. */
    <T> CompletionStage<Answer<T>> execute(int client, ClientRequest<T> request) {
        Runnable onEnd = request.renewal().map(renewals::arrives).orElse(() -> {});
        Classification classification =
                new Classification("c" + client, request.renewal().isPresent(), Reservation.NONE);
        CompletionStage<Answer<T>> answer = request.at(proposer, classification);
        var unused = answer.whenComplete((any, failure) -> onEnd.run());
        return answer;
    }

    private Runnable runLater(Duration delay, Runnable action) {
        return host.after(delay.toNanos(), action);
    }

    // ---- the proposer's thread

    /** The proposer may have something to do. */
    private void wake() {
        stepAfter(random.between(0, THREAD_NANOS));
    }

    private void stepAfter(long nanos) {
        cancelNextStep.run();
        cancelNextStep = host.after(nanos, this::step);
    }

    private void step() {
        long wait = proposer.step();
        while (wait == 0) {
            wait = proposer.step();
        }
        if (wait < Long.MAX_VALUE) {
            stepAfter(wait);
        }
    }

    // ---- the log

    @Override
    public CompletableFuture<Fate> append(Entry entry) {
        renewals.creates(entry.commands());
        if (undecided.isEmpty()) {
            oldestSince = host.nanoTime();
            long freeNanos = host.trueNow() - Math.max(freeSince, host.resumedAt());
            table.nextDeadlineNanos().ifPresent(due -> checks.creates(id, entry.leaseTimeNanos() - due, freeNanos));
        } else if (raft().leader() == id) {
            checks.createsFurther(
                    id,
                    host.nanoTime()
                            - oldestSince
                            - settings.proposer().watchdog().toNanos());
        }
        long index = raft().append(EntryCodec.encode(entry));
        if (index == 0) {
            return CompletableFuture.completedFuture(Fate.REFUSED);
        }
        CompletableFuture<Fate> fate = new CompletableFuture<>();
        undecided.put(index, fate);
        return fate;
    }

    @Override
    public CompletableFuture<Boolean> confirmLeadership() {
        if (raft().leader() != id) {
            return CompletableFuture.completedFuture(false);
        }
        CompletableFuture<Boolean> isLeader = new CompletableFuture<>();
        raft().confirmLeadership(() -> isLeader.complete(true));
        return isLeader;
    }

    @Override
    public long roundTripNanos() {
        return raft().roundTripNanos();
    }

    @Override
    public void committed() {
        if (!isApplying) {
            isApplying = true;
            host.after(random.about(settings.applyNanos()), this::apply);
        }
    }

    private void apply() {
        isApplying = false;
        freeSince = host.trueNow();
        while (appliedIndex < raft().commitIndex()) {
            apply(raft().entry(appliedIndex + 1));
        }
    }

    private void apply(LogEntry logged) {
        appliedIndex = logged.index();
        if (logged.isConfiguration()) {
            if (raft().leads(logged.term())) {
                lead(logged.term());
            }
        } else {
            Entry entry = checks.decoded(logged);
            Applied applied = table.apply(position(logged, entry), entry.commands());
            checks.applied(id, logged, entry, applied, table);
            proposer.onApplied(entry, applied, table);
            CompletableFuture<Fate> fate = undecided.remove(logged.index());
            if (fate != null) {
                oldestSince = host.nanoTime();
                fate.complete(Fate.COMMITTED);
            }
        }
        if (appliedIndex - saved.index() >= settings.snapshotEvery()) {
            takeSnapshot(logged.term());
        }
    }

    private Position position(LogEntry logged, Entry entry) {
        return new Position(logged.index(), entry.leaseTimeNanos(), entry.wallTimeMillis());
    }

    private void takeSnapshot(long term) {
        saved = saved.next(appliedIndex, term, table.takeChanges(), table.digest());
        raft().compact(saved);
    }

    @Override
    public void install(Snapshot snapshot) {
        saved = (TableSnapshot) snapshot;
        table = restored(saved);
        appliedIndex = saved.index();
    }

    // ---- leadership

    @Override
    public void elected(long term) {
        checks.elected(id, term);
    }

    private void lead(long term) {
        proposer.onLeaderReady(term, table);
        raiseFeatureLevel(term);
    }

    /** Raises the feature level at once, because all nodes have this version. */
    private void raiseFeatureLevel(long term) {
        if (raft().leads(term) && table.featureLevel() < FeatureLevel.NEWEST) {
            var unused = proposer.submit(new Command.RaiseFeatureLevel(FeatureLevel.NEWEST));
            host.after(RAISE_INTERVAL_NANOS, () -> raiseFeatureLevel(term));
        }
    }

    @Override
    public void deposed() {
        checks.deposed(id);
        // Raft reports it on another thread, so the proposer may append some more entries before.
        host.after(random.between(0, THREAD_NANOS), () -> {
            List<CompletableFuture<Fate>> lost = List.copyOf(undecided.values());
            undecided.clear();
            lost.forEach(fate -> fate.complete(Fate.UNKNOWN));
            proposer.onNotLeader();
        });
    }

    // ---- stale reads

    @Override
    public <T> T read(Function<LockTable, T> query) {
        return query.apply(table);
    }

    @Override
    public OptionalLong ageMillis() {
        return OptionalLong.empty();
    }
}
