package io.holdfast.zookeeper.tree;

import static io.holdfast.zookeeper.tree.KeeperFailure.require;

import io.holdfast.core.keyspace.Budget;
import io.holdfast.core.keyspace.KeyspaceLocks;
import io.holdfast.core.keyspace.KeyspaceQueues;
import io.holdfast.core.keyspace.OverBudgetException;
import io.holdfast.core.keyspace.StoreShare;
import io.holdfast.core.keyspace.StoreShare.Use;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.zookeeper.protocol.JuteWriter;
import io.holdfast.zookeeper.protocol.KeeperError;
import io.holdfast.zookeeper.protocol.KeeperRequest;
import io.holdfast.zookeeper.protocol.OpCode;
import io.holdfast.zookeeper.protocol.ZnodePaths;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Executes one request that changes the tree. It has all its effects or none. */
final class TreeWrites {
    /** The most ephemeral nodes of a session. This and the next limit bound the work at its end (invariant I8). */
    static final int MAX_EPHEMERALS = 10_000;

    /** The most bytes in the paths of a session's ephemeral nodes. */
    static final int MAX_EPHEMERAL_PATH_BYTES = 2 << 20;

    /** The work of creating, changing or deleting a node. */
    static final int WORK_PER_NODE = 100;

    /** The work of looking at one waiter or holder of a lock. */
    private static final int WORK_PER_PARTICIPANT = 20;

    /** The most nodes of one request in the lock table: a writer's, and those with which it also reads. */
    private static final int MAX_NODES_PER_CLAIM = 8;

    /** What a request needs in the lock table, apart from its name. */
    private static final int REQUEST_BYTES = 500;

    // The flags of a create.
    private static final int EPHEMERAL = 1;
    private static final int SEQUENTIAL = 2;
    private static final int CONTAINER = 4;
    private static final int LAST_WITH_TTL = 6;

    private final ZnodeTree tree;
    private final TreeSessions sessions;
    private final KeyspaceLocks locks;
    private final TreeUpdate update;
    private final LockClaims claims;
    private final TreeSession session;
    private final PathAccess access;
    private final Budget budget;
    private final long bytesBefore;
    private final long freeBytes;
    private final StoreShare share;
    private boolean isMulti;
    private int failure = KeeperError.OK;

    /** The plain ephemeral node whose lock was in use, so that the multi has failed. */
    private KeeperRequest.@Nullable Create blocked;

    TreeWrites(
            ZnodeTree tree,
            TreeSessions sessions,
            KeyspaceLocks locks,
            TreeUpdate update,
            TreeSession session,
            PathAccess access,
            Budget budget) {
        this.tree = tree;
        this.sessions = sessions;
        this.locks = locks;
        this.update = update;
        this.claims = new LockClaims(tree, update, locks.queues());
        this.session = session;
        this.access = access;
        this.budget = budget;
        this.bytesBefore = tree.bytes();
        this.freeBytes = locks.freeBytes();
        this.share = locks.share(Bytes.decodeUtf8(access.principal()));
    }

    /** {@return the body of the reply} Throws {@link KeeperFailure}, and the caller then undoes the update. */
    String single(KeeperRequest.Write write) {
        Znode node = execute(write);
        claims.commitOnly(node);
        return writeResult(write, node, new JuteWriter()).toString();
    }

    /** {@return the body of the reply, which has the result or the error of each part} */
    String multi(List<KeeperRequest.Write> parts) {
        isMulti = true;
        List<Znode> nodes = new ArrayList<>();
        try {
            parts.forEach(part -> nodes.add(execute(part)));
        } catch (KeeperFailure e) {
            failure = e.error();
        } catch (OverBudgetException e) {
            failure = KeeperError.SYSTEM_ERROR;
        }
        JuteWriter out = new JuteWriter();
        if (failure == KeeperError.OK) {
            // Only now, because the lock table cannot undo a request if a later part fails.
            claims.commit(false);
            for (int i = 0; i < parts.size(); i++) {
                out.addInt(resultType(parts.get(i))).addBoolean(false).addInt(KeeperError.OK);
                writeResult(parts.get(i), nodes.get(i), out);
            }
        } else {
            update.rollBack();
            if (blocked != null && update.hasLevel(ReplayLevels.GATES_AFTER_MULTI)) {
                leaveGateAfterMulti(blocked);
            }
            if (failure == KeeperError.NODE_EXISTS && update.hasLevel(ReplayLevels.LEADER_VALUES)) {
                parts.forEach(this::keepGateApartFromPart);
            }
            // As in ZooKeeper, the parts before the failed one report no error, although they were undone.
            for (int i = 0; i < parts.size(); i++) {
                int error = i < nodes.size()
                        ? KeeperError.OK
                        : i == nodes.size() ? failure : KeeperError.RUNTIME_INCONSISTENCY;
                out.addInt(OpCode.ERROR).addBoolean(false).addInt(error).addInt(error);
            }
        }
        return out.addInt(OpCode.ERROR).addBoolean(true).addInt(-1).toString();
    }

    /** The undo can have removed the parent, or restored a node at the path. */
    private void leaveGateAfterMulti(KeeperRequest.Create request) {
        Znode parent = tree.get(ZnodePaths.parentOf(request.path()));
        LockName lock = LockNodeNames.lockAt(request.path()).orElseThrow();
        if (parent != null && parent.canHaveChildren() && tree.get(request.path()) == null) {
            foreign(lock).ifPresent(ahead -> leaveGate(request, lock, ahead));
        }
    }

    /** {@return the error of the part of the multi that has failed; 0 if none has} */
    int failureOfMulti() {
        return failure;
    }

    private static int resultType(KeeperRequest.Write write) {
        return switch (write) {
            case KeeperRequest.Create it -> it.opCode() == OpCode.CREATE ? OpCode.CREATE : OpCode.CREATE2;
            case KeeperRequest.Delete it -> OpCode.DELETE;
            case KeeperRequest.SetData it -> OpCode.SET_DATA;
            case KeeperRequest.Check it -> OpCode.CHECK;
        };
    }

    private JuteWriter writeResult(KeeperRequest.Write write, Znode node, JuteWriter out) {
        return switch (resultType(write)) {
            case OpCode.CREATE -> out.addString(node.path());
            case OpCode.CREATE2 -> withGrant(node).writeStat(out.addString(node.path()));
            case OpCode.SET_DATA -> withGrant(node).writeStat(out);
            default -> out;
        };
    }

    /** Adds the token, which a new node gets only after all parts of the request were executed. */
    private Znode withGrant(Znode node) {
        Znode now = node.claim() == null ? null : tree.get(node.path());
        return now == null || now.claim() == null
                ? node
                : node.withToken(now.claim().token());
    }

    private Znode execute(KeeperRequest.Write write) {
        budget.chargeWork(WORK_PER_NODE + write.path().length() / 8);
        budget.chargeScan(2L * access.size());
        long before = tree.bytes();
        Znode node = switch (write) {
            case KeeperRequest.Create it -> create(it);
            case KeeperRequest.Delete it -> delete(it);
            case KeeperRequest.SetData it -> setData(it);
            case KeeperRequest.Check it -> {
                require(ZnodePaths.isValid(it.path()), KeeperError.BAD_ARGUMENTS);
                // A check shows no more than exists, and recipes check the folder of their permission.
                require(
                        update.hasLevel(ReplayLevels.ZOOKEEPER_FOLDER_ACCESS)
                                ? access.canFind(it.path())
                                : access.canRead(it.path()),
                        KeeperError.NO_AUTH);
                yield withVersion(it.path(), it.version());
            }
        };
        // A request that needs no more space always succeeds, so that a full store can release its locks.
        if (tree.bytes() > before) {
            boolean isDeleted = write instanceof KeeperRequest.Delete;
            checkFreeBytes(isDeleted ? Use.HOLDER : useOf(node));
            if (!isDeleted && !node.principal().equals(share.principal())) {
                update.put(tree.existing(node.path()).withPrincipal(share.principal()));
            }
        }
        return node;
    }

    /** A small ephemeral node is a lock, and an empty node can be the parent of one. */
    private static Use useOf(Znode node) {
        if (node.path().length() + node.content().length() > StoreShare.MAX_LOCK_BYTES) {
            return Use.DATA;
        }
        return node.kind() == Znode.Kind.EPHEMERAL ? Use.LOCK : node.content().length() == 0 ? Use.FOR_LOCK : Use.DATA;
    }

    private void checkFreeBytes(Use use) {
        long growth = tree.bytes() - bytesBefore + (long) REQUEST_BYTES * claims.newRequests();
        require(growth <= freeBytes && share.refusal(use, growth).isEmpty(), KeeperError.SYSTEM_ERROR);
    }

    private Znode withVersion(String path, int version) {
        Znode node = find(path);
        require(access.passesAcl(node), KeeperError.NO_AUTH);
        require(version == -1 || version == node.content().version(), KeeperError.BAD_VERSION);
        return node;
    }

    private Znode find(String path) {
        Znode node = tree.get(path);
        if (node == null) {
            throw new KeeperFailure(KeeperError.NO_NODE);
        }
        return node;
    }

    private static boolean hasParent(String path) {
        return path.indexOf('/') >= 0 && path.indexOf('\0') < 0;
    }

    /** Nothing can be stored there, because ZooKeeper would take it for a quota or a configuration. */
    private static boolean isSystem(String path) {
        return path.equals(ZnodeTree.SYSTEM) || path.startsWith(ZnodeTree.SYSTEM + "/");
    }

    private Znode setData(KeeperRequest.SetData request) {
        require(ZnodePaths.isValid(request.path()), KeeperError.BAD_ARGUMENTS);
        require(access.canWrite(request.path()) && !isSystem(request.path()), KeeperError.NO_AUTH);
        Znode node = withVersion(request.path(), request.version());
        require(canChange(node), KeeperError.NO_AUTH);
        claims.dataChanged(node);
        return update.setData(node, request.data());
    }

    private Znode delete(KeeperRequest.Delete request) {
        String path = request.path();
        require(hasParent(path) && !path.equals(ZnodePaths.ROOT) && !isSystem(path), KeeperError.BAD_ARGUMENTS);
        require(access.canWrite(path), KeeperError.NO_AUTH);
        Znode node = withVersion(path, request.version());
        require(access.passesAcl(find(ZnodePaths.parentOf(path))), KeeperError.NO_AUTH);
        require(node.children().count() == 0, KeeperError.NOT_EMPTY);
        require(canChange(node), KeeperError.NO_AUTH);
        claims.delete(node);
        return node;
    }

    /** A change of another principal's ephemeral node would revoke its lock, or replace the value that it publishes. */
    private boolean canChange(Znode node) {
        TreeSession owner = access.isAdministrator() ? null : sessions.get(node.session());
        return node.kind() != Znode.Kind.GATE && (owner == null || owner.caller.equals(access.caller()));
    }

    private Znode create(KeeperRequest.Create request) {
        int flags = request.flags();
        String prefix = request.path();
        require(flags >= 0 && flags <= LAST_WITH_TTL, KeeperError.BAD_ARGUMENTS);
        require(flags <= CONTAINER && request.opCode() != OpCode.CREATE_TTL, KeeperError.UNIMPLEMENTED);
        require(hasParent(prefix), KeeperError.BAD_ARGUMENTS);
        require(KeeperRequest.Grant.isOpen(request.acl()) || isOnlyForCaller(request.acl()), KeeperError.INVALID_ACL);
        boolean isEphemeral = (flags & EPHEMERAL) != 0;
        boolean isSequential = (flags & SEQUENTIAL) != 0;
        // Recipes create the parents of their nodes, also those above the prefix of their permission. Such a parent
        // must be empty and permanent, so that it can neither store data nor hold a lock.
        boolean isBare = !isEphemeral
                && !isSequential
                && (request.data() == null || request.data().isEmpty());
        require(access.canWrite(prefix) || (isBare && access.needsAsParent(prefix)), KeeperError.NO_AUTH);

        Znode parent = find(ZnodePaths.parentOf(prefix));
        require(access.passesAcl(parent), KeeperError.NO_AUTH);
        String path =
                isSequential ? LockNodeNames.numbered(prefix, parent.children().created()) : prefix;
        if (!isMulti) {
            keepGateApartFrom(request);
        }
        checkNew(path);
        require(!isSystem(path), KeeperError.NO_AUTH);
        require(parent.canHaveChildren(), KeeperError.NO_CHILDREN_FOR_EPHEMERALS);
        if (!isEphemeral) {
            Znode.Kind kind = flags == CONTAINER ? Znode.Kind.CONTAINER : Znode.Kind.PERSISTENT;
            return update.add(path, kind, 0, request.data(), null, creatorOf(request));
        }
        require(
                tree.ephemerals(session.id).size() < MAX_EPHEMERALS
                        && tree.ephemeralPathBytes(session.id) + path.length() <= MAX_EPHEMERAL_PATH_BYTES,
                KeeperError.SYSTEM_ERROR);
        return isSequential ? createWaiter(request, parent.children().created()) : createHolder(request);
    }

    /** A caller without a name cannot be told from others, so nobody could enforce its ACL. */
    private boolean isOnlyForCaller(List<KeeperRequest.Grant> acl) {
        return update.hasLevel(ReplayLevels.ZOOKEEPER_CALLER_ACLS)
                && !access.caller().isEmpty()
                && !acl.isEmpty()
                && acl.stream().allMatch(it -> it.isOnlyFor(access.caller()));
    }

    /** A parent that the caller cannot change is also the parent of other principals' nodes, so it stays open. */
    private String creatorOf(KeeperRequest.Create request) {
        return KeeperRequest.Grant.isOpen(request.acl()) || !access.canWrite(request.path()) ? "" : access.caller();
    }

    /** The client looks at all nodes of its multi, also at those after the part that has failed. */
    private void keepGateApartFromPart(KeeperRequest.Write part) {
        budget.chargeScan(2L * access.size());
        if (part instanceof KeeperRequest.Create it && access.canWrite(it.path())) {
            keepGateApartFrom(it);
        }
    }

    /** After {@code NodeExists}, a recipe can read the node and take it for its own if it has the same data. */
    private void keepGateApartFrom(KeeperRequest.Create request) {
        Znode gate = request.flags() == EPHEMERAL ? tree.get(request.path()) : null;
        if (gate != null && gate.isPlainGate() && Objects.equals(gate.content().data(), request.data())) {
            LockName lock = LockNodeNames.lockAt(gate.path()).orElseThrow();
            new GateData(tree, update, locks.queues()).showLeader(lock, request.data());
            update.keep();
        }
    }

    private void checkNew(String path) {
        require(ZnodePaths.isValid(path), KeeperError.BAD_ARGUMENTS);
        require(tree.get(path) == null, KeeperError.NODE_EXISTS);
    }

    private Znode addEphemeral(String path, KeeperRequest.Create request, Znode.@Nullable Claim claim) {
        return update.add(path, Znode.Kind.EPHEMERAL, session.id, request.data(), claim, creatorOf(request));
    }

    /** Creates an ephemeral sequential node, which is a place in the queue of a lock. */
    private Znode createWaiter(KeeperRequest.Create request, long number) {
        String prefix = request.path();
        String path = LockNodeNames.numbered(prefix, number);
        String lockPath = LockNodeNames.lockPathOfSequential(prefix);
        LockName lock = LockNodeNames.lockAt(lockPath).orElse(null);
        if (lock == null) {
            return addEphemeral(path, request, null);
        }
        require(access.canWrite(lockPath), KeeperError.NO_AUTH);
        HoldMode mode = LockNodeNames.isReader(prefix) ? HoldMode.SHARED : HoldMode.EXCLUSIVE;
        // The lock table does not know the earlier parts of a multi yet. A needless gate is deleted at the grant.
        Optional<KeyspaceQueues.Participant> ahead =
                claims.newRequests() == 0 && locks.queues().isOpenTo(lock, mode) ? Optional.empty() : foreign(lock);
        Znode.Claim claim = newClaim(lock, mode);
        if (ahead.isPresent()) {
            // The gate takes the number of this node, so the recipe sees a node ahead of its own and waits.
            String gate = LockNodeNames.numbered(gatePrefix(prefix), number);
            checkNew(gate);
            addGate(gate, ahead.get(), claim);
            if (update.hasLevel(ReplayLevels.ORDERED_ZXIDS)) {
                update.advanceZxid(); // for recipes that sort by czxid
            }
            path = LockNodeNames.numbered(prefix, number + 1);
            checkNew(path);
        }
        return addEphemeral(path, request, claim);
    }

    private String gatePrefix(String prefix) {
        return update.hasLevel(ReplayLevels.STRICT_ZOOKEEPER_GATES)
                ? LockNodeNames.respectedGatePrefix(prefix, update.hasMoreWords())
                        .orElseThrow(() -> new KeeperFailure(KeeperError.BAD_ARGUMENTS))
                : LockNodeNames.gatePrefix(prefix);
    }

    /** Creates an ephemeral node that is not sequential. It holds the lock with its own name, and does not wait. */
    private Znode createHolder(KeeperRequest.Create request) {
        String path = request.path();
        Optional<Znode.Claim> joined = LockNodeNames.writerSuffixOf(path)
                .flatMap(suffix -> LockNodeNames.lockAt(ZnodePaths.parentOf(path))
                        .map(written -> ownWriter(path, suffix, written)));
        LockName lock = LockNodeNames.lockAt(path).orElse(null);
        if (joined.isPresent() || lock == null) {
            return addEphemeral(path, request, joined.orElse(null));
        }
        // All nodes that can request this lock are at or below the path, so the tree has none.
        Optional<KeyspaceQueues.Participant> ahead = foreign(lock);
        if (ahead.isEmpty()) {
            return addEphemeral(path, request, newClaim(lock, HoldMode.EXCLUSIVE));
        }
        if (isMulti) {
            blocked = request;
        } else {
            leaveGate(request, lock, ahead.get());
        }
        throw new KeeperFailure(KeeperError.NODE_EXISTS);
    }

    /** Adds a gate that stays although the request fails. The client will watch it until it is deleted. */
    private void leaveGate(KeeperRequest.Create request, LockName lock, KeyspaceQueues.Participant ahead) {
        addGate(request.path(), ahead, null);
        new GateData(tree, update, locks.queues()).showLeader(lock, request.data());
        checkFreeBytes(Use.LOCK);
        update.keep();
    }

    /**
     * {@return the session's hold of a lock, by a node beside the path whose name has this end} Fails if there is none:
     * a Curator writer that has lost its lock does not know it, and would read with a greater token than the new
     * holder.
     */
    private Znode.Claim ownWriter(String path, String suffix, LockName lock) {
        String start = path.substring(0, path.lastIndexOf('/') + 1);
        for (String own : tree.ephemerals(session.id).tailSet(start)) {
            budget.chargeWork(1 + own.length() / 64);
            if (!own.startsWith(start)) {
                break;
            }
            Znode.Claim claim = own.endsWith(suffix) && own.lastIndexOf('/') < start.length()
                    ? tree.existing(own).claim()
                    : null;
            if (claim != null && claim.token() != 0 && claim.lock().equals(lock)) {
                require(tree.claimedBy(claim.owner()).size() < MAX_NODES_PER_CLAIM, KeeperError.SYSTEM_ERROR);
                return claim;
            }
        }
        throw new KeeperFailure(KeeperError.NO_AUTH);
    }

    /** Refuses a lock while another protocol uses its whole path as a name. No gate can wait for that other lock. */
    private void requireUnusedPath(LockName lock) {
        String path = "/" + lock.value();
        if (update.hasLevel(ReplayLevels.PATHS_EXCLUDE_NAMES)
                && Bounds.name(path).isEmpty()) {
            require(locks.queues().isOpenTo(new LockName(path), HoldMode.EXCLUSIVE), KeeperError.BAD_ARGUMENTS);
        }
    }

    private Znode.Claim newClaim(LockName lock, HoldMode mode) {
        requireUnusedPath(lock);
        String principal = Bytes.decodeUtf8(access.principal());
        require(
                claims.newRequests() < Bounds.MAX_SET
                        && locks.queues().refusal(lock, principal).isEmpty(),
                KeeperError.SYSTEM_ERROR);
        // One session can wait many times for one lock, so each node is an owner of its own.
        String owner = TreeKeyspace.ID + ":0x" + Long.toHexString(session.id) + "-" + sessions.nextClaim(session);
        Znode.Claim claim = new Znode.Claim(lock, new LeaseOwner.OneShot(owner), 0);
        claims.request(claim, mode, principal);
        return claim;
    }

    /** {@return the nearest waiter, lock-delay or holder of a lock that does not belong to this tree} */
    private Optional<KeyspaceQueues.Participant> foreign(LockName lock) {
        for (KeyspaceQueues.Participant participant : locks.queues().ahead(lock)) {
            budget.chargeWork(WORK_PER_PARTICIPANT);
            if (!participant.keyspace().equals(TreeKeyspace.ID)) {
                return Optional.of(participant);
            }
            if (participant.owner().orElse(null) instanceof LeaseOwner.OneShot owner && waitsWithoutGate(owner)) {
                break; // nothing foreign was ahead of it, and nothing overtakes it
            }
        }
        return Optional.empty();
    }

    private boolean waitsWithoutGate(LeaseOwner.OneShot owner) {
        List<Znode> nodes = tree.claimedBy(owner);
        Znode.Claim claim = nodes.size() == 1 ? nodes.getFirst().claim() : null;
        return claim != null && claim.token() == 0;
    }

    private void addGate(String path, KeyspaceQueues.Participant ahead, Znode.@Nullable Claim claim) {
        // The id of an owner can release its locks. The rule for callers without a name remains for old log entries.
        String data =
                update.hasLevel(ReplayLevels.HIDDEN_OWNERS) || !access.caller().isEmpty()
                        ? GateData.pseudonym(ahead)
                        : Bytes.encodeUtf8("holdfast:" + ahead.name());
        var unused = update.add(path, Znode.Kind.GATE, 0, data, claim, "");
    }
}
