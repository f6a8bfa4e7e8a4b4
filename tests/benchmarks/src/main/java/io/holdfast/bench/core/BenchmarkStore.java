package io.holdfast.bench.core;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Applied;
import io.holdfast.core.command.Command;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.Position;
import io.holdfast.core.model.RequestId;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.model.SessionId;
import java.util.List;
import java.util.Optional;

/** A lock table with many leases, and the log that feeds it. For one thread. */
final class BenchmarkStore {
    /** Longer than any measurement moves lease time. */
    static final long TTL_NANOS = Bounds.MAX_TTL_BELOW_LEVEL_9_NANOS;

    static final long WALL_TIME_MILLIS = 1_797_638_400_000L;

    final LockTable table;
    private long index;
    private long leaseTime;
    private long requests;

    /** Fills it: session i holds lock i. */
    BenchmarkStore(int leases) {
        this(new LockTable(Limits.DEFAULT), leases);
    }

    BenchmarkStore(LockTable table, int leases) {
        this.table = table;
        for (int i = 0; i < leases; i++) {
            apply(List.of(new Command.OpenSession(session(i), leaseTime, TTL_NANOS, "")));
            apply(List.of(acquire(new LeaseOwner.OfSession(session(i)), lock(i), TTL_NANOS)));
        }
    }

    static SessionId session(int i) {
        return new SessionId(i, 1);
    }

    static LockName lock(int i) {
        return new LockName("held/" + i);
    }

    /** An entry of the log, a millisecond after the last one. */
    Applied apply(List<Command> commands) {
        return table.apply(new Position(++index, leaseTime, WALL_TIME_MILLIS + index), commands);
    }

    /** An entry that comes later by so much lease time. */
    Applied applyAfter(long nanos, List<Command> commands) {
        leaseTime += nanos;
        return apply(commands);
    }

    /** A try; for a session its own TTL counts. */
    Command acquire(LeaseOwner owner, LockName name, long ttlNanos) {
        return new Command.Acquire(owner, name, request(), ttlNanos, 0, "");
    }

    Command release(LeaseOwner owner, LockName name) {
        return new Command.Release(owner, name, request(), Optional.empty());
    }

    RequestIdentity request() {
        return new RequestIdentity.Identified(new RequestId(7, ++requests), leaseTime);
    }
}
