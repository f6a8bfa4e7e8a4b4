package io.holdfast.server.ports.mixed;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Applied;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.Position;
import io.holdfast.server.ports.NodeKeyspaces;
import io.holdfast.support.port.KeyspaceTable;
import java.util.List;

/** A lock table with the keyspaces of all ports, and a second one that restarts and must compute the same. */
final class SharedTable extends KeyspaceTable {

    /** The lease of every client, in seconds. */
    static final int TTL = 10;

    private LockTable restarted;
    private long index;

    SharedTable() {
        this(FeatureLevel.NEWEST);
    }

    SharedTable(int featureLevel) {
        super(featureLevel, NodeKeyspaces.ALL);
        restarted = new KeyspaceTable(featureLevel, NodeKeyspaces.ALL).table;
        index = table.appliedIndex();
    }

    private Applied apply(List<Command> entry) {
        Position position = new Position(++index, nowNanos, 1);
        Applied applied = table.apply(position, entry);
        if (!restarted.apply(position, entry).equals(applied)) {
            throw new AssertionError("after a restart, " + entry + " does not give " + applied);
        }
        return applied;
    }

    Outcome run(Command command) {
        return apply(List.of(command)).outcomes().getFirst();
    }

    /** {@return the reply of a keyspace} */
    Bytes run(String keyspace, Bytes command) {
        return ((Outcome.KeyspaceReply) run(new Command.OnKeyspace(keyspace, command))).reply();
    }

    void pass(long nanos) {
        nowNanos += nanos;
        apply(List.of());
    }

    /** Continues from a snapshot, at an index that is this much higher, as after a restore from a backup. */
    void restore(long skippedEntries) {
        assertThat(restarted.digest()).isEqualTo(table.digest());
        index += skippedEntries;
        restarted = LockTable.restore(
                Limits.DEFAULT, restarted.takeChanges().store().at(index), restarted.images(), NodeKeyspaces.ALL);
        assertThat(restarted.bytes()).isEqualTo(table.bytes());
    }

    boolean isFree(String lock) {
        return table.lock(new LockName(lock), 0).isEmpty();
    }
}
