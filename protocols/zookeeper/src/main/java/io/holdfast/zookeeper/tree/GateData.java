package io.holdfast.zookeeper.tree;

import io.holdfast.core.keyspace.KeyspaceQueues;
import io.holdfast.core.keyspace.KeyspaceQueues.Participant;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.port.GateValues;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Shows the leader of a lock in its first gate, where recipes look for the address of the leader.
 *
 * <p>Some recipes recognize their own node by its data. A gate therefore shows only a pseudonym if the value of the
 * leader is also the data of a contender.
 */
record GateData(ZnodeTree tree, TreeUpdate update, KeyspaceQueues queues) {
    /** {@return the data of a gate that shows no value} */
    static String pseudonym(Participant other) {
        return Bytes.encodeUtf8(GateValues.pseudonym(other));
    }

    /**
     * Brings the first gate of a lock up to date, if there is one.
     *
     * @param refused the data of a plain ephemeral node that could not be created; null if there is none
     */
    void showLeader(LockName lock, @Nullable String refused) {
        Znode gate = update.hasLevel(ReplayLevels.LEADER_VALUES) ? tree.firstGate(lock) : null;
        Participant leader = gate == null ? null : queues.leader(lock).orElse(null);
        if (gate == null || leader == null) {
            return;
        }
        String value = Bytes.encodeUtf8(GateValues.of(leader, update.freeBytes()));
        boolean isAmbiguous =
                leader.keyspace().equals(TreeKeyspace.ID) || value.equals(refused) || tree.mayWaitWith(lock, value);
        String data = isAmbiguous ? pseudonym(leader) : value;
        if (data.equals(gate.content().data())) {
            return;
        }
        if (update.hasCreated(gate)) {
            replaceSilently(gate, data);
        } else if (!gate.isPlainGate()) {
            update.setDataForStore(gate, data);
        } else {
            // In ZooKeeper a new leader has a new node, and many contenders react only to a deletion.
            update.remove(gate);
            var unused = update.add(gate.path(), Znode.Kind.GATE, 0, data, null, "");
        }
    }

    /** Replaces the data of all gates, because those of earlier feature levels can contain the id of an owner. */
    void hideOwners() {
        Set<LockName> locks = new TreeSet<>();
        for (Znode gate : tree.gates()) {
            Znode.Claim claim = gate.claim();
            Optional<LockName> lock = claim != null ? Optional.of(claim.lock()) : LockNodeNames.lockAt(gate.path());
            lock.flatMap(queues::leader).ifPresent(leader -> replaceSilently(gate, pseudonym(leader)));
            lock.ifPresent(locks::add);
        }
        locks.forEach(lock -> showLeader(lock, null));
    }

    private void replaceSilently(Znode gate, String data) {
        Znode.Content old = gate.content();
        update.put(gate.with(new Znode.Content(data, old.version(), old.zxid(), old.time())));
    }
}
