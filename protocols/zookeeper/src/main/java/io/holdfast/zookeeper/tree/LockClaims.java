package io.holdfast.zookeeper.tree;

import io.holdfast.core.keyspace.KeyspaceQueues;
import io.holdfast.core.keyspace.LockChange;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.ReplayLevels;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;

/**
 * Keeps the lock table and the nodes in agreement during one {@link TreeUpdate}.
 *
 * <p>An ephemeral node has a <em>claim</em>: a request in the lock table. The table decides who holds a lock, but
 * ZooKeeper's recipes decide by themselves that the first node does. While clients of other protocols are ahead of a
 * request, its node therefore has a <em>gate</em> before it, which is deleted at the grant.
 *
 * <p>The lock table cannot undo a change, so it is told only in {@link #commit}.
 */
final class LockClaims {
    private static final String LABEL = "ZooKeeper client";

    /** The data by which Curator asks the holder of a revocable lock to release it. */
    static final String REVOKE = "__REVOKE__";

    private final ZnodeTree tree;
    private final TreeUpdate update;
    private final KeyspaceQueues queues;
    private final List<Wanted> wanted = new ArrayList<>();
    private final List<Znode> deleted = new ArrayList<>();
    private final List<Znode.Claim> changed = new ArrayList<>();

    private record Wanted(Znode.Claim claim, HoldMode mode, String principal) {}

    LockClaims(ZnodeTree tree, TreeUpdate update, KeyspaceQueues queues) {
        this.tree = tree;
        this.update = update;
        this.queues = queues;
    }

    /** Notes that a new node requests a lock. */
    void request(Znode.Claim claim, HoldMode mode, String principal) {
        wanted.add(new Wanted(claim, mode, principal));
    }

    /** Notes that a client has changed the data of a node. */
    void dataChanged(Znode node) {
        if (node.claim() != null) {
            changed.add(node.claim());
        }
    }

    /** {@return the number of requests that the lock table does not know yet} */
    int newRequests() {
        return wanted.size();
    }

    /** Like {@link #commit}, after one operation. If a new node gets its lock at once, its czxid is the token. */
    void commitOnly(Znode node) {
        if (wanted.isEmpty()) {
            commit(false);
            return;
        }
        update.keep();
        Wanted it = wanted.getFirst();
        queues.request(it.claim.lock(), it.claim.owner(), it.mode, LABEL, it.principal, new FencingToken(node.czxid()))
                .ifPresent(token -> granted(it.claim.owner(), token.value()));
        shareValues();
    }

    /** Deletes a node that is no gate, and the gate of its request. */
    void delete(Znode node) {
        update.remove(node);
        if (node.claim() != null) {
            deleted.add(node);
            List<Znode> others = tree.claimedBy(node.claim().owner());
            if (others.size() == 1 && others.getFirst().kind() == Znode.Kind.GATE) {
                update.remove(others.getFirst());
            }
        }
    }

    /**
     * Tells the lock table about deleted and created nodes.
     *
     * @param isExpired whether the nodes were deleted because their sessions have expired
     */
    void commit(boolean isExpired) {
        update.keep();
        // The youngest first, so that none of them is granted in between.
        deleted.sort(Comparator.comparingLong(Znode::czxid).reversed());
        for (Znode node : deleted) {
            Znode.Claim claim = Objects.requireNonNull(node.claim());
            List<Znode> others = tree.claimedBy(claim.owner());
            if (others.isEmpty()) {
                queues.withdraw(claim.lock(), claim.owner(), isExpired);
            } else if (others.stream().allMatch(it -> LockNodeNames.isReader(it.path()))) {
                queues.convertToShared(claim.lock(), claim.owner())
                        .ifPresent(token -> granted(claim.owner(), token.value()));
            }
        }
        for (Wanted it : wanted) {
            LeaseOwner.OneShot owner = it.claim.owner();
            if (!tree.claimedBy(owner).isEmpty()) {
                queues.request(it.claim.lock(), owner, it.mode, LABEL, it.principal)
                        .ifPresent(token -> granted(owner, token.value()));
            }
        }
        shareValues();
    }

    /** Publishes the changed data of holders, and lets the gates that are now the first show their leaders. */
    private void shareValues() {
        if (update.hasLevel(ReplayLevels.LEADER_VALUES)) {
            Set<LockName> locks = new TreeSet<>();
            deleted.forEach(node -> changed.add(Objects.requireNonNull(node.claim())));
            for (Znode.Claim claim : changed) {
                queues.publish(claim.lock(), claim.owner());
                locks.add(claim.lock());
            }
            wanted.forEach(it -> locks.add(it.claim.lock()));
            locks.forEach(this::showLeader);
        }
        update.keep();
    }

    private void showLeader(LockName lock) {
        new GateData(tree, update, queues).showLeader(lock, null);
    }

    /** Shows a change of the lock table in the tree. */
    void follow(LockChange change) {
        switch (change) {
            case LockChange.Granted it -> {
                granted(it.owner(), it.token().value());
                // The grant can have read the data in the middle of a multi that has then failed.
                queues.publish(it.name(), it.owner());
                showLeader(it.name());
            }
            case LockChange.Revoking it ->
                tree.claimedBy(it.owner()).forEach(node -> update.setDataForStore(node, REVOKE));
            case LockChange.Revoked it -> tree.claimedBy(it.owner()).forEach(update::remove);
            case LockChange.Freed it -> {
                Znode node = tree.get(LockNodeNames.pathOf(it.name()));
                if (node != null && node.isPlainGate()) {
                    update.remove(node);
                }
            }
            case LockChange.UsedByOther it -> {} // it is behind all nodes
            case LockChange.LeaderChanged it -> showLeader(it.name());
        }
    }

    private static boolean isAtPathOfLock(Znode node) {
        return node.claim() != null
                && node.path().equals(LockNodeNames.pathOf(node.claim().lock()));
    }

    private void granted(LeaseOwner.OneShot owner, long token) {
        for (Znode node : tree.claimedBy(owner)) {
            if (node.kind() == Znode.Kind.GATE) {
                update.remove(node);
            } else {
                update.put(node.withToken(token));
                if (update.hasLevel(ReplayLevels.ORDERED_ZXIDS) && !isAtPathOfLock(node)) {
                    update.raiseSiblings(node, token);
                }
            }
        }
    }
}
