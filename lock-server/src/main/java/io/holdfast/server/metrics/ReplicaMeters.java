package io.holdfast.server.metrics;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Applied;
import io.holdfast.core.command.Event;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.EndReason;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.ToDoubleFunction;

/** Metrics of the log entries that this node applies. One thread writes them, any thread can read them. */
public final class ReplicaMeters {
    private final Counter entries;
    private final Counter commands;
    private final Counter grants;
    private final Counter queued;
    private final Counter sessionsOpened;
    private final Counter overQuota;
    private final Counter deadlocks;
    private final Counter periodsEnded;
    private final Map<EndReason, Counter> holdsEnded = new EnumMap<>(EndReason.class);
    private final Map<EndReason, Counter> waitsEnded = new EnumMap<>(EndReason.class);
    private final Map<EndReason, Counter> sessionsEnded = new EnumMap<>(EndReason.class);

    /** Values of the lock table after the last entry. */
    private record TableState(long appliedIndex, long leaseTimeNanos, int leases, int locks, int waiters) {}

    private volatile TableState tableState = new TableState(0, 0, 0, 0, 0);

    ReplicaMeters(MeterRegistry registry) {
        entries = counter(registry, "holdfast.entries", "Log entries applied, ticks included");
        commands = counter(registry, "holdfast.commands", "Commands applied");
        grants = counter(registry, "holdfast.grants", "Locks granted");
        queued = counter(registry, "holdfast.waits", "Acquires that had to queue");
        sessionsOpened = counter(registry, "holdfast.sessions.opened", "Sessions opened");
        overQuota = counter(
                registry, "holdfast.quota.reached", "Requests that were refused because of a limit of the cluster");
        deadlocks = counter(
                registry, "holdfast.deadlocks", "Acquires that were refused because they would have caused a deadlock");
        for (EndReason how : EndReason.values()) {
            holdsEnded.put(how, counter(registry, "holdfast.holds.ended", "Holds that ended", how));
            waitsEnded.put(how, counter(registry, "holdfast.waits.ended", "Waiters that left without the lock", how));
            sessionsEnded.put(how, counter(registry, "holdfast.sessions.ended", "Sessions that ended", how));
        }
        periodsEnded = Counter.builder("holdfast.holds.ended")
                .description("Holds that ended")
                .tag("how", "period_ended")
                .register(registry);
        gauge(registry, "holdfast.applied.index", "Log index of the last entry applied", TableState::appliedIndex);
        gauge(registry, "holdfast.leases", "Live sessions, and holds and waits of one-shot owners", TableState::leases);
        gauge(registry, "holdfast.locks", "Locks with a holder, a waiter or a lock-delay", TableState::locks);
        gauge(registry, "holdfast.waiters", "Requests that wait for a lock", TableState::waiters);
        gauge(
                registry,
                "holdfast.lease.time.seconds",
                "Lease time; it stands still while there is no leader, and while there are no leases",
                it -> it.leaseTimeNanos() / (double) TimeUnit.SECONDS.toNanos(1));
    }

    /**
     * Counts an entry.
     *
     * @param applied its effects
     * @param table the state after it; this object keeps no reference to it
     */
    public void count(Applied applied, LockTable table) {
        entries.increment();
        commands.increment(applied.outcomes().size());
        for (Outcome outcome : applied.outcomes()) {
            if (outcome instanceof Outcome.LimitReached
                    || (outcome instanceof Outcome.KeyspaceReply it && it.isOverLimit())) {
                overQuota.increment();
            } else if (outcome instanceof Outcome.Deadlock) {
                deadlocks.increment();
            }
        }
        applied.events().forEach(this::count);
        update(table);
    }

    /** Takes the values of a lock table, also after the node has loaded a snapshot. */
    public void update(LockTable table) {
        tableState = new TableState(
                table.appliedIndex(), table.clockNanos(), table.leaseCount(), table.lockCount(), table.waiterCount());
    }

    private void count(Event event) {
        switch (event) {
            case Event.Acquired acquired -> grants.increment();
            case Event.Converted converted -> grants.increment();
            case Event.HandedOff passedOn -> grants.increment();
            case Event.Revoking revoking -> {}
            case Event.PermitsReleased released -> {}
            case Event.ValueChanged changed -> {}
            case Event.HoldEnded ended
            when ended.how() == EndReason.EXPIRED && ended.name().isPeriodMarker() -> periodsEnded.increment();
            case Event.HoldEnded ended -> increment(holdsEnded, ended.how());
            case Event.Queued waits -> queued.increment();
            case Event.LeftQueue left -> increment(waitsEnded, left.how());
            case Event.SessionOpened opened -> sessionsOpened.increment();
            case Event.SessionEnded ended -> increment(sessionsEnded, ended.how());
        }
    }

    private static void increment(Map<EndReason, Counter> counters, EndReason how) {
        Objects.requireNonNull(counters.get(how)).increment();
    }

    private void gauge(MeterRegistry registry, String name, String description, ToDoubleFunction<TableState> value) {
        Gauge.builder(name, this, it -> value.applyAsDouble(it.tableState))
                .description(description)
                .register(registry);
    }

    private static Counter counter(MeterRegistry registry, String name, String description) {
        return Counter.builder(name).description(description).register(registry);
    }

    private static Counter counter(MeterRegistry registry, String name, String description, EndReason how) {
        return Counter.builder(name)
                .description(description)
                .tag("how", how.name().toLowerCase(Locale.ROOT))
                .register(registry);
    }
}
