package io.holdfast.support.port;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Applied;
import io.holdfast.core.command.Command;
import io.holdfast.core.keyspace.KeyspaceType;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.Position;
import io.holdfast.core.model.RequestId;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.view.HoldView;
import io.holdfast.core.view.LockView;
import java.util.List;
import java.util.Optional;

/** A lock table with keyspaces, without a log. Lease time stands still unless a test moves it. Not thread safe. */
public class KeyspaceTable {
    public static final long SECOND = 1_000_000_000L;

    private static final long HOUR = 3600 * SECOND;

    /** A test can replace it, as a restore does. */
    public LockTable table;

    /** The lease time of the next entry. */
    public long nowNanos;

    /** The wall time of the next entry. */
    public long wallMillis = 1;

    private final List<KeyspaceType> types;
    private long requests;

    /** Creates an empty table, whose first entry raises it to a feature level. */
    public KeyspaceTable(int featureLevel, List<KeyspaceType> types) {
        this.types = types;
        this.table = new LockTable(Limits.DEFAULT, types);
        var unused = table.apply(
                new Position(table.appliedIndex() + 1, 0, 1), List.of(new Command.RaiseFeatureLevel(featureLevel)));
    }

    /** Applies the next log entry. */
    public final Applied applyEntry(List<Command> entry) {
        return table.apply(new Position(table.appliedIndex() + 1, nowNanos, wallMillis), entry);
    }

    /** {@return a new request id, issued now} */
    public final RequestIdentity.Identified request() {
        return new RequestIdentity.Identified(new RequestId(0, ++requests), nowNanos);
    }

    /** {@return the command with which a client of Holdfast takes a lock for an hour, or waits that long} */
    public final Command acquireCommand(String name, String owner, HoldTerms terms) {
        return new Command.Acquire(
                new LeaseOwner.OneShot(owner), new LockName(name), request(), HOUR, HOUR, "", terms, false, "");
    }

    /** {@return the same for an exclusive hold} */
    public final Command acquireCommand(String name, String owner) {
        return acquireCommand(name, owner, HoldTerms.PLAIN);
    }

    /** {@return the command with which a client of Holdfast releases a lock} */
    public final Command releaseCommand(String name, String owner) {
        return new Command.Release(new LeaseOwner.OneShot(owner), new LockName(name), request(), Optional.empty());
    }

    /** {@return the holders of a lock} */
    public final List<HoldView> holders(String name) {
        return table.lock(new LockName(name), 0).map(LockView::holders).orElse(List.of());
    }

    /** {@return a table that is restored from a snapshot of the present one} */
    public final LockTable copy() {
        return LockTable.restore(Limits.DEFAULT, table.takeChanges().store(), table.images(), types);
    }

    /** Continues from a snapshot, which must give the same state. */
    public final void restart() {
        String digest = table.digest();
        long bytes = table.bytes();
        table = copy();
        if (!table.digest().equals(digest) || table.bytes() != bytes) {
            throw new AssertionError("the store has another digest or size after a restart");
        }
    }
}
